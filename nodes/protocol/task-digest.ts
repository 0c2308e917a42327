import type { Task, TaskState } from "../../core/model/task.ts"
import { createHash } from "../../core/platform/crypto.ts"

/**
 * The final states that an agent reports. Managers also set them for tasks that no agent runs, such as a skipped job's.
 * The agent needs no further updates about a task in such a state.
 */
const endedByAgent: ReadonlySet<TaskState> = new Set(["complete", "shutdown", "failed"])

export const isEndedByAgent = (state: TaskState): boolean => endedByAgent.has(state)

/**
 * The parts of an assigned task that can change and that its node must know, as text. The task is sent again when this
 * changes, and only then, so anything else in an assignment must either be constant or be added here.
 */
export const assignedRevision = (task: Task): string =>
  `${task.DesiredState} ${task.SpecVersion.Index}` +
  (task.Prefetch ? ` ${task.Prefetch.Revision}` : "") +
  (task.Retimed ? ` t${task.Retimed}` : "") +
  (task.IsOnTrial ? " trial" : "")

/**
 * A digest of a node's tasks, in any order. If the node's equals the leader's, they need not be sent in a new session.
 * `state`: the task's state as this end knows it. A leader that was restored from a backup may know an earlier one.
 */
export function tasksDigest(tasks: ReadonlyArray<{ readonly task: Task; readonly state: TaskState }>): string {
  const lines = tasks.map(({ task, state }) =>
    isEndedByAgent(state) ? `${task.ID} ` : `${task.ID} ${state} ${assignedRevision(task)}`,
  )
  return createHash("sha256").update(lines.sort().join("\n")).digest("base64").slice(0, 32)
}
