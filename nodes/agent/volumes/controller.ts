import { earliest, type Instant, minutes, seconds } from "../../../core/instant.ts"
import { limits } from "../../../core/limits.ts"
import { isFolderName } from "../../../core/model/data/folders.ts"
import type { RollbackCopy } from "../../../core/model/data/rollback-copy.ts"
import { type MarkedVolume, markedVolumes_max } from "../../../core/model/data/volume-mark.ts"
import type { Sharing, VolumeOrder, VolumeReport } from "../../../core/model/data/volume-orders.ts"
import type { EngineCommand, EngineEvent } from "../../engine/engine.ts"
import type {
  FolderJob,
  Inspected,
  MarksListed,
  VolumeCommand,
  VolumeEvent,
  WritersListed,
} from "../../engine/volumes.ts"
import type { AgentMessage } from "../../protocol/dispatcher.ts"
import { GuardJob, type PendingStart } from "./guard-job.ts"
import { type Job, type JobContext, reportable } from "./job.ts"
import { startJob } from "./jobs.ts"

export interface VolumeControllerOptions {
  readonly nodeId: string
  readonly command: (command: VolumeCommand) => void
  /** Sends a command to the engine, and returns its number. */
  readonly engine: (command: EngineCommand) => number
  readonly isActive: (taskId: string) => boolean
  readonly serviceOf: JobContext["serviceOf"]
  readonly resume: (taskId: string) => void
}

/**
 * The shortest interval at which reports are repeated while their orders stand. It doubles up to `repeatMax_ms` while
 * no report changes. A report of progress also waits this long, because each report is a log entry.
 */
const repeat_ms = seconds(1)
const repeatMax_ms = seconds(8)

/**
 * The number of old reports that are sent along with new ones, because new reports postpone the repetition. With all of
 * them, the bytes would grow with the square of the number of volumes.
 */
const repeatedWithNews = 5

/**
 * How often the mark of a protected volume that is in use gets a new revision. A disk that is outdated by less than
 * this may go unnoticed.
 */
const revision_ms = minutes(10)

const keyOf = ({ type, name, id }: VolumeOrder): string => `${type} ${name} ${id}`

const isTransfer = ({ type }: VolumeOrder): boolean => !["watch", "look", "list-servers", "guard"].includes(type)

/**
 * Carries out the leader's orders for volumes. Reports are not acknowledged: the leader withdraws or changes an order
 * when its report is committed, and until then the report is repeated.
 */
export class VolumeController {
  readonly #options: VolumeControllerOptions
  #folderCount = 0
  #jobs = new Map<string, Job>()
  /** The jobs of `#jobs`, by the name of their volume. */
  #byVolume = new Map<string, ReadonlyArray<Job>>()
  /** The jobs that have a timer or a result. A node may watch thousands of volumes, and seldom has any such job. */
  readonly #active = new Set<Job>()
  readonly #engineCommands = new Map<
    number,
    { readonly key: string; readonly done: (error: string | undefined) => void }
  >()
  /** The callbacks of the copies under way, by task ID. */
  readonly #copies = new Map<string, (error: string | undefined) => void>()
  /** The callbacks of the tasks' inspections of host folders, by the ID of the inspection. */
  readonly #searches = new Map<string, (found: Inspected | undefined) => void>()
  /**
   * The callbacks of the listings that the tasks' checks for other writers have asked for, by the ID of the listing.
   */
  readonly #listings = new Map<string, (now: Instant, answer: WritersListed | string) => void>()
  /** The names of the volumes that the user is removing through this node's API. */
  readonly #unwanted = new Set<string>()
  /** The last `retain` command, as text. */
  #retained: string | undefined
  /** The result that was last sent for each job, in this session. */
  #sent = new WeakMap<Job, Job["result"]>()
  #session: string | undefined
  #repeatAt: Instant | undefined
  #repeatAfter_ms = repeat_ms
  #revisedAt: Instant | undefined
  /** The disk's marks, until the leader has acknowledged a heartbeat with them. */
  #listing: { marks: ReadonlyArray<MarkedVolume>; isSent: boolean } | undefined

  constructor(options: VolumeControllerOptions) {
    this.#options = options
  }

