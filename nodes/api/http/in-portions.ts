import * as Effect from "effect/Effect"
import type { Work } from "../../../core/work.ts"

/** Runs work, and lets the manager's timers and messages run after every `items` items. */
export const inPortions = <A>(work: Work<A>, items = 1): Effect.Effect<A> =>
  Effect.gen(function* () {
    let done = 0
    for (let step = work.next(); ; step = work.next()) {
      if (step.done) return step.value
      done += step.value ?? 1
      if (done < items) continue
      done = 0
      yield* Effect.yieldNow
    }
  })
