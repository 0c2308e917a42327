import type { EngineCommand } from "../../engine/engine.ts"
import type { Assignment } from "../../protocol/dispatcher.ts"
import { type Launch, met, type Precondition, type PreconditionState } from "./precondition.ts"

/** Sets the file times of project files that have replaced others: before the start, and again when the leader asks. */
export class FileTimes implements Precondition {
  /** The container and the task's `Retimed` for which the times were last set. */
  #last: string | undefined

  check({ assignment, containerId }: Launch): PreconditionState {
    const command = this.next(assignment, containerId)
    return command ? { type: "command", command } : met
  }

  next({ task, fileTimes }: Assignment, containerId: string): EngineCommand | undefined {
    const wanted = `${containerId} ${task.Retimed}`
    if (fileTimes === undefined || this.#last === wanted) return undefined
    this.#last = wanted
    return { op: "retime", containerId, mounts: fileTimes }
  }
}
