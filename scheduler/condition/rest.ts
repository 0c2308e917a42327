// Decides whether a service has converged, which is what `converge()` and `stack wait` wait for.

import type { Millis } from "../../core/instant.ts"
import { checkKindOf } from "../../core/model/check.ts"
import { modeOf } from "../../core/model/defaults.ts"
import { isSpared } from "../../core/model/health.ts"
import type { Node } from "../../core/model/node.ts"
import type { Service, ServiceSpec, UpdateState } from "../../core/model/service.ts"
import { rulesOf } from "../../core/model/service-kind.ts"
import { isLeaving, type Task } from "../../core/model/task.ts"
import { checkStateOf } from "./check.ts"
import { monitorOf, outlooks, type ServiceCondition } from "./condition.ts"
import { minUptimeOf, type SlotCondition } from "./slot.ts"

export interface NotConverged {
  readonly text: string
  /** Whether the service is stuck, so that waiting longer cannot help. */
  readonly isFinal?: boolean
}

/**
 * Why a service has not converged: it is not healthy, or its tasks are still changing. Undefined if it has converged,
 * if services of its kind are not waited for, or if it is stuck and its kind's failures are tolerated. `stack` has the
 * specs of the stack's services, which help to determine that kind.
 */
export function whyNotConverged(
  service: Service,
  condition: ServiceCondition<Task>,
  nodes: Iterable<Node>,
  stack?: ReadonlyArray<ServiceSpec>,
): NotConverged | undefined {
  const { awaited, onFailure } = rulesOf(service.Spec, stack)
  if (awaited === "nothing" || (onFailure !== "fail" && outlooks[condition.state] === "stuck")) return undefined

  const { Name } = service.Spec
  const outlook = outlooks[condition.state]
  const running = condition.slots.filter(({ state }) => state === "running")
  if (outlook === "well" && running.every(({ task, next }) => !isLeaving(task) && !task.DrainWait && next === task)) {
    const text = running.some(({ task }) => isSpared(task)) ? "a task is unhealthy" : awaitedCheck(service, condition)
    return text === undefined ? undefined : { text: `${Name}: ${text}` }
  }

  // With every node drained, a global service without tasks has converged.
  const isActive = ({ Spec }: Node): boolean => Spec.Availability === "active"
  if (condition.desired === 0 && modeOf(service.Spec) === "global" && ![...nodes].some(isActive)) return undefined
  return { text: `${Name}: ${progressOf(service, condition)}`, isFinal: outlook === "stuck" }
}

/** The result of `whyNotConverged` for a replicated service that is being updated, found without reading any task. */
export function unfinishedUpdateOf(
  { Spec, UpdateStatus }: Service,
  stack: ReadonlyArray<ServiceSpec>,
): NotConverged | undefined {
  const state = UpdateStatus?.State
  if (state !== "updating" && state !== "rollback_started") return undefined
  if (modeOf(Spec) !== "replicated" || rulesOf(Spec, stack).awaited === "nothing") return undefined
  return { text: `${Spec.Name}: ${updateWords[state]}`, isFinal: false }
}

/** How long a slot's task must have run to count as working. */
export const timeToProve = ({ Spec }: Service, slot: SlotCondition<Task>): Millis =>
  Math.max(monitorOf(Spec), minUptimeOf(slot))

/**
 * Why a watching check has not passed yet, or undefined if there is no such check to wait for. A watching check keeps
 * running, so waiting may help.
 */
function awaitedCheck(service: Service, condition: ServiceCondition<Task>): string | undefined {
  if (checkKindOf(service.Spec) !== "watching" || condition.desired === 0) return undefined
  const { state } = checkStateOf(service, condition)
  if (state === "passed" || state === "not run") return undefined
  return state === "pending" ? "the check has no result yet" : "not passing"
}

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
