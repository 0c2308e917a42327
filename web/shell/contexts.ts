import { bool, format } from "../../cli/args/flag.ts"
import { command, noArgs } from "../../cli/command.ts"
import { renderList } from "../../cli/format/listing.ts"

// The page has one context. Other hosts are reached with -H or DOCKER_HOST.

const name = "default"

export const ls = command({
  usage: "[OPTIONS]",
  arity: noArgs,
  flags: { format: format(), quiet: bool("Only show context names", { short: "q" }) },
  async run(cli, { flags }) {
    const headers = { Name: "NAME", Description: "DESCRIPTION", DockerEndpoint: "DOCKER ENDPOINT", Error: "ERROR" }
    const row = {
      Name: flags.quiet || flags.format ? name : `${name} *`,
      Current: "true",
      Description: "Current DOCKER_HOST based configuration",
      DockerEndpoint: cli.host,
      Error: "",
    }
    const listing = { type: "*formatter.clientContextContext", headers, columns: Object.keys(headers), quiet: "Name" }
    cli.out(await renderList(listing, [row], flags))
  },
})

export const show = command({
  usage: "",
  arity: noArgs,
  flags: {},
  run: async (cli) => cli.out(`${name}\n`),
})
