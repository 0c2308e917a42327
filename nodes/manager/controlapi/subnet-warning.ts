import { type Cidr, formatMasked, overlap, parseCidr } from "../../../core/ip.ts"
import { catchAllPrefix, nodeAddresses, nodeRoutes } from "../../../core/model/host-addresses.ts"
import type { NetworkCreate } from "../../../core/model/network.ts"
import { nodeName } from "../../../core/model/node.ts"
import type { Reader } from "../../../core/store/reader.ts"

const advice = "Hosts will not reach a machine that has the same address as a container: choose another --subnet"

/** The warning for an overlay network that asks for a subnet which a node's host uses; "" if there is none. */
export function subnetWarning(reader: Reader, spec: NetworkCreate): string {
  const subnets = (spec.IPAM?.Config ?? []).flatMap(({ Subnet = "" }) => parseCidr(Subnet) ?? [])
  if (spec.Driver !== "overlay" || subnets.length === 0) return ""
  // Each route is checked only once, because most nodes have the same ones.
  const checked = new Set<string>()
  const overlapping = (text: string): Cidr | undefined => {
    if (checked.has(text)) return undefined
    checked.add(text)
    const used = parseCidr(text)
    return used && used.prefix > catchAllPrefix ? subnets.find((subnet) => overlap(subnet, used)) : undefined
  }
  for (const node of reader.all("nodes")) {
    for (const address of nodeAddresses(node)) {
      const subnet = overlapping(`${address}/32`)
      if (subnet)
        return `subnet ${formatMasked(subnet)} contains ${address}, the address of node ${nodeName(node)}. ${advice}`
    }
    for (const route of nodeRoutes(node)) {
      const subnet = overlapping(route)
      if (subnet)
        return `subnet ${formatMasked(subnet)} overlaps the route to ${route} on node ${nodeName(node)}. ${advice}`
    }
  }
  return ""
}
