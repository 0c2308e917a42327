import { type Instant, seconds } from "../../../core/instant.ts"
import { type ExpectedCopy, isBehind, isRecreated, judgeCopy } from "../../../core/model/data/volume-mark.ts"
import { type Sharing, sharers_max, type VolumeOrder } from "../../../core/model/data/volume-orders.ts"
import type { Inspected, VolumeEvent } from "../../engine/volumes.ts"
import { inspectionResult, Job } from "./job.ts"

type GuardOrder = Extract<VolumeOrder, { readonly type: "guard" }>

/**
 * A task's container that is created and not started. The engine removes no volume that it mounts, so one check of its
 * volumes stays valid.
 */
export interface PendingStart {
  readonly taskId: string
  readonly service: string
  /** The volumes that the container can write to. */
  readonly written: ReadonlyArray<string>
}

const retry_ms = seconds(5)

/** The job on a protected volume's home: it marks the home's copy, and checks the mark before each container starts. */
export class GuardJob extends Job<GuardOrder> {
  /**
   * Starts that wait for the next inspection. An inspection that began earlier may have seen a volume that is gone by
   * now.
   */
  readonly #waiting = new Set<PendingStart>()
  /** The starts for which an inspection is running. */
  #checking: ReadonlyArray<PendingStart> | undefined
  readonly #permitted = new Set<PendingStart>()
  /**
   * Whether the job may no longer adopt an unmarked volume. It adopts at most once: a volume that appears later is
   * another one, whether or not the leader knows yet.
   */
  #isAdoptionOver = false
  /** The highest revision that the disk has had. The leader may not know it yet. */
  #revision = 0
  /** Whether tasks may have written since the last revision. */
  #isWritten = false
  #isRevisionDue = false
  /**
   * Whether `result` reports news about a copy that is the current one. Such a result is withdrawn once the order shows
   * that the leader has the news.
   */
  #isReportingNews = false
  #sharers: ReadonlyArray<string> | undefined

  override renew(order: GuardOrder, now: Instant): void {
    if (order.expected?.adopts !== this.order.expected?.adopts) this.dueAt = now
    if (order.sharing && !this.order.sharing) this.dueAt = now
    if (order.isCloned && !this.order.isCloned) this.advance(now)
    this.order = order
    const isKnown =
      this.result?.mark === undefined ? this.result?.createdAt === order.expected?.createdAt : !this.#hasNews
    if (this.#isReportingNews && isKnown) this.result = undefined
  }

  /** Gives a copy that is in use a new revision, so that snapshots from before now are known to be older. */
  advance(now: Instant): void {
    if (!this.#isWritten) return
    this.#isRevisionDue = true
    this.dueAt = now
  }

  /**
   * Whether the container may start. If not, its task is resumed once an inspection shows that this copy has the data.
   */
  permits(now: Instant, start: PendingStart): boolean {
    if (this.#permitted.has(start)) return true
    if (this.order.expected !== undefined && !this.#checking?.includes(start)) {
      this.#waiting.add(start)
      this.dueAt = now
    }
    return false
  }

  run(): void {
    const expected = this.#expected
    if (expected === undefined || this.#checking !== undefined) return
    this.#checking = [...this.#waiting]
    this.#waiting.clear()

    const isNewWriter = this.#checking.some((start) => this.#writes(start))
    const advances = this.order.sharing !== undefined && (isNewWriter || this.#isRevisionDue)
    if (advances) this.#isWritten = false
    this.#isRevisionDue = false
    this.context.command({ op: "inspect", ...this.key, expected, advances })
  }

  handle(now: Instant, event: VolumeEvent): void {
    const starts = this.#checking
    if (starts === undefined || event.type === "removed") return
    this.#checking = undefined
    if (event.type !== "inspected") this.dueAt = now + retry_ms
    else if (this.#judge(now, event)) for (const start of starts) this.#admit(start)
    if (this.#waiting.size > 0 || this.#isRevisionDue) this.dueAt = now
  }

  #writes({ written }: PendingStart): boolean {
    return written.includes(this.order.name)
  }

  #admit(start: PendingStart): void {
    for (const earlier of this.#permitted) if (!this.context.isActive(earlier.taskId)) this.#permitted.delete(earlier)
    this.#isWritten ||= this.#writes(start)
    this.#permitted.add(start)
    this.context.resume(start.taskId)
  }

  /** Who may write to the volume together. */
  get sharing(): Sharing | undefined {
    return this.order.sharing && { containers: this.#sharers ?? [], ...this.order.sharing }
  }

  get #hasNews(): boolean {
    const { expected, sharing } = this.order
    if (expected?.adopts !== undefined) return true
    return (
      sharing !== undefined && (sharing.containers === undefined || this.#revision > (expected?.mark.revision ?? 0))
    )
  }

  #noteUse({ mark, containers }: Inspected): void {
    if (typeof mark === "object" && mark.id === this.order.expected?.mark.id) this.#revision = mark.revision ?? 0
    const others = containers.filter(({ nodeId }) => nodeId !== this.context.nodeId)
    const hasTask = others.length < containers.length
    // A task that waits for another writer may start at any time, without another check.
    const isDue = [...this.#permitted].some((start) => this.#writes(start) && this.context.isActive(start.taskId))
    this.#isWritten ||= hasTask || isDue
    if (this.order.sharing === undefined) return

    // A copy that is marked already was in use before the upgrade, even if a reboot has stopped its task.
    const isEstablished = hasTask || this.order.expected?.adopts === undefined
    const writers = others.filter(({ allowsWriters }) => isEstablished && !allowsWriters)
    this.#sharers ??= writers.slice(0, sharers_max).map(({ name }) => name.slice(0, 255))
  }

  get #expected(): ExpectedCopy | undefined {
    const { expected } = this.order
    if (expected === undefined) return undefined
    const isAhead = this.#revision > (expected.mark.revision ?? 0)
    const mark = isAhead ? { ...expected.mark, revision: this.#revision } : expected.mark
    return this.#isAdoptionOver ? { mark } : { ...expected, mark }
  }

  /** Decides what to report. Returns whether containers may start. */
  #judge(now: Instant, event: Inspected): boolean {
    const expected = this.#expected
    if (expected === undefined) return false
    const isAbsent = event.found === "absent"
    // If the container exists and its volume does not, both were pruned. The start then fails, and creates them again.
    if (isAbsent && expected.adopts === "new") return true
    const verdict = isAbsent || isRecreated(event, this.order.expected) ? "other" : judgeCopy(event.mark, expected)
    // "adoptable": the mark could not be written, for example on a full disk. That is no reason to keep the service
    // down.
    const isData = verdict === "current" || verdict === "adoptable"
    if (verdict !== "current") this.dueAt = now + retry_ms
    if (verdict !== "adoptable" && expected.adopts !== "own") this.#isAdoptionOver = true
    if (isData) this.#noteUse(event)

    const hasNews = event.mark === undefined ? event.createdAt !== this.order.expected?.createdAt : this.#hasNews
    this.#isReportingNews = verdict === "current" && hasNews
    const isOlder = isBehind(event.mark, expected.mark)
    const sharers = this.#sharers
    if (!isData || this.#isReportingNews)
      this.setResult({ ...inspectionResult(event), ...(isOlder && { isOlder }), ...(sharers && { sharers }) })
    else this.result = undefined
    return isData
  }
}
