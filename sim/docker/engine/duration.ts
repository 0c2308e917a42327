import type { Millis } from "../../../core/instant.ts"

const seconds: ReadonlyMap<string, number> = new Map([
  ["", 1],
  ["s", 1],
  ["m", 60],
  ["h", 3_600],
  ["d", 86_400],
])

/** Parses an argument of `sleep`: "10", "0.5", "1m" or "infinity". Undefined if it is invalid. */
export function durationOf(text: string): Millis | undefined {
  if (/^inf(inity)?$/.test(text)) return Number.POSITIVE_INFINITY
  const [, digits, unit = ""] = /^(\d*\.?\d+)([smhd]?)$/.exec(text) ?? []
  return digits === undefined ? undefined : Math.round(Number(digits) * (seconds.get(unit) ?? 1) * 1_000)
}
