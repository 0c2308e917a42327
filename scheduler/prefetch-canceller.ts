import { each, type Work } from "../core/work.ts"
import type { ControlLoop, CycleInput } from "./loop.ts"

/** Withdraws an update's unanswered request to pull an image when its service gets another image, as in a rollback. */
export class PrefetchCanceller implements ControlLoop {
  readonly name = "prefetch canceller";

  *turn({ tx, changes }: CycleInput): Work<void> {
    for (const { table, id, before } of changes) {
      if (table !== "services" || before === undefined) continue
      const image = tx.get("services", id)?.Spec.TaskTemplate.ContainerSpec?.Image
      if (image === undefined || image === before.Spec.TaskTemplate.ContainerSpec?.Image) continue
      yield* each(tx.find("tasks", "service", id), (task) => {
        const { Prefetch, Status } = task
        if (!Prefetch || Prefetch.Image === image || Prefetch.Revision === Status.Prefetched?.Revision) return
        const { Prefetch: _, ...rest } = task
        tx.update("tasks", rest)
      })
    }
  }

  nextWake(): undefined {
    return undefined
  }
}
