import type { Instant } from "../../core/instant.ts"
import { limits } from "../../core/limits.ts"
import type { AgentMessage } from "../protocol/dispatcher.ts"
import type { AgentTiming } from "./timing.ts"

/** Asks the leader to confirm that no node sends new connections to stopping tasks. Repeats until it does. */
export class DrainRequests {
  readonly #timing: AgentTiming
  readonly #tasks = new Set<string>()
  readonly #withdraw: boolean
  #askAt: Instant | undefined

  /**
   * With `withdraw`, the requests also ask to withdraw the tasks from traffic: the leader does not know that they stop.
   */
  constructor(timing: AgentTiming, { withdraw = false } = {}) {
    this.#timing = timing
    this.#withdraw = withdraw
  }

  get isEmpty(): boolean {
    return this.#tasks.size === 0
  }

  note(now: Instant, taskId: string, isDraining: boolean): void {
    if (!isDraining) this.#tasks.delete(taskId)
    else if (!this.#tasks.has(taskId)) {
      this.#tasks.add(taskId)
      this.#askAt = now
    }
    if (this.#tasks.size === 0) this.#askAt = undefined
  }

  take(now: Instant, session: string): AgentMessage | undefined {
    if (this.#askAt === undefined || now < this.#askAt) return undefined
    this.#askAt = now + this.#timing.resend
    return {
      type: "draining",
      session,
      tasks: [...this.#tasks].slice(0, limits.statusesPerBatch),
      ...(this.#withdraw && { withdraw: true }),
    }
  }

  nextWake(): Instant | undefined {
    return this.#askAt
  }
}
