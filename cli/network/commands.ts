import * as api from "../../client/api/index.ts"
import { at } from "../../client/engine-client.ts"
import { CliError, isNotFound } from "../../client/errors.ts"
import type { NetworkSummary } from "../../client/types.ts"
import { byName } from "../../core/go/natural-order.ts"
import { goTime } from "../../core/go/time.ts"
import { bool, filters, format, inspectFormat } from "../args/flag.ts"
import type { Cli } from "../cli.ts"
import { atLeast, command as define, noArgs } from "../command.ts"
import { confirmed } from "../confirm.ts"
import { shortId } from "../format/human.ts"
import { inspectAll } from "../format/inspect.ts"
import { labelFields } from "../format/labels.ts"
import { type Listing, type Row, renderList } from "../format/listing.ts"
import { filter, force, printPruned, pruneNetworks } from "../prune.ts"

export const inspect = define({
  usage: "[OPTIONS] NETWORK [NETWORK...]",
  arity: atLeast(1),
  flags: { format: inspectFormat(), verbose: bool("Verbose output for diagnostics", { short: "v" }) },
  examples: [["drydock network inspect --format '{{json .IPAM.Config}}' app_default", "Show the subnets of a network"]],
  run: (cli, { flags, args }) => {
    const query = { verbose: flags.verbose ? true : undefined }
    const style = { format: flags.format, type: "network.Inspect", fields: ["Peers", "Services"], raw: true }
    return inspectAll(cli, args, style, (name) => api.inspectNetwork(cli.engine, name, { query }))
  },
})

const listing: Listing = {
  type: "*network.networkContext",
  headers: {
    ID: "NETWORK ID",
    Name: "NAME",
    Driver: "DRIVER",
    Scope: "SCOPE",
    IPv4: "IPV4",
    IPv6: "IPV6",
    Internal: "INTERNAL",
    Labels: "LABELS",
    CreatedAt: "CREATED AT",
  },
  columns: ["ID", "Name", "Driver", "Scope"],
  raw: [
    ["network_id", "ID"],
    ["name", "Name"],
    ["driver", "Driver"],
    ["scope", "Scope"],
  ],
}

export const ls = define({
  usage: "[OPTIONS]",
  arity: noArgs,
  flags: {
    filter: filters('Provide filter values (e.g. "driver=bridge")'),
    format: format(),
    "no-trunc": bool("Do not truncate the output"),
    quiet: bool("Only display network IDs", { short: "q" }),
  },
  examples: [["drydock network ls --filter driver=overlay", "List the networks that span all nodes"]],
  async run(cli, { flags }) {
    const networks = await api.listNetworks(cli.engine, { filters: flags.filter })
    const rows = [...networks]
      .sort(byName((network) => network.Name))
      .map((network) => networkRow(network, !flags["no-trunc"]))
    cli.out(await renderList(listing, rows, flags))
  },
})

const networkRow = (network: NetworkSummary, truncate: boolean): Row => ({
  ID: truncate ? shortId(network.Id) : network.Id,
  Name: network.Name,
  Driver: network.Driver,
  Scope: network.Scope,
  IPv4: String(network.EnableIPv4 ?? false),
  IPv6: String(network.EnableIPv6 ?? false),
  Internal: String(network.Internal ?? false),
  ...labelFields(network.Labels),
  CreatedAt: goTime(network.Created),
})

const pruneWarning = "WARNING! This will remove all custom networks not used by at least one container."

export const prune = define({
  usage: "[OPTIONS]",
  arity: noArgs,
  flags: { filter: filter(), force },
  examples: [["drydock network prune --filter label=stage=test", "Remove unused networks with a label"]],
  async run(cli, { flags }) {
    if (flags.force || (await confirmed(cli, pruneWarning))) printPruned(cli, await pruneNetworks(cli, flags.filter))
  },
})

export const rm = define({
  usage: "NETWORK [NETWORK...]",
  arity: atLeast(1),
  flags: { force: bool("Do not error if the network does not exist", { short: "f" }) },
  examples: [["drydock network rm backend", "Remove an unused network"]],
  async run(cli, { flags, args }) {
    let failed = false
    for (const name of args) {
      if ((await isIngress(cli, name)) && !(await confirmed(cli, ingressWarning))) continue
      try {
        await cli.engine.delete(at("networks", name))
        cli.out(`${name}\n`)
      } catch (error) {
        if (!(error instanceof CliError)) throw error
        if (flags.force && isNotFound(error)) continue
        cli.err(`${error.message}\n`)
        failed = true
      }
    }
    if (failed) throw new CliError("exit status 1")
  },
})

async function isIngress(cli: Cli, name: string): Promise<boolean> {
  try {
    return (await api.inspectNetwork(cli.engine, name)).Ingress === true
  } catch (error) {
    if (error instanceof CliError) return false
    throw error
  }
}

const ingressWarning =
  "WARNING! Before removing the routing-mesh network, make sure all the nodes in your swarm run the same docker engine version. " +
  "Otherwise, removal may not be effective and functionality of newly create ingress networks will be impaired."
