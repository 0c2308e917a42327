import * as api from "../../client/api/index.ts"
import { at } from "../../client/engine-client.ts"
import { CliError, forEach, ifAnswered } from "../../client/errors.ts"
import { nodeReference } from "../../client/node-reference.ts"
import type { Task } from "../../client/types.ts"
import { shownLine } from "../../core/shown-text.ts"
import { bool, inspectFormat } from "../args/flag.ts"
import { atLeast, command as define } from "../command.ts"
import { requireYes } from "../confirm.ts"
import { inspectAll, styleOf } from "../format/inspect.ts"
import { printTasks, psFlags } from "../service/tasks.ts"
import { powerOffWarning } from "../volume/use.ts"

export const inspect = define({
  usage: "[OPTIONS] self|NODE [NODE...]",
  arity: atLeast(1),
  flags: { format: inspectFormat(), pretty: bool("Print the information in a human friendly format") },
  examples: [
    ["drydock node inspect --pretty worker1", "Show a readable summary"],
    ["drydock node inspect --format '{{.Spec.Availability}}' self", "Show the availability of the current node"],
  ],
  async run(cli, { flags, args }) {
    const get = async (ref: string) => api.inspectNode(cli.engine, await nodeReference(cli.engine, ref))
    const format = flags.pretty ? "pretty" : flags.format
    if (format.startsWith("pretty") && format !== "pretty") {
      throw new CliError("cannot supply extra formatting options to the pretty template")
    }
    if (format !== "pretty") {
      const model = await import("../../core/model/node.ts")
      return inspectAll(cli, args, styleOf(model.Node, format), get)
    }
    const { prettyNode } = await import("./pretty.ts")
    for (const ref of args) cli.out(`${prettyNode(await get(ref))}\n`)
  },
})

export const ps = define({
  usage: "[OPTIONS] [NODE...]",
  arity: atLeast(0),
  flags: psFlags,
  examples: [["drydock node ps worker1 worker2", "List the tasks of two nodes"]],
  async run(cli, { flags, args }) {
    const errors: string[] = []
    const tasks: Task[] = []
    for (const ref of args.length === 0 ? ["self"] : args) {
      try {
        const node = await api.inspectNode(cli.engine, await nodeReference(cli.engine, ref))
        const filters = [...flags.filter, ["node", node.ID] as const]
        tasks.push(...(await api.listTasks(cli.engine, { filters })))
      } catch (error) {
        if (!(error instanceof CliError)) throw error
        errors.push(error.message)
      }
    }
    if (errors.length === 0 || tasks.length > 0) await printTasks(cli, tasks, flags)
    if (errors.length > 0) throw new CliError(errors.join("\n"))
  },
})

export const rm = define({
  usage: "[OPTIONS] NODE [NODE...]",
  arity: atLeast(1),
  flags: { force: bool("Force remove a node from the swarm", { short: "f" }) },
  examples: [["drydock node rm worker2", "Remove a node that is down"]],
  async run(cli, { flags, args }) {
    const { Holders = [] } = (await ifAnswered(api.listClusterVolumes(cli.engine, { query: { name: "/" } }))) ?? {}
    const warnings: Array<string> = []
    for (const name of Holders.length > 0 ? args : []) {
      const node = await ifAnswered(api.inspectNode(cli.engine, name))
      // The cluster refuses to remove a node that is up, unless that is forced.
      const held = Holders.filter(({ NodeID }) => NodeID === node?.ID && (flags.force || node.Status.State !== "ready"))
      warnings.push(...held.map((holder) => shownLine(`Warning: ${powerOffWarning(holder)}`)))
    }
    // There is one question for all nodes, because a pipe is read only once.
    if (warnings.length > 0 && flags.force) cli.err(`${warnings.join("\n")}\n`)
    else if (warnings.length > 0) await requireYes(cli, warnings.join("\n"))

    await forEach(args, async (name) => {
      await cli.engine.delete(at("nodes", name), { query: { force: flags.force ? "1" : undefined } })
      cli.out(`${name}\n`)
    })
  },
})
