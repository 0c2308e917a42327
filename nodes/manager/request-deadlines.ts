import * as Result from "effect/Result"
import { deadlineExceeded, rpcError } from "../../core/errors.ts"
import { earliest, type Instant } from "../../core/instant.ts"
import type { ManagerOutput } from "./io.ts"

/** How long requests wait for another leader while this manager cannot write to its disk. */
const diskTimeout_ms = 3_000

export const diskRefuses = rpcError(
  "ResourceExhausted",
  "this manager cannot write to its disk, and there is no other leader. Free some disk space; the daemon's log has the reason. Pending requests may then take effect",
)

/** The deadlines of the open requests of this manager's clients. Ensures that each gets exactly one reply, in time. */
export class RequestDeadlines {
  /** The deadlines by request number, earliest first. */
  readonly #deadlines = new Map<number, Instant>()
  #canSave = true
  /** Set while disk writes fail and there is no leader: the time from which requests fail. */
  #stalledAt: Instant | undefined

  add(number: number, deadline: Instant): void {
    this.#deadlines.set(number, deadline)
  }

  saveEnded(isDurable: boolean): void {
    this.#canSave = isDurable
  }

  /**
   * Whether requests fail at once, because this manager's disk has refused writes for a while and there is no leader.
   */
  isStalled(now: Instant): boolean {
    return this.#stalledAt !== undefined && now >= this.#stalledAt
  }

  /** Adds error replies for expired requests to a step's outputs, and removes duplicate replies. */
  settle(now: Instant, hasLeader: boolean, outputs: ReadonlyArray<ManagerOutput>): ReadonlyArray<ManagerOutput> {
    const isStalled = this.isStalled(now)
    this.#stalledAt = this.#canSave || hasLeader ? undefined : (this.#stalledAt ?? now + diskTimeout_ms)
    if (this.#deadlines.size === 0 && !outputs.some(({ type }) => type === "reply")) return outputs
    const failures: Array<ManagerOutput> = []
    for (const [number, deadline] of this.#deadlines) {
      if (now < deadline && !isStalled) break
      // The request's outcome may stay unknown for as long as there is no quorum.
      failures.push({ type: "reply", number, answer: Result.fail(isStalled ? diskRefuses : deadlineExceeded) })
    }
    return [...outputs, ...failures].filter(
      (output) => output.type !== "reply" || this.#deadlines.delete(output.number),
    )
  }

  nextWake(): Instant | undefined {
    if (this.#deadlines.size === 0) return undefined
    const [first] = this.#deadlines.values()
    return first === undefined ? undefined : earliest(first, this.#stalledAt)
  }
}
