import { isJobMode, jobSizeOf, modeOf, replicasOf } from "../../core/model/defaults.ts"
import { isSpared } from "../../core/model/health.ts"
import {
  type Dependency,
  dependenciesOf,
  otherServices,
  type Wait,
} from "../../core/model/labels/values/dependencies.ts"
import { hasTriggers } from "../../core/model/labels/values/triggers.ts"
import { nodeName } from "../../core/model/node.ts"
import type { Service } from "../../core/model/service.ts"
import { isTerminal, type Task } from "../../core/model/task.ts"
import type { Reader } from "../../core/store/reader.ts"
import { slotKey } from "../../core/store/tables.ts"
import { each, type Work } from "../../core/work.ts"
import { isCurrentTask } from "../current-task.ts"
import { mayRestart } from "../orchestrator/restart-policy.ts"
import { isPaused, isUnderWay } from "../orchestrator/update/status.ts"
import { isDesiredRunning, isOfIteration } from "../tasks.ts"
import { earlierRunner, hasJobFailed, isRunByRollback } from "./run-once.ts"

/** What a held service still waits for. */
export function* waitsOf(reader: Reader, service: Service): Work<ReadonlyArray<Wait>> {
  if (service.AwaitsRelease) return [otherServices]
  const waits: Array<Wait> = []
  for (const dependency of dependenciesOf(service.Spec)) {
    const { Service, Condition, Optional } = dependency
    const earlier = service.Hold?.For.find((wait) => wait.Service === Service)
    const obstacle = yield* obstacleTo(reader, dependency, earlier?.SawUpdate === true)
    if (obstacle === undefined) continue
    if ((obstacle.HasFailed || obstacle.isInTrouble) && (Optional || isRunByRollback(reader, Service))) continue
    const { isInTrouble: _, ...known } = obstacle
    waits.push({ Service, Condition, ...known, ...(earlier?.SawUpdate && { SawUpdate: true }) })
  }
  const runner = earlierRunner(reader, service)
  if (runner === undefined) return waits
  const node = reader.get("nodes", runner.NodeID ?? "")
  const problem = node?.Status.State === "down" && { Problem: `${nodeName(node)} is down: bring it back or remove it` }
  const { Name } = (reader.get("services", runner.ServiceID) ?? service).Spec
  const others = waits.filter(({ Service }) => Service !== Name)
  return [...others, { Service: Name, Condition: "earlier_run_stopped", ...problem }]
}

interface Obstacle extends Pick<Wait, "Problem" | "HasFailed" | "SawUpdate"> {
  /** Whether the dependency is failing. It may still succeed, but an optional dependency is then not waited for. */
  readonly isInTrouble?: boolean
}

const failure = (Problem: string): Obstacle => ({ Problem, HasFailed: true })

/** Why a dependency does not meet its condition; undefined if it does. */
function* obstacleTo(reader: Reader, dependency: Dependency, sawUpdate: boolean): Work<Obstacle | undefined> {
  const [service] = reader.find("services", "name", dependency.Service)
  if (service === undefined) return { Problem: "it does not exist", isInTrouble: true }
  if (service.Hold) {
    const failed = service.Hold.For.find(({ HasFailed }) => HasFailed)
    return failed ? failure(`it needs ${failed.Service}`) : {}
  }
  if (hasTriggers(service.Spec)) return failure("only its triggers run it: deploy both together")
  const isJob = isJobMode(modeOf(service.Spec))
  if (dependency.Condition === "service_completed_successfully" && !isJob) return failure("it is not a job")
  // Only an automatic rollback leaves no previous spec.
  const isRolledBack = service.PreviousSpec === undefined && service.UpdateStatus?.State.startsWith("rollback")
  if (isRolledBack && sawUpdate) return failure("its update was rolled back")
  const slots = yield* surveySlots(reader, service, dependency)
  const { isInTrouble } = slots
  // An update that is under way is waited for, because it can still be rolled back during its monitor period.
  if (isUnderWay(service)) return { SawUpdate: true, isInTrouble }
  if (slots.areReady) return undefined
  if (isPaused(service)) return failure("its update is paused")
  if (isJob ? hasJobFailed(reader, service) : slots.isGivenUp) return failure("it failed")
  return { isInTrouble }
}

interface Survey {
  /** Whether all replicas meet the condition, with the service's current spec. */
  readonly areReady: boolean
  /** Whether a task has failed, or fits on no node. */
  readonly isInTrouble: boolean
  /** Whether a replica has ended, and its restart policy does not replace it. */
  readonly isGivenUp: boolean
}

function* surveySlots(reader: Reader, service: Service, { Condition }: Dependency): Work<Survey> {
  const ready = new Set<string>()
  const wanted = new Set<string>()
  const alive = new Set<string>()
  const ended: Array<Task> = []
  let isInTrouble = false
  yield* each(reader.find("tasks", "service", service.ID), (task) => {
    if (task.DesiredState === "remove" || !isOfIteration(task, service)) return
    const { State, Err } = task.Status
    const slot = slotKey(task)
    if (isDesiredRunning(task)) wanted.add(slot)
    if (isDesiredRunning(task) && !isTerminal(State)) alive.add(slot)
    if (!isCurrentTask(reader, service, task)) return
    if (meets(task, Condition)) ready.add(slot)
    else if (State === "failed" || State === "rejected" || State === "complete") ended.push(task)
    isInTrouble ||= State === "failed" || State === "rejected" || (State === "pending" && Err !== undefined)
  })
  const isOver = (task: Task): boolean =>
    !ready.has(slotKey(task)) && !alive.has(slotKey(task)) && !mayRestart(reader, task)
  return { areReady: isEnough(service, Condition, ready, wanted), isInTrouble, isGivenUp: ended.some(isOver) }
}

function isEnough(
  { Spec }: Service,
  condition: Dependency["Condition"],
  ready: ReadonlySet<string>,
  wanted: ReadonlySet<string>,
): boolean {
  const mode = modeOf(Spec)
  if (mode === "replicated") return ready.size >= replicasOf(Spec)
  if (mode !== "replicated-job") return ready.size > 0 && [...wanted].every((slot) => ready.has(slot))
  const { maxConcurrent, totalCompletions } = jobSizeOf(Spec)
  if (condition === "service_completed_successfully") return ready.size >= totalCompletions
  return ready.size >= Math.min(maxConcurrent, totalCompletions)
}

function meets(task: Task, condition: Dependency["Condition"]): boolean {
  const { State, ContainerStatus } = task.Status
  // A task becomes "running" when its health check has passed.
  const isHealthy = State === "running" && isDesiredRunning(task)
  switch (condition) {
    case "service_completed_successfully":
      return State === "complete"
    case "service_healthy":
      return (isHealthy && !isSpared(task)) || (State === "complete" && task.JobIteration !== undefined)
    case "service_started":
      // As in docker compose, it does not matter whether the container has exited since.
      if (State === "starting") return isDesiredRunning(task) && (ContainerStatus?.PID ?? 0) > 0
      return isHealthy || State === "complete" || (State === "failed" && (ContainerStatus?.ExitCode ?? 0) !== 0)
  }
}
