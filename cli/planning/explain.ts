import * as api from "../../client/api/index.ts"
import { withHint } from "../../client/name-hint.ts"
import { shellWord } from "../../core/shell-word.ts"
import { shownLine } from "../../core/shown-text.ts"
import type { Capacity } from "../../scheduler/explain/capacity.ts"
import type { Explanation } from "../../scheduler/explain/explain.ts"
import { bool } from "../args/flag.ts"
import { command as define, exactly } from "../command.ts"

export const command = define({
  usage: "SERVICE|TASK",
  arity: exactly(1),
  flags: { json: bool("Print the explanation as JSON") },
  examples: [["drydock explain web", "Show why tasks of a service are pending, or were placed where they are"]],
  async run(cli, { flags, args: [name = ""] }) {
    const explained = await withHint(cli.engine, name, "service", api.explainTasks(cli.engine, name))
    if (flags.json) {
      cli.out(`${JSON.stringify(explained, null, 2)}\n`)
      return
    }
    if (explained.Tasks.length === 0) cli.out(`${name} has no tasks\n`)
    for (const task of explained.Tasks) cli.out(renderTask(task))
    if (explained.Tasks.some(({ Nodes }) => Nodes.some(({ RecentFailures }) => RecentFailures > 0)))
      cli.out(`To see why tasks have failed: drydock why ${shellWord(name)}\n`)
    const spare = await api
      .getCapacity(cli.engine, { query: { service: explained.Tasks[0]?.ServiceName ?? name } })
      .catch(() => undefined)
    if (spare?.Service) cli.out(renderSpareCapacity(spare.Service))
  },
})

function renderTask(task: Explanation) {
  const { ServiceName, Slot, TaskID, State, Summary, Data = [], IsBound, NearestChange, Nodes } = task
  const lines = [`${ServiceName}${Slot === undefined ? "" : `.${Slot}`} (${TaskID}) is ${State}: ${Summary}`]
  const width = Math.max(0, ...Nodes.map(({ Hostname }) => Hostname.length))
  for (const node of Nodes) {
    const failures = node.RecentFailures > 0 ? `, failed ${node.RecentFailures} times recently` : ""
    const verdict = node.Fits
      ? `fits: ${node.TasksOfService} other tasks of the service, ${node.Tasks} in all${failures}`
      : node.Filters.map(({ Name, Passes, Detail }) => (Passes ? `${Name} ok` : `${Name} NO (${Detail})`)).join(", ")
    lines.push(`  ${node.Hostname.padEnd(width)}  ${verdict}`)
  }
  const elsewhere = IsBound ? "it runs nowhere else" : "elsewhere it starts with an empty one"
  for (const { Volume, Nodes } of Data) {
    lines.push(`Its data is on ${Nodes.join(", ")} (volume ${Volume}): ${elsewhere}`)
  }
  if (NearestChange) lines.push(`Smallest change that would make it fit: ${NearestChange.join(", and ")}`)
  else if (Nodes.length > 0 && !Nodes.some(({ Fits }) => Fits))
    lines.push("No change to an existing node would make it fit")
  return `${lines.map(shownLine).join("\n")}\n`
}

const renderSpareCapacity = ({ Name, Fit, Unlimited }: NonNullable<Capacity["Service"]>): string =>
  Unlimited ? `Nothing limits how many more tasks of ${Name} would fit\n` : `${Fit} more tasks of ${Name} would fit\n`
