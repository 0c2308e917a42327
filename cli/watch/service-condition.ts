import { isCheck, notRunMessage } from "../../core/model/check.ts"
import { describeNextRun, pauseOf } from "../../core/model/job-runs.ts"
import type { Service } from "../../core/model/service.ts"
import { kindOf, rulesOf } from "../../core/model/service-kind.ts"
import type { Task } from "../../core/model/task.ts"
import { describeReason } from "../../nodes/manager/history/condition-words.ts"
import type { Problem } from "../../nodes/protocol/problem.ts"
import type { ClusterStatus } from "../../nodes/protocol/status.ts"
import { checkStateOf } from "../../scheduler/condition/check.ts"
import type { ServiceCondition, ServiceState } from "../../scheduler/condition/condition.ts"
import type { ShownVolume } from "../../scheduler/volumes/view.ts"
import { counted, type Level } from "./words.ts"

/** A service's state in a word, and the reason for it. `reason` is "" if there is nothing to explain. */
export interface Condition {
  readonly level: Level
  readonly state: string
  readonly reason: string
}

const looks: Readonly<Record<ServiceState, readonly [Level, string]>> = {
  running: ["good", "running"],
  completed: ["good", "complete"],
  working: ["good", "running"],
  starting: ["warn", "starting"],
  waiting: ["warn", "waiting"],
  updating: ["warn", "updating"],
  "rolling-back": ["warn", "rolling back"],
  degraded: ["bad", "degraded"],
  "without-data": ["bad", "without data"],
  down: ["bad", "down"],
  paused: ["bad", "update paused"],
}

/** A service's condition in the screen's words. */
export function shownCondition(
  service: Service,
  condition: ServiceCondition<Task>,
  status: ClusterStatus,
  problem: Problem | undefined,
): Condition {
  const moving = status.volumes?.find(({ Move, Services }) => Move && Services.includes(service.Spec.Name))
  if (moving) return moveCondition(moving)
  if (kindOf(service.Spec) === "triggered-job") return jobCondition(service, problem)
  if (problem?.Kind === "check") return { level: "bad", state: failingCheckState, reason: problem.Cause }
  if (condition.state === "down" && rulesOf(service.Spec).onFailure === "ignore")
    return { level: "good", state: "failed", reason: progressOf(service, condition) }
  const [level, state] = looks[condition.state]
  const isStuck = problem?.Level === "failure" && problem.Subject.ID === service.ID && level !== "bad"
  const reason = problem?.Cause ?? progressOf(service, condition)
  const shown: Condition = isStuck ? { level: "bad", state: "degraded", reason } : { level, state, reason }
  if (condition.state === "paused" && service.UpdateStatus?.State === "rollback_paused")
    return { ...shown, state: "rollback paused" }
  const hasNoTask = !service.JobStatus && condition.running + condition.completed === 0
  if (shown.state === "degraded" && hasNoTask) return { ...shown, state: "down" }
  return condition.state === "running" && condition.desired === 0 ? { ...shown, state: "no tasks" } : shown
}

function jobCondition(job: Service, problem: Problem | undefined): Condition {
  const { Current, Last, Next } = job.Runs ?? {}
  const idle = Last?.Result === "failed" ? "failed" : Next === undefined ? "idle" : "scheduled"
  return {
    level: problem === undefined ? "good" : problem.Level === "failure" ? "bad" : "warn",
    state: Current ? "running" : pauseOf(job) ? "paused" : idle,
    reason: `${Last?.Result ?? "no result"}; ${describeNextRun(job)}`,
  }
}

export const failingCheckState = "failing"

export const withoutDataState: string = looks["without-data"][1]

const moveCondition = ({ Name, Status, Move }: ShownVolume): Condition => ({
  level: Move?.IsStuck || (Move?.State === "waiting" && Move.Failures > 0) ? "bad" : "warn",
  state: "moving data",
  reason: `${Name}: ${Status}`,
})

export function hasHealthCheck({ Spec }: Service): boolean {
  const test = Spec.TaskTemplate.ContainerSpec?.Healthcheck?.Test ?? []
  return test.length > 0 && test[0] !== "NONE"
}

/**
 * Describes a service that has no problem: what it waits for, or how its check, tasks or last update ended. Returns ""
 * if there is nothing to say.
 */
function progressOf(service: Service, condition: ServiceCondition<Task>): string {
  const { state, reasons, slots } = condition
  if (reasons[0]) return describeReason(reasons[0])
  if (isCheck(service.Spec)) return describeCheck(service, condition)
  // A finished script cannot be told from a server that has quit, so this is reported, but not as a problem.
  if (state === "completed" && !service.JobStatus && slots.every(({ next }) => next === undefined))
    return "exited with code 0, and is not restarted"

  const starting = slots.filter(({ next }) => next?.Status.State === "starting").length
  if (starting > 0 && hasHealthCheck(service)) return `health check not passed yet by ${counted(starting, "task")}`
  return state === "running" && service.UpdateStatus?.State === "rollback_completed"
    ? "the last update was rolled back"
    : ""
}

function describeCheck(service: Service, condition: ServiceCondition<Task>): string {
  const check = checkStateOf(service, condition)
  if (check.state === "not run") return check.gap ? `check is inconclusive: ${check.gap}` : `check ${notRunMessage}`
  if (check.state === "passed" && check.rate) return "check often fails"
  if (check.state === "passed") return service.JobStatus ? "check has passed" : "check passes"
  return check.state === "pending" ? "check has no result" : "check fails"
}
