import { wireLimits } from "../limits.ts"

/**
 * Limits the time that workers' messages take in one turn of the event loop. A turn reads every socket that has data.
 * If a thousand nodes report at once, Raft's heartbeats would otherwise wait until all of them are handled.
 */
export class Intake {
  readonly #now: () => number
  readonly #behind: (waited_ms: number) => void
  readonly #waiting: Array<{ readonly handle: () => void; readonly since: number }> = []
  #spent_ms = 0
  #isTurnEnding = false

  /** `behind` is called in each turn while messages have waited for long. */
  constructor(behind: (waited_ms: number) => void, now: () => number = () => performance.now()) {
    this.#behind = behind
    this.#now = now
  }

  /** Whether a message would be handled at once. */
  get hasTime(): boolean {
    return this.#waiting.length === 0 && this.#spent_ms < wireLimits.intakePerTurn_ms
  }

  /** Handles a message now or in a later turn, in the order of the calls. */
  add(handle: () => void): void {
    if (this.hasTime) this.#run(handle)
    else this.#waiting.push({ handle, since: this.#now() })
    this.#planNextTurn()
  }

  #run(handle: () => void): void {
    const began = this.#now()
    handle()
    this.#spent_ms += this.#now() - began
  }

  #planNextTurn(): void {
    if (this.#isTurnEnding) return
    this.#isTurnEnding = true
    setImmediate(() => {
      this.#isTurnEnding = false
      this.#spent_ms = 0
      this.#continue()
    })
  }

  #continue(): void {
    const [first] = this.#waiting
    if (first === undefined) return
    this.#planNextTurn()
    const waited_ms = Math.round(this.#now() - first.since)
    if (waited_ms >= wireLimits.intakeBehind_ms) this.#behind(waited_ms)
    while (this.#spent_ms < wireLimits.intakePerTurn_ms) {
      const next = this.#waiting.shift()
      if (next === undefined) return
      this.#run(next.handle)
    }
  }
}
