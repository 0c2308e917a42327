import { earliest, type Instant, type Millis } from "../../../core/instant.ts"
import { lacksUnpushableImage } from "../../../core/model/task.ts"
import { isToRun } from "../../../core/model/task-state.ts"
import type { Work } from "../../../core/work.ts"
import {
  blamedTask,
  conditionOf,
  type Facts,
  monitorOf,
  outlooks,
  type SeenService,
  type ServiceCondition,
} from "../../../scheduler/condition/condition.ts"
import { minUptimeOf, type SeenTask, type SlotCondition } from "../../../scheduler/condition/slot.ts"
import type { HasConfirmed } from "../../../scheduler/confirmations.ts"
import type { ServiceVerdict } from "../../protocol/release.ts"
import { describeReason } from "../history/condition-words.ts"

export interface Judgement {
  readonly verdict: NonNullable<ServiceVerdict["Verdict"]>
  readonly reason?: string | undefined
}

/** One look at the cluster. */
export interface Look {
  /** The time by the clock of whoever looks. */
  readonly now: Instant
  /** A lower bound of the time on the cluster's clock. */
  readonly clusterNow: Instant
  /**
   * The time by the clock of the manager that answers. It may be ahead of the leader's, so it shortens no monitoring
   * period.
   */
  readonly managerNow: Instant
  readonly isDown: (nodeId: string) => boolean
  readonly nodeOf: NonNullable<Facts<SeenTask>["nodeOf"]>
  /** Whether a node has confirmed its tasks. Only the leader can ask the nodes. */
  readonly hasConfirmed?: HasConfirmed
}

/**
 * How long a service must be down to count as failed. Docker's swarm takes a moment to begin an update that revives a
 * service.
 */
const down_ms_min = 2_000

/**
 * How long a service may stay degraded before it fails fast, or times out if it became degraded after the deadline. It
 * is the time for a database to start, while the application that needs it crashes.
 */
const degraded_ms_max = 120_000

/** The part of the engine's error that says that the source of a bind mount is missing. */
const missingPath = "bind source path does not exist"

/**
 * For each running task that follows crashes: when it will have run long enough to show that they are over, by the
 * cluster's clock.
 */
export const minUptimeEnds = ({ slots }: ServiceCondition<SeenTask>): ReadonlyArray<Instant> =>
  slots
    .filter((slot) => slot.state === "running" && minUptimeOf(slot) > 0)
    .map((slot) => Date.parse(slot.task.Status.Timestamp) + minUptimeOf(slot))

/**
 * Whether the nodes confirm that the running replicas have lived until `endOf`, or until now if that is earlier. All
 * are asked at once.
 */
export function areConfirmed<Task extends SeenTask>(
  { slots }: ServiceCondition<Task>,
  { now, hasConfirmed }: Pick<Look, "now" | "hasConfirmed">,
  endOf: (slot: SlotCondition<Task>) => Instant,
): boolean {
  const running = hasConfirmed ? slots.filter(({ state }) => state === "running") : []
  return running.map((slot) => hasConfirmed?.(slot.task.NodeID ?? "", Math.min(now, endOf(slot)))).every(Boolean)
}

export type JudgedTask = SeenTask & { readonly UpdatedAt: string }

/**
 * A service without the update status of a completed rollback. Use it for a service that has its release's spec: a
 * rollback that has led to this very spec undid another change, and says nothing against the release.
 */
export function withoutEarlierRollback<Service extends SeenService>(
  service: Service,
): Service | Omit<Service, "UpdateStatus"> {
  const { UpdateStatus, ...settled } = service
  return UpdateStatus?.State === "rollback_completed" ? settled : service
}

/** A service's condition during a deploy. `tasks` are the current ones. */
export function conditionInDeploy<Task extends SeenTask>(
  service: SeenService,
  tasks: ReadonlyArray<Task>,
  look: Look,
): Work<ServiceCondition<Task>> {
  const { State, StartedAt = "" } = service.UpdateStatus ?? {}
  // The tasks of this update are told by their creation time, because an older release may have had the same spec.
  const isOfThisUpdate = ({ CreatedAt }: Task): boolean => !(Date.parse(CreatedAt) < Date.parse(StartedAt))
  // During the update, the older release's stopped tasks are left out. They would pass for replicas that were given up.
  const counted =
    State === "updating" ? tasks.filter((task) => isOfThisUpdate(task) || isToRun(task.DesiredState)) : tasks
  return conditionOf(service, counted, {
    ...look,
    now: Math.max(look.clusterNow, look.managerNow),
    isCurrent: isOfThisUpdate,
  })
}

