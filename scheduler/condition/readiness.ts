// Whether a service is meant to have a ready replica, and whether a task is one.

import type { Instant } from "../../core/instant.ts"
import { isStopped } from "../../core/model/lifecycle.ts"
import type { Service, ServiceSpec } from "../../core/model/service.ts"
import { hasReplicas } from "../../core/model/service-kind.ts"
import { isTerminal, type Task } from "../../core/model/task.ts"
import { type Reader, specOf } from "../../core/store/reader.ts"
import { createdAt } from "../../core/store/steady-time.ts"
import { restartDelayOf } from "../orchestrator/restart-policy.ts"
import { isDesiredRunning, newestOf } from "../tasks.ts"
import { hasCompleted } from "./slot.ts"

/**
 * Whether a task is ready, by its node's last report. It becomes "running" when its hooks have finished and its health
 * check has passed.
 */
export const isReady = (task: Task): boolean =>
  task.Status.State === "running" && isDesiredRunning(task) && !task.Status.IsUnhealthy && !task.IsMissing

/** Whether a task is running, or has ended after it was ready at some time. */
export const wasReady = ({ Status: { State, ContainerStatus }, WasNeverReady }: Task): boolean =>
  State === "running" || (isTerminal(State) && ContainerStatus !== undefined && !WasNeverReady)

/**
 * When a task was due to start, in steady time. A replacement waits for the restart delay, which may be the period of a
 * recurring script.
 */
export const startDueAt = (reader: Reader, task: Task): Instant =>
  createdAt(task) + (typeof task.Cause === "object" ? restartDelayOf(specOf(reader, task)) : 0)

export const asksForReplicas = (spec: ServiceSpec): boolean =>
  hasReplicas(spec) && !isStopped(spec) && spec.Mode?.Replicated?.Replicas !== 0

/**
 * Whether a service is meant to have a running replica. False for jobs, for a stopped service, and for a script that
 * has finished or waits for its next period.
 */
export function shouldRun(reader: Reader, { ID, Spec }: Service): boolean {
  if (!asksForReplicas(Spec)) return false
  const tasks = reader.find("tasks", "service", ID).filter(({ DesiredState }) => DesiredState !== "remove")
  if (tasks.some(({ DesiredState }) => DesiredState === "running")) return true
  const last = newestOf(tasks.filter((task) => !isDesiredRunning(task)))
  return last === undefined || !hasCompleted(Spec, last)
}
