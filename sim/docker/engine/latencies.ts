import type { Millis } from "../../../core/instant.ts"
import type { Random } from "../../../core/random.ts"

/** A range of durations, both ends included. */
export type Span = readonly [min: Millis, max: Millis]

/** Latencies of a simulated engine, about those of a real one on a small host. */
export interface Latencies {
  /** Pulling an image that the engine does not have yet. */
  readonly pull: Span
  /** Pulling an image that the engine has, or getting a registry's refusal. */
  readonly pullCached: Span
  readonly create: Span
  readonly start: Span
  /** From a signal to the exit of a process that obeys it. */
  readonly stop: Span
  readonly remove: Span
  readonly list: Span
}

export const defaultLatencies: Latencies = {
  pull: [200, 1_500],
  pullCached: [2, 10],
  create: [20, 60],
  start: [100, 300],
  stop: [5, 50],
  remove: [20, 60],
  list: [1, 5],
}

export const drawSpan = (random: Random, [min, max]: Span): Millis => (min === max ? min : random.range(min, max))