/**
 * Turns the conditions of one service, over time, into a deploy's verdict on it. No verdict is kept: each look may
 * revoke it. The leader judges releases with it, and a client the services that no leader judges.
 */
export class Judge<Task extends JudgedTask> {
  condition: ServiceCondition<Task> | undefined
  /** The service's replicas as they were last seen, and since when they have been so. */
  #replicas: string | undefined
  #since: Instant = 0
  #hasConverged = false
  /** Since when no other service of the stack has been starting, by the cluster's clock: see `leaveAlone`. */
  #aloneSince: Instant | undefined
  readonly #failsFast: boolean
  #degradedSince: Instant | undefined
  /**
   * By slot and node: the first task that found no image there. It is remembered here because the cluster keeps only a
   * slot's last few tasks.
   */
  #withoutImage = new Map<string, string>()
  /** Whether, as of the last look, the service has failed although the managers keep trying. */
  hasGivenUp = false

  constructor(failsFast = false) {
    this.#failsFast = failsFast
  }

  /** Returns a service's judge from `judges`, and adds a new one if there is none. */
  static of<Task extends JudgedTask>(judges: Map<string, Judge<Task>>, id: string, failsFast = false): Judge<Task> {
    const judge = judges.get(id) ?? new Judge<Task>(failsFast)
    judges.set(id, judge)
    return judge
  }

