import { configJson, configYaml } from "../../compose/index.ts"
import { bool, commaList, list, text } from "../args/flag.ts"
import { command as define, noArgs } from "../command.ts"
import { checkFormat } from "../compose/report.ts"
import { checkCompat, loadFiles } from "./files.ts"

export const command = define({
  usage: "[OPTIONS]",
  arity: noArgs,
  flags: {
    compat: text('File format: that of docker stack ("swarm") or the Compose Specification ("spec")', {
      initial: "swarm",
    }),
    "compose-file": commaList('Path to a Compose file, or "-" to read from stdin', { short: "c" }),
    "env-file": list("Environment file to read instead of .env with --compat spec"),
    format: text('Format the output, and errors: "yaml" or "json"', { initial: "yaml" }),
    profile: list("Profile to enable with --compat spec"),
    "skip-interpolation": bool("Skip interpolation and output only merged config"),
  },
  examples: [
    ["drydock stack config -c base.yml -c production.yml", "Merge two files"],
    ["drydock stack config -c stack.yml --format json", "Print JSON, also for errors"],
  ],
  async run(cli, { flags }) {
    const format = checkFormat(flags.format)
    const { config } = await loadFiles(cli, {
      files: flags["compose-file"],
      command: "config",
      compat: checkCompat(flags.compat),
      profiles: flags.profile,
      envFiles: flags["env-file"],
      skipInterpolation: flags["skip-interpolation"],
      asJson: format === "json",
    })
    cli.out(format === "json" ? configJson(config) : configYaml(config))
  },
})
