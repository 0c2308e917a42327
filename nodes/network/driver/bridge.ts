import { withoutPrefix } from "../../../core/ip.ts"
import type { NetworkView } from "../view.ts"
import { nameServerOf } from "./container-names.ts"
import { mtuOf } from "./data-path.ts"
import type { Bridge, NetworkDriverOptions } from "./driver.ts"
import { ownPeer } from "./wanted-host.ts"

/**
 * The settings that this host's bridge of a network should have. Undefined while the node is not on the network, or
 * cannot reach other nodes.
 */
export function describeBridge(
  view: NetworkView,
  networkId: string,
  { nodeId, resolver }: Pick<NetworkDriverOptions, "nodeId" | "resolver">,
): Bridge | undefined {
  const network = view.network(networkId)
  const own = ownPeer(view, nodeId, networkId)
  const subnet = network?.Allocation?.IPAM.Config?.[0]?.Subnet
  if (network === undefined || own === undefined || subnet === undefined) return undefined
  const subnet6 = network.Allocation?.IPAM.Config?.find(({ Subnet }) => Subnet?.includes(":"))?.Subnet
  const ipv6 = subnet6 && own.address6 ? { subnet: subnet6, address: withoutPrefix(own.address6) } : undefined
  const address = withoutPrefix(own.address)
  const names = { server: nameServerOf(network) ?? address, hostOptions: resolver().options }
  return { subnet, address, ...(ipv6 && { ipv6 }), names, mtu: mtuOf(network) }
}
