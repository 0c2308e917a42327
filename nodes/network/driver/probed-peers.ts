import { withoutPrefix } from "../../../core/ip.ts"
import type { HostState } from "../host/state.ts"
import type { NetworkView } from "../view.ts"
import { directPeers } from "./data-path.ts"
import type { PeerAddresses } from "./failure-detector.ts"
import { ingressBridge, linkLocal } from "./ingress-network.ts"
import { bridgeName } from "./overlay.ts"
import { ownPeer } from "./wanted-host.ts"

/**
 * Where the failure detector probes other nodes: on the networks on which they have an active endpoint, and this host
 * has a bridge. A bridge without running containers may be pruned at any time, and says nothing about its host.
 */
export function probedPeers(view: NetworkView, nodeId: string, devices: HostState["devices"]): PeerAddresses {
  const serving = new Set<string>()
  for (const record of view.records.values())
    if (record.kind === "endpoint" && record.isActive) serving.add(`${record.networkId} ${record.nodeId}`)
  const found = new Map<string, ReadonlyArray<string>>()
  for (const id of view.networks) {
    const network = view.network(id)
    const own = ownPeer(view, nodeId, id)
    const isIngress = network?.Spec.Ingress === true
    if (own === undefined || !devices.has(isIngress ? ingressBridge : bridgeName(id))) continue
    for (const peer of directPeers(network, own, view.peers(id))) {
      if (!serving.has(`${id} ${peer.nodeId}`)) continue
      const address = withoutPrefix(peer.address)
      const probed = isIngress ? `${linkLocal(address)}%${ingressBridge}` : address
      found.set(peer.nodeId, [...(found.get(peer.nodeId) ?? []), probed])
    }
  }
  return found
}
