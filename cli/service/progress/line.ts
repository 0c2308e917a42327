import { isOver, stateNumber } from "../../../client/tasks/task-states.ts"
import type { Task } from "../../../client/types.ts"
import { fromRfc3339 } from "../../../core/instant.ts"

/**
 * A progress line. On a terminal, a line replaces the earlier one with the same `id`, unless that was `final`. Lines
 * with a `bar` are shown on terminals only.
 */
export interface Line {
  readonly id: string
  readonly text: string
  readonly bar?: { readonly current: number; readonly total: number }
  readonly final?: true
}

export const overall = (done: number, all: number, rollback: boolean): Line => ({
  id: "overall progress",
  text: `${rollback ? "rolling back update: " : ""}${done} out of ${all} tasks`,
})

/** Above this number of tasks, only the overall progress is shown. */
export const barsMax = 20

const longestState = "preparing".length

/** Progress of a task: its error, or its state with a bar. */
export function taskLine(id: string, task: Task, total: number): Line {
  const error = task.Status.Err ?? ""
  if (error !== "") return { id, text: shortError(error) }
  return {
    id,
    text: task.Status.State.padEnd(longestState),
    bar: { current: stateNumber(task.Status.State), total },
  }
}

/** The latest error of slots without a running task. */
export function errorOf(tasks: ReadonlyArray<Task>): string | undefined {
  const placeOf = (task: Task) => task.Slot ?? task.NodeID
  const filled = new Set(tasks.filter(isUp).map(placeOf))
  const failing = tasks.filter((task) => (task.Status.Err ?? "") !== "" && !filled.has(placeOf(task)))
  const [latest] = failing.sort((a, b) => fromRfc3339(b.Status.Timestamp) - fromRfc3339(a.Status.Timestamp))
  return latest && shortError(latest.Status.Err ?? "")
}

/** One line of at most 75 characters. */
function shortError(error: string): string {
  const line = error.replaceAll("\n", " ")
  return line.length > 75 ? `${line.slice(0, 74)}…` : line
}

/**
 * One task for each slot or node: the one with the lowest desired state, then the lowest observed state. `accepts` can
 * refuse a task.
 */
export function onePerPlace<K>(
  tasks: ReadonlyArray<Task>,
  place: (task: Task) => K,
  accepts: (task: Task) => boolean = () => true,
): ReadonlyMap<K, Task> {
  const chosen = new Map<K, Task>()
  for (const task of tasks) {
    if (stateNumber(task.DesiredState) === 0 || stateNumber(task.Status.State) === 0) continue
    const key = place(task)
    const current = chosen.get(key)
    if (current !== undefined && !goesBefore(task, current)) continue
    if (accepts(task)) chosen.set(key, task)
  }
  return chosen
}

function goesBefore(task: Task, current: Task): boolean {
  const desired = stateNumber(task.DesiredState) - stateNumber(current.DesiredState)
  return desired < 0 || (desired === 0 && stateNumber(task.Status.State) < stateNumber(current.Status.State))
}

export const isUp = (task: Task): boolean => !isOver(task.DesiredState) && task.Status.State === "running"
