import * as api from "../../client/api/index.ts"
import { bool, filters, format } from "../args/flag.ts"
import { command as define, noArgs } from "../command.ts"
import { renderList } from "../format/listing.ts"
import { serviceListing, serviceRows } from "./listing.ts"

export const command = define({
  usage: "[OPTIONS]",
  arity: noArgs,
  flags: { filter: filters(), format: format(), quiet: bool("Only display IDs", { short: "q" }) },
  examples: [
    ["drydock service ls", "List all services"],
    ["drydock service ls --filter mode=global -q", "List the IDs of global services"],
    ["drydock service ls --format '{{.Name}}: {{.Replicas}}'", "Print names and replicas only"],
  ],
  async run(cli, { flags }) {
    const query = flags.quiet ? {} : { status: true }
    const services = await api.listServices(cli.engine, { query, filters: flags.filter })
    cli.out(await renderList(serviceListing, serviceRows(services), { ...flags, isTerminal: cli.isTerminal }))
  },
})
