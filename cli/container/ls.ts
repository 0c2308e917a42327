import * as api from "../../client/api/index.ts"
import { engineNow } from "../../client/engine-client.ts"
import { bool, filters, format, int } from "../args/flag.ts"
import { command as define, noArgs } from "../command.ts"
import { isTable, renderList } from "../format/listing.ts"
import { containerListing, containerRow, rawTemplate, withSize } from "./listing.ts"

export const command = define({
  usage: "[OPTIONS]",
  arity: noArgs,
  flags: {
    all: bool("Show all containers (default shows just running)", { short: "a" }),
    filter: filters(),
    format: format(),
    last: { ...int("Show n last created containers (includes all states) (default -1)"), short: "n" },
    latest: bool("Show the latest created container (includes all states)", { short: "l" }),
    "no-trunc": bool("Don't truncate output"),
    quiet: bool("Only display container IDs", { short: "q" }),
    size: bool("Display total file sizes", { short: "s" }),
  },
  examples: [
    ["drydock container ls", "List the running containers of a node"],
    [
      "drydock ps --all --filter label=com.docker.swarm.service.name=web",
      "List all containers of a service, including stopped ones",
    ],
    ["drydock ps --format '{{.Names}}: {{.Status}}'", "Print names and states only"],
  ],
  async run(cli, { flags, changed }) {
    if (flags.format !== "" && flags.quiet)
      cli.err("WARNING: Ignoring custom format, because both --format and --quiet are set.\n")

    const last = flags.last ?? -1
    const latest = flags.latest ? 1 : undefined
    const size =
      flags.size ||
      (!flags.quiet && !changed.has("size") && /{{[^}]*(\.Size\b|\bjson \.(?![A-Za-z]))/.test(flags.format))
    const containers = await api.listContainers(cli.engine, {
      query: {
        all: flags.all ? 1 : undefined,
        limit: last === -1 ? latest : last,
        size: size ? 1 : undefined,
      },
      filters: flags.filter,
    })
    const rows = containers.map((container) => containerRow(container, !flags["no-trunc"], engineNow(cli)))

    const { quiet } = flags
    const isRaw = flags.format === "raw"
    if (isRaw && quiet) return cli.out(rows.map((row) => `container_id: ${row.ID}\n`).join(""))
    const custom = isRaw ? rawTemplate(size) : flags.format
    const format = quiet && !isTable(custom) ? "" : custom
    cli.out(
      await renderList(size ? withSize : containerListing, rows, {
        ...flags,
        format: quiet ? "" : format,
        quiet,
        errorPrefixes,
        isTerminal: cli.isTerminal,
      }),
    )
  },
})

const errorPrefixes = { parse: "failed to parse template", run: "failed to execute template" }
