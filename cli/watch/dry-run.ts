import type { Plan } from "../../scheduler/plan/plan.ts"
import { counted } from "./words.ts"

/** A line of a dry run. A warning stands out. */
export type DryRunLine = string | { readonly warning: string }

export const isWarning = (line: DryRunLine) => typeof line !== "string"

export const textOfLine = (line: DryRunLine): string => (isWarning(line) ? `Warning: ${line.warning}` : line)

/** The most steps, and warnings of each kind, that a plan lists. */
const listed_max = 200

/** What a change would do, for a confirmation: first the totals and the warnings, then each step. */
export function planLines(plan: Plan): ReadonlyArray<DryRunLine> {
  const { Steps, Unplaced, LeftBehind = [], LeftFolders = [], Duration_ms } = plan
  const starts = Steps.filter(({ Action }) => Action === "start").length
  const totals =
    Steps.length === 0
      ? "No task would start or stop."
      : `${counted(starts, "task")} would start and ${Steps.length - starts} would stop.`
  // A plan knows the configured delays, but not how long a task takes to start or stop.
  const hasDelays = Steps.some(({ At_ms }) => At_ms >= 500)
  const width = Steps.reduce((most, step) => Math.max(most, taskName(step).length), 0)
  return [
    totals,
    ...(Duration_ms === undefined ? [{ warning: "this would not finish within a day." }] : []),
    ...limited(Unplaced, (task) => ({ warning: `${taskName(task)} would not run: ${task.Reason}` })),
    ...limited(LeftBehind, (task) => ({
      warning: `${taskName(task)} would start on ${task.Node} without its data: volume ${task.Volume} is on ${task.Nodes.join(", ")}`,
    })),
    ...limited(LeftFolders, (task) => ({
      warning: `${taskName(task)} would start on ${task.Node}, and its folder ${task.Folder} stays on ${task.Nodes.join(", ")}`,
    })),
    ...limited(plan.MovedTies ?? [], ({ Service, From, To, Ties }) => ({
      warning: `${Service} would use ${Ties.join(", ")} of ${To} instead of ${From}`,
    })),
    ...limited(plan.Moves ?? [], ({ Volume, From, To }) => `Volume ${Volume} would move from ${From} to ${To} first.`),
    ...limited(Steps, (step) => {
      const at = (hasDelays ? `+${Math.round(step.At_ms / 1_000)}s` : `${Steps.indexOf(step) + 1}.`).padStart(6)
      return `${at}  ${step.Action.padEnd(5)}  ${taskName(step).padEnd(width)}  on ${step.Node}`
    }),
  ]
}

function limited<A>(all: ReadonlyArray<A>, line: (one: A) => DryRunLine): ReadonlyArray<DryRunLine> {
  const more = all.length - listed_max
  return [...all.slice(0, listed_max).map(line), ...(more > 0 ? [`and ${more} more`] : [])]
}

const taskName = ({ Service, Slot }: { readonly Service: string; readonly Slot?: number }): string =>
  Slot === undefined ? Service : `${Service}.${Slot}`
