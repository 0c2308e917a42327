import { fromRfc3339, type Instant, type Millis } from "../instant.ts"

/*
 * Timestamps are wall-clock times, so two of them say nothing about order or duration if the leader's clock was set in
 * between. Leaders add up the steps of their clocks in the cluster object. Steady time is wall-clock time minus that
 * sum: it runs on evenly, and every later leader computes the same.
 */

/** An object whose timestamps are compared with others. */
export interface SteadyTimes {
  readonly CreatedAt: string
  readonly UpdatedAt: string
  /**
   * The cluster's `ClockStepSum` at these two times. Only tasks and request records get it, and not while both sums are
   * 0. Not shown by the Engine API.
   */
  readonly ClockSteps?: { readonly Created: Millis; readonly Updated: Millis }
}

/** When the object was created, in steady time. */
export const createdAt = ({ CreatedAt, ClockSteps }: SteadyTimes): Instant =>
  fromRfc3339(CreatedAt) - (ClockSteps?.Created ?? 0)

/** When the object was last written, in steady time. */
export const updatedAt = ({ UpdatedAt, ClockSteps }: SteadyTimes): Instant =>
  fromRfc3339(UpdatedAt) - (ClockSteps?.Updated ?? 0)
