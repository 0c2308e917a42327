import { type Instant, type Millis, nanosToMillis, seconds } from "../../core/instant.ts"
import { isJobMode, jobSizeOf, modeOf, replicasOf } from "../../core/model/defaults.ts"
import { failedRunOf } from "../../core/model/job-runs.ts"
import { describeHold } from "../../core/model/labels/values/dependencies.ts"
import { hasTriggers, isRetired } from "../../core/model/labels/values/triggers.ts"
import { isStopped, stoppedReason } from "../../core/model/lifecycle.ts"
import type { Node } from "../../core/model/node.ts"
import type { Service, ServiceSpec } from "../../core/model/service.ts"
import { isTerminal } from "../../core/model/task-state.ts"
import { scan, type Work } from "../../core/work.ts"
import { constraintsOf, type NodeAttributes, nodeMatches } from "../placement/constraint.ts"
import { minUptimeOf, type SeenTask, type SlotCondition, type SlotFacts, slotCondition } from "./slot.ts"

/** The fields of a service that both the store and the Engine API have. */
export type SeenService = Pick<Service, "Spec" | "UpdateStatus" | "JobStatus" | "Hold">

/** Each state of a service, and its outlook. "stuck": waiting does not help. */
export const outlooks = {
  running: "well",
  completed: "well",
  starting: "changing",
  /** A job has yet to complete. */
  working: "changing",
  waiting: "changing",
  updating: "changing",
  "rolling-back": "changing",
  degraded: "unwell",
  "without-data": "unwell",
  /** A replica has exited, and will not be restarted. */
  down: "stuck",
  paused: "stuck",
} as const

export type ServiceState = keyof typeof outlooks

export type Reason<T> =
  | { readonly type: "unplaced" | "failing" | "given-up" | "lost" | "crash-loop"; readonly tasks: ReadonlyArray<T> }
  | { readonly type: "dependency" | "without-data"; readonly message: string }
  | { readonly type: "no-eligible-node" }

export interface ServiceCondition<T> {
  readonly state: ServiceState
  /** The reasons for the state, the most important first. */
  readonly reasons: ReadonlyArray<Reason<T>>
  readonly desired: number
  readonly running: number
  readonly completed: number
  readonly slots: ReadonlyArray<SlotCondition<T>>
}

export interface Facts<T> extends SlotFacts<T> {
  /** The present time, by the cluster's clock. */
  readonly now: Instant
  /** A message that says where the service's data is, if the service runs on another node without it. */
  readonly withoutData?: string | undefined
  readonly nodeOf?: (nodeId: string) => (NodeAttributes & Pick<Node, "Spec">) | undefined
}

/**
 * The monitor period: how long new tasks must keep running to count as working. The default of 5 s is the docker CLI's.
 */
export const monitorOf = (spec: ServiceSpec): Millis => nanosToMillis(spec.UpdateConfig?.Monitor ?? 0) || seconds(5)

/** The state to show for a job with triggers. Nothing waits for such a job, so its condition is always "completed". */
export const stateOfRuns = (job: Pick<Service, "Spec" | "Runs">): ServiceState =>
  failedRunOf(job) && !isStopped(job.Spec) && !isRetired(job.Spec) ? "degraded" : "completed"

/** The task that explains a condition best. */
export const blamedTask = <T>({ reasons }: ServiceCondition<T>): T | undefined =>
  reasons.flatMap((reason) => ("tasks" in reason ? reason.tasks : []))[0]

/** Whether a service is healthy, and why not. All code that judges a service uses this. */
export function* conditionOf<T extends SeenTask>(
  service: SeenService,
  tasks: Iterable<T>,
  facts: Facts<T>,
): Work<ServiceCondition<T>> {
  // Nothing waits for a job with triggers. Its failed runs are reported as problems: see nodes/diagnosis/jobs.ts.
  if (hasTriggers(service.Spec))
    return { state: "completed", reasons: [], desired: 0, running: 0, completed: 0, slots: [] }

  const slots = yield* slotsOf(service, tasks, facts)
  const counts = {
    slots,
    desired: desiredOf(service.Spec, slots.length),
    running: slots.filter(({ state }) => state === "running").length,
    completed: slots.filter(({ state }) => state === "completed").length,
  }
  const reasons = [...reasonsOf(service, counts, facts)]
  return {
    ...counts,
    reasons,
    state: stateOf(service, counts, reasons, hasOutlivedPause(service, counts, reasons, facts)),
  }
}

/**
 * Whether a paused update has nothing left to do: every replica has the new spec, and has run for the monitor period.
 * Swarm keeps the status "paused" until the next update, although the service is healthy.
 */
function hasOutlivedPause<T extends SeenTask>(
  { Spec, UpdateStatus }: SeenService,
  { slots, desired }: Counts<T>,
  reasons: ReadonlyArray<Reason<T>>,
  { now, isCurrent }: Facts<T>,
): boolean {
  if (!UpdateStatus?.State?.endsWith("paused") || reasons.length > 0 || desired === 0) return false
  const isSteady = ({ state, task, next }: SlotCondition<T>): boolean =>
    state === "running" && next === task && isCurrent(task) && now - changedAt(task) >= monitorOf(Spec)
  return slots.length === desired && slots.every(isSteady)
}

type Counts<T> = Omit<ServiceCondition<T>, "state" | "reasons">

