import type { Applied } from "../../core/store/change.ts"
import { slotKey } from "../../core/store/tables.ts"

/**
 * The number of cycles without progress that counts as a stall. It is far more than any step of a task or a move takes.
 */
const idleCycles_max = 200

/** Detects a preview that goes in circles. Progress means a state that it has not been in before. */
export class Progress {
  readonly #seen = new Set<string>()
  #idleCycles = 0

  note(change: Applied): void {
    const state = stateOf(change)
    if (this.#seen.has(state)) return
    this.#seen.add(state)
    this.#idleCycles = 0
  }

  /**
   * Counts a cycle, and returns whether the preview has stalled. The limit grows with the number of tasks, because each
   * may have a timer that expires without an effect.
   */
  isStalled(tasks: number): boolean {
    return ++this.#idleCycles > idleCycles_max + tasks
  }
}

/**
 * A key for the state that a change leads to, without what is new in each attempt, such as the IDs of tasks and moves.
 */
function stateOf({ table, id, before, after }: Applied): string {
  if (table === "tasks") {
    const task = after ?? before
    if (task === undefined) return table
    const { SpecVersion, JobIteration, NodeID, DesiredState, Status } = task
    return [slotKey(task), SpecVersion.Index, JobIteration?.Index, NodeID, DesiredState, Status.State, !after].join()
  }
  if (table === "volumes") return [id, after?.Home, after?.Move?.State, after?.Move?.To].join()
  return table === "services" ? [id, after?.UpdateStatus?.State, !after?.Hold].join() : table
}
