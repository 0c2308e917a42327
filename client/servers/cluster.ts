import { compareVersions } from "../../core/api-version.ts"
import { isTooOld, oldestPeer, releaseOf, waysToUpgrade } from "../../core/model/features.ts"
import { messageOf } from "../../core/thrown.ts"
import * as api from "../api/index.ts"
import { httpEngine } from "../connection/http.ts"
import type { Engine } from "../engine-client.ts"
import { CliError } from "../errors.ts"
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

/**
 * Finds a manager that serves the cluster. It also tries workers, which may have been promoted. Throws CliError if none
 * serves it.
 */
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

/**
 * Whether a node has finished joining. Until then, or if that was interrupted, its entry has no name, address or vote.
 */
export const hasJoined = (node: Node): boolean => addressOfNode(node) !== "" || Boolean(node.Description?.Hostname)

export const isManager = (node: Node): boolean => node.Spec.Role === "manager"

export const isVoting = (node: Node): boolean => node.ManagerStatus?.Reachability === "reachable"

export const isWell = (node: Node): boolean => node.Status.State === "ready" && (!isManager(node) || isVoting(node))

export const addressOfNode = ({ ManagerStatus, Status }: Node): string =>
  ManagerStatus?.Addr?.replace(/:\d+$/, "") ?? Status.Addr ?? ""

/** The cluster with the roles that its servers have now. */
export const withRoles = (cluster: SavedCluster, nodes: ReadonlyArray<Node>): SavedCluster => ({
  ...cluster,
  servers: cluster.servers.map((server) => ({ ...server, role: nodeOf(server, nodes)?.Spec.Role ?? server.role })),
})

/**
 * A node's place in the order of an upgrade: first nodes that are down, which lose nothing by a restart, then workers,
 * followers and the leader.
 */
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

/**
 * Throws CliError if upgrading these nodes to `release`, one at a time, would cut off a node that is too old for it.
 * Workers go first, so an older worker among them is no obstacle. Nor is a node that is alone.
 */
export function checkReleases(release: string, upgraded: ReadonlyArray<Node>, nodes: ReadonlyArray<Node>): void {
  if (compareVersions(release.replace(/-.*/, ""), oldestPeer) <= 0) return
  // Under a leader of that release, the older nodes are cut off already.
  if (nodes.some((node) => node.ManagerStatus?.Leader && releaseOf(node) === release)) return
  const served = nodes.filter((node) => node.Status.State !== "down")
  const older = served.filter((node) => isTooOld(releaseOf(node) ?? oldestPeer))
  const isSafe = older.every((node) => upgraded.includes(node) && (!isManager(node) || served.length === 1))
  if (isSafe) return
  const names = older.map((node) => `${nameOf(node)} (${releaseOf(node)})`).join(", ")
  throw new CliError(
    `Drydock ${release} cannot run beside ${names}. Nothing was changed. To go on, ${waysToUpgrade}. See "From an older release" in the manual's guides/upgrading.md`,
  )
}
