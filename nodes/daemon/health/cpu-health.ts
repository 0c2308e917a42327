import { readdirSync, readFileSync } from "node:fs"
import type { Instant, Millis } from "../../../core/instant.ts"

/**
 * The longest normal gap between readings, which are a second apart. A longer one means that the process was stalled.
 */
const gap_ms_max = 1_500

/** The host lacks CPU if the daemon has been kept waiting for half of a window of this length. */
const window_ms = 30_000

/**
 * The maximum that a single wait contributes, so that one long pause, as of a suspended laptop, is not reported as a
 * lack of CPU.
 */
const wait_ms_max = 5_000

/** The process's CPU time and its threads' waiting times since it started. */
export interface CpuTimes {
  readonly used_ms: Millis
  /** For each thread, how long it was ready to run but had no core. */
  readonly waited_ms: ReadonlyMap<string, Millis>
}

/** Measures how long the daemon could not run: its host is overloaded, throttled or swapping, or has stopped it. */
export class CpuHealth {
  readonly #now: () => Instant
  readonly #readTimes: () => CpuTimes
  #last: { readonly at: Instant; readonly times: CpuTimes }
  #stalled_ms: Millis = 0
  #waits: ReadonlyArray<{ readonly at: Instant; readonly ms: Millis }> = []
  #isLacking = false

  constructor(now: () => Instant, readTimes: () => CpuTimes = processTimes) {
    this.#now = now
    this.#readTimes = readTimes
    this.#last = { at: now(), times: readTimes() }
  }

  /** The total time for which the daemon has stood still, as of the last reading. That includes its own long steps. */
  get stalled_ms(): Millis {
    return this.#stalled_ms
  }

  get isLacking(): boolean {
    return this.#isLacking
  }

  /** Takes a reading. Call it at least once a second. */
  read(): void {
    const before = this.#last
    const at = this.#now()
    const times = this.#readTimes()
    this.#last = { at, times }

    const gap_ms = at - before.at
    const absent_ms = gap_ms > gap_ms_max ? gap_ms : 0
    const queued = Array.from(times.waited_ms, ([thread, ms]) => ms - (before.times.waited_ms.get(thread) ?? ms))
    const queued_ms = Math.max(0, ...queued)
    this.#stalled_ms += Math.max(absent_ms, queued_ms)

    const kept_ms = Math.max(absent_ms - (times.used_ms - before.times.used_ms), queued_ms)
    this.#waits = [
      ...this.#waits.filter((wait) => at - wait.at < window_ms),
      { at, ms: Math.min(kept_ms, wait_ms_max) },
    ]
    const share = this.#waits.reduce((sum, { ms }) => sum + ms, 0) / window_ms
    // Each change is written to the Raft log, so a lower threshold for recovery keeps the report from flapping.
    this.#isLacking = share >= (this.#isLacking ? 0.25 : 0.5)
  }
}

function processTimes(): CpuTimes {
  const { user, system } = process.cpuUsage()
  return { used_ms: (user + system) / 1_000, waited_ms: waitsOfThreads() }
}

/**
 * How long each thread has waited for a core. Empty without Linux's statistics, or if a thread has just ended. Then
 * only long gaps count.
 */
function waitsOfThreads(): ReadonlyMap<string, Millis> {
  const waitOf = (thread: string): Millis =>
    Number(readFileSync(`/proc/self/task/${thread}/schedstat`, "latin1").split(" ")[1] ?? 0) / 1e6
  try {
    return new Map(readdirSync("/proc/self/task").map((thread) => [thread, waitOf(thread)]))
  } catch {
    return new Map()
  }
}
