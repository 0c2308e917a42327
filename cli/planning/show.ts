import * as api from "../../client/api/index.ts"
import type { Recording } from "../../client/recording.ts"
import { shownLine } from "../../core/shown-text.ts"
import type { Plan } from "../../scheduler/plan/plan.ts"
import type { Cli } from "../cli.ts"

/** Asks the cluster for the effects of the recorded requests, and prints them. */
export async function showPlanOf(cli: Cli, { changes }: Pick<Recording, "changes">): Promise<void> {
  cli.out(renderPlan(await api.planChanges(cli.engine, { body: { Changes: changes } })))
}

export const renderPlan = (plan: Plan): string =>
  `${planLines(plan).map(shownLine).join("\n")}\nNothing was changed. The times do not include ${plan.Moves ? "copying, " : ""}pulling, starting and stopping.\n`

export const leftBehindLines = ({ LeftBehind = [] }: Plan): ReadonlyArray<string> =>
  LeftBehind.map(
    (one) => `missing data: ${taskName(one)} on ${one.Node}: volume ${one.Volume} is on ${one.Nodes.join(", ")}`,
  )

export const leftFolderLines = ({ LeftFolders = [] }: Plan): ReadonlyArray<string> =>
  LeftFolders.map(
    (one) => `not copied: ${taskName(one)} on ${one.Node}: folder ${one.Folder} stays on ${one.Nodes.join(", ")}`,
  )

/** Returns the lines of a plan. `verb` is "will" if the command goes on to make the change. */
export function planLines(plan: Plan, verb: "would" | "will" = "would"): ReadonlyArray<string> {
  const { Steps, Unplaced, Services, Moves = [], Duration_ms } = plan
  const lines = Services.map(({ Name, Change }) => `service ${Name}: ${Change}`)
  for (const { Volume, From, To, Stranded = [] } of Moves) {
    lines.push(`volume ${Volume}: moves from ${From} to ${To}, before its tasks do`)
    for (const name of Stranded)
      lines.push(`service ${name}: ${verb} wait for volume ${Volume}, because its constraints exclude ${To}`)
  }
  for (const { Service, For } of plan.Waits ?? []) lines.push(`service ${Service}: ${verb} be ${For}`)
  const width = Math.max(0, ...Steps.map((step) => taskName(step).length))
  for (const step of Steps) {
    const at = `+${(step.At_ms / 1_000).toFixed(1)}s`.padStart(8)
    lines.push(
      `${at}  ${step.Action.padEnd(5)}  ${taskName(step).padEnd(width)}  ${step.Action === "start" ? "on" : "from"} ${step.Node}`,
    )
  }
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
