import type { LogEntry } from "../../protocol/log-entry.ts"

const headerSize = 8

/**
 * The size of the parts in which the engine logs a long line. Each part begins with the time of the first, and only the
 * last has a line end.
 */
const part_bytes = 16 * 1024

/** What the driver json-file returns for each byte that is not UTF-8, as when a part ends inside a character. */
const replacement = Buffer.from("\ufffd")

/**
 * Parses the engine's log stream. It has frames of [stream, 0, 0, 0, length] and a line or, with a terminal, only
 * lines. Each line begins with its time.
 */
export class LogLines {
  readonly #tty: boolean
  #rest: Buffer = Buffer.alloc(0)
  #last: Pick<LogEntry, "at" | "time"> = { at: 0 }
  /** The error with which the engine stopped reading the log. It sends that in a frame of its own. */
  error: string | undefined

  constructor(tty: boolean) {
    this.#tty = tty
  }

  /** Adds a chunk, and returns the entries that are complete now. */
  take(chunk: Buffer): ReadonlyArray<LogEntry> {
    this.#rest = this.#rest.length === 0 ? chunk : Buffer.concat([this.#rest, chunk])
    return this.#tty ? this.#lines() : this.#frames()
  }

  /** Returns a terminal's remaining text at the end of the stream, if that has no line end. */
  end(): ReadonlyArray<LogEntry> {
    const rest = this.#rest
    this.#rest = Buffer.alloc(0)
    return this.#tty && rest.length > 0 ? [this.#entry("stdout", rest)] : []
  }

  #frames(): ReadonlyArray<LogEntry> {
    const entries: Array<LogEntry> = []
    let at = 0
    while (this.#rest.length - at >= headerSize) {
      const end = at + headerSize + this.#rest.readUInt32BE(at + 4)
      if (this.#rest.length < end) break
      const line = this.#rest.subarray(at + headerSize, end)
      if (this.#rest[at] === 3) this.error = line.toString().trim()
      else entries.push(this.#entry(this.#rest[at] === 2 ? "stderr" : "stdout", line))
      at = end
    }
    this.#rest = this.#rest.subarray(at)
    return entries
  }

  #lines(): ReadonlyArray<LogEntry> {
    const entries: Array<LogEntry> = []
    for (let end = endOfPart(this.#rest); end !== undefined; end = endOfPart(this.#rest)) {
      entries.push(this.#entry("stdout", this.#rest.subarray(0, end)))
      this.#rest = this.#rest.subarray(end)
    }
    return entries
  }

  /** Parses a line into an entry. A terminal's text without a time continues the last entry. */
  #entry(stream: LogEntry["stream"], line: Buffer): LogEntry {
    const prefix = timePrefix(line)
    const time = prefix.trimEnd()
    if (time !== "") this.#last = { at: Math.max(0, Date.parse(time) || 0), time }
    else if (!this.#tty) this.#last = { at: 0 }
    return { stream, ...this.#last, data: line.toString("latin1", prefix.length) }
  }
}

/** "2026-11-25T10:00:00.123456789Z ", or "" if the line does not begin with a time. */
const timePrefix = (line: Buffer): string =>
  /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d{1,9})?(Z|[+-]\d\d:\d\d) /.exec(line.toString("latin1", 0, 36))?.[0] ?? ""

/** Where the first line or part of a terminal's log ends. Undefined if it is not complete yet. */
function endOfPart(text: Buffer): number | undefined {
  const lineEnd = text.indexOf(10) + 1 || Number.POSITIVE_INFINITY
  if (lineEnd <= part_bytes) return lineEnd
  const prefix = timePrefix(text)
  const usual = prefix.length + part_bytes
  const mayHaveGrown =
    text.subarray(0, usual).includes(replacement.subarray(0, 2)) || text[usual - 1] === replacement[0]
  if (prefix === "" || !mayHaveGrown)
    return text.length >= Math.min(lineEnd, usual) ? Math.min(lineEnd, usual) : undefined

  const next = text.indexOf(prefix, usual, "latin1")
  const longest = prefix.length + replacement.length * part_bytes
  const end = Math.min(lineEnd, next < 0 ? Number.POSITIVE_INFINITY : next)
  if (end <= longest) return end
  return text.length >= longest + prefix.length ? longest : undefined
}
