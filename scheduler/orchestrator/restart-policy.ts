import { type Millis, nanosToMillis } from "../../core/instant.ts"
import type { Labels } from "../../core/model/common.ts"
import { defaultRestartPolicy } from "../../core/model/defaults.ts"
import { noRetryLabel } from "../../core/model/labels/project-labels.ts"
import type { Task } from "../../core/model/task.ts"
import type { RestartPolicy, TaskSpec } from "../../core/model/task-spec.ts"
import { policyOf } from "../../core/store/policy.ts"
import { type Reader, specOf } from "../../core/store/reader.ts"
import { createdAt, updatedAt } from "../../core/store/steady-time.ts"
import { slotKey } from "../../core/store/tables.ts"
import { wasInterrupted } from "../condition/slot.ts"
import { isOwnFailure } from "../tasks.ts"

/** Delay before a replacement starts. */
export const restartDelayOf = (spec: TaskSpec | undefined): Millis =>
  nanosToMillis(spec?.RestartPolicy?.Delay ?? defaultRestartPolicy.Delay)

/** A container label that makes exit code 0 count as a failure if a reboot or a health check has caused it. */
export const mayFinishLabel = "drydock.may-finish"

/** Whether the program of a script that runs once has exited with an error. `labels` are those of its service. */
export function hasFailedForGood(labels: Labels | undefined, task: Task): boolean {
  const { State, ContainerStatus, Err } = task.Status
  if (labels?.[noRetryLabel] !== "true" || State !== "failed" || !ContainerStatus?.ExitCode) return false
  // Its image may have a health check. A program that was stopped for failing that has not ended by itself.
  return isOwnFailure(task) && !wasInterrupted(task) && !Err?.includes("unhealthy container")
}

/**
 * Whether the restart policy allows another attempt. Attempts are counted from the tasks in the slot's history,
 * excluding the first of each spec version and job iteration, so that a new leader gets the same count. The reaper
 * keeps enough history for this. Completed jobs are never restarted. Source: swarmkit
 * manager/orchestrator/restart/restart.go shouldRestart.
 */
export function mayRestart(reader: Reader, task: Task): boolean {
  if (hasFailedForGood(reader.get("services", task.ServiceID)?.Spec.Labels, task)) return false
  return allowsRestart(specOf(reader, task), task, () => {
    // Swarm never counts a global job's restarts: it records them by node, but looks them up without one.
    const isUncounted = task.JobIteration !== undefined && task.Slot === undefined && !policyOf(reader).givesUpJobs
    return isUncounted ? [] : reader.find("tasks", "slot", slotKey(task))
  })
}

/**
 * Whether the restart policy allows another attempt, for callers that have no store for `mayRestart`. `slot` returns
 * all tasks of the task's slot.
 */
export function allowsRestart(spec: TaskSpec | undefined, task: Task, slot: () => ReadonlyArray<Task>): boolean {
  const { RestartPolicy: policy, ContainerSpec } = spec ?? {}
  const condition = policy?.Condition ?? defaultRestartPolicy.Condition
  if (condition === "none") return false
  const onlyOnFailure = condition === "on-failure" || task.JobIteration !== undefined
  const wasStopped = task.Status.Failure !== undefined && ContainerSpec?.Labels?.[mayFinishLabel] === "true"
  if (onlyOnFailure && task.Status.State === "complete" && !wasStopped) return false
  const maxAttempts = policy?.MaxAttempts ?? 0
  return policy === undefined || maxAttempts === 0 || countRestarts(slot(), task, policy) < maxAttempts
}

function countRestarts(slot: ReadonlyArray<Task>, task: Task, policy: RestartPolicy): number {
  const restarts = slot
    .filter((other) => isSameVersion(other, task) && other.DesiredState !== "remove")
    .map(createdAt)
    .sort((a, b) => a - b)
    .slice(1)
  const window = nanosToMillis(policy.Window ?? 0)
  if (window === 0) return restarts.length
  // Use UpdatedAt instead of the agent's timestamp: like CreatedAt, it comes from the leader's clock.
  const end = updatedAt(task)
  return restarts.filter((at) => at > end - window && at < end).length
}

const isSameVersion = (a: Task, b: Task): boolean =>
  a.SpecVersion.Index === b.SpecVersion.Index && a.JobIteration?.Index === b.JobIteration?.Index
