// What logs say about a problem. The end of the log is quoted for a task that has ended, and the lines that are new for
// one that runs.

import { isErrorLine } from "../../core/error-line.ts"
import type { Instant } from "../../core/instant.ts"
import type { Secrets } from "../agent/failure.ts"
import type { LogEntry } from "../protocol/log-entry.ts"
import type { Problem, Quotes, Witness } from "../protocol/problem.ts"
import { shapeOf, UsualLines } from "./line-shapes.ts"
import { logLinesRead_max, type Quote, quotableLines, quoteOf, quoteOfLines, textOf } from "./log-lines.ts"

/** The number of lines that are read for a comparison, which also needs lines from before the problem. */
const comparedLines_max = 1_000

/** The number of lines to keep after an error, for the cause that a program prints below it. */
const linesAfterError_max = 20

/** How many entries from the end of a log `quoteEntries` needs. */
export const tailFor = (since: Instant | undefined): number =>
  since === undefined ? logLinesRead_max : comparedLines_max

/**
 * Chooses what to quote of a log. With `since`, only later lines are quoted, and if possible only those that are unlike
 * all earlier ones.
 */
export function quoteEntries(entries: ReadonlyArray<LogEntry>, secrets: Secrets, since?: Instant): Quote {
  if (since === undefined) return quoteOf(textOf(entries), secrets)
  const earlier = entries.filter(({ at }) => at < since)
  const later = quotableLines(textOf(entries.filter(({ at }) => at >= since)), secrets)
  const isPastUnknown = earlier.length === 0 && entries.length >= comparedLines_max
  const ofAll = quoteOfLines(withoutRoutineErrors(later, expectedErrors(entries, secrets, since)), secrets)
  if (isPastUnknown) return ofAll

  // Only the first line of each shape is kept, so that a flood of consequences cannot bury their cause.
  const usual = new UsualLines(quotableLines(textOf(earlier), secrets))
  const seen = new Set<string>()
  const news: Array<string> = []
  for (const line of later) {
    const shape = shapeOf(line)
    if (!seen.has(shape) && !usual.has(shape)) news.push(line)
    seen.add(shape)
  }
  if (news.length === 0) return ofAll

  // When an incident comes back, its error is not new, and any harmless line would hide it.
  const ofNews = quoteOfLines(upToLastError(news), secrets)
  const RepeatedError = ofAll.IsError && !ofNews.IsError ? ofAll.Line : undefined
  return { ...ofNews, IsNew: true, ...(RepeatedError && { RepeatedError }) }
}

/**
 * How often each error would have been logged after `since`, at the rate that it had in an equally long time before.
 */
function expectedErrors(
  entries: ReadonlyArray<LogEntry>,
  secrets: Secrets,
  since: Instant,
): ReadonlyMap<string, number> {
  const span = (entries.at(-1)?.at ?? since) - since
  const before = entries.filter(({ at }) => at < since && at >= since - span)
  const isCutOff = entries.length >= comparedLines_max && before[0] === entries[0]
  const scale = isCutOff && before[0] ? span / (since - before[0].at) : 1
  const counts = countErrors(quotableLines(textOf(before), secrets))
  return new Map(Array.from(counts, ([shape, count]) => [shape, count * scale]))
}

function countErrors(lines: ReadonlyArray<string>): ReadonlyMap<string, number> {
  const counts = new Map<string, number>()
  for (const shape of lines.filter(isErrorLine).map(shapeOf)) counts.set(shape, (counts.get(shape) ?? 0) + 1)
  return counts
}

/**
 * Leaves out routine errors. An error is kept only if it has become more than twice as frequent as expected, and is
 * more than half as frequent as the commonest such error.
 */
function withoutRoutineErrors(
  lines: ReadonlyArray<string>,
  expected: ReadonlyMap<string, number>,
): ReadonlyArray<string> {
  const counts = countErrors(lines)
  const risen = new Map([...counts].filter(([shape, count]) => count > 2 * (expected.get(shape) ?? 0)))
  const most = Math.max(0, ...risen.values())
  const isRoutine = (shape: string): boolean => counts.has(shape) && 2 * (risen.get(shape) ?? 0) <= most
  return upToLastError(lines.filter((line) => !isRoutine(shapeOf(line))))
}

/**
 * Cuts the lines shortly after the last error, keeping its stack trace. The program keeps running, so any number of
 * requests may have followed the error.
 */
function upToLastError(lines: ReadonlyArray<string>): ReadonlyArray<string> {
  const last = lines.findLastIndex(isErrorLine)
  return last < 0 ? lines : lines.slice(0, last + linesAfterError_max)
}

/** A task's log from some time on, or all of it. */
export type WantedLog = Pick<Witness, "Task"> & Partial<Witness>

export const logsWantedBy = ({ CrashedTask, Witnesses = [] }: Problem): ReadonlyArray<WantedLog> =>
  CrashedTask === undefined ? Witnesses : [{ Task: CrashedTask }]

/**
 * The quotes for a problem. `quotes` has one element for each of `logsWantedBy`, which is undefined if the log could
 * not be read.
 */
export function quotesFor({ CrashedTask, Witnesses = [] }: Problem, quotes: ReadonlyArray<Quote | undefined>): Quotes {
  if (CrashedTask !== undefined) return quotesOfCrash(quotes[0])
  const LoggedErrors = describeNews(Witnesses, quotes)
  return LoggedErrors.length === 0 ? {} : { LoggedErrors }
}

/** The quotes from the log of a task that has ended: the likeliest error, its neighbours and the last line. */
export function quotesOfCrash({ Line, Before = [], After = [], FinalLine }: Partial<Quote> = {}): Quotes {
  const LoggedErrors = [...Before.map((line) => `before it: ${line}`), ...After.map((line) => `after it: ${line}`)]
  return {
    ...(Line !== undefined && { LastLine: Line }),
    ...(LoggedErrors.length > 0 && { LoggedErrors }),
    ...(FinalLine !== undefined && { FinalLine }),
  }
}

/**
 * One line for each service that has logged something new, errors first. An error that is not new counts only if there
 * is no new one.
 */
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
