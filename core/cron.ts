// The schedules of Compose's jobs. Source: docs.docker.com/reference/compose-file/jobs/.

import * as Cron from "effect/Cron"
import * as Result from "effect/Result"
import { type Instant, minutes } from "./instant.ts"

/** A function that returns a schedule's first due time after a given moment. */
export type NextDue = (after: Instant) => Instant

const fieldNames = ["minute", "hour", "day of the month", "month", "day of the week"]

/**
 * Matches one item of a cron field. The cron library also accepts seconds, names and `5/10`, but Compose does not
 * promise those.
 */
const listItem = /^(\d+|(\*|\d+-\d+)(\/\d+)?)$/

/**
 * Steps of a whole hour and a whole day, which the library refuses and `fieldsOf` rewrites as "0". Longer steps stay
 * refused, because no cron keeps their interval.
 */
const wholeSteps = ["*/60", "*/24"]

const fieldsOf = (expression: string): ReadonlyArray<string> =>
  expression
    .trim()
    .split(/\s+/)
    .map((field, index) => (field === wholeSteps[index] ? "0" : field))

export function cronError(expression: string): string | undefined {
  const fields = fieldsOf(expression)
  if (fields.length !== 5) return `it needs five fields, such as "0 3 * * *": ${fieldNames.join(", ")}`

  for (const [index, field] of fields.entries()) {
    const wrong = `the ${fieldNames[index]} cannot be ${JSON.stringify(field)}`
    if (!field.split(",").every((item) => listItem.test(item)))
      return `${wrong}: write numbers, lists (1,15), ranges (1-5) or steps (*/10)`
    const alone = Cron.parse(fields.map((_, other) => (other === index ? field : "*")).join(" "), "UTC")
    if (Result.isFailure(alone)) return `${wrong}: ${alone.failure.message.toLowerCase()}`
  }
  const first = Result.try(() => Cron.next(Cron.parseUnsafe(fields.join(" "), "UTC"), 0))
  return Result.isFailure(first) ? "no such day exists" : undefined
}

const isTimeZone = (name: string): boolean => /^[a-z]/i.test(name) && Result.isSuccess(Cron.parse("* * * * *", name))

/**
 * Parses a cron expression in a time zone. When daylight saving time changes, a skipped time is due an hour later, and
 * a repeated one is due once. As in Vixie cron, an expression for every hour continues through the repeated hour.
 */
export function parseSchedule(expression: string, zone = "UTC"): Result.Result<NextDue, string> {
  const error = cronError(expression)
  if (error !== undefined) return Result.fail(`invalid cron expression ${JSON.stringify(expression)}: ${error}`)
  if (!isTimeZone(zone)) return Result.fail(`unknown time zone ${JSON.stringify(zone)}: write one such as Europe/Paris`)

  const cron = Cron.parseUnsafe(fieldsOf(expression).join(" "), zone)
  const byLibrary: NextDue = (after) => Cron.next(cron, Math.floor(after)).getTime()
  if (zone === "UTC" || cron.hours.size > 0) return Result.succeed(byLibrary)

  // The cron library skips the hour that repeats when daylight saving time ends, so search the next 60 minutes first.
  return Result.succeed((after) => {
    const minute = Math.floor(after / minutes(1))
    for (let next = minute + 1; next <= minute + 60; next++) if (Cron.match(cron, minutes(next))) return minutes(next)
    return byLibrary(after)
  })
}

/** Time zone abbreviations that mean what users expect, also in summer. */
const plainAbbreviations = ["UTC", "UCT", "GMT", "CET", "EET", "MET", "WET"]

/**
 * The zone that Node uses for a three-letter abbreviation, which is often not the one that the user means: BST is
 * Bangladesh. Undefined for any other name, and for `plainAbbreviations`.
 */
export function zoneOfAbbreviation(name: string): string | undefined {
  if (!/^[a-z]{3}$/i.test(name) || plainAbbreviations.includes(name.toUpperCase()) || !isTimeZone(name))
    return undefined
  return new Intl.DateTimeFormat("en", { timeZone: name }).resolvedOptions().timeZone
}
