import * as Result from "effect/Result"
import { type Answer, apiError, refuse } from "../../../../core/errors.ts"
import { newHexId } from "../../../../core/id.ts"
import { type Cidr, contains, macOf, overlap, parseAddress, parseCidr } from "../../../../core/ip.ts"
import type { Ipam, IpamConfig, NetworkCreate } from "../../../../core/model/network.ts"
import type { Random } from "../../../../core/random.ts"
import type { ContainerNetwork } from "../../../../nodes/engine/engine.ts"

/** A local network, with the names of the Engine API. */
export interface LocalNetwork {
  readonly Name: string
  readonly Id: string
  readonly Created: string
  readonly Scope: "local"
  readonly Driver: string
  readonly IPAM: Ipam
  /** Whether the user chose the network's subnet. */
  readonly HasOwnSubnet?: boolean
  readonly EnableIPv6?: boolean
  readonly Internal?: boolean
  readonly Attachable?: boolean
  readonly ConfigOnly?: boolean
  readonly ConfigFrom?: { readonly Network: string }
  readonly Options: Readonly<Record<string, string>>
  readonly Labels?: Readonly<Record<string, string>>
}

const bridgeOptions = {
  "com.docker.network.bridge.default_bridge": "true",
  "com.docker.network.bridge.enable_icc": "true",
  "com.docker.network.bridge.enable_ip_masquerade": "true",
  "com.docker.network.bridge.host_binding_ipv4": "0.0.0.0",
  "com.docker.network.bridge.name": "docker0",
  "com.docker.network.driver.mtu": "1500",
}

const gwbridgeOptions = {
  "com.docker.network.bridge.enable_icc": "false",
  "com.docker.network.bridge.enable_ip_masquerade": "true",
  "com.docker.network.bridge.name": "docker_gwbridge",
}

const ipam = (subnet?: string): Ipam => ({
  Driver: "default",
  Config: subnet === undefined ? [] : [{ Subnet: `${subnet}.0/16`, Gateway: `${subnet}.1` }],
})

const ownNetworks = [
  { Name: "bridge", Driver: "bridge", IPAM: ipam("172.17.0"), Options: bridgeOptions },
  { Name: "docker_gwbridge", Driver: "bridge", IPAM: ipam("172.18.0"), Options: gwbridgeOptions },
  { Name: "host", Driver: "host", IPAM: ipam(), Options: {} },
  { Name: "none", Driver: "null", IPAM: ipam(), Options: {} },
]

/** The networks that every engine in a swarm has. */
export const localNetworks = (random: Random, Created: string): ReadonlyArray<LocalNetwork> =>
  ownNetworks.map(({ Name, Driver, IPAM, Options }) => {
    return { Name, Id: newHexId(random), Created, Scope: "local", Driver, IPAM, Options }
  })

/** The engine's reason for refusing a container's networks. */
export function networkError(
  networks: ReadonlyArray<ContainerNetwork>,
  local: ReadonlyArray<LocalNetwork>,
): string | undefined {
  for (const { spec } of networks) {
    if (spec?.Driver === "host") return 'only one instance of "host" network is allowed'
    const from = spec?.ConfigFrom?.Network
    if (from && !configurationNamed(local, from)) return `configuration network "${from}" does not exist`
  }
  return undefined
}

const configurationNamed = (local: ReadonlyArray<LocalNetwork>, name: string): LocalNetwork | undefined =>
  local.find(({ Name, ConfigOnly }) => Name === name && ConfigOnly === true)

/**
 * The network for a create request, or the engine's error. Source: moby daemon/network.go, libnetwork/controller.go.
 */
export function makeLocalNetwork(
  spec: NetworkCreate,
  local: ReadonlyArray<LocalNetwork>,
  given: { readonly Id: string; readonly Created: string },
): Answer<LocalNetwork> {
  const { Name, Driver = "bridge", ConfigOnly = false, Internal = false, Attachable = false } = spec
  if (Name === "default") return refuse(403, "operation is not permitted on predefined default network ")
  if (local.some((other) => other.Name === Name)) return refuse(409, `network with name ${Name} already exists`)
  if (!ConfigOnly && (Driver === "host" || Driver === "null"))
    return refuse(403, `only one instance of "${Driver}" network is allowed`)
  if (ConfigOnly && (Internal || Attachable || spec.Ingress || spec.Scope)) return refuse(403, configurationOnly)
  const from = spec.ConfigFrom?.Network ?? ""
  const configuration = from === "" ? undefined : configurationNamed(local, from)
  if (from !== "" && configuration === undefined) return refuse(404, `configuration network "${from}" does not exist`)
  const { EnableIPv6 = false, IPAM = {}, Options = {} } = configuration ?? spec
  const made = (Config: ReadonlyArray<IpamConfig>): LocalNetwork => ({
    ...given,
    Name,
    Scope: "local",
    Driver: ConfigOnly ? "null" : Driver,
    IPAM: { ...IPAM, Driver: IPAM.Driver || "default", Config },
    HasOwnSubnet: asked.length > 0,
    EnableIPv6,
    Internal,
    Attachable,
    ConfigOnly,
    ConfigFrom: { Network: from },
    Options,
    Labels: spec.Labels ?? {},
  })
  const asked = (IPAM.Config ?? []).filter(({ Subnet }) => Subnet)
  if (ConfigOnly) return Result.succeed(made(asked))
  const wrong = asked.map(addressesError).find((error) => error !== undefined)
  if (wrong) return Result.fail(apiError(400, `invalid network config:\n${wrong}`))
  const taken = local.flatMap(({ IPAM, ConfigOnly }) => (ConfigOnly ? [] : subnetsOf(IPAM.Config ?? [])))
  if (subnetsOf(asked).some((subnet) => taken.some((other) => overlap(other, subnet))))
    return refuse(403, "invalid pool request: Pool overlaps with other one on this address space")
  // The IPv4 subnet comes first, and is assigned if none was requested.
  const [v4, v6] = [asked.filter(({ Subnet }) => !isV6(Subnet)), asked.filter(({ Subnet }) => isV6(Subnet))]
  return Result.succeed(made([...(v4.length > 0 ? v4 : nextPool(taken)), ...v6]))
}

