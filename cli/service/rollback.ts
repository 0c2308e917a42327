import * as api from "../../client/api/index.ts"
import { CliError } from "../../client/errors.ts"
import { needing } from "../../client/missing-routes.ts"
import { withHint } from "../../client/name-hint.ts"
import { bool, uint } from "../args/flag.ts"
import type { Cli } from "../cli.ts"
import { command as define, exactly } from "../command.ts"
import { waitOnService } from "./wait.ts"

export const command = define({
  usage: "[OPTIONS] SERVICE",
  arity: exactly(1),
  flags: {
    detach: bool("Exit immediately instead of waiting for the service to converge", { short: "d" }),
    quiet: bool("Suppress progress output", { short: "q" }),
    to: uint("Return to this revision of 'drydock history SERVICE' instead of the previous one"),
  },
  examples: [
    ["drydock service rollback web", "Roll back the last update"],
    ["drydock service rollback --to 3 web", "Return to revision 3"],
  ],
  async run(cli, { flags, args: [name = ""] }) {
    if (flags.to === 0) throw new CliError("--to must be at least 1")
    if (flags.to === undefined) await rollBackLast(cli, name)
    else await needing("history", api.restoreService(cli.engine, name, flags.to))
    cli.out(`${name}\n`)
    if (!flags.detach) await waitOnService(cli, name, flags.quiet)
  },
})

async function rollBackLast(cli: Cli, name: string): Promise<void> {
  const service = await withHint(
    cli.engine,
    name,
    "service",
    api.inspectService(cli.engine, name, { query: { insertDefaults: false } }),
  )
  const updated = await api.updateService(cli.engine, service.ID, {
    query: { version: service.Version.Index, rollback: "previous" },
    body: service.Spec,
  })
  for (const warning of updated.Warnings ?? []) cli.err(`${warning}\n`)
}
