import * as api from "../../client/api/index.ts"
import { engineNow } from "../../client/engine-client.ts"
import { CliError, isNotFound } from "../../client/errors.ts"
import type { Service } from "../../client/types.ts"
import { Service as ServiceType } from "../../core/model/service.ts"
import { bool, inspectFormat } from "../args/flag.ts"
import type { Cli } from "../cli.ts"
import { atLeast, command as define } from "../command.ts"
import { inspectAll, styleOf } from "../format/inspect.ts"

export const command = define({
  usage: "[OPTIONS] SERVICE [SERVICE...]",
  arity: atLeast(1),
  flags: { format: inspectFormat(), pretty: bool("Print the information in a human friendly format") },
  examples: [
    ["drydock service inspect --pretty web", "Show a readable summary"],
    ["drydock service inspect --format '{{json .Spec.UpdateConfig}}' web", "Show one field"],
  ],
  async run(cli, { flags, args }) {
    if (flags.pretty && flags.format !== "") throw new CliError("--format is incompatible with human friendly format")
    if (flags.format.startsWith("pretty") && flags.format !== "pretty") {
      throw new CliError("Cannot supply extra formatting options to the pretty template")
    }
    if (flags.pretty || flags.format === "pretty") return inspectPretty(cli, args)
    await inspectAll(cli, args, styleOf(ServiceType, flags.format), (ref) => inspectService(cli, ref))
  },
})

async function inspectService(cli: Cli, ref: string): Promise<Service> {
  try {
    return await api.inspectService(cli.engine, ref, { query: { insertDefaults: true } })
  } catch (error) {
    throw isNotFound(error) ? new CliError(`Error: no such service: ${ref}`) : error
  }
}

async function inspectPretty(cli: Cli, refs: ReadonlyArray<string>): Promise<void> {
  const { prettyService } = await import("./pretty.ts")
  for (const ref of refs) {
    const service = await inspectService(cli, ref)
    cli.out(`${prettyService(service, await networkNames(cli, service), engineNow(cli))}\n`)
  }
}

/** The names of the networks that a service asks for, by ID. */
async function networkNames(cli: Cli, service: Service): Promise<ReadonlyMap<string, string>> {
  const names = new Map<string, string>()
  for (const { Target: target = "" } of service.Spec.TaskTemplate.Networks ?? []) {
    try {
      const network = await api.inspectNetwork(cli.engine, target, { query: { scope: "swarm" } })
      names.set(network.Id, network.Name)
    } catch (error) {
      if (!(error instanceof CliError)) throw error
    }
  }
  return names
}
