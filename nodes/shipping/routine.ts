import * as Result from "effect/Result"
import type { Answer, ApiError } from "../../core/errors.ts"
import type { Millis } from "../../core/instant.ts"
import type { Done, ShippingContext } from "./host.ts"

/**
 * Sequential code over callbacks, like an async function. Promises would not work: a simulation runs many events in one
 * turn of the event loop, and a routine has to continue within the event that it has waited for.
 */
export type Routine<A> = Generator<(resume: () => void) => void, A, void>

/** Ends a routine with an error for its caller. Any other exception is a bug, and is not caught. */
export class Failure extends Error {
  readonly error: ApiError
  constructor(error: ApiError) {
    super(error.message)
    this.error = error
  }
}

/** Starts an operation at once. The routine waits for its result, and throws Failure for an error. */
export function call<A>(start: (done: Done<A>) => void): Routine<A> {
  let answer: Answer<A> | undefined
  let waiting: (() => void) | undefined
  start((given) => {
    if (answer !== undefined) return
    answer = given
    waiting?.()
  })
  return (function* (): Routine<A> {
    while (answer === undefined) {
      yield (resume) => {
        waiting = resume
      }
    }
    if (Result.isFailure(answer)) throw new Failure(answer.failure)
    return answer.success
  })()
}

/** Returns a routine's failure instead of throwing it. */
export function* attempt<A>(routine: Routine<A>): Routine<Answer<A>> {
  try {
    return Result.succeed(yield* routine)
  } catch (error) {
    if (error instanceof Failure) return Result.fail(error.error)
    throw error
  }
}

/** Runs routines until it is stopped. */
export class Routines {
  readonly #clock: Pick<ShippingContext, "now" | "alarm">
  readonly #alarms = new Set<(at: undefined) => void>()
  #isStopped = false

  constructor(clock: Pick<ShippingContext, "now" | "alarm">) {
    this.#clock = clock
  }

  run<A>(routine: Routine<A>, done?: Done<A>): void {
    const steps = attempt(routine)
    const resume = (): void => {
      if (this.#isStopped) return
      const step = steps.next()
      if (step.done) done?.(step.value)
      else step.value(resume)
    }
    resume()
  }

  /** Starts a routine beside the calling one, which can wait for the result later. */
  fork<A>(routine: Routine<A>): Routine<A> {
    return call((done) => this.run(routine, done))
  }

  /** Waits for a value that `listen` delivers. Returns undefined if none came in time. */
  *within<A>(timeout: Millis, listen?: (deliver: (value: A) => void) => void): Routine<A | undefined> {
    return yield* call<A | undefined>((done) => {
      const deliver = (value?: A): void => {
        setAlarm(undefined)
        this.#alarms.delete(setAlarm)
        done(Result.succeed(value))
      }
      const setAlarm = this.#clock.alarm(() => deliver())
      this.#alarms.add(setAlarm)
      setAlarm(this.#clock.now() + timeout)
      listen?.(deliver)
    })
  }

  sleep(span: Millis): Routine<unknown> {
    return this.within(span)
  }

  stop(): void {
    this.#isStopped = true
    for (const setAlarm of this.#alarms) setAlarm(undefined)
  }
}
