import type { Instant, Millis } from "../../../core/instant.ts"
import { type DiskReport, slowFlush_ms } from "../../../core/model/node.ts"
import { StorageError } from "../../../raft/storage/sqlite.ts"
import type { CpuHealth } from "./cpu-health.ts"

/** The duration from which a single flush is reported as slow, even before it has ended. */
const stalled_ms = 2_000

/** A write with a checkpoint takes up to this many flushes. */
const write_flushes = 4

/**
 * How long a disk may go without a write before it is probed. One with a problem is probed sooner, to notice its
 * recovery.
 */
const probe_ms = { well: 30_000, unwell: 5_000 }

/**
 * The parts that write to the disk. One may fail while the others succeed: a database stays closed to writes after a
 * failed flush.
 */
export type Writer = "database" | "identity" | "probe"

/** A write that has not ended: when it began, and for how long the process had stood still until then. */
interface Pending {
  readonly since: Instant
  readonly stalled_ms: Millis
}

/**
 * Judges the disk of the data directory by the writes to it. A slow write is not held against the disk if the process
 * stood still for most of it.
 */
export class DiskHealth {
  readonly #now: () => Instant
  readonly #cpu: Pick<CpuHealth, "read" | "stalled_ms">
  readonly #failures = new Map<Writer, "full" | "failing">()
  readonly #pending = new Map<Writer, Pending>()
  /** The durations of the last two flushes. A single slow one may have included a checkpoint, or a large snapshot. */
  #flushes_ms: readonly [Millis, Millis] = [0, 0]
  #lastFlushAt: Instant
  #probedAt: Instant
  /** The flush time in the last report. */
  #reported_ms: Millis = 0

  constructor(now: () => Instant, cpu: Pick<CpuHealth, "read" | "stalled_ms">) {
    this.#cpu = cpu
    this.#now = now
    this.#lastFlushAt = now()
    this.#probedAt = now()
  }

  /** Observes a write. `flush` resolves with the milliseconds that it took, or rejects with the disk's error. */
  watch(writer: Writer, flush: Promise<Millis>): void {
    const pending = { since: this.#now(), stalled_ms: this.#cpu.stalled_ms }
    this.#pending.set(writer, pending)
    if (writer === "probe") this.#probedAt = this.#now()
    flush.then(
      (took_ms) => {
        this.forget(writer)
        if (took_ms >= slowFlush_ms) this.#cpu.read()
        if (took_ms < slowFlush_ms || !this.#wasStalled(pending, took_ms))
          this.#flushes_ms = [this.#flushes_ms[1], took_ms]
        this.#lastFlushAt = this.#now()
      },
      (error) => {
        this.#pending.delete(writer)
        this.#failures.set(writer, isFull(error) ? "full" : "failing")
      },
    )
  }

  /** Forgets a writer that has stopped, because its last write says nothing about the disk any more. */
  forget(writer: Writer): void {
    this.#pending.delete(writer)
    this.#failures.delete(writer)
  }

  get isProbeDue(): boolean {
    if (this.#pending.has("probe")) return false
    const isUnwell = this.#failures.has("probe") || this.#flushes_ms[1] >= slowFlush_ms
    // Only another probe can end the failure of a probe.
    const since = this.#failures.has("probe") ? this.#probedAt : this.#lastFlushAt
    return this.#now() - since >= (isUnwell ? probe_ms.unwell : probe_ms.well)
  }

  /** How long a flush takes at present. */
  get flush_ms(): Millis {
    const [earlier_ms, last_ms] = this.#flushes_ms
    const isSingle = last_ms >= stalled_ms && earlier_ms < slowFlush_ms
    const ended_ms = isSingle ? last_ms : Math.min(earlier_ms, last_ms)

    const now = this.#now()
    const telling = [...this.#pending.values()].filter((pending) => !this.#wasStalled(pending, now - pending.since))
    const pending_ms = Math.max(0, ...telling.map(({ since }) => now - since))
    return pending_ms >= Math.max(stalled_ms, write_flushes * ended_ms) ? pending_ms : ended_ms
  }

  /** The disk's problem. Undefined while it has none. */
  report(): DiskReport | undefined {
    const failures = [...this.#failures.values()]
    if (failures.length > 0) return { State: failures.includes("full") ? "full" : "failing" }

    const { flush_ms } = this
    if (flush_ms < slowFlush_ms) {
      this.#reported_ms = 0
      return undefined
    }
    // Each new value is written to the Raft log, so small changes are left out.
    const hasChanged = Math.abs(flush_ms - this.#reported_ms) > this.#reported_ms / 4
    if (hasChanged) this.#reported_ms = Math.round(flush_ms / 100) * 100
    return { State: "slow", FlushMillis: this.#reported_ms }
  }

  /**
   * Whether the process, not the disk, is to blame for a slow write. A disk can also hang on a busy host: then the
   * process has run long enough, and the write still had not ended.
   */
  #wasStalled({ stalled_ms: before_ms }: Pending, span_ms: Millis): boolean {
    const ran_ms = span_ms - (this.#cpu.stalled_ms - before_ms)
    return ran_ms <= span_ms / 2 && ran_ms < stalled_ms
  }
}

function isFull(error: unknown): boolean {
  if (error instanceof StorageError) return error.fault === "full"
  return error instanceof Error && "code" in error && (error.code === "ENOSPC" || error.code === "EDQUOT")
}
