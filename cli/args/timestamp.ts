import * as Result from "effect/Result"
import { CliError } from "../../client/errors.ts"
import { parseDuration } from "../../core/go/duration.ts"

/**
 * A timestamp for the engine, in seconds since 1970 with nanoseconds. Parses such a timestamp, a date (in the local
 * time zone by default) or a duration before now ("10m"); undefined for "". Errors are docker's.
 */
export function timestamp(value: string, now: number, flag?: string): string | undefined {
  if (value === "") return undefined
  if (/^\d+(\.\d{1,9})?$/.test(value)) return value
  const ago = parseDuration(value)
  const at = Result.isSuccess(ago) ? now - Number(ago.success) / 1e6 : Date.parse(local(value))
  if (Number.isNaN(at)) {
    const where = flag === undefined ? "" : `invalid value for "${flag}": `
    throw new CliError(`${where}failed to parse value as time or duration: ${JSON.stringify(value)}`)
  }
  return `${Math.floor(at / 1000)}.${(fraction(value) ?? String(Math.floor(at) % 1000).padStart(3, "0")).padEnd(9, "0")}`
}

/**
 * Completes a date without a time, or an hour without minutes, so that JavaScript reads it in the machine's time zone,
 * as Go does.
 */
const local = (value: string): string =>
  value.replace(/^(\d{4}-\d\d-\d\d)$/, "$1T00:00").replace(/^(\d{4}-\d\d-\d\dT\d\d)(Z?)$/, "$1:00$2")

/** The digits after a date's seconds, of which Date keeps only three. */
const fraction = (value: string): string | undefined => /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.(\d{1,9})/.exec(value)?.[1]
