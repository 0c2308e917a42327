import type { Instant } from "../../../../core/instant.ts"
import type { LogEntry } from "../../../../nodes/protocol/log-entry.ts"
import type { Print } from "./program.ts"

/** The most bytes in all logs of an engine. Above it, the largest log is cut. */
const total_max = 48 * 2 ** 20

/** A limit on the bytes in the logs of several engines. Above it, every log larger than the mean is cut. */
export class LogBudget {
  readonly #limit: number
  readonly #engines = new Map<object, { readonly logs: ContainerLogs; bytes: number }>()
  #total = 0

  constructor(limit: number) {
    this.#limit = limit
  }

  count(owner: object, logs: ContainerLogs, bytes: number): void {
    const entry = this.#engines.get(owner) ?? { logs, bytes: 0 }
    this.#total += bytes - entry.bytes
    entry.bytes = bytes
    this.#engines.set(owner, entry)
  }

  release(owner: object): void {
    this.#total -= this.#engines.get(owner)?.bytes ?? 0
    this.#engines.delete(owner)
  }

  /** Cuts logs if the limit is exceeded. It frees a tenth at once, so that writing stays cheap. */
  enforce(): void {
    if (this.#total <= this.#limit) return
    const all = [...this.#engines.values()].map(({ logs }) => logs)
    const count = all.reduce((sum, logs) => sum + logs.size, 0)
    while (this.#total > 0.9 * this.#limit) {
      const mean = this.#total / count
      for (const logs of all) logs.cut(Math.ceil(mean) - 1)
    }
  }
}

/** Logs of an engine's containers, by container. They are on disk, as with Docker's json-file driver. */
export class ContainerLogs {
  readonly #entries = new Map<string, Array<LogEntry>>()
  /** How many of the oldest entries are gone. */
  readonly #dropped = new Map<string, number>()
  readonly #bytes = new Map<string, number>()
  /** The unfinished lines, by container and stream. */
  readonly #begun = new Map<string, string>()
  readonly #budget: { readonly logs: LogBudget; readonly owner: object } | undefined
  #total = 0

  constructor(
    stored: ReadonlyMap<string, ReadonlyArray<LogEntry>> = new Map(),
    budget?: { readonly logs: LogBudget; readonly owner: object },
  ) {
    this.#budget = budget
    for (const [id, entries] of stored) {
      this.#entries.set(id, [...entries])
      this.#count(id, sizeOf(entries))
    }
  }

  /** How many logs there are. */
  get size(): number {
    return this.#bytes.size
  }

  /** Drops the oldest quarter of each log that is larger than `bytes_max`. */
  cut(bytes_max: number): void {
    for (const [id, bytes] of this.#bytes) if (bytes > bytes_max) this.#rotate(id, bytes - 1)
  }

  /**
   * Adds output to a log, and returns an entry for each line that it completes. An unfinished line waits for its end.
   */
  add(containerId: string, at: Instant, { stream, data }: Print, bytes_max: number): ReadonlyArray<LogEntry> {
    const key = `${containerId} ${stream}`
    const lines = linesOf((this.#begun.get(key) ?? "") + data)
    const last = lines.at(-1) ?? ""
    if (last.endsWith("\n") || last.length > line_max) this.#begun.delete(key)
    else this.#begun.set(key, lines.pop() ?? "")
    const added = this.#append(containerId, at, stream, lines)
    this.#rotate(containerId, bytes_max)
    while (this.#total > total_max) {
      const [largest, bytes] = [...this.#bytes].reduce((most, one) => (one[1] > most[1] ? one : most))
      this.#rotate(largest, bytes - 1)
    }
    this.#budget?.logs.enforce()
    return added
  }

  /** Flushes the unfinished lines of a container that has exited. */
  end(containerId: string, at: Instant): ReadonlyArray<LogEntry> {
    return (["stdout", "stderr"] as const).flatMap((stream) => {
      const begun = this.#begun.get(`${containerId} ${stream}`)
      this.#begun.delete(`${containerId} ${stream}`)
      return begun ? this.#append(containerId, at, stream, [begun]) : []
    })
  }

  #append(
    containerId: string,
    at: Instant,
    stream: Print["stream"],
    lines: ReadonlyArray<string>,
  ): ReadonlyArray<LogEntry> {
    const added = lines.map((line): LogEntry => ({ stream, at, data: line }))
    if (added.length === 0) return added
    const entries = this.#entries.get(containerId) ?? []
    this.#count(containerId, (this.#bytes.get(containerId) ?? 0) + sizeOf(added))
    for (const entry of added) entries.push(entry)
    this.#entries.set(containerId, entries)
    return added
  }

  #count(containerId: string, bytes: number): void {
    this.#total += bytes - (this.#bytes.get(containerId) ?? 0)
    this.#bytes.set(containerId, bytes)
    this.#budget?.logs.count(this.#budget.owner, this, this.#total)
  }

  /** Drops a log's oldest entries until it fits. It drops a quarter at once, so that writing stays cheap. */
  #rotate(containerId: string, bytes_max: number): void {
    const entries = this.#entries.get(containerId) ?? []
    for (let bytes = this.#bytes.get(containerId) ?? 0; bytes > bytes_max; ) {
      const gone = entries.splice(0, Math.ceil(entries.length / 4))
      bytes -= sizeOf(gone)
      this.#count(containerId, bytes)
      this.#dropped.set(containerId, (this.#dropped.get(containerId) ?? 0) + gone.length)
    }
  }

  read(containerId: string, since: Instant | undefined, tail: number | undefined): ReadonlyArray<LogEntry> {
    const entries = this.#entries.get(containerId) ?? []
    // As in Docker, `since` only finds the first line: the clock may have been set back after it.
    const first = entries.findIndex(({ at }) => at >= (since ?? at))
    return first < 0 ? [] : entries.slice(Math.max(first, entries.length - (tail ?? entries.length)))
  }

  /** How many lines a container has ever written. */
  count(containerId: string): number {
    return (this.#dropped.get(containerId) ?? 0) + (this.#entries.get(containerId)?.length ?? 0)
  }

  /** The entries after the first `count`. */
  after(containerId: string, count: number): ReadonlyArray<LogEntry> {
    return (this.#entries.get(containerId) ?? []).slice(Math.max(0, count - (this.#dropped.get(containerId) ?? 0)))
  }

  remove(containerId: string): void {
    this.#entries.delete(containerId)
    this.#dropped.delete(containerId)
    this.#count(containerId, 0)
    this.#bytes.delete(containerId)
  }

  stored(): ReadonlyMap<string, ReadonlyArray<LogEntry>> {
    return this.#entries
  }
}

/**
 * The most bytes of an unfinished line that wait for its end. A longer one becomes an entry at once, as with the
 * json-file driver.
 */
const line_max = 16_384

const sizeOf = (entries: ReadonlyArray<LogEntry>): number =>
  entries.reduce((sum, { data }) => sum + data.length + 32, 0)

const linesOf = (data: string): Array<string> => data.match(/[^\n]*\n|[^\n]+$/g) ?? []
