/*
 * The states of tasks and what follows from their order. This file avoids the schemas of task.ts, which take longer to
 * load than some commands take to run.
 */

/** The states in the order in which a task goes through them. Its observed state never goes back. */
export const taskStates = [
  "new",
  "allocated",
  "pending",
  "assigned",
  "accepted",
  "preparing",
  "ready",
  "starting",
  "running",
  "complete",
  "shutdown",
  "failed",
  "rejected",
  "remove",
  "orphaned",
] as const

export type TaskState = (typeof taskStates)[number]

const ranks: ReadonlyMap<TaskState, number> = new Map(taskStates.map((state, i) => [state, i]))

/** The state's place in the order, for comparison. */
export const stateRank = (state: TaskState): number => ranks.get(state) ?? -1

export const isAtMost = (state: TaskState, bound: TaskState): boolean => stateRank(state) <= stateRank(bound)

/** Whether a task in this observed state has a node and has not ended, so that it may have a container. */
export const isOnNode = (state: TaskState): boolean => !isAtMost(state, "pending") && isAtMost(state, "running")

/** Whether a task in this observed state has ended. */
export const isTerminal = (state: TaskState): boolean => !isAtMost(state, "running")

/** Whether this desired state asks a task to run, or a job's task to complete. */
export const isToRun = (desired: TaskState): boolean => isAtMost(desired, "complete")

/** Whether an agent may report the state: managers decide the others. */
export const isReportable = (state: TaskState): boolean => !isAtMost(state, "assigned") && isAtMost(state, "rejected")
