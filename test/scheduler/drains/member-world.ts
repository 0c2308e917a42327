import type { Mount } from "../../../core/model/container-spec.ts"
import type { VolumeReport } from "../../../core/model/data/volume-orders.ts"
import type { ServiceSpec } from "../../../core/model/service.ts"
import type { VolumeMove } from "../../../core/model/volume.ts"
import { isServing } from "../../../scheduler/tasks.ts"
import { applyVolumeReport } from "../../../scheduler/volumes/reports.ts"
import { StackWorld } from "../../nodes/manager/stacks/stack-world.ts"

export const volume = (Source: string, Target = "/data"): Mount => ({ Type: "volume", Source, Target })

/** The service "set", whose members have a volume each. All have started on node1, and two more nodes have joined. */
export class MemberWorld extends StackWorld {
  constructor(Replicas = 3, more: Partial<ServiceSpec> = {}, mounts: ReadonlyArray<Mount> = []) {
    super(["node1"])
    const ContainerSpec = { Image: "member:1", Mounts: [volume("set{{.Task.Slot}}"), ...mounts] }
    const spec = { Name: "shop_set", TaskTemplate: { ContainerSpec }, Mode: { Replicated: { Replicas } }, ...more }
    this.request({ op: "service.create", spec }).after(10).join("node2").join("node3").after(1)
  }

  /** The nodes of the members that serve. */
  get serving(): ReadonlyArray<string | undefined> {
    return this.runningOf("set")
      .filter(isServing)
      .map(({ NodeID }) => NodeID)
      .sort()
  }

  moveOf(slot: number): VolumeMove | undefined {
    return this.store.get("volumes", `set${slot}`)?.Move
  }

  /** The first passes of these members' volumes end. */
  converge(...slots: ReadonlyArray<number>): this {
    for (const slot of slots) this.#report(slot, "From", { state: "converged" })
    return this.after(1)
  }

  /** The last pass of a stopped member's volume ends, and the target installs it. */
  finish(slot: number): this {
    this.#report(slot, "From", { state: "finished", digest: "a" })
    this.#report(slot, "To", { state: "finished", digest: "a" })
    this.#report(slot, "To", { state: "installed" })
    return this
  }

  #report(slot: number, side: "From" | "To", report: Omit<VolumeReport, "name" | "id">): void {
    const move = this.moveOf(slot)
    this.commit((tx) =>
      applyVolumeReport(tx, move?.[side] ?? "", { ...report, name: `set${slot}`, id: move?.ID ?? "" }),
    )
  }
}
