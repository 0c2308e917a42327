import * as Effect from "effect/Effect"
import type { Work } from "../../../core/work.ts"

/** Longest time for work before other requests get their turn. */
const turn_ms = 3

/** Spreads work over turns of the event loop, so that the API stays responsive. */
export const inTurns = Effect.fnUntraced(function* <A>(work: Work<A>) {
  for (let end = performance.now() + turn_ms; ; ) {
    const step = work.next()
    if (performance.now() > end) {
      yield* Effect.yieldNow
      end = performance.now() + turn_ms
    }
    if (step.done) return step.value
  }
})
