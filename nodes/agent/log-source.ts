import type { Instant } from "../../core/instant.ts"
import type { EngineCommand } from "../engine/engine.ts"
import type { LogOptions, LogPart, LogPosition } from "../protocol/log-broker.ts"
import { type LogEntry, piecesOf, sizeOf } from "../protocol/log-entry.ts"

/**
 * A `skip` that covers all entries of a millisecond. With `tail`, it is unknown how many entries of the first
 * millisecond were cut off.
 */
const wholeMillisecond = 1_000_000_000

interface Queued {
  readonly entry: LogEntry
  /** The position after the entry. */
  readonly to: LogPosition | undefined
  /** The entry is not a line of the log, but a notice that some lines are lost. */
  readonly isGap?: true
}

/** Streams one task's log to one reader: from the engine into a short queue, and from there to the reader in parts. */
export class LogSource {
  readonly taskId: string
  readonly #options: LogOptions
  /** The position that the reader has confirmed. */
  #read: LogPosition | undefined
  /** The position at the end of the queue. */
  #gathered: LogPosition | undefined
  /** The last entry before the position `#gathered`, if this source has seen it. */
  #last: LogEntry | undefined
  #queue: Array<Queued> = []
  #bytes = 0
  /** The number of the engine command that is reading the log, if any. */
  command: number | undefined
  /** Whether `command` is paused. */
  isPaused = false
  #isRemoved = false
  /** Entries to drop after reopening the log: `since` repeats all entries of its millisecond. */
  #toSkip: LogPosition | undefined
  /** The engine was asked for the tail of the log, and has not returned a line yet. */
  #atTail = false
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

  /** Whether to wait if the task has no container. */
  get awaitsContainer(): boolean {
    return this.#options.follow && !this.#isRemoved
  }

  get bytes(): number {
    return this.#bytes
  }

  get wantsEngine(): boolean {
    return this.command === undefined && !this.#exhausted && !this.#told
  }

  /** Returns the command that reads the log from the end of the queue on. */
  open(containerId: string): EngineCommand {
    const { follow, tail, since } = this.#options
    const from = this.#gathered
    this.isPaused = false
    this.#toSkip = from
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
    for (const entry of entries.flatMap(piecesOf)) {
      if (this.#isRepeated(entry)) continue
      this.#gathered = this.#atTail ? { at: entry.at, skip: wholeMillisecond } : this.#after(this.#gathered, entry)
      this.#atTail = false
      this.#last = entry
      this.#push({ entry, to: this.#gathered })
    }
  }

  /** Marks the end of the log. */
  end(): void {
    this.command = undefined
    this.#exhausted = true
  }

  /** Ends a log that cannot be read further, and reports a gap, unless the log never existed. */
  fail(now: Instant, error: string): void {
    const isAbsent = /no such container|marked for removal|does not support reading/i.test(error)
    if (this.#gathered || !isAbsent) this.#reportGap(now, error)
    this.end()
  }

  /** The task was removed, and the reader has not seen the end of its log. */
  noteRemoval(): void {
    this.#isRemoved = true
    this.#told = false
  }

  /** The next part, of `bytesMax` bytes at most. An unconfirmed part is returned again. */
  part(bytesMax: number): LogPart | undefined {
    if (this.#sent !== undefined) return this.#sent.part
    if (this.#told || (this.#queue.length === 0 && !this.#exhausted)) return undefined

    let count = 0
    let bytes = 0
    for (const { entry } of this.#queue) {
      bytes += sizeOf(entry)
      if (bytes > bytesMax) break
      count++
    }
    if (count === 0 && this.#queue.length > 0) return undefined

    const queued = this.#queue.slice(0, count)
    const to = queued.at(-1)?.to ?? this.#read
    const part = {
      taskId: this.taskId,
      ...(this.#read && { from: this.#read }),
      ...(to && { to }),
      entries: queued.filter(({ entry, isGap }) => isGap || this.#options[entry.stream]).map(({ entry }) => entry),
      done: this.#exhausted && count === this.#queue.length,
      ...(queued.some(({ isGap }) => isGap) && { hasGap: true }),
    }
    this.#sent = { part, count }
    return part
  }

  /** The reader has acknowledged the last part. */
  confirm(): void {
    const sent = this.#sent
    if (sent === undefined) return
    this.#sent = undefined
    this.#read = sent.part.to
    for (const { entry } of this.#queue.splice(0, sent.count)) this.#bytes -= sizeOf(entry)
    if (sent.part.done) this.#told = true
  }

  /** Discards the queue and continues from the reader's position. Returns the engine command to stop. */
  restart(position: LogPosition | undefined): number | undefined {
    const { command } = this
    this.#read = position
    this.#gathered = position
    this.#last = undefined
    this.#queue = []
    this.#bytes = 0
    this.#sent = undefined
    this.#exhausted = false
    this.#told = false
    this.command = undefined
    return command
  }

  #after(position: LogPosition | undefined, { at }: LogEntry): LogPosition {
    // An entry can be older than the one before it, because stdout and stderr are interleaved. `at` never goes back.
    return position && at <= position.at ? { at: position.at, skip: position.skip + 1 } : { at, skip: 1 }
  }

  /** Whether a reopened log repeats this entry. Reports a gap if the repetition does not lead to the last entry. */
  #isRepeated(entry: LogEntry): boolean {
    if (this.#toSkip === undefined) return false
    const { at, skip } = this.#toSkip
    const isRepeated = entry.at <= at
    this.#toSkip = isRepeated && skip > 1 ? { at, skip: skip - 1 } : undefined
    if (this.#toSkip) return true

    const { data, time } = this.#last ?? entry
    const before = this.#gathered?.skip ?? 0
    const isSeamless = isRepeated
      ? entry.data === data && entry.time === time
      : before >= wholeMillisecond && skip < before
    if (!isSeamless) this.#reportGap(entry.at, "the log was rotated before they were read")
    return isRepeated
  }

  #reportGap(at: Instant, reason: string): void {
    const data = `drydock: lines are missing here: ${reason.slice(0, 1_000).replace(/[^ -~]/g, "?")}\n`
    this.#push({ entry: { stream: "stderr", at, data }, to: this.#gathered, isGap: true })
  }

  #push(queued: Queued): void {
    this.#queue.push(queued)
    this.#bytes += sizeOf(queued.entry)
  }
}
