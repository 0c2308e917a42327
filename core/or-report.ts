import * as Effect from "effect/Effect"
import { type Expected, reportUnless } from "./unexpected.ts"

/** Goes on after a failure, and reports it unless it is expected. */
export const orReport =
  (what: string, ...expected: ReadonlyArray<Expected>) =>
  <R>(effect: Effect.Effect<unknown, unknown, R>): Effect.Effect<void, never, R> =>
    Effect.match(effect, {
      onSuccess: () => undefined,
      onFailure: (error) => reportUnless(what, error, ...expected),
    })
