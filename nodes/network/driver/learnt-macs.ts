import { addressOfMac, macOf, withoutPrefix } from "../../../core/ip.ts"
import type { HostEvent } from "../host/watch.ts"
import type { Peer } from "../record.ts"
import type { NetworkView } from "../view.ts"

/**
 * Finds stale forwarding entries. A container's last frames can arrive after its removal, and its address can move to
 * another host, which is then unreachable until it sends something. `hosts` has the VXLAN destination of each node, and
 * `learnt` that of each MAC address.
 */
export function outdatedMacs(
  view: NetworkView,
  own: Peer,
  hosts: ReadonlyMap<string, string>,
  learnt: ReadonlyMap<string, string>,
): ReadonlyArray<string> {
  const { networkId } = own
  const nodes = new Map(view.peers(networkId).map(({ nodeId, address }) => [macOf(withoutPrefix(address)), nodeId]))
  return [...learnt].flatMap(([mac, host]) => {
    const address = addressOfMac(mac)
    if (address === undefined) return []
    const nodeId = nodes.get(mac) ?? view.endpointAt(networkId, address)?.nodeId
    return nodeId !== undefined && hosts.get(nodeId) === host ? [] : [mac]
  })
}

/**
 * Whether what a VXLAN device has just learnt may be wrong. That is always true for an entry learnt through the tunnel,
 * where hosts have other addresses.
 */
export function isMislearnt(view: NetworkView, { device, mac, host }: Extract<HostEvent, { type: "learnt" }>): boolean {
  const name = device.slice("dv-".length)
  const id = view.networks.find((one) => (view.network(one)?.Spec.Ingress ? name === "ingress" : one.startsWith(name)))
  const address = addressOfMac(mac)
  if (id === undefined || address === undefined) return false
  const owner = view.endpointAt(id, address)?.nodeId
  const peer = owner ? view.peer(id, owner) : view.peers(id).find((one) => withoutPrefix(one.address) === address)
  return peer?.dataPathAddr !== host
}