function* slotsOf<T extends SeenTask>(
  { Spec, JobStatus }: SeenService,
  tasks: Iterable<T>,
  facts: Facts<T>,
): Work<ReadonlyArray<SlotCondition<T>>> {
  const isGlobal = modeOf(Spec).startsWith("global")
  const places = new Map<string | number | undefined, Array<T>>()
  yield* scan(tasks, (task) => {
    // Docker's API omits zero values, so a job's first run and first slot have no number.
    const isEarlierRun = (task.JobIteration?.Index ?? 0) < (JobStatus?.JobIteration.Index ?? 0)
    if (task.DesiredState === "remove" || isEarlierRun) return
    const key = isGlobal ? task.NodeID : (task.Slot ?? 0)
    const place = places.get(key)
    if (place) place.push(task)
    else places.set(key, [task])
  })
  const { Condition, MaxAttempts } = Spec.TaskTemplate.RestartPolicy ?? {}
  const mayGiveUp = (Condition ?? "any") !== "any" || Boolean(MaxAttempts)
  /** Whether a slot holds only old tasks, which a service keeps for slots and nodes where it should no longer run. */
  const isHistory = ({ state, task }: SlotCondition<T>): boolean => {
    // A job's slot always counts, because a job that was interrupted on a node has not completed there.
    if (JobStatus) return false
    if (state === "stopped") return isGlobal || !mayGiveUp
    if (state !== "given-up" || !isGlobal) return false
    const node = facts.nodeOf?.(task.NodeID ?? "")
    if (node && (node.Spec.Availability === "drain" || !nodeMatches(constraintsOf(Spec.TaskTemplate), node)))
      return true
    return !mayGiveUp || facts.isDown(task.NodeID ?? "") || task.Status.Failure?.Type === "constraint"
  }
  const slots: Array<SlotCondition<T>> = []
  yield* scan(places.values(), (place) => {
    const slot = slotCondition(Spec, place, facts)
    if (slot && !isHistory(slot)) slots.push(slot)
  })
  return slots
}

function desiredOf(spec: ServiceSpec, slots: number): number {
  if (modeOf(spec) === "replicated") return replicasOf(spec)
  return modeOf(spec) === "replicated-job" ? jobSizeOf(spec).totalCompletions : slots
}

function* reasonsOf<T extends SeenTask>(
  service: SeenService,
  counts: Counts<T>,
  facts: Facts<T>,
): Generator<Reason<T>> {
  const { slots, desired, running, completed } = counts
  const mode = modeOf(service.Spec)
  const wait = isStopped(service.Spec) ? stoppedReason : service.Hold && describeHold(service.Hold)
  if (wait !== undefined) yield { type: "dependency", message: wait }
  else if (mode.startsWith("global") && desired === 0) yield { type: "no-eligible-node" }
  if (running + completed < desired) {
    // If enough other slots are filled, those that were given up are only left over from a larger replica count.
    const isFilled = slots.filter(({ state }) => state !== "given-up" && state !== "stopped").length >= desired
    for (const type of ["unplaced", "failing", "given-up", "lost"] as const) {
      const tasks = slots
        .filter(({ state }) => (state === "stopped" ? "given-up" : state) === type)
        .map(({ task }) => task)
      if (tasks.length > 0 && !(type === "given-up" && isFilled)) yield { type, tasks: latestFirst(tasks) }
    }
  }
  const lacksMinUptime = (slot: SlotCondition<T>): boolean =>
    slot.state === "running" && minUptimeOf(slot) > 0 && facts.now - changedAt(slot.task) < minUptimeOf(slot)
  const crashes = isJobMode(mode) ? [] : slots.filter(lacksMinUptime).flatMap(({ failures }) => failures)
  if (crashes.length > 0) yield { type: "crash-loop", tasks: latestFirst(crashes) }
  if (facts.withoutData !== undefined) yield { type: "without-data", message: facts.withoutData }
}

const changedAt = ({ Status }: SeenTask): Instant => Date.parse(Status.Timestamp)

const latestFirst = <T extends SeenTask>(tasks: ReadonlyArray<T>): ReadonlyArray<T> =>
  tasks
    .map((task) => ({ task, at: changedAt(task) }))
    .sort((a, b) => b.at - a.at)
    .map(({ task }) => task)

function stateOf(
  { Spec, UpdateStatus }: SeenService,
  { slots, desired, running, completed }: Counts<SeenTask>,
  reasons: ReadonlyArray<Reason<SeenTask>>,
  isPauseOver: boolean,
): ServiceState {
  const update = UpdateStatus?.State
  const isJob = isJobMode(modeOf(Spec))
  const has = (type: Reason<SeenTask>["type"]): boolean => reasons.some((reason) => reason.type === type)
  if ((update === "paused" || update === "rollback_paused") && !isPauseOver) return "paused"
  // A slot is over only once its task has ended, because a task on a node that is down may come back with it.
  const isOver = ({ state, task }: SlotCondition<SeenTask>): boolean =>
    (state === "given-up" || state === "stopped") && isTerminal(task.Status.State)
  const hasEnded = isJob ? slots.every((slot) => isOver(slot) || slot.state === "completed") : slots.some(isOver)
  if (has("given-up") && hasEnded && update !== "updating" && update !== "rollback_started") return "down"
  if (reasons.some(({ type }) => type !== "dependency" && type !== "without-data")) return "degraded"
  if (has("without-data")) return "without-data"
  if (has("dependency")) return "waiting"
  if (isJob) return completed < desired ? "working" : "completed"
  if (update === "updating") return "updating"
  if (update === "rollback_started") return "rolling-back"
  if (running + completed < desired || running > desired) return "starting"
  return running === 0 && completed > 0 ? "completed" : "running"
}
