import { complete } from "../../../core/files/work.ts"
import { fromRfc3339, type Instant, nanosToMillis, seconds } from "../../../core/instant.ts"
import { isJobMode, jobSizeOf, modeOf, replicasOf } from "../../../core/model/defaults.ts"
import type { Service } from "../../../core/model/service.ts"
import { isLeaving, isTerminal, isToRun, type Task, type TaskStatus } from "../../../core/model/task.ts"
import { specOf } from "../../../core/store/reader.ts"
import type { ClusterStore } from "../../../core/store/store.ts"
import { isLost } from "../../../scheduler/orchestrator/nodes.ts"
import { slotsOf } from "../../../scheduler/orchestrator/slots.ts"
import { isOfIteration, latestOf } from "../../../scheduler/tasks.ts"
import type { World } from "../world.ts"
import { crashLoopPeriod } from "./crash-loop.ts"
import type { Problem } from "./problem.ts"
import { containerOf, describeTask, lastFailedCheck, wasUnhealthy } from "./tasks.ts"

/** How long tasks must keep running if the service sets no `monitor`. The docker CLI waits as long. */
const defaultMonitor_ms = seconds(5)

/** Why a service does not run as its spec asks, judged as `stack deploy` judges. Undefined if it does. */
export function serviceProblem(world: World, store: ClusterStore, service: Service): Problem | undefined {
  const shortfall =
    updateProblem(service) ??
    (isJobMode(modeOf(service.Spec)) ? jobProblem(store, service) : replicaProblem(world, store, service))
  return shortfall && { ...shortfall, text: withCause(world, store, service, shortfall.text) }
}

/** Reports whose timestamp was in the future, because their host's clock is ahead, and when each was first seen. */
const firstSeen = new WeakMap<TaskStatus, Instant>()

/** When a task began to run. Its timestamp is by its host's clock, which a test may have set. */
function runningSince(world: World, task: Task): Instant {
  const reported = fromRfc3339(task.Status.Timestamp)
  if (reported > world.now && !firstSeen.has(task.Status)) firstSeen.set(task.Status, world.now)
  const host = world.host(task.NodeID ?? "")
  const started = host && containerOf(host, task)?.State.StartedAt
  return firstSeen.get(task.Status) ?? Math.max(reported, started ? fromRfc3339(started) : 0)
}

/** When the youngest task of the service will have run for the time that `stack deploy` watches it. */
export function verifiedAt(world: World, store: ClusterStore, service: Service): Instant {
  const monitor_ms = nanosToMillis(service.Spec.UpdateConfig?.Monitor ?? 0) || defaultMonitor_ms
  const tasks = store.find("tasks", "service", service.ID)
  const ended = tasks.filter(({ Status }) => Status.State === "failed" || Status.State === "complete")
  let latest = 0
  for (const task of tasks) {
    if (task.Status.State !== "running" || task.DesiredState !== "running") continue
    latest = Math.max(latest, runningSince(world, task) + Math.max(monitor_ms, crashLoopPeriod(world, task, ended)))
  }
  return latest
}

/** Whether its last update failed and was undone. A rollback that a user asks for keeps the previous spec. */
export const wasRolledBack = ({ UpdateStatus, PreviousSpec }: Service): boolean =>
  UpdateStatus?.State === "rollback_completed" && PreviousSpec === undefined

/** The service's name and a statement about it, followed by the task that explains it best. */
export function withCause(world: World, store: ClusterStore, service: Service, statement: string): string {
  const task = worstTask(world, store.find("tasks", "service", service.ID))
  return `${service.Spec.Name}: ${statement}${task ? `; ${describeTask(world, store, task)}` : ""}`
}

function updateProblem({ UpdateStatus }: Service): Problem | undefined {
  switch (UpdateStatus?.State) {
    case "updating":
      return { text: "its update is in progress" }
    case "rollback_started":
      return { text: "its rollback is in progress" }
    case "paused":
      return { text: "its update is paused", isFinal: true }
    case "rollback_paused":
      return { text: "its rollback is paused", isFinal: true }
    default:
      return undefined
  }
}

