import * as Result from "effect/Result"
import * as api from "../../client/api/index.ts"
import { CliError } from "../../client/errors.ts"
import { goJson } from "../../core/go/template/go-json.ts"
import { drydockVersion } from "../../core/version.ts"
import { inspectFormat } from "../args/flag.ts"
import { command as define, noArgs } from "../command.ts"
import { serverInfo } from "./server-info.ts"

export const command = define({
  usage: "[OPTIONS]",
  arity: noArgs,
  flags: { format: inspectFormat() },
  examples: [["drydock info --format '{{.Swarm.Nodes}}'", "Show the number of nodes"]],
  async run(cli, { flags }) {
    const client = `Client: Drydock\n Version:    ${drydockVersion}\n Host:       ${cli.host}\n\nServer:\n`
    if (flags.format === "") {
      const info = await api.getInfo(cli.engine).catch((error: unknown) => {
        cli.out(client)
        throw error
      })
      cli.out(`${client}${serverInfo(info)}\n`)
      for (const warning of info.Warnings ?? []) cli.err(`${warning}\n`)
      return
    }
    const info = await api.getInfo(cli.engine)
    const data = { ...info, ClientInfo: { Version: drydockVersion, Host: cli.host } }
    cli.out(`${await render(flags.format, data)}\n`)
  },
})

async function render(format: string, data: object): Promise<string> {
  if (format === "json") return goJson(data)
  const { compile } = await import("../../core/go/template/template.ts")
  const template = compile(format)
  if (Result.isFailure(template)) throw new CliError(`template parsing error: ${template.failure}`, 64)
  const shown = template.success.run(data, { type: "system.dockerInfo", strict: true })
  if (Result.isFailure(shown)) throw new CliError(shown.failure)
  return shown.success
}
