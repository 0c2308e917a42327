// What logs say about a problem. Of a task that has ended, that is its end. Of one that runs, it is what has changed.

import type { Instant } from "../../core/instant.ts"
import type { Secrets } from "../agent/failure.ts"
import type { LogEntry } from "../protocol/log-entry.ts"
import type { Problem, Quotes, Witness } from "../protocol/problem.ts"
import { logLinesRead_max, type Quote, quotableLines, quoteOf, quoteOfLines, textOf } from "./log-lines.ts"

/** A comparison also needs lines from before. */
const comparedLines_max = 1_000

/** How many entries from the end of a log `quoteEntries` needs. */
export const tailFor = (since: Instant | undefined): number =>
  since === undefined ? logLinesRead_max : comparedLines_max

/** With `since`, only later lines are quoted, and if possible only those that are unlike all earlier ones. */
export function quoteEntries(entries: ReadonlyArray<LogEntry>, secrets: Secrets, since?: Instant): Quote {
  if (since === undefined) return quoteOf(textOf(entries), secrets)
  const earlier = entries.filter(({ at }) => at < since)
  const later = quotableLines(textOf(entries.filter(({ at }) => at >= since)), secrets)
  const isPastUnknown = earlier.length === 0 && entries.length >= comparedLines_max
  if (isPastUnknown || later.length === 0) return quoteOfLines(later, secrets)

  // Only the first line of each shape is kept, so that a flood of consequences cannot bury their cause.
  const seen = new Set(quotableLines(textOf(earlier), secrets).map(shapeOf))
  const news: Array<string> = []
  for (const line of later) {
    const shape = shapeOf(line)
    if (!seen.has(shape)) news.push(line)
    seen.add(shape)
  }
  const ofAll = quoteOfLines(later, secrets)
  if (news.length === 0) return ofAll

  // When an incident comes back, its error is no news, and any harmless line would hide it.
  const ofNews = quoteOfLines(news, secrets)
  const RepeatedError = ofAll.IsError && !ofNews.IsError ? ofAll.Line : undefined
  return { ...ofNews, IsNew: true, ...(RepeatedError && { RepeatedError }) }
}

/** A line without its times, counts and IDs. The status of a failed request stays: it is all that an access log shows. */
export function shapeOf(line: string): string {
  const status = /(?:" |\| |status\w{0,5}"?[:=] ?|response:| \/\S{0,200} )([45]\d\d)\b/i.exec(line)?.[1] ?? ""
  return status + line.replace(/[\w-]+/g, (word) => (/\d/.test(word) ? "0" : word)).replace(/\s+/g, " ")
}

/** A task's log from some time on, or all of it. */
export type WantedLog = Pick<Witness, "Task"> & Partial<Witness>

export const logsWantedBy = ({ CrashedTask, Witnesses = [] }: Problem): ReadonlyArray<WantedLog> =>
  CrashedTask === undefined ? Witnesses : [{ Task: CrashedTask }]

/** `quotes`: one for each of `logsWantedBy`, if it could be read. */
export function quotesFor({ CrashedTask, Witnesses = [] }: Problem, quotes: ReadonlyArray<Quote | undefined>): Quotes {
  if (CrashedTask !== undefined) {
    const { Line, FinalLine } = quotes[0] ?? {}
    return { ...(Line !== undefined && { LastLine: Line }), ...(FinalLine !== undefined && { FinalLine }) }
  }
  const LoggedErrors = describeNews(Witnesses, quotes)
  return LoggedErrors.length === 0 ? {} : { LoggedErrors }
}

/** One line for each service that has news, errors first. An error that is not new counts only if no new one does. */
export function describeNews(
  witnesses: ReadonlyArray<Witness>,
  quotes: ReadonlyArray<Quote | undefined>,
): ReadonlyArray<string> {
  const all = witnesses.map(({ Service }, at) => ({ Service, ...quotes[at] })).filter(({ Line }) => Line)
  const newErrors = all.filter(({ IsNew, IsError }) => IsNew && IsError)

  const lines = new Map<string, string>()
  for (const { Service, Line } of [...newErrors, ...all.filter(({ IsNew }) => IsNew)])
    if (!lines.has(Service)) lines.set(Service, `${Service} logs: ${Line}`)
  if (newErrors.length > 0) return [...lines.values()]

  const repeated = new Map<string, string>()
  for (const { Service, Line, IsError, RepeatedError } of all) {
    const error = IsError ? Line : RepeatedError
    if (error && !repeated.has(Service))
      repeated.set(Service, `${Service} ${lines.has(Service) ? "also logs" : "logs"}: ${error}`)
  }
  return [...lines.values(), ...repeated.values()]
}
