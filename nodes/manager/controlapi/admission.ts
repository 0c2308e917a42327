import * as Result from "effect/Result"
import { type Answer, refuse, refuseRpc } from "../../../core/errors.ts"
import { newId } from "../../../core/id.ts"
import { limits } from "../../../core/limits.ts"
import type { Cluster } from "../../../core/model/cluster.ts"
import { type Availability, type Node, type Role, roleOf, unknownDescription } from "../../../core/model/node.ts"
import type { ManagerAddress } from "../../protocol/dispatcher.ts"
import { sameSecret } from "../../transport/ca/root-ca.ts"
import { managersIn } from "../member-directory.ts"
import { findOrReadmit } from "../recovery.ts"
import type { ControlContext } from "./context.ts"
import { takeRaftId } from "./raft-ids.ts"
import { clusterOf } from "./swarm.ts"

/** A manager's answer to a certificate request: the node's ID and role. */
export interface Admission {
  readonly nodeId: string
  readonly role: Role
  readonly clusterId: string
  /** Managers only: the ID of its future Raft member. */
  readonly raftId?: number
  readonly managers: ReadonlyArray<ManagerAddress>
}

export interface DesiredCertificate {
  readonly secret: string
  readonly availability: Availability
  readonly joinId?: string
}

/**
 * Admits a host with a join token, and gives it a new node ID (swarmkit ca/server.go IssueNodeCertificate). Only a
 * repeated request, whose answer was lost, gets the same node again.
 */
export function admitNode(
  context: ControlContext,
  { secret, availability, joinId }: DesiredCertificate,
): Answer<Admission> {
  const { tx, random } = context
  const cluster = clusterOf(tx)
  const role = cluster && roleFor(cluster, secret)
  if (cluster === undefined || role === undefined) {
    return refuseRpc("InvalidArgument", "A valid join token is necessary to join this cluster")
  }
  if (joinId !== undefined && cluster.RemovedJoins?.includes(joinId))
    return refuseRpc("FailedPrecondition", "this node was removed from the swarm while it was joining: join again")
  const before = joinId === undefined ? undefined : nodeOfAttempt(tx, joinId)
  if (before !== undefined) {
    // A node that has registered has its certificate. A late copy of its request must not get a second one.
    const hasRegistered = before.Status.Addr !== undefined
    if (hasRegistered || roleOf(before) !== role) return refuseRpc("AlreadyExists", "this host has already joined")
    return Result.succeed(admissionOf(context, cluster, before))
  }
  if (isFull(tx)) {
    const advice = "remove nodes that are not needed, or start a second swarm"
    return refuseRpc("FailedPrecondition", `a swarm can have at most ${limits.nodes} nodes: ${advice}`)
  }
  const member = role === "manager" && { RaftID: takeRaftId(tx, cluster) }
  const node = tx.create("nodes", {
    ID: newId(random),
    Spec: { Role: role, Availability: availability, Labels: {} },
    Role: role,
    ...(joinId !== undefined && { JoinID: joinId }),
    Description: unknownDescription,
    Status: { State: "unknown" },
    ...member,
  })
  return Result.succeed(admissionOf(context, cluster, node))
}

/**
 * Whether the swarm has as many nodes as it may have. Nodes that are down do not count: in clusters with short-lived
 * hosts, they are often never removed.
 */
function isFull(tx: ControlContext["tx"]): boolean {
  if (tx.count("nodes") < limits.nodes) return false
  return [...tx.all("nodes")].filter(({ Status }) => Status.State !== "down").length >= limits.nodes
}

/** The node that an earlier join attempt of this host created. */
function nodeOfAttempt(tx: ControlContext["tx"], joinId: string): Node | undefined {
  for (const node of tx.all("nodes")) if (sameSecret(node.JoinID ?? "", joinId)) return node
  return undefined
}

/**
 * Renews a node's certificate with its present role. Removed nodes are refused. A manager that lost its storage gets a
 * new Raft ID, since its old member may have voted.
 */
export function renewNode(context: ControlContext, nodeId: string, lostMember?: number): Answer<Admission> {
  const { tx } = context
  const cluster = clusterOf(tx)
  const node = findOrReadmit(tx, nodeId)
  if (cluster === undefined || node === undefined) return refuse(403, `node ${nodeId} is not in this swarm`)
  // A retry finds a new Raft ID already assigned, and keeps it. But if that member has become a voter and the node does
  // not know it, an old backup was restored, so that member is lost too.
  const isLost = lostMember !== undefined && (node.RaftID === lostMember || node.ManagerStatus?.RaftID === node.RaftID)
  if (!isLost || node.RaftID === undefined) return Result.succeed(admissionOf(context, cluster, node))
  const { ManagerStatus: _, ...rest } = node
  const renewed = tx.update("nodes", { ...rest, RaftID: takeRaftId(tx, cluster) })
  return Result.succeed(admissionOf(context, cluster, renewed))
}

function admissionOf({ tx }: ControlContext, cluster: Cluster, node: Node): Admission {
  const role = roleOf(node)
  return {
    nodeId: node.ID,
    role,
    clusterId: cluster.ID,
    ...(role === "manager" && node.RaftID !== undefined && { raftId: node.RaftID }),
    managers: managersIn(tx),
  }
}

/** The role that the secret part of a token stands for. */
function roleFor({ JoinTokens }: Cluster, secret: string): Role | undefined {
  if (JoinTokens === undefined || secret === "") return undefined
  const isManager = sameSecret(secretOf(JoinTokens.Manager), secret)
  const isWorker = sameSecret(secretOf(JoinTokens.Worker), secret)
  return isManager ? "manager" : isWorker ? "worker" : undefined
}

/** The secret part of a join token. */
const secretOf = (token: string): string => token.slice(token.lastIndexOf("-") + 1)
