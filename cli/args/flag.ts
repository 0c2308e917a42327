import * as Result from "effect/Result"
import { parseDuration } from "../../core/go/duration.ts"
import { parseBool, parseFloat64, parseInteger } from "../../core/go/strconv.ts"
import { parseCpus, parseSize } from "../../core/go/units.ts"

/**
 * An option of a command. `set` is called for each occurrence; `initial` is the value without any. `implied` is the
 * value of an option that is given without one.
 */
export interface Flag<A> {
  readonly short?: string
  readonly type: string
  readonly help: string
  readonly initial: A
  readonly implied?: string
  readonly hidden?: boolean
  set(text: string, previous: A): Result.Result<A, string>
}

// biome-ignore lint/suspicious/noExplicitAny: a table holds flags of any type; `unknown` would need a cast at every use
export type FlagTable = Readonly<Record<string, Flag<any>>>
export type FlagValues<F extends FlagTable> = { readonly [K in keyof F]: F[K] extends Flag<infer A> ? A : never }

interface Options {
  readonly short?: string
  readonly type?: string
}

export const bool = (
  help: string,
  options: { readonly short?: string; readonly initial?: boolean } = {},
): Flag<boolean> => ({
  ...(options.short !== undefined && { short: options.short }),
  type: "",
  help,
  initial: options.initial ?? false,
  implied: "true",
  set: parseBool,
})

export const text = (help: string, options: Options & { readonly initial?: string } = {}): Flag<string> => ({
  type: "string",
  ...options,
  help: options.initial === undefined ? help : `${help} (default ${JSON.stringify(options.initial)})`,
  initial: options.initial ?? "",
  set: Result.succeed,
})

/** An option that can be repeated. `read` parses one occurrence. */
export const many = <A>(
  type: string,
  help: string,
  read: (text: string) => Result.Result<A, string>,
  options: { readonly short?: string } = {},
): Flag<ReadonlyArray<A>> => ({
  ...options,
  type,
  help,
  initial: [],
  set: (value, previous) => Result.map(read(value), (item) => [...previous, item]),
})

export const list = (help: string, options: { readonly short?: string } = {}): Flag<ReadonlyArray<string>> =>
  many("list", help, Result.succeed, options)

/** An option that can be repeated and takes comma-separated values. */
export const commaList = (help: string, options: Options = {}): Flag<ReadonlyArray<string>> => ({
  type: "strings",
  ...options,
  help,
  initial: [],
  set: (value, previous) => Result.succeed([...previous, ...value.split(",")]),
})

/** An option with a single value. The last occurrence wins; undefined if there is none. */
export const one = <A>(
  type: string,
  help: string,
  read: (text: string) => Result.Result<A, string>,
  options: { readonly short?: string } = {},
): Flag<A | undefined> => ({ ...options, type, help, initial: undefined, set: read })

/** An option with an integer. Its 64 bits become a double, because requests carry these numbers as JSON. */
const integer = (type: string, help: string, read: (text: string) => Result.Result<bigint, string>) =>
  one(type, help, (text) => Result.map(read(text), Number))

export const uint = (help: string, type = "uint"): Flag<number | undefined> =>
  integer(type, help, (text) => parseInteger("ParseUint", text, 0))
export const int = (help: string): Flag<number | undefined> =>
  integer("int", help, (text) => parseInteger("ParseInt", text, 0))
export const float = (help: string): Flag<number | undefined> => one("float", help, parseFloat64)
/** A duration in nanoseconds. */
export const duration = (help: string): Flag<number | undefined> => integer("duration", help, parseDuration)
export const bytes = (help: string): Flag<number | undefined> => integer("bytes", help, parseSize)
export const cpus = (help: string): Flag<number | undefined> => one("decimal", help, parseCpus)

/** `--label key=value`. The key must not be empty. */
export const labels = (help: string, options: { readonly short?: string } = {}): Flag<ReadonlyArray<string>> =>
  many(
    "list",
    help,
    (value) =>
      value === "" || value.startsWith("=")
        ? Result.fail(`invalid label '${value}': empty name`)
        : Result.succeed(value),
    options,
  )

/** `--filter name=value`, as pairs in the order given. */
export const filters = (
  help = "Filter output based on conditions provided",
): Flag<ReadonlyArray<readonly [string, string]>> => ({
  short: "f",
  type: "filter",
  help,
  initial: [],
  set(value, previous) {
    if (value === "") return Result.succeed(previous)
    const at = value.indexOf("=")
    if (at < 0) return Result.fail("bad format of filter (expected name=value)")
    return Result.succeed([...previous, [value.slice(0, at).trim().toLowerCase(), value.slice(at + 1).trim()] as const])
  },
})

export const format = (): Flag<string> =>
  text(
    `Format output using a custom template:
'table':            Print output in table format with column headers (default)
'table TEMPLATE':   Print output in table format using the given Go template
'json':             Print in JSON format
'TEMPLATE':         Print output using the given Go template`,
  )

export const inspectFormat = (): Flag<string> =>
  text(
    `Format output using a custom template:
'json':             Print in JSON format
'TEMPLATE':         Print output using the given Go template`,
    { short: "f" },
  )
