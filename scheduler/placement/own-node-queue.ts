import type { Task } from "../../core/model/task.ts"
import type { Reader } from "../../core/store/reader.ts"
import { claimsOfTask } from "../volumes/claims.ts"

/**
 * The pending tasks that may have a node of their own. One that waits for that node is *held*, and is left out of the
 * placer's groups of identical tasks.
 */
export class OwnNodeQueue {
  /** The tasks by ID, with the names of the volumes that each has for itself. */
  readonly #tasks = new Map<string, ReadonlyArray<string>>()
  readonly #held = new Set<string>()
  #undecided: ReadonlySet<string> = new Set()

  get isEmpty(): boolean {
    return this.#tasks.size === 0
  }

  all(): Iterable<string> {
    return this.#tasks.keys()
  }

  held(): Iterable<string> {
    return this.#held
  }

  add(reader: Reader, task: Task): void {
    const volumes = claimsOfTask(reader, task).flatMap(({ name, isShared }) => (isShared ? [] : [name]))
    this.#tasks.set(task.ID, volumes)
  }

  /** Removes a task, and returns its own volumes. */
  remove(id: string): ReadonlyArray<string> {
    const volumes = this.#tasks.get(id)
    if (volumes === undefined) return []
    this.#tasks.delete(id)
    this.#held.delete(id)
    return volumes
  }

  hold(id: string): void {
    this.#held.add(id)
  }

  /** Stops holding a task, and returns whether it was held. */
  release(id: string): boolean {
    return this.#held.delete(id)
  }

  /**
   * Holds the tasks whose group has yet to choose its node. Tasks from the previous call are released at their next
   * search.
   */
  setUndecided(taskIds: ReadonlySet<string>): void {
    this.#undecided = taskIds
    for (const id of taskIds) {
      if (!this.#tasks.has(id)) this.#tasks.set(id, [])
      this.#held.add(id)
    }
  }

  isUndecided(id: string): boolean {
    return this.#undecided.has(id)
  }
}
