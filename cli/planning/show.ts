import * as api from "../../client/api/index.ts"
import type { Recording } from "../../client/recording.ts"
import { shownLine } from "../../core/shown-text.ts"
import type { Plan } from "../../scheduler/plan/plan.ts"
import type { Cli } from "../cli.ts"

/** Asks the cluster for the effects of the recorded requests, and prints them. */
export async function showPlanOf(cli: Cli, { changes }: Pick<Recording, "changes">): Promise<void> {
  cli.out(renderPlan(await api.planChanges(cli.engine, { body: { Changes: changes } })))
}

export function renderPlan(plan: Plan): string {
  const untimed = `The times do not include ${plan.Moves ? "copying, " : ""}pulling, starting and stopping.`
  const end = hasDelays(plan) ? `Nothing was changed. ${untimed}` : "Nothing was changed."
  return `${[...planLines(plan), end].map(shownLine).join("\n")}\n`
}

export const leftBehindLines = ({ LeftBehind = [] }: Plan): ReadonlyArray<string> =>
  LeftBehind.map(
    (one) => `missing data: ${taskName(one)} on ${one.Node}: volume ${one.Volume} is on ${one.Nodes.join(", ")}`,
  )

export const leftFolderLines = ({ LeftFolders = [] }: Plan): ReadonlyArray<string> =>
  LeftFolders.map(
    (one) => `not copied: ${taskName(one)} on ${one.Node}: folder ${one.Folder} stays on ${one.Nodes.join(", ")}`,
  )

/** The lines of a plan that has yet to be accepted: its moves and steps, and their consequences. */
export function planLines(plan: Plan): ReadonlyArray<string> {
  const { Services, Moves = [], Waits = [] } = plan
  return [
    ...Services.map(({ Name, Change }) => `service ${Name}: ${Change}`),
    ...Moves.map(({ Volume, From, To }) => `volume ${Volume}: moves from ${From} to ${To}, before its tasks do`),
    ...Waits.map(({ Service, For }) => `service ${Service}: would be ${For}`),
    ...stepLines(plan),
    ...consequenceLines(plan, "would"),
  ]
}

const shownTime = (at_ms: number): string => `+${(at_ms / 1_000).toFixed(1)}s`

const hasDelays = ({ Steps }: Plan): boolean => Steps.some(({ At_ms }) => shownTime(At_ms) !== shownTime(0))

/** One line for each task that starts or stops. The lines have times only if some step is delayed. */
function stepLines(plan: Plan): ReadonlyArray<string> {
  const width = Math.max(0, ...plan.Steps.map((step) => taskName(step).length))
  const isTimed = hasDelays(plan)
  return plan.Steps.map((step) => {
    const at = isTimed ? shownTime(step.At_ms).padStart(8) : ""
    return `${at}  ${step.Action.padEnd(5)}  ${taskName(step).padEnd(width)}  ${step.Action === "start" ? "on" : "from"} ${step.Node}`
  })
}

/** What a plan leaves waiting or behind, and its totals. `verb` is "will" if the command goes on to make the change. */
export function consequenceLines(plan: Plan, verb: "would" | "will"): ReadonlyArray<string> {
  const { Steps, Unplaced, Moves = [], Duration_ms } = plan
  const lines: Array<string> = []
  for (const { Volume, To, Stranded = [] } of Moves)
    for (const name of Stranded)
      lines.push(`service ${name}: ${verb} wait for volume ${Volume}, because its constraints exclude ${To}`)
  for (const one of Unplaced) lines.push(`does not fit: ${taskName(one)}: ${one.Reason}`)
  lines.push(...leftBehindLines(plan), ...leftFolderLines(plan))
  for (const { Service, From, To, Ties } of plan.MovedTies ?? [])
    lines.push(`other host: ${Service} ${verb} use ${Ties.join(", ")} of ${To} instead of ${From}`)
  const starts = Steps.filter(({ Action }) => Action === "start").length
  lines.push(
    Steps.length === 0 && Unplaced.length === 0
      ? `no task ${verb} start or stop`
      : `${starts} ${starts === 1 ? "task" : "tasks"} ${verb} start, ${Steps.length - starts} stop, ${Unplaced.length} ${verb} find no node`,
  )
  if (Duration_ms === undefined) lines.push(`it ${verb} not finish within a day`)
  return lines
}

const taskName = ({ Service, Slot }: { readonly Service: string; readonly Slot?: number }): string =>
  Slot === undefined ? Service : `${Service}.${Slot}`