  copy(): Judge<Task> {
    const copy = new Judge<Task>(this.#failsFast)
    copy.#replicas = this.#replicas
    copy.#since = this.#since
    copy.#hasConverged = this.#hasConverged
    copy.#aloneSince = this.#aloneSince
    copy.#degradedSince = this.#degradedSince
    copy.#withoutImage = new Map(this.#withoutImage)
    copy.hasGivenUp = this.hasGivenUp
    return copy
  }

  /** Whether the service had converged, and has crashed repeatedly since. */
  get hasRelapsed(): boolean {
    return this.#hasConverged && (this.condition?.slots.some((slot) => minUptimeOf(slot) > 0) ?? false)
  }

  get reason(): string | undefined {
    const reason = this.condition?.reasons[0]
    return reason && describeReason(reason)
  }

  /** Notes that nothing else is starting, so that from now on a crash is not caused by a missing service. */
  leaveAlone({ clusterNow }: Look): void {
    this.#aloneSince ??= clusterNow
  }

  /**
   * Looks at a service, and returns its verdict if it has one. `tasks` are those that have the service's present spec.
   */
  *see(service: SeenService, tasks: ReadonlyArray<Task>, look: Look): Work<Judgement | undefined> {
    const { State: update, Message } = service.UpdateStatus ?? {}
    const condition = yield* conditionInDeploy(service, tasks, look)
    this.condition = condition
    const replicas = condition.slots
      .map(({ state, task }) => `${task.ID} ${state}`)
      .sort()
      .join()
    if (replicas !== this.#replicas) this.#since = look.now
    this.#replicas = replicas

    const { state, reasons } = condition
    this.#degradedSince = state === "degraded" ? (this.#degradedSince ?? look.now) : undefined
    this.hasGivenUp = this.#failsFast && state === "degraded" && (this.hasGivenUp || this.#isHopeless(condition, look))
    // The update has failed, even if its tasks have recovered since.
    if (update === "paused" || update === "rollback_paused")
      return { verdict: "paused", reason: reasons[0]?.type === "dependency" ? this.reason : Message }
    if (update === "rollback_completed") return { verdict: "rolled back", reason: Message }
    if (state === "down" && look.now - this.#since >= down_ms_min)
      return { verdict: "failed", reason: service.JobStatus ? "its tasks failed and are not restarted" : this.reason }
    if (outlooks[state] !== "well")
      return this.hasGivenUp || this.#crashesOn(condition) ? { verdict: "failed", reason: this.reason } : undefined
    if (state === "completed") return { verdict: "completed" }
    if (!this.#isVerified(service, condition, look)) return undefined
    this.#hasConverged = true
    return { verdict: "converged" }
  }

  /**
   * The verdict on a service that is still degraded at the deadline. One that is only slow, such as a long migration,
   * has no time limit.
   */
  timeOut({ now }: Look, deadline: Instant | undefined): Judgement | undefined {
    const since = this.#degradedSince
    if (since === undefined || deadline === undefined || now < deadline) return undefined
    if (since > deadline && now - since < degraded_ms_max) return undefined
    return { verdict: "timed out", reason: this.reason }
  }

  /** Whether the tasks of the last look are known to have been running at the time `end`. */
  hasRunUntil(end: Instant, look: Look): boolean {
    return look.now >= end && this.condition !== undefined && areConfirmed(this.condition, look, () => end)
  }

  /** When time alone may change the verdict of the last look. */
  nextChange({ Spec }: SeenService, { now, clusterNow }: Look): Instant | undefined {
    if (this.condition === undefined) return undefined
    const lastChange = this.condition.slots.reduce((last, { task }) => Math.max(last, Date.parse(task.UpdatedAt)), 0)
    const inCluster = [lastChange + monitorOf(Spec), ...minUptimeEnds(this.condition)]
    const times = [
      this.#since + down_ms_min,
      this.#since + monitorOf(Spec),
      this.#degradedSince === undefined ? now : this.#degradedSince + degraded_ms_max,
      ...inCluster.map((at) => now + at - clusterNow),
    ]
    return times.filter((at) => at > now).reduce<Instant | undefined>(earliest, undefined)
  }

  #isHopeless(condition: ServiceCondition<Task>, { now }: Look): boolean {
    if (this.#degradedSince === undefined) return false
    const { State, Err = "" } = blamedTask(condition)?.Status ?? {}
    if (State === "rejected" && Err.includes(missingPath)) return true
    if (this.#hasNoNodeItsImage(condition)) return true
    // A replacement that is pulling its image, or starting slowly, may still succeed.
    const isBetweenAttempts = condition.slots.some(
      ({ failures, next }) => failures.length >= 2 && next?.DesiredState === "ready",
    )
    return isBetweenAttempts && now - this.#degradedSince >= degraded_ms_max
  }

  /**
   * Whether no node has an image that cannot be pulled. The placer returns to a node that lacks such an image only
   * after it has tried all others that fit.
   */
  #hasNoNodeItsImage({ slots }: ServiceCondition<Task>): boolean {
    let hasReturned = false
    for (const { ID, Slot, NodeID } of slots.flatMap(({ failures }) => failures).filter(lacksUnpushableImage)) {
      const place = `${Slot} ${NodeID}`
      const first = this.#withoutImage.get(place) ?? ID
      this.#withoutImage.set(place, first)
      hasReturned ||= first !== ID
    }
    return hasReturned && slots.every(({ task }) => lacksUnpushableImage(task))
  }

  #crashesOn(condition: ServiceCondition<Task>): boolean {
    const createdAt = Date.parse(blamedTask(condition)?.CreatedAt ?? "")
    return this.hasRelapsed && this.#aloneSince !== undefined && createdAt > this.#aloneSince
  }

  /**
   * Whether the service's tasks have run for their monitor period, and long enough to show that earlier crashes are
   * over.
   */
  #isVerified({ Spec }: SeenService, condition: ServiceCondition<Task>, look: Look): boolean {
    const after = (timestamp: string, span: Millis): Instant =>
      look.now + (Date.parse(timestamp) + span - look.clusterNow)
    const monitor_ms = monitorOf(Spec)
    const monitorEnd = ({ task }: SlotCondition<Task>): Instant =>
      Math.min(this.#since + monitor_ms, after(task.UpdatedAt, monitor_ms))
    if (condition.slots.some((slot) => monitorEnd(slot) > look.now)) return false

    return areConfirmed(condition, look, (slot) =>
      minUptimeOf(slot) > 0
        ? Math.max(monitorEnd(slot), after(slot.task.Status.Timestamp, minUptimeOf(slot)))
        : monitorEnd(slot),
    )
  }
}
