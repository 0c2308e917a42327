// The differences between fast-check 3 and 4, which have `check` and `stream`, and 5, which has plugins and iterators.
import type * as FastCheckModule from "fast-check"
import type { Arbitrary, RunDetails } from "fast-check"

/** Your own fast-check, version 3, 4 or 5: `import * as fc from "fast-check"`. */
export type FastCheck = Pick<
  typeof FastCheckModule,
  | "array"
  | "assert"
  | "asyncProperty"
  | "boolean"
  | "constant"
  | "constantFrom"
  | "integer"
  | "oneof"
  | "property"
  | "record"
>

/**
 * What a search returns: `Result`, or with fast-check 5 possibly a promise of it. That happens only if one of its global
 * plugins is asynchronous.
 */
export type Searched<FC extends FastCheck, Result> = "check" extends keyof FC ? Result : Result | Promise<Result>

export function checkFastCheck(method: string, fc: FastCheck): void {
  if (typeof fc?.record !== "function")
    throw new TypeError(`${method} takes fast-check first: import * as fc from "fast-check"`)
}

/** Calls `next` with a value at once, or with that of a promise when it comes. */
export const andThen = <A, B>(value: A | Promise<A>, next: (value: A) => B): B | Promise<B> =>
  value instanceof Promise ? value.then(next) : next(value)

export interface RunParameters {
  readonly numRuns?: number
  readonly seed?: number
  readonly path?: string
  /** Whether a value that has run before keeps its verdict, without another run. */
  readonly ignoreEqualValues?: boolean
}

/** What is used of fast-check 5, whose types are not installed beside those of 4. */
interface Version5<Value> {
  assert(property: unknown, parameters: object): Promise<void>
  ignoreEqualValues(): Plugin<Value>
}

type Plugin<Value> = () => { readonly onAllRunsComplete?: (details: RunDetails<[Value]>) => void }

/**
 * Runs a property whose predicate is synchronous. The result is there at once if fast-check has finished by then, so
 * that a failure is thrown into a test that awaits nothing.
 */
export function runProperty<Value>(
  fc: FastCheck,
  values: Arbitrary<Value>,
  passes: (value: Value) => boolean,
  parameters: RunParameters,
): RunDetails<[Value]> | Promise<RunDetails<[Value]>> {
  return check(fc, fc.property(values, passes), parameters)
}

export async function runAsyncProperty<Value>(
  fc: FastCheck,
  values: Arbitrary<Value>,
  passes: (value: Value) => Promise<boolean>,
  parameters: RunParameters,
): Promise<RunDetails<[Value]>> {
  return check(fc, fc.asyncProperty(values, passes), parameters)
}

function check<Value>(
  fc: FastCheck,
  property: FastCheckModule.IRawProperty<[Value]>,
  parameters: RunParameters,
): RunDetails<[Value]> | Promise<RunDetails<[Value]>> {
  if ("check" in fc) return (fc as typeof FastCheckModule).check(property, parameters)

  const version5 = fc as unknown as Version5<Value>
  const { ignoreEqualValues, ...rest } = parameters
  let details: RunDetails<[Value]> | undefined
  const keep: Plugin<Value> = () => ({
    onAllRunsComplete(all) {
      details = all
    },
  })
  const plugins = [keep, ...(ignoreEqualValues ? [version5.ignoreEqualValues()] : [])]
  const ended = version5
    .assert(property, { ...rest, plugins, noDefaultPlugins: true })
    // A reporter among the user's global plugins throws for a failure, which the caller explains better.
    .catch((error: unknown) => (details?.counterexample ? undefined : Promise.reject(error)))
  return details ?? ended.then(() => details as RunDetails<[Value]>)
}

/** Values in the form in which this fast-check wants the result of `shrink`. */
export function shrunkValues<Value>(fc: FastCheck, values: Generator<Value>): ReturnType<Arbitrary<never>["shrink"]> {
  return ("stream" in fc ? (fc as typeof FastCheckModule).stream(values) : values) as never
}
