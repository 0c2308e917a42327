import { type ApiError, apiError, rpcError } from "../../../core/errors.ts"
import { type Cidr, contains, formatMasked, isMasked, parseAddress, parseCidr } from "../../../core/ip.ts"
import type { IpamConfig, NetworkCreate } from "../../../core/model/network.ts"
import { predefinedNetworks } from "../../../core/model/network.ts"
import { containerMtu, containerMtu_max, containerMtu_min, mtuOption } from "../../../core/model/network-mtu.ts"
import type { Reader } from "../../../core/store/reader.ts"
import { nameError } from "./validate-service.ts"

const invalid = (message: string): ApiError => rpcError("InvalidArgument", message)

/** Drivers that every engine has and that Swarm can use. */
const drivers: ReadonlyArray<string> = ["overlay", "bridge", "host", "ipvlan", "macvlan"]

/** Refuses a driver that no node has, because tasks on such a network would wait forever. */
function driverError(reader: Reader, { Driver = "", Scope, IPAM }: NetworkCreate): ApiError | undefined {
  if (Driver === "overlay" && Scope === "local")
    return apiError(403, "cannot downgrade network scope for overlay networks")
  const lookup = (name: string) => invalid(`error during lookup of plugin ${name}`)
  if (Driver === "null") return lookup(Driver)
  const isPlugin = () =>
    [...reader.all("nodes")].some(({ Description }) =>
      Description.Engine.Plugins?.some(({ Type, Name }) => Type === "Network" && Name === Driver),
    )
  if (!drivers.includes(Driver) && !isPlugin()) return apiError(404, `plugin "${Driver}" not found`)
  return IPAM?.Driver && IPAM.Driver !== "default" ? lookup(IPAM.Driver) : undefined
}

export const nameTaken = (name: string): ApiError => apiError(409, `network with name ${name} already exists`)

export const networkSpecError = (reader: Reader, spec: NetworkCreate): ApiError | undefined =>
  plainNetworkError(spec) ?? mtuError(spec) ?? driverError(reader, spec)

/**
 * The error for an invalid network spec, regardless of other objects (moby createNetwork, swarmkit
 * validateNetworkSpec).
 */
export function plainNetworkError(spec: NetworkCreate): ApiError | undefined {
  // In Swarm, bridge and host also exist as swarm networks, so their names are taken.
  if (spec.Name === "bridge" || spec.Name === "host") return nameTaken(spec.Name)
  if ([...predefinedNetworks, "default"].includes(spec.Name)) {
    return apiError(403, `operation is not permitted on predefined ${spec.Name} network `)
  }
  if (spec.Attachable && spec.Ingress) return invalid("ingress network cannot be attachable")
  const name = nameError(spec.Name)
  if (name) return name
  const wrong = (spec.IPAM?.Config ?? []).flatMap(addressErrors)
  if (wrong.length > 0) {
    const lines = wrong.length === 1 ? wrong : wrong.map((line) => `* ${line}`)
    return apiError(400, ["invalid network config:", ...lines].join("\n"))
  }
  if (spec.EnableIPv4 === false) return apiError(400, "IPv4 cannot be disabled in a Swarm scoped network")
  return undefined
}

/** The error for an invalid MTU. Docker accepts any value, and then rejects every task on the network. */
function mtuError(spec: NetworkCreate): ApiError | undefined {
  const mtu = spec.Driver === "overlay" ? containerMtu(spec) : undefined
  if (mtu === undefined || (mtu >= containerMtu_min && mtu <= containerMtu_max)) return undefined
  const value = JSON.stringify(spec.Options?.[mtuOption])
  return apiError(400, `invalid ${mtuOption} ${value}: it is the MTU between the hosts in bytes, such as 1400`)
}

/** The errors of a subnet and of the addresses within it, one line each. */
function addressErrors(config: IpamConfig): ReadonlyArray<string> {
  const { Subnet = "", IPRange = "", Gateway = "", AuxiliaryAddresses = {} } = config
  const subnet = parseCidr(Subnet)
  if (!subnet) return [`invalid subnet ${Subnet}: invalid CIDR block notation`]
  const addressError = (what: string, text: string): ReadonlyArray<string> => {
    const address = parseAddress(text)
    if (!address) return [`invalid ${what}: invalid address`]
    return contains(subnet, address) ? [] : [`invalid ${what}: parent subnet ${Subnet} doesn't contain this address`]
  }
  return [
    ...(isMasked(subnet) ? [] : [`invalid subnet ${Subnet}: it should be ${formatMasked(subnet)}`]),
    ...(IPRange === "" ? [] : rangeErrors(subnet, Subnet, IPRange)),
    ...(Gateway === "" ? [] : addressError(`gateway ${Gateway}`, Gateway)),
    ...Object.entries(AuxiliaryAddresses).flatMap(([name, text]) => addressError(`auxiliary address ${name}`, text)),
  ]
}

function rangeErrors(subnet: Cidr, parent: string, text: string): ReadonlyArray<string> {
  const range = parseCidr(text)
  if (!range) return [`invalid ip-range ${text}: invalid CIDR block notation`]
  if (range.prefix < subnet.prefix)
    return [`invalid ip-range ${text}: CIDR block is bigger than its parent subnet ${parent}`]
  return contains(subnet, range.address)
    ? []
    : [`invalid ip-range ${text}: parent subnet ${parent} doesn't contain ip-range`]
}
