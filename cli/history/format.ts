import { formatDuration } from "../../core/go/duration.ts"
import { shownLine, shownText } from "../../core/shown-text.ts"
import { type SpecChange, type Statement, sentence } from "../../nodes/protocol/history.ts"

const twoDigits = (number: number): string => String(number).padStart(2, "0")

const localDate = (date: Date): string =>
  `${date.getFullYear()}-${twoDigits(date.getMonth() + 1)}-${twoDigits(date.getDate())}`

const localClock = (date: Date): string =>
  [date.getHours(), date.getMinutes(), date.getSeconds()].map(twoDigits).join(":")

/** Formats a time as "2026-12-26 03:12:07", in the local time zone. */
export const fullTime = (at: string): string => `${localDate(new Date(at))} ${localClock(new Date(at))}`

/** Formats a time as "03:12:07", with the date unless that is today's. */
const shortTime = (at: string, now: number): string =>
  localDate(new Date(at)) === localDate(new Date(now)) ? localClock(new Date(at)) : fullTime(at)

/** A statement as a line for a terminal. It can quote what a container has printed. */
export const statementLine = (statement: Statement, now: number): string =>
  shownLine(sentence(statement, (at) => shortTime(at, now)))

/**
 * A value as JSON that is safe to show. JSON.stringify leaves C1 control characters and changes of writing direction as
 * they are. Escaped, they parse the same.
 */
export const jsonText = (value: unknown): string => `${shownText(JSON.stringify(value, null, 2))}\n`

const durations = /\.(Delay|Monitor|Window|Interval|Timeout|StartPeriod|StartInterval|StopGracePeriod)$/

/** Formats a change: "TaskTemplate.ContainerSpec.Image: nginx:1.26 -> nginx:1.27". */
export function changeLine({ Path, Before, After }: SpecChange): string {
  const shown = (value: unknown): string => {
    if (typeof value === "number" && durations.test(Path)) return formatDuration(BigInt(Math.round(value)))
    return typeof value === "string" ? value : JSON.stringify(value)
  }
  if (Before === undefined) return shownLine(`${Path}: added ${shown(After)}`)
  if (After === undefined) return shownLine(`${Path}: removed ${shown(Before)}`)
  const [before, after] = [Before, After].map(shown)
  return shownLine(`${Path}: ${before === after ? "changed (hidden)" : `${before} -> ${after}`}`)
}
