/** A time in integer milliseconds since the Unix epoch; virtual time in simulations. */
export type Instant = number

/** A duration in milliseconds. */
export type Millis = number

/** A duration in nanoseconds, as in the Engine API. */
export type Nanos = number

export const seconds = (n: number): Millis => n * 1_000
export const minutes = (n: number): Millis => n * 60_000
export const hours = (n: number): Millis => n * 3_600_000

export const nanosToMillis = (ns: Nanos): Millis => Math.ceil(ns / 1_000_000)
export const millisToNanos = (ms: Millis): Nanos => ms * 1_000_000

/** Formats a time as the Engine API does: RFC 3339 in UTC, without trailing zeros. */
export function toRfc3339(at: Instant): string {
  const whole = Math.trunc(at)
  const second = Math.floor(whole / 1_000)
  // The text of the last second is cached, because formatting a date is slow.
  if (second !== last.second) last = { second, text: new Date(second * 1_000).toISOString().slice(0, -".000Z".length) }
  const ms = whole - second * 1_000
  return ms === 0 ? `${last.text}Z` : `${last.text}${String(ms / 1_000).slice(1)}Z`
}

let last: { readonly second: number; readonly text: string } = { second: 0, text: "1970-01-01T00:00:00" }

/** Parses an RFC 3339 time, or whatever else `Date.parse` accepts; NaN for other texts. */
export const fromRfc3339 = (text: string): Instant => Date.parse(text)

/** Go's zero time, which means "never". */
export const zeroTime = "0001-01-01T00:00:00Z"

/** The earlier of two times; undefined means never. */
export function earliest(a: Instant | undefined, b: Instant | undefined): Instant | undefined {
  if (a === undefined) return b
  if (b === undefined) return a
  return a < b ? a : b
}
