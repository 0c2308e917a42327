import type { Instant } from "../../core/instant.ts"
import type { Request } from "./request.ts"

/**
 * The longest wait for the nodes' answers. They come within milliseconds, and a silent node must not stop other
 * services for long.
 */
const wait_ms_max = 2_000

const reserves = ({ nanoCpus, memoryBytes, generic }: Request): boolean => nanoCpus + memoryBytes + generic.length > 0

/**
 * Keeps room for tasks with a protected volume. Such a task is placed only after the nodes have been queried for that
 * volume. Other tasks of the release could take the room beside its data meanwhile, so those with reservations are
 * delayed.
 */
export class RoomKeeper {
  /** The IDs of the tasks with reservations whose volumes the nodes are still being queried for. */
  readonly #checking = new Set<string>()
  #until: Instant | undefined

  add(taskId: string, request: Request): void {
    if (reserves(request)) this.#checking.add(taskId)
  }

  remove(taskId: string): void {
    if (this.#checking.size > 0) this.#checking.delete(taskId)
  }

  /** Starts or ends the wait. Call it before each round of placement. */
  advance(now: Instant): void {
    if (this.#until !== undefined && now >= this.#until) this.#checking.clear()
    this.#until = this.#checking.size === 0 ? undefined : (this.#until ?? now + wait_ms_max)
  }

  delays(request: Request): boolean {
    return this.#until !== undefined && reserves(request)
  }

  nextWake(): Instant | undefined {
    return this.#until
  }
}
