import * as api from "../../client/api/index.ts"
import type { Node } from "../../client/types.ts"
import { byName } from "../../core/go/natural-order.ts"
import { bool, filters, format } from "../args/flag.ts"
import { command as define, noArgs } from "../command.ts"
import { capitalize } from "../format/human.ts"
import { type Listing, type Row, renderList } from "../format/listing.ts"
import { showCapacity } from "../planning/capacity.ts"

const listing: Listing = {
  type: "*node.nodeContext",
  headers: {
    ID: "ID",
    Self: "",
    Hostname: "HOSTNAME",
    Status: "STATUS",
    Availability: "AVAILABILITY",
    ManagerStatus: "MANAGER STATUS",
    EngineVersion: "ENGINE VERSION",
    TLSStatus: "TLS STATUS",
  },
  columns: [
    { header: "ID  ", cell: (row) => `${row.ID} ${row.Self === true ? "*" : " "}` },
    "Hostname",
    "Status",
    "Availability",
    "ManagerStatus",
    "EngineVersion",
  ],
  raw: [
    ["node_id", "ID"],
    ["hostname", "Hostname"],
    ["status", "Status"],
    ["availability", "Availability"],
    ["manager_status", "ManagerStatus"],
  ],
}

export const command = define({
  usage: "[OPTIONS]",
  arity: noArgs,
  flags: {
    capacity: bool("Show resources and reservations instead of the state"),
    filter: filters(),
    format: format(),
    quiet: bool("Only display IDs", { short: "q" }),
  },
  examples: [
    ["drydock node ls --capacity", "Show CPUs, memory and tasks of each node"],
    ["drydock node ls", "List all nodes with their role"],
    ["drydock node ls --filter role=worker --format '{{.Hostname}} {{.Status}}'", "List the state of all workers"],
  ],
  async run(cli, { flags }) {
    if (flags.capacity) return showCapacity(cli, flags.format, undefined)
    const nodes = await api.listNodes(cli.engine, { filters: flags.filter })
    const info = nodes.length > 0 && !flags.quiet ? await api.getInfo(cli.engine) : {}
    const rows = [...nodes].sort(byName((node) => node.Description.Hostname)).map((node) => nodeRow(node, info))
    cli.out(await renderList(listing, rows, flags))
  },
})

const nodeRow = (node: Node, info: api.Info): Row => ({
  ID: node.ID,
  Self: node.ID === info.Swarm?.NodeID,
  Hostname: node.Description.Hostname,
  Status: capitalize(node.Status.State),
  Availability: capitalize(node.Spec.Availability),
  ManagerStatus: capitalize(node.ManagerStatus?.Leader === true ? "Leader" : (node.ManagerStatus?.Reachability ?? "")),
  EngineVersion: node.Description.Engine.EngineVersion,
  TLSStatus: tlsStatus(node, info),
})

function tlsStatus(node: Node, info: api.Info): string {
  const expected = info.Swarm?.Cluster?.TLSInfo
  const has = node.Description.TLSInfo
  if (expected === undefined || has === undefined) return "Unknown"
  return JSON.stringify(sortedEntries(expected)) === JSON.stringify(sortedEntries(has)) ? "Ready" : "Needs Rotation"
}

const sortedEntries = (value: object) => Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1))
