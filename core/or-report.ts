import * as Effect from "effect/Effect"
import { type Expected, reportUnless } from "./unexpected.ts"

/** Goes on with undefined after a failure, and reports it unless it is expected. */
export const orReport =
  (what: string, ...expected: ReadonlyArray<Expected>) =>
  <A, R>(effect: Effect.Effect<A, unknown, R>): Effect.Effect<A | undefined, never, R> =>
    Effect.match(effect, {
      onSuccess: (value) => value,
      onFailure: (error) => reportUnless(what, error, ...expected),
    })
