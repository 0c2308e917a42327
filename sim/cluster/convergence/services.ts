import { complete } from "../../../core/files/work.ts"
import { fromRfc3339, type Instant } from "../../../core/instant.ts"
import { checkKindOf } from "../../../core/model/check.ts"
import { modeOf } from "../../../core/model/defaults.ts"
import type { Node } from "../../../core/model/node.ts"
import type { Service, UpdateState } from "../../../core/model/service.ts"
import { isLeaving, type Task, type TaskStatus } from "../../../core/model/task.ts"
import type { ClusterStore } from "../../../core/store/store.ts"
import { checkStateOf } from "../../../scheduler/condition/check.ts"
import { monitorOf, outlooks, type ServiceCondition } from "../../../scheduler/condition/condition.ts"
import { conditionIn } from "../../../scheduler/condition/in-store.ts"
import { probationOf } from "../../../scheduler/condition/slot.ts"
import type { World } from "../world.ts"
import type { Problem } from "./problem.ts"
import { containerOf } from "./tasks.ts"

/** Tests set the hosts' clocks, so `verifiedAt` measures a crash loop's probation by the world's time instead. */
const conditionOf = (store: ClusterStore, service: Service): ServiceCondition<Task> =>
  complete(conditionIn(store, service, Number.POSITIVE_INFINITY))

/** Why a service is not well, or not at rest. Undefined if it is both. */
export function serviceProblem(store: ClusterStore, service: Service): Problem | undefined {
  const condition = conditionOf(store, service)
  const outlook = outlooks[condition.state]
  const isMoving = condition.slots.some(
    ({ state, task, next }) => state === "running" && (isLeaving(task) || next !== task),
  )
  if (outlook === "well" && !isMoving) return watchingProblem(service, condition)
  // With every node drained, a global service is where it was asked to be.
  const isActive = ({ Spec }: Node): boolean => Spec.Availability === "active"
  if (condition.desired === 0 && modeOf(service.Spec) === "global" && ![...store.all("nodes")].some(isActive))
    return undefined
  return { text: `${service.Spec.Name}: ${progressOf(service, condition)}`, service, isFinal: outlook === "stuck" }
}

/** Waiting may help, since a watching check goes on. */
function watchingProblem(service: Service, condition: ServiceCondition<Task>): Problem | undefined {
  if (checkKindOf(service.Spec) !== "watching" || condition.desired === 0) return undefined
  const { state } = checkStateOf(service, condition)
  if (state === "passed" || state === "not run") return undefined
  return {
    text: `${service.Spec.Name}: ${state === "pending" ? "the check has no result yet" : "not passing"}`,
    service,
  }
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
  let latest = 0
  for (const slot of conditionOf(store, service).slots) {
    if (slot.state !== "running") continue
    latest = Math.max(latest, runningSince(world, slot.task) + Math.max(monitorOf(service.Spec), probationOf(slot)))
  }
  return latest
}

/** Whether its last update failed and was undone. A rollback that a user asks for keeps the previous spec. */
export const wasRolledBack = ({ UpdateStatus, PreviousSpec }: Service): boolean =>
  UpdateStatus?.State === "rollback_completed" && PreviousSpec === undefined

const updateWords: Readonly<Partial<Record<UpdateState, string>>> = {
  updating: "its update is in progress",
  rollback_started: "its rollback is in progress",
  paused: "its update is paused",
  rollback_paused: "its rollback is paused",
}

function progressOf({ UpdateStatus, JobStatus }: Service, condition: ServiceCondition<Task>): string {
  const { state, running, completed, desired } = condition
  const update = UpdateStatus && updateWords[UpdateStatus.State]
  if (update) return update
  if (state === "running") return "a task is moving to another node"
  return JobStatus ? `${completed} of ${desired} tasks complete` : `${running + completed} of ${desired} tasks running`
}
