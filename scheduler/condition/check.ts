import { type CheckResult, checkKindOf, type FailureRate, notRunMessage } from "../../core/model/check.ts"
import { blamedTask, type SeenService, type ServiceCondition } from "./condition.ts"
import type { SeenTask } from "./slot.ts"

/** The result of a check so far. */
export type CheckState<Task> =
  | { readonly state: "pending" }
  /** The check has passed. `rate` is set if a watching check often fails, but not often enough in a row to count. */
  | { readonly state: "passed"; readonly rate?: FailureRate }
  /** The check did not run. `gap` is what a simulated engine lacks to run it, or undefined if it was skipped. */
  | { readonly state: "not run"; readonly gap: string | undefined }
  /** A watching check reports failure, and keeps running. */
  | { readonly state: "failing"; readonly task: Task; readonly result: CheckResult }
  /** A script has used up its attempts, or the container of a watching check does not stay up. */
  | { readonly state: "failed"; readonly task: Task | undefined }

/**
 * The number of crashes in a row after which a watching check has failed. It equals a script check's default attempts.
 */
const crashes_max = 3

/** The state of a check. All code that needs a check's result gets it here. */
export function checkStateOf<Task extends SeenTask>(
  { Spec }: SeenService,
  condition: ServiceCondition<Task>,
): CheckState<Task> {
  return checkKindOf(Spec) === "script" ? stateOfScript(condition) : stateOfWatching(condition)
}

function stateOfScript<Task extends SeenTask>(condition: ServiceCondition<Task>): CheckState<Task> {
  const { state, slots, desired, completed } = condition
  if (desired > 0 && completed >= desired) {
    const unrun = slots.find(({ task }) => task.Status.Gap !== undefined || task.Status.Message === notRunMessage)
    return unrun ? { state: "not run", gap: unrun.task.Status.Gap } : { state: "passed" }
  }
  return state === "down" ? { state: "failed", task: blamedTask(condition) } : { state: "pending" }
}

function stateOfWatching<Task extends SeenTask>(condition: ServiceCondition<Task>): CheckState<Task> {
  const { state, slots, desired } = condition
  const running = slots.filter((slot) => slot.state === "running").map(({ task }) => task)
  for (const task of running) {
    const result = task.Status.Check
    if (result?.IsFailing) return { state: "failing", task, result }
  }

  const gap = slots.map(({ task: { Status } }) => Status.Check?.Gap ?? Status.Gap).find((text) => text !== undefined)
  if (gap !== undefined) return { state: "not run", gap }
  if (desired > 0 && running.filter(({ Status }) => Status.Check).length >= desired) {
    const [rate] = running.flatMap(({ Status }) => Status.CheckTrend?.Rate ?? [])
    return { state: "passed", ...(rate && { rate }) }
  }

  const crashing = slots.find((slot) => slot.state === "failing" && slot.failures.length >= crashes_max)
  if (crashing || state === "down" || state === "completed")
    return { state: "failed", task: crashing?.task ?? blamedTask(condition) ?? slots[0]?.task }
  return { state: "pending" }
}
