import { withoutPrefix } from "../../../core/ip.ts"
import { isActive, stateOf } from "../endpoint-state.ts"
import type { HostState } from "../host/state.ts"
import type { NetworkView } from "../view.ts"
import { directPeers, localAddressOf, type Nat } from "./data-path.ts"
import type { PeerAddresses } from "./failure-detector.ts"
import { ingressBridge, linkLocal } from "./ingress-network.ts"
import { bridgeName } from "./overlay.ts"
import { nodeProbePort, Prober, taskProbePort } from "./prober.ts"
import { ownPeer } from "./wanted-host.ts"

/**
 * The number of tasks to probe on one node and network. A single task may just have exited, or have a firewall of its
 * own.
 */
const tasks_max = 3

export interface ProbedPeers {
  readonly addresses: PeerAddresses
  /** The prober for each of those addresses. */
  readonly probers: ReadonlyMap<string, Prober>
  /** The IDs of the nodes that are down, and whose tasks get connections only if they answer. */
  readonly lost: ReadonlyArray<string>
}

/**
 * Where the failure detector probes other nodes: on the networks on which they have an active or lost endpoint, and
 * this host has a bridge. A bridge without running containers may be pruned at any time, and says nothing about its
 * host.
 */
export function probedPeers(view: NetworkView, nodeId: string, devices: HostState["devices"], nat?: Nat): ProbedPeers {
  const serving = taskAddresses(view)
  const lost = new Set<string>()
  for (const record of view.records.values())
    if (record.kind === "endpoint" && stateOf(record) === "lost") lost.add(record.nodeId)
  lost.delete(nodeId)
  const addresses = new Map<string, ReadonlyArray<string>>()
  const probers = new Map<string, Prober>()
  for (const id of view.networks) {
    const network = view.network(id)
    const own = ownPeer(view, nodeId, id)
    const isIngress = network?.Spec.Ingress === true
    if (own === undefined || !devices.has(isIngress ? ingressBridge : bridgeName(id))) continue
    // The ingress bridge has no address that a task could reply to.
    const source = isIngress ? { localAddress: localAddressOf(own, nat) } : {}
    // Nodes behind the tunnel are probed only while they are down. A tunnel stops with its daemon, which alone is no
    // reason to avoid a node.
    const tunnelled = view.peers(id).filter((peer) => lost.has(peer.nodeId))
    for (const peer of new Set([...directPeers(network, own, view.peers(id)), ...tunnelled])) {
      const tasks = serving.get(`${id} ${peer.nodeId}`)
      if (tasks === undefined) continue
      const address = withoutPrefix(peer.address)
      const probed = isIngress ? `${linkLocal(address)}%${ingressBridge}` : address
      const targets = tasks.map((host) => ({ host, port: taskProbePort, ...source }))
      addresses.set(peer.nodeId, [...(addresses.get(peer.nodeId) ?? []), probed])
      probers.set(probed, new Prober([{ host: probed, port: nodeProbePort }, ...targets]))
    }
  }
  return { addresses, probers, lost: [...lost] }
}

/** The addresses of some active or lost endpoints, by network and node. Tasks on the host network have none. */
function taskAddresses(view: NetworkView): ReadonlyMap<string, ReadonlyArray<string>> {
  const found = new Map<string, ReadonlyArray<string>>()
  for (const record of view.records.values()) {
    if (record.kind !== "endpoint" || !(isActive(record) || stateOf(record) === "lost") || record.address === "")
      continue
    const key = `${record.networkId} ${record.nodeId}`
    const known = found.get(key) ?? []
    if (known.length < tasks_max) found.set(key, [...known, record.address])
  }
  return found
}
