import * as Effect from "effect/Effect"
import { type Expected, reportUnless } from "./unexpected.ts"

/** Turns an effect's failure into undefined, and reports the error unless it is expected. */
export const orReport =
  (what: string, ...expected: ReadonlyArray<Expected>) =>
  <A, R>(effect: Effect.Effect<A, unknown, R>): Effect.Effect<A | undefined, never, R> =>
    Effect.match(effect, {
      onSuccess: (value) => value,
      onFailure: (error) => reportUnless(what, error, ...expected),
    })
