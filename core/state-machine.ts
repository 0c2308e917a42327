import type { Instant } from "./instant.ts"

/**
 * A deterministic state machine, without I/O, clock, randomness or promises. Its outputs are a function of its options and its inputs.
 *
 * The driver contract, the same for the simulated and the live driver:
 *
 * 1. Inputs come one at a time; `now` never goes back.
 * 2. The outputs of a step are executed in order, before those of later steps.
 * 3. The output `save` is answered by the input `saved` once it is durable. Saves complete in order. The machine itself holds back messages
 *    and replies that depend on a save.
 * 4. After each step the driver calls `nextWake()` and gives the input `wake` at that time, not before.
 * 5. After a crash, a new machine starts from the durable saves.
 */
export interface StateMachine<Input, Output> {
  step(now: Instant, input: Input | Wake): ReadonlyArray<Output>
  /** The time of the next `wake`, or undefined if none is needed. */
  nextWake(): Instant | undefined
}

/** The input that says that the time of nextWake() has come. Early or repeated wakes have no effect. */
export interface Wake {
  readonly type: "wake"
}

export const wake: Wake = { type: "wake" }
