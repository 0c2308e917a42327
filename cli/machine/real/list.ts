import { isDeepStrictEqual } from "node:util"
import { relayOf } from "../../../client/container-nodes/relay-client.ts"
import { CliError } from "../../../client/errors.ts"
import { addressOfNode, labelOf, nodeOf, viewCluster, withRoles } from "../../../client/servers/cluster.ts"
import { apiAddress, type SavedServer } from "../../../client/servers/metadata.ts"
import { readCluster, type SavedCluster, saveCluster, savedCluster } from "../../../client/servers/saved.ts"
import { releaseLabel } from "../../../core/model/features.ts"
import type { Cli } from "../../cli.ts"
import { capitalize } from "../../format/human.ts"
import type { Row } from "../../format/listing.ts"

/** The real servers that a command is about. */
export interface RealMachines {
  rows(): Promise<ReadonlyArray<Row>>
  /** The address of a server's API. Throws CliError for an unknown name. */
  address(name: string): string
  forget(name: string): void
}

/**
 * The saved servers. Undefined if there are none, or if the command is aimed at a node in a container or at a TCP
 * address, where simulations listen.
 */
export function realMachines(cli: Cli): RealMachines | undefined {
  const cluster = savedCluster(cli.env, cli.hostOption)
  if (cluster.servers.length === 0 || !/^(ssh|unix|npipe):/.test(cli.host) || relayOf(cli.host)) return undefined
  return {
    rows: () => listRows(cli, cluster),
    address: (name) => apiAddress(serverNamed(cluster, name)),
    forget(name) {
      const latest = readCluster(cli.env, cluster.context)
      const forgotten = serverNamed(latest, name)
      saveCluster(cli.env, { ...latest, servers: latest.servers.filter((server) => server !== forgotten) })
      cli.err(`${name} is only forgotten: it keeps running, and stays in its cluster\n`)
    },
  }
}

export function serverNamed({ servers }: SavedCluster, name: string): SavedServer {
  const found = servers.find((server) => server.name === name)
  if (found) return found
  throw new CliError(
    `no such machine: ${name} (there are ${servers.map((server) => server.name).join(", ") || "none"})`,
  )
}

/** Lists the servers. It also saves changed roles, so that the context has the current managers. */
async function listRows(cli: Cli, cluster: SavedCluster): Promise<ReadonlyArray<Row>> {
  const { nodes } = await viewCluster(cluster).catch((error: unknown) => {
    if (!(error instanceof CliError)) throw error
    cli.err(`${error.message}\n`)
    return { nodes: [] }
  })
  const saved = readCluster(cli.env, cluster.context)
  const current = withRoles(saved, nodes)
  if (!isDeepStrictEqual(current, saved)) saveCluster(cli.env, current)

  return current.servers.map((server) => {
    const node = nodeOf(server, nodes)
    return {
      ID: server.name,
      Name: server.name,
      Role: server.role,
      State: capitalize(node?.Status.State ?? (nodes.length > 0 ? "removed" : "unknown")),
      Leader: node?.ManagerStatus?.Leader ? "*" : "",
      IP: node ? addressOfNode(node) : "",
      Address: apiAddress(server),
      Version: labelOf(node, releaseLabel),
    }
  })
}
