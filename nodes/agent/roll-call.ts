import type { Instant } from "../../core/instant.ts"
import type { StatusReporter } from "./status-reporter.ts"

/**
 * The reply time above which an engine counts as having hung. Such an engine gets this much time again to report the
 * exits that it has missed.
 */
const slowEngine_ms = 1_000

/**
 * The answer to one roll call of the leader. It is due once the engine has shown that it responds, and the leader has
 * committed every status that was known by then.
 */
export class RollCallAnswer {
  /** The time of the roll call, by the leader's clock. */
  readonly at: Instant
  readonly #receivedAt: Instant
  /** The command that the engine has yet to answer. */
  #command: number | undefined
  #notBefore: Instant
  #isReported: (() => boolean) | undefined

  constructor(now: Instant, at: Instant, command: number | undefined) {
    this.at = at
    this.#receivedAt = now
    this.#notBefore = now
    this.#command = command
  }

  engineReplied(now: Instant, command: number): void {
    if (command !== this.#command) return
    this.#command = undefined
    if (now - this.#receivedAt > slowEngine_ms) this.#notBefore = now + slowEngine_ms
  }

  /** Whether the answer is due. This needs no timer, because the leader repeats its call. */
  isDue(now: Instant, reports: StatusReporter): boolean {
    if (this.#command !== undefined || now < this.#notBefore) return false
    this.#isReported ??= reports.mark()
    return this.#isReported()
  }
}