  /** Replaces all orders. */
  assign(now: Instant, orders: ReadonlyArray<VolumeOrder>): void {
    this.#folderCount = orders.filter(({ name }) => isFolderName(name)).length
    const before = this.#jobs
    this.#jobs = new Map()
    this.#byVolume = new Map()
    for (const order of orders) {
      const key = keyOf(order)
      const known = before.get(key)
      known?.renew(order, now)
      const job = known ?? startJob(order, this.#contextOf(key), now)
      this.#jobs.set(key, job)
      this.#byVolume.set(order.name, [...(this.#byVolume.get(order.name) ?? []), job])
      this.#active.add(job)
    }
    for (const [key, job] of before) if (!this.#jobs.has(key)) this.#active.delete(job)
    const transfers = orders.filter(isTransfer).map(({ name, id }) => ({ name, id }))
    const retain = { op: "retain", transfers, watches: orders.length > 0 } as const
    if (JSON.stringify(retain) !== this.#retained) this.#options.command(retain)
    this.#retained = JSON.stringify(retain)
  }

  /**
   * Checks the disk's marks again, after the node has registered or its engine is back. In both cases the node may have
   * another disk now.
   */
  checkDisk(now: Instant): void {
    this.#listing = undefined
    this.#options.command({ op: "list" })
    for (const guard of this.#wakeGuards()) guard.dueAt = now
  }

  marksForHeartbeat(): { readonly marks?: ReadonlyArray<MarkedVolume> } {
    if (this.#listing === undefined) return {}
    this.#listing.isSent = true
    return { marks: this.#listing.marks }
  }

  heartbeatAcknowledged(): void {
    if (this.#listing?.isSent) this.#listing = undefined
  }

  ordersFor(name: string): ReadonlyArray<VolumeOrder> {
    return (this.#byVolume.get(name) ?? []).map(({ order }) => order)
  }

  /** The name of a volume that a move has yet to take from this node, if there is one. */
  get leavingVolume(): string | undefined {
    return [...this.#jobs.values()].find(({ order }) => order.type === "watch" && order.isLeaving)?.order.name
  }

  /** Notes that the next removal of a volume is the user's wish, and no accident such as a prune. */
  expectRemoval(name: string, isExpected: boolean): void {
    if (isExpected) this.#unwanted.add(name)
    else this.#unwanted.delete(name)
  }

  /** Whether the managers keep track of this node's copy of a volume. */
  isTracked(name: string): boolean {
    return this.#byVolume.has(name)
  }

  /** The services whose starts on a protected volume are checked, and who may write to it together. */
  guardOf(name: string): { readonly services: ReadonlyArray<string>; readonly sharing: Sharing } | undefined {
    const guard = this.#byVolume.get(name)?.find((job) => job instanceof GuardJob)
    return guard?.sharing && { services: guard.order.services, sharing: guard.sharing }
  }

  /**
   * Whether all volumes of a service's container have been shown to be its data. Begins the checks that are missing.
   */
  permits(now: Instant, start: PendingStart, volumes: ReadonlyArray<string>): boolean {
    const open = volumes
      .flatMap((name) => this.#byVolume.get(name) ?? [])
      .filter(
        (job) => job instanceof GuardJob && job.order.services.includes(start.service) && !job.permits(now, start),
      )
    for (const job of open) this.#active.add(job)
    return open.length === 0
  }

  /** Makes a rollback's copy for a task whose container is created, and then resumes that task. */
  copyAside(id: string, containerId: string, copy: RollbackCopy, done: (error: string | undefined) => void): void {
    const { Name: name, Target: target, Of, IsVolume } = copy
    this.#copies.set(id, done)
    this.#options.command({ op: "copy-aside", name, id, containerId, target, ...(IsVolume && { volume: Of }) })
  }

  /**
   * Inspects a host folder for a task. `done` gets undefined if the engine has failed, and returns whether to resume
   * the task.
   */
  inspectFolder(
    taskId: string,
    { name }: Pick<FolderJob, "name">,
    done: (found: Inspected | undefined) => boolean,
  ): void {
    const id = `files ${taskId}`
    this.#searches.set(id, (found) => {
      this.#searches.delete(id)
      if (done(found)) this.#options.resume(taskId)
    })
    this.#options.command({ op: "inspect", name, id })
  }

  /**
   * Lists a task's container, and those that may write where it does. `done` gets those or an error, and returns
   * whether to resume the task.
   */
  listWriters(
    taskId: string,
    containerId: string,
    done: (now: Instant, answer: WritersListed | string) => boolean,
  ): void {
    const id = `writers ${taskId}`
    this.#listings.set(id, (now, answer) => {
      this.#listings.delete(id)
      if (done(now, answer)) this.#options.resume(taskId)
    })
    this.#options.command({ op: "list-writers", name: containerId, id })
  }

  handle(now: Instant, event: VolumeEvent | MarksListed): void {
    if (event.type === "writers") this.#listings.get(event.id)?.(now, event)
    if (event.type === "failed") this.#listings.get(event.id)?.(now, reportable(event.error))
    if (event.type === "inspected") this.#searches.get(event.id)?.(event)
    if (event.type === "failed") this.#searches.get(event.id)?.(undefined)
    if ((event.type === "copied" || event.type === "failed") && this.#copies.has(event.id)) {
      this.#copies.get(event.id)?.(event.type === "failed" ? reportable(event.error) : undefined)
      this.#copies.delete(event.id)
      this.#options.resume(event.id)
      return
    }
    if (event.type === "listed") {
      this.#listing = { marks: event.marks.slice(0, markedVolumes_max), isSent: false }
      return
    }
    if (event.type === "removed" && this.#listing)
      this.#listing.marks = this.#listing.marks.filter(({ name }) => name !== event.name)

    const isWished = event.type === "removed" && this.#unwanted.delete(event.name)
    for (const job of this.#byVolume.get(event.name) ?? []) {
      if (event.type !== "removed" && event.id !== job.order.id) continue
      job.handle(now, isWished ? { ...event, isWished } : event)
      this.#active.add(job)
    }
  }

  /** Handles a reply of the engine. Returns whether it was the reply to a job's command. */
  engineReplied(event: Extract<EngineEvent, { readonly type: "done" | "failed" }>): boolean {
    const asked = this.#engineCommands.get(event.command)
    this.#engineCommands.delete(event.command)
    if (asked && this.#jobs.has(asked.key)) asked.done(event.type === "failed" ? event.error : undefined)
    return asked !== undefined
  }

  /** Whether the job that gave this command still has its order. */
  awaits(command: number): boolean {
    return this.#jobs.has(this.#engineCommands.get(command)?.key ?? "")
  }

  /**
   * Raises the revision in the mark of each protected volume that is in use. This is also called when the host shuts
   * down, because it may come back from a disk snapshot.
   */
  revise(now: Instant): void {
    this.#revisedAt = now
    for (const guard of this.#wakeGuards()) guard.advance(now)
  }

  wake(now: Instant): void {
    // The periodic revision needs no timer, because every heartbeat wakes the agent.
    this.#revisedAt ??= now
    if (now - this.#revisedAt >= revision_ms) this.revise(now)

    for (const job of this.#active) {
      if (job.dueAt !== undefined && job.dueAt <= now) {
        job.dueAt = undefined
        job.run(now)
      }
      if (job.dueAt === undefined && job.result === undefined) this.#active.delete(job)
    }
  }

  /** The message that is due now, if any. */
  take(now: Instant, session: string): AgentMessage | undefined {
    if (session !== this.#session) this.#sent = new WeakMap()
    this.#session = session
    const jobs = this.#active.size === 0 ? [] : [...this.#active].filter(({ result }) => result !== undefined)
    if (jobs.length === 0) this.#repeatAt = undefined
    const news = jobs.filter((job) => isNews(job, this.#sent.get(job)))
    const isRepetitionDue = this.#repeatAt !== undefined && now >= this.#repeatAt
    if (news.length === 0 && !isRepetitionDue) return undefined
    const isChanging = jobs.some((job) => job.result !== this.#sent.get(job) || job.result?.state === "copying")
    this.#repeatAfter_ms = isChanging ? repeat_ms : Math.min(2 * this.#repeatAfter_ms, repeatMax_ms)
    this.#repeatAt = now + this.#repeatAfter_ms
    const repeated = isRepetitionDue ? jobs : jobs.slice(0, repeatedWithNews)
    const batch = [...new Set([...news, ...repeated])].slice(0, limits.volumeReportsPerBatch)
    for (const job of batch) {
      this.#sent.set(job, job.result)
      // Move the job to the end of the queue, so that every report gets its turn.
      this.#active.delete(job)
      this.#active.add(job)
    }
    return { type: "volumes", session, reports: batch.flatMap(reportOf) }
  }

  nextWake(hasSession: boolean): Instant | undefined {
    let next = hasSession ? this.#repeatAt : undefined
    for (const { dueAt } of this.#active) next = earliest(next, dueAt)
    return next
  }

  #wakeGuards(): ReadonlyArray<GuardJob> {
    const guards = [...this.#jobs.values()].filter((job) => job instanceof GuardJob)
    for (const guard of guards) this.#active.add(guard)
    return guards
  }

  /**
   * The context for a job. A job whose order was withdrawn may still get replies from the engine, and must not act on
   * them.
   */
  #contextOf(key: string): JobContext {
    const { nodeId, command, engine, isActive, serviceOf, resume } = this.#options
    return {
      nodeId,
      isActive,
      serviceOf,
      resume,
      command,
      folderCount: () => this.#folderCount,
      engine: (asked, done) => this.#engineCommands.set(engine(asked), { key, done }),
    }
  }
}

const isNews = (job: Job, sent: Job["result"]): boolean =>
  job instanceof GuardJob || isFolderName(job.order.name) ? job.result !== sent : job.result?.state !== sent?.state

function reportOf({ order: { name, id }, result }: Job): ReadonlyArray<VolumeReport> {
  if (result === undefined) return []
  const error = result.error && reportable(result.error)
  return [{ name, id, ...result, ...(error && { error }) }]
}
