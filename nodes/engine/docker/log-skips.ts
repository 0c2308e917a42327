import type { Instant, Millis } from "../../../core/instant.ts"
import type { LogEntry } from "../../protocol/log-entry.ts"
import type { ContainerInspect } from "./api-types.ts"

/** An upper bound on the speed at which an engine writes a log. */
const bytesPerMillisecond_max = 500_000

/**
 * Finds the places where the engine may have skipped a part of a followed log. When a follower reaches the end of a
 * rotated file, Docker continues with the newest one, and does not tell its client of those in between.
 */
export class LogSkips {
  /** The shortest time in which a whole file can be written. */
  readonly #file_ms: Millis
  readonly #openedAt: Instant
  #last: { readonly at: Instant; readonly readAt: Instant } | undefined

  constructor(config: ContainerInspect["HostConfig"]["LogConfig"], openedAt: Instant) {
    this.#file_ms = Math.max(1, fileSize(config) / bytesPerMillisecond_max)
    this.#openedAt = openedAt
  }

  /** The entries before the first place where something may have been skipped. */
  beforeSkip(entries: ReadonlyArray<LogEntry>, now: Instant): ReadonlyArray<LogEntry> {
    for (const [index, { at }] of entries.entries()) {
      const last = this.#last
      // The files that existed at the start are read whole, and a reader that had to wait for a line was not behind.
      if (last && at > this.#openedAt && at <= last.readAt && at - last.at >= this.#file_ms)
        return entries.slice(0, index)
      this.#last = { at: Math.max(at, last?.at ?? at), readAt: now }
    }
    return entries
  }
}

/**
 * The size in bytes at which a log file is rotated. The driver `local`, and the cache of remote drivers, rotate at 20
 * MB by default.
 */
function fileSize({ Type, Config }: ContainerInspect["HostConfig"]["LogConfig"] = {}): number {
  const [, number, unit = ""] =
    /^([\d.]+) ?([kmg]?)/i.exec(Config?.["max-size"] ?? Config?.["cache-max-size"] ?? "") ?? []
  if (number !== undefined) return Number(number) * 1_000 ** ["", "k", "m", "g"].indexOf(unit.toLowerCase())
  return Type === "json-file" || Type === "journald" ? Number.POSITIVE_INFINITY : 20e6
}
