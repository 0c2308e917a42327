import { earliest, type Instant, seconds } from "../../core/instant.ts"

/**
 * Whether a pull is still needed. "replaced" means that whoever asked for it has stopped, but a successor may want the
 * same image.
 */
export type Demand = "wanted" | "replaced" | "none"

/**
 * How long a pull continues for a possible successor. A replacement may get its node only once the leader knows that
 * the old task has stopped.
 */
const successor_ms = seconds(10)

/**
 * Stops the pulls that nothing wants any more: an engine downloads three layers at a time, so they hold up all others.
 */
export class OpenPulls {
  /** The open pulls, by command number. */
  readonly #open = new Map<number, { readonly demand: () => Demand; stopAt?: Instant }>()

  begun(number: number, demand: () => Demand): void {
    this.#open.set(number, { demand })
  }

  ended(number: number): void {
    this.#open.delete(number)
  }

  /** The commands to stop now. */
  takeUnwanted(now: Instant): ReadonlyArray<number> {
    const unwanted: Array<number> = []
    for (const [number, pull] of this.#open) {
      const demand = pull.demand()
      if (demand === "wanted") delete pull.stopAt
      else pull.stopAt ??= demand === "replaced" ? now + successor_ms : now
      if (pull.stopAt === undefined || now < pull.stopAt) continue
      this.#open.delete(number)
      unwanted.push(number)
    }
    return unwanted
  }

  nextWake(): Instant | undefined {
    let next: Instant | undefined
    for (const { stopAt } of this.#open.values()) next = earliest(next, stopAt)
    return next
  }
}
