import * as api from "../../client/api/index.ts"
import { CliError } from "../../client/errors.ts"
import { checkStackName, namespaceLabel, stackFilter } from "../../client/release/namespace.ts"
import { naturalCompare } from "../../core/go/natural-order.ts"
import { bool, filters, format } from "../args/flag.ts"
import { command as define, exactly, noArgs } from "../command.ts"
import { type Listing, renderList } from "../format/listing.ts"
import { serviceListing, serviceRows } from "../service/listing.ts"
import { printTasks, psFlags } from "../service/tasks.ts"

const listing: Listing = {
  type: "*formatter.stackContext",
  headers: { Name: "NAME", Services: "SERVICES" },
  columns: ["Name", "Services"],
}

export const ls = define({
  usage: "[OPTIONS]",
  arity: noArgs,
  flags: { format: format() },
  examples: [["drydock stack ls", "List all stacks"]],
  async run(cli, { flags }) {
    const services = await api.listServices(cli.engine, { filters: [["label", namespaceLabel]] })
    const counts = new Map<string, number>()
    for (const service of services) {
      const stack = service.Spec.Labels?.[namespaceLabel]
      if (stack === undefined) throw new CliError(`cannot get label ${namespaceLabel} for service ${service.ID}`)
      counts.set(stack, (counts.get(stack) ?? 0) + 1)
    }
    const rows = [...counts]
      .sort(([a], [b]) => naturalCompare(a, b))
      .map(([Name, count]) => ({ Name, Services: String(count) }))
    cli.out(await renderList(listing, rows, { ...flags, quiet: false }))
  },
})

export const ps = define({
  usage: "[OPTIONS] STACK",
  arity: exactly(1),
  flags: psFlags,
  examples: [["drydock stack ps --filter desired-state=running app", "List the current tasks of a stack"]],
  async run(cli, { flags, args: [name = ""] }) {
    const stack = checkStackName(name)
    const tasks = await api.listTasks(cli.engine, {
      filters: [...flags.filter, stackFilter(stack)],
    })
    if (tasks.length === 0) throw new CliError(`nothing found in stack: ${stack}`)
    await printTasks(cli, tasks, flags)
  },
})

export const services = define({
  usage: "[OPTIONS] STACK",
  arity: exactly(1),
  flags: { filter: filters(), format: format(), quiet: bool("Only display IDs", { short: "q" }) },
  examples: [["drydock stack services app", "List the services of a stack"]],
  async run(cli, { flags, args: [name = ""] }) {
    const stack = checkStackName(name)
    const query = flags.quiet ? {} : { status: true }
    const services = await api.listServices(cli.engine, {
      query,
      filters: [...flags.filter, stackFilter(stack)],
    })
    if (services.length === 0) cli.err(`Nothing found in stack: ${stack}\n`)
    else cli.out(await renderList(serviceListing, serviceRows(services), { ...flags, isTerminal: cli.isTerminal }))
  },
})