const configurationOnly =
  "configuration network can only contain network specific fields. Network operator fields like [ ingress | internal | attachable | scope ] are not supported."

const isV6 = (subnet = ""): boolean => subnet.includes(":")

const subnetsOf = (configs: ReadonlyArray<IpamConfig>): ReadonlyArray<Cidr> =>
  configs.flatMap(({ Subnet = "" }) => parseCidr(Subnet) ?? [])

function addressesError({ Subnet = "", Gateway = "" }: IpamConfig): string | undefined {
  const subnet = parseCidr(Subnet)
  if (!subnet) return `invalid subnet ${Subnet}: invalid CIDR block notation`
  const gateway = parseAddress(Gateway)
  if (Gateway === "" || (gateway && contains(subnet, gateway))) return undefined
  return `invalid gateway ${Gateway}: parent subnet ${Subnet} doesn't contain this address`
}

/** Docker's default pools: 172.17 to 172.31, then sixteen parts of 192.168. */
const pools = [
  ...Array.from({ length: 15 }, (_, i) => [`172.${17 + i}.0`, 16] as const),
  ...Array.from({ length: 16 }, (_, i) => [`192.168.${16 * i}`, 20] as const),
]

function nextPool(taken: ReadonlyArray<Cidr>): ReadonlyArray<IpamConfig> {
  for (const [head, length] of pools) {
    const subnet = parseCidr(`${head}.0/${length}`)
    if (subnet && !taken.some((other) => overlap(other, subnet)))
      return [{ Subnet: `${head}.0/${length}`, Gateway: `${head}.1` }]
  }
  return []
}

/** A container's endpoint in a network. */
export interface EndpointAddress {
  readonly Network: string
  readonly NetworkID: string
  readonly EndpointID: string
  readonly Gateway: string
  readonly IPAddress: string
  readonly IPPrefixLen: number
  readonly MacAddress: string
  /** On an overlay network: the ID under which the managers have granted the address. */
  readonly AttachmentID?: string
}

/**
 * A new endpoint with the `wanted` address, or else the first free one. Undefined if the wanted address is taken or the
 * range is full. On a network without a subnet, the endpoint has no address.
 */
export function newAddress(
  network: LocalNetwork,
  taken: ReadonlySet<string>,
  random: Random,
  wanted?: string,
): EndpointAddress | undefined {
  const { Subnet = "", Gateway: given, IPRange = Subnet } = network.IPAM.Config?.[0] ?? {}
  const named = { Network: network.Name, NetworkID: network.Id, EndpointID: newHexId(random) }
  if (Subnet === "") return { ...named, Gateway: "", IPAddress: "", IPPrefixLen: 0, MacAddress: "" }
  const [base = ""] = IPRange.split("/")
  const prefix = Number(Subnet.split("/")[1])
  const first = base.split(".").reduce((sum, part) => sum * 256 + Number(part), 0)
  const text = (address: number): string =>
    [24, 16, 8, 0].map((shift) => Math.floor(address / 2 ** shift) % 256).join(".")
  const Gateway = given || text(first + 1)
  const last = 2 ** (32 - Number(IPRange.split("/")[1])) - 1
  for (let at = 1; at < Math.min(last, addresses_max); at++) {
    const IPAddress = wanted || text(first + at)
    if (taken.has(IPAddress) || IPAddress === Gateway) {
      if (wanted) return undefined
      continue
    }
    return {
      ...named,
      Gateway: network.Internal ? "" : Gateway,
      IPAddress,
      IPPrefixLen: prefix,
      MacAddress: macOf(IPAddress),
    }
  }
  return undefined
}

const addresses_max = 65_536
