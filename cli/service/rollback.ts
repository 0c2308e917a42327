import * as api from "../../client/api/index.ts"
import { bool } from "../args/flag.ts"
import { command as define, exactly } from "../command.ts"
import { waitOnService } from "./wait.ts"

export const command = define({
  usage: "[OPTIONS] SERVICE",
  arity: exactly(1),
  flags: {
    detach: bool("Exit immediately instead of waiting for the service to converge", { short: "d" }),
    quiet: bool("Suppress progress output", { short: "q" }),
  },
  examples: [["drydock service rollback web", "Roll back the last update"]],
  async run(cli, { flags, args: [name = ""] }) {
    const service = await api.inspectService(cli.engine, name, { query: { insertDefaults: false } })
    const updated = await api.updateService(cli.engine, service.ID, {
      query: { version: service.Version.Index, rollback: "previous" },
      body: service.Spec,
    })
    for (const warning of updated.Warnings ?? []) cli.err(`${warning}\n`)
    cli.out(`${name}\n`)
    if (!flags.detach) await waitOnService(cli, name, flags.quiet)
  },
})