function replicaProblem(world: World, store: ClusterStore, service: Service): Problem | undefined {
  const isGlobal = modeOf(service.Spec) === "global"
  const slots = complete(slotsOf(store, service)).occupied.filter(
    // A global service keeps the history of nodes on which it should no longer run.
    ([task]) => !isGlobal || isToRun(task.DesiredState) || hasEndedByItself(store, task),
  )
  const wanted = isGlobal ? slots.length : replicasOf(service.Spec)
  if (isGlobal && wanted === 0) {
    const hasActiveNode = [...store.all("nodes")].some((node) => node.Spec.Availability === "active")
    return hasActiveNode ? { text: "no node is eligible for it" } : undefined
  }
  const isDone = (task: Task): boolean => hasDoneItsWork(world, store, task)
  const isUp = (task: Task): boolean => task.Status.State === "running" && task.DesiredState === "running"
  const good = slots.filter(
    ([task, ...others]) => others.length === 0 && !isLeaving(task) && (isUp(task) || isDone(task)),
  )
  if (good.length === wanted && slots.length === wanted) return undefined
  const text = `${good.length} of ${wanted} tasks running`
  const isGivenUp = slots.some(
    ([task]) => !isToRun(task.DesiredState) && isTerminal(task.Status.State) && !isDone(task),
  )
  const isAbandoned = slots.some(([task]) => !isToRun(task.DesiredState) && !isTerminal(task.Status.State))
  if (!isGivenUp && !isAbandoned) return { text }
  return { text: `${text}, and its restart policy allows no further attempt`, isFinal: isGivenUp }
}

/** It exited with 0 by itself, and its restart policy expects that. A server that is stopped as unhealthy exits with 0, too. */
function hasDoneItsWork(world: World, store: ClusterStore, task: Task): boolean {
  if (task.Status.State !== "complete" || isToRun(task.DesiredState)) return false
  const condition = specOf(store, task)?.RestartPolicy?.Condition
  if (condition !== "none" && condition !== "on-failure") return false
  const host = world.host(task.NodeID ?? "")
  return host === undefined || !wasUnhealthy(host, task)
}

const hasEndedByItself = (store: ClusterStore, task: Task): boolean =>
  ["complete", "failed", "rejected"].includes(task.Status.State) && !isLost(store.get("nodes", task.NodeID ?? ""))

function jobProblem(store: ClusterStore, service: Service): Problem | undefined {
  const tasks = store.find("tasks", "service", service.ID).filter((task) => isOfIteration(task, service))
  const complete = tasks.filter(({ Status }) => Status.State === "complete").length
  const wanted =
    modeOf(service.Spec) === "global-job"
      ? new Set(tasks.map(({ NodeID }) => NodeID)).size
      : jobSizeOf(service.Spec).totalCompletions
  if (modeOf(service.Spec) === "global-job" && wanted === 0) return { text: "no node is eligible for it" }
  if (complete >= wanted) return undefined
  const text = `${complete} of ${wanted} tasks complete`
  // The orchestrator creates a replacement in the same entry that records a failure.
  const isOver = tasks.length > 0 && tasks.every(({ Status }) => isTerminal(Status.State))
  return isOver ? { text: `${text}, and the failed ones are not restarted`, isFinal: true } : { text }
}

/** A task that is stuck for a known reason; otherwise the last one that failed, or one that is not up yet. */
function worstTask(world: World, tasks: ReadonlyArray<Task>): Task | undefined {
  const failsCheck = (task: Task): boolean => {
    const host = world.host(task.NodeID ?? "")
    return host !== undefined && lastFailedCheck(host, task) !== undefined
  }
  const waiting = tasks.filter((task) => isToRun(task.DesiredState) && !isTerminal(task.Status.State))
  const starting = waiting.filter(({ Status }) => Status.State !== "running")
  const failed = tasks.filter(({ Status }) => Status.State === "failed" || Status.State === "rejected")
  const exited = tasks.filter(({ Status, JobIteration }) => Status.State === "complete" && JobIteration === undefined)
  return (
    starting.find((task) => task.Status.Err || failsCheck(task)) ?? latestOf(failed) ?? latestOf(exited) ?? starting[0]
  )
}
