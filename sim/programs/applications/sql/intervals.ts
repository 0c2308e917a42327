// PostgreSQL's times and intervals, as far as the expiry of a lease needs them. Both are exact to a millisecond.
import { type ColumnType, SqlError, type SqlSession, type Value } from "./catalog.ts"
import { cast } from "./values.ts"

const units: ReadonlyArray<readonly [name: RegExp, length_ms: number]> = [
  [/^(ms|msecs?|milliseconds?)$/, 1],
  [/^(s|secs?|seconds?)?$/, 1_000],
  [/^(m|mins?|minutes?)$/, 60_000],
  [/^(h|hours?)$/, 3_600_000],
  [/^(d|days?)$/, 86_400_000],
]

/** The milliseconds of an interval with one unit, such as "1.5 seconds". */
export function parseInterval(value: Value): number | null {
  if (value === null) return null
  const [, count, unit = ""] = /^ *(-?\d+(?:\.\d+)?) *([a-z]*) *$/.exec(String(value).toLowerCase()) ?? []
  const [, length_ms] = units.find(([name]) => name.test(unit)) ?? []
  if (count === undefined || length_ms === undefined) throw new SqlError("unsupported", `the interval "${value}"`)
  return Number(count) * length_ms
}

export const timeAt = (instant: number, type: ColumnType, session: SqlSession): Value =>
  cast(new Date(instant).toISOString(), { name: "", type }, session)

export function shiftTime(time: Value, by_ms: number | null, type: ColumnType, session: SqlSession): Value {
  if (time === null || by_ms === null) return null
  const instant = Date.parse(`${String(time).replace(" ", "T").replace("+00", "")}Z`)
  return timeAt(instant + Math.round(by_ms), type, session)
}
