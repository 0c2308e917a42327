import type { Line, Span } from "../../text.ts"

/** Whose log is followed. */
export interface LogSubject {
  readonly type: "task" | "service" | "stack"
  /** The subject's ID. For a stack, this is its name. */
  readonly id: string
}

/** A line as it arrives. A message about the log itself has only its text. */
export interface ReceivedLine {
  readonly text: string
  /** When the line was written: RFC 3339 in UTC with nine decimals, so that times sort as text. */
  readonly time?: string
  readonly serviceId?: string
  readonly taskId?: string
}

export interface LogLine {
  /** The line's ID, which stays the same while other lines come and go. */
  readonly id: string
  readonly time: string
  /** The name of the line's task. Empty in the log of one task. */
  readonly source: Span
  readonly content: Line
  /** What the filter searches. */
  readonly words: string
}

/** The lines of a log page, and how they are shown. */
export interface Log {
  readonly subject: LogSubject
  /** The log's lines, oldest first. */
  readonly lines: ReadonlyArray<LogLine>
  /** How many lines have arrived, including those that were dropped. */
  readonly received: number
  /** Why the log has ended. Undefined while more lines may arrive. */
  readonly ended: string | undefined
  readonly wraps: boolean
  readonly showsTime: boolean
  /** The cells that are scrolled out to the left. */
  readonly column: number
}

export const emptyLog = (subject: LogSubject): Log => ({
  subject,
  lines: [],
  received: 0,
  ended: undefined,
  wraps: true,
  showsTime: false,
  column: 0,
})
