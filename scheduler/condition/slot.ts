import { type Millis, minutes, nanosToMillis } from "../../core/instant.ts"
import type { ServiceSpec } from "../../core/model/service.ts"
import type { Task } from "../../core/model/task.ts"
import { isTerminal, isToRun } from "../../core/model/task-state.ts"

/** The fields of a task that both the store and the Engine API have. */
export type SeenTask = Pick<Task, "ID" | "CreatedAt" | "Slot" | "NodeID" | "Status" | "DesiredState" | "JobIteration">

/** The condition of one replica. `task` is the task that shows the state: for "failing", the one that has failed. */
export interface SlotCondition<T> {
  readonly state: "running" | "completed" | "starting" | "unplaced" | "failing" | "lost" | "given-up" | "stopped"
  readonly task: T
  /** The slot's newest task that is meant to run and has not ended. */
  readonly next: T | undefined
  /** The failures in a row before the present task, the latest first. */
  readonly failures: ReadonlyArray<T>
}

export interface SlotFacts<T> {
  /** Whether a node is down, so that its tasks' last reported states cannot be trusted. */
  readonly isDown: (nodeId: string) => boolean
  /** Whether a task belongs to the current release. Failures of older tasks do not count. */
  readonly isCurrent: (task: T) => boolean
}

export const hasEndedByItself = ({ Status: { State } }: SeenTask): boolean =>
  State === "failed" || State === "rejected" || State === "complete"

/** The shortest restart delay that counts as a period. Swarm's users set such a delay to run a program periodically. */
const period_ms_min = minutes(1)

/**
 * Whether a task has done its work: it exited with 0, and is not meant to run again at once. This excludes servers,
 * which also exit with 0 when a failed health check or a reboot stops them. A service that publishes a port always
 * counts as a server.
 */
export function hasCompleted(spec: ServiceSpec, { Status }: SeenTask): boolean {
  if (Status.State !== "complete") return false
  if (spec.Mode?.ReplicatedJob || spec.Mode?.GlobalJob) return true
  const { Condition = "any", Delay = 0 } = spec.TaskTemplate.RestartPolicy ?? {}
  const mayEnd = Condition !== "any" || nanosToMillis(Delay) >= period_ms_min
  return mayEnd && Status.Failure === undefined && !spec.EndpointSpec?.Ports?.length
}

/** Whether a task has worked for a while and then exited with 0, as a worker does that relies on being restarted. */
function hasFinishedRound(spec: ServiceSpec, task: SeenTask): boolean {
  const { State, Failure, NeverHealthy } = task.Status
  const life_ms_min = Math.max(period_ms_min, nanosToMillis(spec.UpdateConfig?.Monitor ?? 0))
  return State === "complete" && !Failure && !NeverHealthy && !wasInterrupted(task) && lifeOf(task) >= life_ms_min
}

/** The running task of a slot whose other tasks were all shut down. Most slots are like that, and need no sorting. */
function onlyServing<T extends SeenTask>(tasks: ReadonlyArray<T>): T | undefined {
  let only: T | undefined
  for (const task of tasks) {
    if (task.Status.State === "shutdown") continue
    if (only || task.Status.State !== "running" || task.DesiredState !== "running") return undefined
    only = task
  }
  return only
}

/** The condition of a slot, or undefined if it has no tasks. */
export function slotCondition<T extends SeenTask>(
  spec: ServiceSpec,
  tasks: ReadonlyArray<T>,
  { isDown, isCurrent }: SlotFacts<T>,
): SlotCondition<T> | undefined {
  const only = onlyServing(tasks)
  if (only?.NodeID !== undefined)
    return { state: isDown(only.NodeID) ? "lost" : "running", task: only, next: only, failures: [] }

  const latest = tasks.toReversed().sort((a, b) => Date.parse(b.CreatedAt) - Date.parse(a.CreatedAt))
  const live = latest.filter(({ DesiredState, Status }) => isToRun(DesiredState) && !isTerminal(Status.State))
  const [next] = live
  const past = latest.filter((task) => !live.includes(task))
  const isDone = (task: T): boolean => hasCompleted(spec, task) || (next !== undefined && hasFinishedRound(spec, task))
  const end = past.findIndex((task) => !hasEndedByItself(task) || !isCurrent(task) || isDone(task))
  const failures = end < 0 ? past : past.slice(0, end)
  const as = (state: SlotCondition<T>["state"], task: T): SlotCondition<T> => ({ state, task, next, failures })
  const isLost = ({ NodeID }: T): boolean => NodeID !== undefined && isDown(NodeID)

  const serving = live.find((task) => task.Status.State === "running" && !isLost(task))
  if (serving) return as("running", serving)
  if (next?.Status.State === "pending" && next.Status.Err) return as("unplaced", next)
  // A `next` task that is still reported as running is on a lost node, so earlier failures do not explain the slot.
  if (next && failures[0] && next.Status.State !== "running") return as("failing", failures[0])
  const [previous] = past
  if (next?.DesiredState === "ready" && previous && isCurrent(previous) && hasCompleted(spec, previous))
    return as("completed", previous)
  if (next) return as(isLost(next) ? "lost" : "starting", next)
  const last = past.find(({ DesiredState }) => isToRun(DesiredState)) ?? past.find(isCurrent) ?? past[0]
  if (last === undefined) return undefined
  if (hasCompleted(spec, last)) return as("completed", last)
  // The task has ended but is still wanted, so the managers have yet to replace it or give it up.
  if (last.DesiredState === "ready" || last.DesiredState === "running") return as("failing", last)
  return as(hasEndedByItself(last) ? "given-up" : "stopped", last)
}

/** Whether a task was ended by a reboot, a restart of Docker or `docker stop`, and so not by a fault of its program. */
export const wasInterrupted = ({ Status: { Failure, WasStopped } }: SeenTask): boolean =>
  Failure ? Failure.Type === "node-restarted" || Failure.Type === "engine-down" : WasStopped === true

/** The time from an ended task's creation to its last status. */
export const lifeOf = ({ CreatedAt, Status }: SeenTask): Millis => Date.parse(Status.Timestamp) - Date.parse(CreatedAt)

/** The longest life of a task that counts as part of a crash loop. */
export const shortLife_ms = minutes(2)
/**
 * The limit that replaces `shortLife_ms` if the crashed tasks lived equally long. Longer regular lives are more likely
 * a planned restart.
 */
export const regularLife_ms = minutes(15)
/** The factor by which the lifetimes of crashed tasks may differ and still count as equal. */
const tolerance = 1.1

/**
 * How long a slot's next task must run to show that its crash loop is over. 0 unless its last two tasks crashed after
 * short lives.
 */
export function minUptimeOf({ failures }: SlotCondition<SeenTask>): Millis {
  if (failures.length < 2) return 0
  const crashes = failures.slice(0, 2)
  if (crashes.some(({ Status }) => Status.State === "rejected")) return 0
  if (crashes.some(wasInterrupted)) return 0
  const lives = crashes.map(lifeOf)
  const longest = Math.max(...lives)
  const limit = longest <= Math.min(...lives) * tolerance ? regularLife_ms : shortLife_ms
  return longest > 0 && longest < limit ? Math.ceil(longest * tolerance) : 0
}
