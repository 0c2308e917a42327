import * as Result from "effect/Result"
import fc from "fast-check"
import { expect, it } from "vitest"
import { cronError, parseSchedule } from "../../../core/cron.ts"
import { minutes } from "../../../core/instant.ts"
import type { Span } from "../../../core/model/job-runs.ts"
import { nextUnstarted, withStarted } from "../../../scheduler/triggers/due-times.ts"

it.each([
  ["0 0 13 * 5", "UTC", "2026-01-08T00:00Z", "01-09T00:00 01-13T00:00 01-16T00:00"],
  ["*/60 * * * *", "UTC", "2026-01-01T00:00Z", "01-01T01:00 01-01T02:00 01-01T03:00"],
  ["5 */24 * * *", "UTC", "2026-01-01T00:00Z", "01-01T00:05 01-02T00:05 01-03T00:05"],
  ["0 0 * * 7", "UTC", "2026-01-01T00:00Z", "01-04T00:00 01-11T00:00 01-18T00:00"],
  ["15 * * * *", "Europe/Paris", "2026-10-25T00:00Z", "10-25T00:15 10-25T01:15 10-25T02:15"],
  ["15 * * * *", "Europe/Paris", "2026-03-29T00:00Z", "03-29T00:15 03-29T01:15 03-29T02:15"],
  ["30 1 * * *", "America/New_York", "2026-10-31T00:00Z", "10-31T05:30 11-01T05:30 11-02T06:30"],
  ["0 * * * *", "Asia/Kathmandu", "2026-01-01T00:00Z", "01-01T00:15 01-01T01:15 01-01T02:15"],
])("%s in %s is due after %s at %s", (cron, zone, start, times) => {
  const nextDue = Result.getOrThrow(parseSchedule(cron, zone))
  const first = nextDue(Date.parse(start))
  const found = [first, nextDue(first), nextDue(nextDue(first))]
  expect(found.map((at) => new Date(at).toISOString().slice(5, 16)).join(" ")).toBe(times)
})

it.each([
  "@daily",
  "0 0 * * mon",
  "0 0 3 * * *",
  "60 * * * *",
  "0 0 30 2 *",
  "*/0 * * * *",
  "*/90 * * * *",
  "5-1 * * * *",
  "1, * * * *",
  "",
])("the expression '%s' is refused", (cron) => expect(cronError(cron)).toBeDefined())

it("an expression is refused, or has a later due time on a whole minute", () => {
  const field = fc.constantFrom("*", "*", "0", "2", "7", "29", "31", "1-5", "*/7", "2,4", "x")
  const zone = fc.constantFrom("UTC", "Australia/Lord_Howe", "America/Santiago")
  const property = fc.property(
    fc.array(field, { minLength: 5, maxLength: 5 }),
    zone,
    fc.nat(2e6),
    (fields, name, minute) => {
      const now = Date.UTC(2026, 0) + minutes(minute) + 0.5
      const due = Result.getOrUndefined(parseSchedule(fields.join(" "), name))?.(now)
      return due === undefined || (due > now && due % minutes(1) === 0)
    },
  )
  fc.assert(property, { seed: 1 })
})

it("however the clock jumps, a started time is never due again, and few spans are kept", () => {
  const nextDue = (after: number) => Math.floor(after) + 1
  const property = fc.property(fc.array(fc.nat(200), { minLength: 40, maxLength: 80 }), (readings) => {
    const started = new Set<number>()
    let spans: ReadonlyArray<Span> = []
    for (const now of readings) {
      const due = nextUnstarted(nextDue, spans, now)
      started.add(due)
      spans = withStarted(nextDue, spans, due)
    }
    return started.size === readings.length && spans.length <= 8
  })
  fc.assert(property, { seed: 1 })
})
