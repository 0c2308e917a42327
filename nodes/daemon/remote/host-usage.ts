import { readFileSync } from "node:fs"
import * as Effect from "effect/Effect"
import { reportUnless, unreadable } from "../../../core/unexpected.ts"
import type { NodeUsage } from "../../protocol/usage.ts"

/** The kernel's counters of CPU time, in ticks. */
interface CpuSample {
  readonly at_ms: number
  readonly busy: number
  readonly total: number
  readonly cpus: number
}

/** The shortest interval of a measurement. Ticks are 10 ms, so a shorter one would be mostly rounding. */
const interval_ms_min = 250
/** The longest interval of a measurement. An average over a longer time says little about the present. */
const interval_ms_max = 30_000

/**
 * Measures what the whole host uses, tasks or not. It reads two files when it is asked, and does nothing in between.
 */
export class HostUsage {
  readonly #read: (path: string) => string
  #last: CpuSample | undefined

  constructor(read: (path: string) => string = readOrNothing) {
    this.#read = read
  }

  /**
   * Measures the host. CPU use is the average since the last call, or over a short new interval if that call was more
   * than `interval_ms_max` ago. Without /proc, both values are absent.
   */
  readonly measure: Effect.Effect<NodeUsage> = Effect.gen({ self: this }, function* () {
    const isRecent = this.#last !== undefined && performance.now() - this.#last.at_ms <= interval_ms_max
    const before = isRecent && this.#last ? this.#last : this.#sample()
    const missing_ms = before.at_ms + interval_ms_min - performance.now()
    if (missing_ms > 0) yield* Effect.sleep(missing_ms)
    const now = this.#sample()
    this.#last = now
    const share = (now.busy - before.busy) / (now.total - before.total)
    const MemoryBytes = usedMemory(this.#read("/proc/meminfo"))
    return {
      ...(Number.isFinite(share) && { NanoCPUs: Math.round(Math.min(Math.max(share, 0), 1) * now.cpus * 1e9) }),
      ...(MemoryBytes !== undefined && { MemoryBytes }),
    }
  })

  #sample(): CpuSample {
    const text = this.#read("/proc/stat")
    // user, nice, system, idle, iowait, irq, softirq, steal. The guest times after them are part of user and nice.
    const ticks = (/^cpu +(.*)/.exec(text)?.[1] ?? "").split(" ").slice(0, 8).map(Number)
    const [, , , idle = 0, iowait = 0] = ticks
    const total = ticks.reduce((sum, one) => sum + one, 0)
    return { at_ms: performance.now(), busy: total - idle - iowait, total, cpus: text.match(/^cpu\d/gm)?.length ?? 0 }
  }
}

/** The memory in use, as `free` counts it: without caches that the kernel can drop. */
function usedMemory(meminfo: string): number | undefined {
  const kibibytes = (name: string): number => Number(new RegExp(`^${name}: +(\\d+) kB`, "m").exec(meminfo)?.[1])
  const used = kibibytes("MemTotal") - kibibytes("MemAvailable")
  return used >= 0 ? used * 1024 : undefined
}

function readOrNothing(path: string): string {
  try {
    return readFileSync(path, "latin1")
  } catch (error) {
    reportUnless("cannot read the host's usage", error, ...unreadable, "ESRCH", "ENODEV")
    return ""
  }
}
