import type { LogMember } from "../../protocol/log-broker.ts"
import type { LogEntry } from "../../protocol/log-entry.ts"

/** A chunk of a log stream. Nothing follows an `end`. */
export type LogChunk =
  /**
   * Lines of the log. Their node sends the next ones when the ticket is returned (`logs-taken`). Lines without a ticket
   * come from the manager itself.
   */
  | { readonly type: "lines"; readonly ticket?: string; readonly parts: ReadonlyArray<LogLines> }
  | { readonly type: "end"; readonly error?: string }

export interface LogLines {
  readonly member: LogMember
  readonly entries: ReadonlyArray<LogEntry>
}
