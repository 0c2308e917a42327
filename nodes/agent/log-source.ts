import type { Instant } from "../../core/instant.ts"
import type { EngineCommand } from "../engine/engine.ts"
import type { LogOptions, LogPart, LogPosition } from "../protocol/log-broker.ts"
import { type LogEntry, sizeOf } from "../protocol/log-entry.ts"

/**
 * Skips all entries of a millisecond. With `tail`, it is unknown how many entries of the first millisecond were cut
 * off.
 */
const wholeMillisecond = 1_000_000_000

/** Streams one task's log to one reader: from the engine into a short queue, and from there to the reader in parts. */
export class LogSource {
  readonly taskId: string
  readonly #options: LogOptions
  /** The position that the reader has confirmed. */
  #read: LogPosition | undefined
  /** The position at the end of the queue. */
  #gathered: LogPosition | undefined
  #queue: Array<LogEntry> = []
  #bytes = 0
  /** The engine command under way. */
  command: number | undefined
  /** Entries to drop after reopening the log: `since` repeats all entries of its millisecond. */
  #toSkip: LogPosition | undefined
  /** The engine was asked for the tail of the log, and has not returned a line yet. */
  #atTail = false
  /** The timestamp of the tail's first line. */
  #inexactAt: Instant | undefined
  /** The engine has returned the whole log. */
  #exhausted = false
  /** The reader has confirmed the end of the log. */
  #told = false
  #sent: { readonly part: LogPart; readonly count: number } | undefined

  constructor(taskId: string, options: LogOptions, read: LogPosition | undefined) {
    this.taskId = taskId
    this.#options = options
    this.#read = read
    this.#gathered = read
  }

  get follow(): boolean {
    return this.#options.follow
  }

  get bytes(): number {
    return this.#bytes
  }

  get wantsEngine(): boolean {
    return this.command === undefined && !this.#exhausted && !this.#told
  }

  /** Asks the engine for what comes after the queue. */
  open(containerId: string): EngineCommand {
    const { follow, tail, since } = this.#options
    const from = this.#gathered
    this.#toSkip = from
    this.#inexactAt = undefined
    this.#atTail = from === undefined && tail !== undefined
    if (from !== undefined) return { op: "logs", containerId, follow, since: from.at }
    return {
      op: "logs",
      containerId,
      follow,
      ...(since === undefined ? {} : { since }),
      ...(tail === undefined ? {} : { tail }),
    }
  }

  take(entries: ReadonlyArray<LogEntry>): void {
    for (const entry of entries) {
      if (this.#toSkip?.at === entry.at && this.#toSkip.skip > 0) {
        this.#toSkip = { at: entry.at, skip: this.#toSkip.skip - 1 }
        continue
      }
      this.#toSkip = undefined
      if (this.#atTail) this.#inexactAt = entry.at
      this.#atTail = false
      this.#gathered = this.#after(this.#gathered, entry)
      this.#queue.push(entry)
      this.#bytes += sizeOf(entry)
    }
  }

  /** Marks the end of the log: the engine has no more lines, or the task will never have a container. */
  end(): void {
    this.command = undefined
    this.#exhausted = true
  }

  /** The next part, of about `bytesMax` bytes at most. An unconfirmed part is returned again. */
  part(bytesMax: number): LogPart | undefined {
    if (this.#sent !== undefined) return this.#sent.part
    if (this.#told || (this.#queue.length === 0 && !this.#exhausted)) return undefined
    let count = 0
    let bytes = 0
    let to = this.#read
    for (const entry of this.#queue) {
      if (count > 0 && bytes + sizeOf(entry) > bytesMax) break
      to = this.#after(to, entry)
      bytes += sizeOf(entry)
      count++
    }
    const entries = this.#queue.slice(0, count).filter(({ stream }) => this.#options[stream])
    const done = this.#exhausted && count === this.#queue.length
    const part = { taskId: this.taskId, ...(this.#read && { from: this.#read }), ...(to && { to }), entries, done }
    this.#sent = { part, count }
    return part
  }

  /** The reader has acknowledged the last part. */
  confirm(): void {
    const sent = this.#sent
    if (sent === undefined) return
    this.#sent = undefined
    this.#read = sent.part.to
    for (const entry of this.#queue.splice(0, sent.count)) this.#bytes -= sizeOf(entry)
    if (sent.part.done) this.#told = true
  }

  /** Discards the queue and continues from the reader's position. Returns the engine command to stop. */
  restart(position: LogPosition | undefined): number | undefined {
    const { command } = this
    this.#read = position
    this.#gathered = position
    this.#queue = []
    this.#bytes = 0
    this.#sent = undefined
    this.#exhausted = false
    this.#told = false
    this.command = undefined
    return command
  }

  #after(position: LogPosition | undefined, { at }: LogEntry): LogPosition {
    if (at === this.#inexactAt) return { at, skip: wholeMillisecond }
    return position?.at === at ? { at, skip: position.skip + 1 } : { at, skip: 1 }
  }
}
