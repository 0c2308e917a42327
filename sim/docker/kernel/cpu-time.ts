import type { Instant, Millis } from "../../../core/instant.ts"

/** How many commands a process runs in a millisecond. */
const commandsPerMs = 500
/** A busy process skips ahead by this share of its runtime, so an endless loop gets ever cheaper to simulate. */
const skipShare = 0.0125
/**
 * The share of its runtime by which an interpreter skips ahead, once it has computed for a long time without blocking.
 */
const computingSkipShare = 0.01
const fullSpeed_ms = 3_000

/** The CPU time of a process: what it has used, and what it is charged for its next work. */
export class CpuTime {
  #used_ms = 0
  #usedAtRest_ms = 0
  #commands = 0
  #busySince: Instant
  /** The period of virtual time that the process is skipping, during which it counts as computing. */
  #busy: { readonly from: Instant; readonly end: Instant; readonly used: Millis } | undefined

  constructor(now: Instant) {
    this.#busySince = now
  }

  get isBusy(): boolean {
    return this.#busy !== undefined
  }

  used_ms(now: Instant): Millis {
    if (this.#busy === undefined) return this.#used_ms
    const { from, end, used } = this.#busy
    return this.#used_ms + (used * Math.max(0, now - from)) / (end - from)
  }

  /** The CPU time to charge for commands. Undefined until enough have accumulated. */
  ofCommands(now: Instant, commands: number): Millis | undefined {
    this.#commands += commands
    if (this.#commands < commandsPerMs) return undefined
    const used = Math.max(this.#commands / commandsPerMs, Math.ceil((now - this.#busySince) * skipShare))
    this.#commands = 0
    return used
  }

  /** The CPU time to charge for a slice of an interpreter. */
  ofComputation(used_ms: Millis): Millis {
    return Math.max(used_ms, Math.ceil((this.#used_ms - this.#usedAtRest_ms - fullSpeed_ms) * computingSkipShare))
  }

  /** Records that the process has waited, so it is not in an endless loop. */
  rest(now: Instant): void {
    this.#busySince = now
    this.#usedAtRest_ms = this.#used_ms
  }

  begin(from: Instant, end: Instant, used: Millis): void {
    this.#busy = { from, end, used }
  }

  end(used: Millis): void {
    this.#busy = undefined
    this.#used_ms += used
  }
}
