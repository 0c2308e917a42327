import type { Instant } from "../../core/instant.ts"

/** One line (or a part of one that is too long) as a container wrote it. */
export interface LogEntry {
  readonly stream: "stdout" | "stderr"
  readonly at: Instant
  /** RFC 3339 with nanoseconds, where the engine knows them. */
  readonly time?: string
  /** The bytes of the line, including its end, with one byte per character (latin1). */
  readonly data: string
}

/** What an entry costs in a message beside its data. */
export const logEntry_bytes = 128

export const sizeOf = ({ data }: LogEntry): number => data.length + logEntry_bytes

/**
 * The largest piece of an entry, which is half a batch. Docker cuts lines after 16 KiB, unless a log driver asks for
 * more.
 */
const piece_bytes = 64 * 1024

/** The entry, or pieces of it that fit into a batch. */
export function piecesOf(entry: LogEntry): ReadonlyArray<LogEntry> {
  if (entry.data.length <= piece_bytes) return [entry]
  const pieces: Array<LogEntry> = []
  for (let at = 0; at < entry.data.length; at += piece_bytes)
    pieces.push({ ...entry, data: entry.data.slice(at, at + piece_bytes) })
  return pieces
}
