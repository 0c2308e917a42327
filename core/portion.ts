import { limits } from "./limits.ts"
import type { Work } from "./work.ts"

/**
 * Counts a state machine's work, which has no clock to measure it. One unit is about what it costs to read an object
 * from the store and look at it: 1 to 3 microseconds.
 */
export class WorkMeter {
  units = 0
}

/** The units that a computation is charged for one item, besides its reads of the store. */
const item_units = 2

const large_bytes = 2 ** 16

/**
 * Charges extra for work on large objects. A quarter of a megabyte ends a portion, and less than 64 KiB costs nothing.
 */
export function* chargeFor(bytes: number): Work<void> {
  if (bytes >= large_bytes) yield Math.ceil(((bytes / large_bytes) * limits.workPerPortion) / (4 * item_units))
}

/**
 * Wraps work on a store that has its own meter, and yields what that meter has counted. A portion would not see it
 * otherwise.
 */
export function* metered<A>(work: Work<A>, meter: WorkMeter): Work<A> {
  for (;;) {
    const before = meter.units
    const step = work.next()
    if (step.done) return step.value
    yield (step.value ?? 1) + Math.ceil((meter.units - before) / item_units)
  }
}

/**
 * Runs a long computation in portions, so that heartbeats and messages get their turn in between. After a portion is
 * used up, nothing runs until `renew()`. Call that on `wake` only: if every message continued the work, a burst of
 * messages would keep the timers waiting until all of it is done.
 */
export class Portion {
  readonly #meter: WorkMeter
  #isUsedUp = false

  constructor(meter: WorkMeter) {
    this.#meter = meter
  }

  /** Whether the portion is used up, in which case its owner must ask for a `wake` at once. */
  get isUsedUp(): boolean {
    return this.#isUsedUp
  }

  renew(): void {
    this.#isUsedUp = false
  }

  /** Continues the computation. Returns its result, or undefined if it needs another portion. */
  run<A>(work: Work<A>): { readonly value: A } | undefined {
    const end = this.#meter.units + limits.workPerPortion
    while (!this.#isUsedUp) {
      const step = work.next()
      if (step.done) return step
      this.#meter.units += item_units * (step.value ?? 1)
      this.#isUsedUp = this.#meter.units >= end
    }
    return undefined
  }
}
