import { contains, parseAddress, parseCidr } from "../../../core/ip.ts"
import type { LocalNetwork } from "../../../nodes/api/backend.ts"
import { type Json, objectAt } from "../../../nodes/api/http/json.ts"

/**
 * Why a container cannot have the addresses that it asks for in a network, in the engine's words. `network` is
 * undefined if no such network is known.
 */
export function endpointError(endpoint: Json, network: LocalNetwork | undefined): string | undefined {
  const { IPv4Address, IPv6Address } = objectAt(endpoint, "IPAMConfig")
  const asked = [IPv4Address, IPv6Address].flatMap((address) => (address ? [String(address)] : []))
  if (asked.length === 0) return undefined
  const subnets = (network?.HasOwnSubnet ? (network.IPAM?.Config ?? []) : []).flatMap(({ Subnet = "" }) => {
    const subnet = parseCidr(Subnet)
    return subnet ? [subnet] : []
  })
  const errors = [
    !network || /^(bridge|host|none)$/.test(network.Name)
      ? "user specified IP address is supported on user defined networks only"
      : "",
    ...asked.map((text) => {
      const address = parseAddress(text)
      if (!address) return `invalid ${text === IPv4Address ? "IPv4" : "IPv6"} address: ${text}`
      const ofKind = subnets.filter((subnet) => subnet.address.kind() === address.kind())
      if (ofKind.length === 0 || ofKind.some((subnet) => contains(subnet, address))) return ""
      return `no configured subnet or ip-range contain the IP address ${text}`
    }),
    network && asked.some((text) => !subnets.some(({ address }) => address.kind() === parseAddress(text)?.kind()))
      ? "user specified IP address is supported only when connecting to networks with user configured subnets"
      : "",
  ].filter(Boolean)
  const [only] = errors
  if (only === undefined) return undefined
  return `invalid endpoint settings:\n${errors.length > 1 ? errors.map((error) => `* ${error}`).join("\n") : only}`
}
