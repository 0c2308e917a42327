import type { VolumeReport } from "../../../core/model/data/volume-orders.ts"
import type { MoveState, VolumeRecord } from "../../../core/model/volume.ts"
import { applyVolumeReport } from "../../../scheduler/volumes/reports.ts"
import { StackWorld } from "../../nodes/manager/stacks/stack-world.ts"

export const database = (deploy: object = {}, volumes: ReadonlyArray<string> = ["data", "logs"]) => ({
  image: "db:1",
  volumes: volumes.map((key) => `${key}:/${key}`),
  deploy: { labels: { "drydock.volume": "follow" }, ...deploy },
})

/** The service "db" runs on node1, and its volumes "data" and "logs" follow it. A story sends the nodes' reports of a move. */
export class MovingWorld extends StackWorld {
  constructor(deploy: object = {}) {
    super(["node1"])
    this.deployStack({ db: database(deploy) }).after(10)
    this.join("node2")
  }

  volume(key = "data"): VolumeRecord {
    const record = this.store.get("volumes", `shop_${key}`)
    if (record === undefined) throw new Error(`no volume shop_${key}`)
    return record
  }

  drain(node = "node1"): this {
    return this.availability(node, "drain")
  }

  /** `drydock volume move --detach`. */
  move(node?: string): this {
    return this.request({ op: "volume.move", name: "shop_data", ...(node && { node }), verify: false })
  }

  reports(side: "From" | "To", report: Omit<VolumeReport, "name" | "id">, keys = ["data", "logs"]): this {
    this.commit((tx) => {
      for (const { ID: name, Move } of keys.map((key) => this.volume(key)))
        applyVolumeReport(tx, Move?.[side] ?? "", { ...report, name, id: Move?.ID ?? "" })
    })
    return this
  }

  /** Takes a move that is copying to a later state. */
  reach(state: Exclude<MoveState, "waiting" | "copying"> | "moved"): this {
    this.reports("From", { state: "converged" })
    if (state === "stopping") return this
    this.after(0.1)
    if (state === "finishing") return this
    this.reports("From", { state: "finished", digest: "a" }).reports("To", { state: "finished", digest: "a" })
    return state === "installing" ? this : this.reports("To", { state: "installed" })
  }
}
