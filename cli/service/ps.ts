import * as api from "../../client/api/index.ts"
import { CliError } from "../../client/errors.ts"
import { findHint } from "../../client/name-hint.ts"
import { withNodeIds } from "../../client/node-reference.ts"
import type { Cli } from "../cli.ts"
import { atLeast, command as define } from "../command.ts"
import { printTasks, psFlags } from "./tasks.ts"

export const command = define({
  usage: "[OPTIONS] SERVICE [SERVICE...]",
  arity: atLeast(1),
  flags: psFlags,
  examples: [
    ["drydock service ps web", "List the tasks of a service, including earlier ones"],
    [
      "drydock service ps --no-trunc --filter desired-state=running web",
      "Show the full error of tasks that do not start",
    ],
  ],
  async run(cli, { flags, args }) {
    const { ids, missing } = await findServices(cli, args)
    if (ids.length === 0) throw new CliError(missing.join("\n"))
    const filters = await withNodeIds(cli.engine, flags.filter)
    const tasks = await api.listTasks(cli.engine, {
      filters: [...filters, ...ids.map((id) => ["service", id] as const)],
    })
    await printTasks(cli, tasks, { ...flags, "no-trunc": flags["no-trunc"] || flags.quiet })
    if (missing.length > 0) throw new CliError(missing.join("\n"))
  },
})

/** Finds the IDs of services that are named by full ID, by name, or by a unique prefix of the ID. */
async function findServices(cli: Cli, refs: ReadonlyArray<string>) {
  const list = (key: string) => api.listServices(cli.engine, { filters: refs.map((ref) => [key, ref] as const) })
  const byId = await list("id")
  const byName = await list("name")
  const ids: string[] = []
  const missing: string[] = []
  for (const ref of refs) {
    const exact = byId.find((service) => service.ID === ref) ?? byName.find((service) => service.Spec.Name === ref)
    const prefixed = exact === undefined ? byId.filter((service) => service.ID.startsWith(ref)) : [exact]
    if (prefixed.length > 1) throw new CliError(`multiple services found with provided prefix: ${ref}`)
    const found = prefixed[0]
    if (found === undefined) missing.push(`no such service: ${ref}${await findHint(cli.engine, ref, "service")}`)
    else ids.push(found.ID)
  }
  return { ids, missing }
}
