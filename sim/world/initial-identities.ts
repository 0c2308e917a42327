import { newId } from "../../core/id.ts"
import type { Instant } from "../../core/instant.ts"
import { defaultClusterSpec } from "../../core/model/cluster.ts"
import type { Role } from "../../core/model/node.ts"
import type { Random } from "../../core/random.ts"
import type { Policy } from "../../core/store/policy.ts"
import { type BootstrapOptions, foundedWith } from "../../nodes/manager/initial-members.ts"
import type { Identity } from "../../nodes/node/identity.ts"
import { testCertificate, testRoot, testTokens } from "./test-ca.ts"

interface Founder {
  readonly nodeId: string
  readonly role: Role
  /** The host's IP address. */
  readonly addr: string
}

/**
 * The identities, by node ID, of hosts that have formed a swarm before the simulation begins. Nothing has happened in
 * it yet.
 */
export function initialIdentities(
  nodes: ReadonlyArray<Founder>,
  random: Random,
  now: Instant,
  policy: Policy,
): ReadonlyMap<string, Identity> {
  const root = testRoot(random, now)
  const members = nodes.map((node, i) => ({
    ...node,
    availability: "active" as const,
    ...(node.role === "manager" && { raftId: i + 1, managerAddr: `${node.addr}:2377` }),
  }))
  const founding: BootstrapOptions = {
    clusterId: newId(random),
    spec: defaultClusterSpec,
    root,
    tokens: testTokens(root, random),
    defaultAddrPool: [],
    subnetSize: 24,
    dataPathPort: 4789,
    ...foundedWith(policy),
    nodes: members,
  }
  const managers = members.flatMap(({ nodeId, managerAddr }) => (managerAddr ? [{ nodeId, addr: managerAddr }] : []))
  const certificate = testCertificate(root, defaultClusterSpec.CAConfig.NodeCertExpiry ?? 0, now)
  const { clusterId } = founding
  return new Map(
    members.map(({ nodeId, role, addr, raftId }) => [
      nodeId,
      {
        nodeId,
        role,
        clusterId,
        managers,
        certificate,
        addr,
        advertiseAddr: `${addr}:2377`,
        listenAddr: "0.0.0.0:2377",
        ...(raftId !== undefined && { raftId, founding }),
      },
    ]),
  )
}
