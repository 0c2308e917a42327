import { writtenSources } from "../../../scheduler/data/sharing.ts"
import { waitsForPredecessor } from "../predecessor.ts"
import type { PendingStart } from "../volumes/guard-job.ts"
import { type Launch, met, type Precondition, type PreconditionState } from "./precondition.ts"

/** Delays a task's container until its predecessors have stopped, and its volumes are shown to hold its data. */
export class MountCheck implements Precondition {
  #start: (PendingStart & { readonly containerId: string }) | undefined

  check(launch: Launch): PreconditionState {
    return this.#passes(launch) ? met : { type: "wait" }
  }

  #passes({ now, policy, controllers, volumes, assignment, name, mounts = [], containerId }: Launch): boolean {
    if (mounts.length === 0 || !policy.waitsForOldWriter) return true
    const isTracked = (volume: string): boolean => volumes?.isTracked(volume) ?? false
    for (const { ending } of controllers.values())
      if (ending && waitsForPredecessor({ name, mounts }, ending, isTracked)) return false

    if (this.#start?.containerId !== containerId) {
      const { task, serviceName: service } = assignment
      this.#start = { taskId: task.ID, containerId, service, written: writtenSources(mounts) }
    }

    const names = mounts.flatMap(({ Source }) => Source ?? [])
    return volumes?.permits(now, this.#start, names) ?? true
  }
}
