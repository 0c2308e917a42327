import type { SystemCall } from "./file-calls.ts"

type Methods = Readonly<Record<string, ((...args: ReadonlyArray<unknown>) => unknown) | undefined>>

const classes = [
  "Collator",
  "DateTimeFormat",
  "DisplayNames",
  "ListFormat",
  "NumberFormat",
  "PluralRules",
  "RelativeTimeFormat",
  "Segmenter",
] as const
const methods = ["compare", "format", "formatRange", "formatToParts", "of", "resolvedOptions", "segment", "select"]

/** Making one takes much longer than using it. */
let last: { readonly key: string; readonly made: Methods } | undefined

/** A program's local time, by its variable TZ. One that is not known is UTC. */
export class TimeZone {
  readonly #format: Intl.DateTimeFormat | undefined

  constructor(name?: string) {
    try {
      if (name) this.#format = new Intl.DateTimeFormat("en-US", { timeZone: name, timeZoneName: "longOffset" })
    } catch (error) {
      if (!(error instanceof RangeError)) throw error
    }
  }

  get name(): string {
    return this.#format?.resolvedOptions().timeZone ?? "UTC"
  }

  /** Seconds east of Greenwich. */
  offsetAt(time_ms: number): number {
    const text = Math.abs(time_ms) <= 8.64e15 ? this.#format?.format(time_ms) : undefined
    const [, sign, hours = 0, minutes = 0, seconds = 0] = /GMT(.)(\d+):(\d+)(?::(\d+))?/.exec(text ?? "") ?? []
    return (sign === "+" ? 1 : -1) * (3_600 * Number(hours) + 60 * Number(minutes) + Number(seconds))
  }
}

/** A method of a class of `Intl`. The interpreter has no locales; this computer's own locale and time zone do not show. */
export const intl: SystemCall = ([name, locales, options, method, args]) => {
  const [kind, key] = [classes.find((one) => one === name), JSON.stringify([name, locales, options])]
  if (kind === undefined || !methods.includes(String(method)) || !Array.isArray(args)) return { error: "Invalid call" }
  try {
    const settings = [[locales ?? [], "en-US"].flat(), { timeZone: "UTC", ...Object(options) }]
    const made: Methods = last?.key === key ? last.made : Reflect.construct(Intl[kind], settings)
    last = { key, made }
    const result = made[String(method)]?.(...args) ?? null
    // Each segment has the whole text again.
    const parts = method === "segment" && Array.from(result as Intl.Segments, (one) => ({ ...one, input: undefined }))
    // Engines differ in the blank before "AM".
    return {
      value: JSON.parse(JSON.stringify(parts || result).replace(/\u202f(?=[AP]M|")/g, " ")),
    }
  } catch (error) {
    if (error instanceof RangeError || error instanceof TypeError) return { error: error.message }
    throw error
  }
}
