import * as api from "../api/index.ts"
import { httpEngine } from "../connection/http.ts"
import type { Engine } from "../engine-client.ts"
import { CliError, messageOf } from "../errors.ts"
import type { Node } from "../types.ts"
import { apiAddress, type SavedServer } from "./metadata.ts"
import type { SavedCluster } from "./saved.ts"
import { userAgent } from "./server.ts"

/** A manager that has a quorum, and the nodes that have joined. */
export interface ClusterView {
  readonly engine: Engine
  readonly nodes: ReadonlyArray<Node>
}

export const withTimeout = (): { readonly signal: AbortSignal } => ({ signal: AbortSignal.timeout(60_000) })

/** Also tries workers, which may have been promoted. Throws CliError. */
export async function viewCluster({ context, servers }: SavedCluster): Promise<ClusterView> {
  const reasons: Array<string> = []
  for (const server of servers.toSorted((a, b) => a.role.localeCompare(b.role))) {
    const engine = httpEngine(apiAddress(server), userAgent)
    try {
      const nodes = await api.listNodes(engine, withTimeout())
      if (nodeOf(server, nodes)) return { engine, nodes: nodes.filter(hasJoined) }
      reasons.push(`  ${server.name}: it is in another swarm now`)
    } catch (error) {
      if (!(error instanceof CliError)) throw error
      reasons.push(`  ${server.name}: ${messageOf(error)}`)
    }
  }
  throw new CliError(`no manager of the context ${context} serves the cluster:\n${reasons.join("\n")}`)
}

export const nodeOf = ({ nodeId }: Pick<SavedServer, "nodeId">, nodes: ReadonlyArray<Node>): Node | undefined =>
  nodes.find(({ ID }) => ID === nodeId)

export const nameOf = (node: Node): string => node.Description?.Hostname ?? node.ID

export const labelOf = (node: Node | undefined, label: string): string =>
  node?.Description?.Engine?.Labels?.[label] ?? ""

/** A join that is under way or was interrupted has an entry without a name, an address or a vote. */
export const hasJoined = (node: Node): boolean => addressOfNode(node) !== "" || Boolean(node.Description?.Hostname)

export const isManager = (node: Node): boolean => node.Spec.Role === "manager"

export const isVoting = (node: Node): boolean => node.ManagerStatus?.Reachability === "reachable"

export const isWell = (node: Node): boolean => node.Status.State === "ready" && (!isManager(node) || isVoting(node))

export const addressOfNode = ({ ManagerStatus, Status }: Node): string =>
  ManagerStatus?.Addr?.replace(/:\d+$/, "") ?? Status.Addr ?? ""

/** With the roles that its servers have now. */
export const withRoles = (cluster: SavedCluster, nodes: ReadonlyArray<Node>): SavedCluster => ({
  ...cluster,
  servers: cluster.servers.map((server) => ({ ...server, role: nodeOf(server, nodes)?.Spec.Role ?? server.role })),
})

/** Nodes that are down lose nothing by a restart. Then come workers, followers and the leader. */
export function upgradeRank(node: Node): number {
  if (!isWell(node)) return 0
  if (!isManager(node)) return 1
  return node.ManagerStatus?.Leader ? 3 : 2
}

/** Throws CliError if restarting this node would lose the quorum. One or two managers always lose it for a moment. */
export function checkQuorumWithout(node: Node, nodes: ReadonlyArray<Node>): void {
  const managers = nodes.filter(isManager)
  const absent = managers.filter((manager) => !isVoting(manager))
  const remaining = managers.length - absent.length - 1
  if (isVoting(node) && absent.length > 0 && remaining * 2 <= managers.length)
    throw new CliError(
      `restarting ${nameOf(node)} would lose the quorum. Unreachable: ${absent.map(nameOf).join(", ")}`,
    )
}
