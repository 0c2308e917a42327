import { defaultRestartPolicy } from "../../core/model/defaults.ts"
import type { ServiceSpec } from "../../core/model/service.ts"
import type { Service, Task } from "../types.ts"
import { isRunning } from "./inventory.ts"
import { currentTasks } from "./slots.ts"

/**
 * The shortest restart delay with which a service whose tasks all run counts as a periodic job. With a shorter one, a
 * running task whose predecessor succeeded is more likely a server that has restarted.
 */
const longDelay_ns = 60e9

/** Whether a service may be a periodic job, as far as its spec shows. */
export const mayBePeriodic = ({ TaskTemplate }: ServiceSpec): boolean =>
  (TaskTemplate.RestartPolicy?.Delay ?? 0) >= longDelay_ns

/** Whether a service is Swarm's substitute for cron: its tasks succeed, and start again after a long restart delay. */
export function isPeriodic({ ID, Spec }: Service, tasks: ReadonlyArray<Task>): boolean {
  const { Condition = "any", Delay = 0 } = Spec.TaskTemplate.RestartPolicy ?? {}
  const current = currentTasks(tasks, ID)
  if (Condition !== "any" || Delay <= defaultRestartPolicy.Delay || current.length === 0) return false
  const outcomes = current.map((task) => lastOutcome(task, tasks))
  if (current.every(isRunning)) return mayBePeriodic(Spec) && outcomes.every((state) => state === "complete")
  // A waiting task needs no known success, because a short task history may have forgotten its last run.
  return current.every(
    (task, index) => isRunning(task) || (task.DesiredState === "ready" && outcomes[index] !== "failed"),
  )
}

/** How the latest run in a task's slot ended. */
function lastOutcome(task: Task, tasks: ReadonlyArray<Task>): "complete" | "failed" | undefined {
  const [latest] = tasks
    .filter(
      ({ ServiceID, Slot, NodeID }) => ServiceID === task.ServiceID && (Slot ?? NodeID) === (task.Slot ?? task.NodeID),
    )
    .filter(({ Status }) => ["complete", "failed", "rejected"].includes(Status.State))
    .toSorted((a, b) => Date.parse(b.CreatedAt) - Date.parse(a.CreatedAt))
  if (latest === undefined) return undefined
  return latest.Status.State === "complete" ? "complete" : "failed"
}
