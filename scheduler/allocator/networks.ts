import { ipv6At, parseCidr } from "../../core/ip.ts"
import { defaultPool, defaultSubnetSize } from "../../core/model/cluster.ts"
import type { IpamConfig, Network, NetworkAllocation } from "../../core/model/network.ts"
import { containerMtu } from "../../core/model/network-mtu.ts"
import { Random } from "../../core/random.ts"
import type { Reader } from "../../core/store/reader.ts"
import {
  AddressSpace,
  firstAddressIn,
  formatIpv4,
  formatSubnet,
  overlap,
  parseIpv4,
  parseSubnet,
  type Subnet,
} from "./address-space.ts"
import { Hosts } from "./hosts.ts"

/** The first VXLAN ID that is assigned automatically. VXLAN IDs have 24 bits. */
const firstVni = 4096
const vni_max = 2 ** 24 - 1

/** The option of an overlay network that sets its VXLAN ID. */
export const vxlanIds = "com.docker.network.driver.overlay.vxlanid_list"

/** Whether the cluster allocates the network's addresses. It does so for overlay networks only. */
export const isOverlay = (network: Network): boolean => (network.Spec.Driver || "overlay") === "overlay"

/** Subnets and VXLAN IDs of all overlay networks, and the addresses in each. */
export class Networks {
  readonly hosts = new Hosts()
  readonly #spaces = new Map<string, AddressSpace>()
  /** All IPv4 subnets of each network; its addresses come from the first. */
  readonly #subnets = new Map<string, ReadonlyArray<Subnet>>()
  readonly #vnis = new Map<number, string>()

  /** The addresses of an allocated network. */
  space(networkId: string): AddressSpace | undefined {
    return this.#spaces.get(networkId)
  }

  /** Records the subnets and VXLAN ID that a network already has. */
  claim(id: string, { IPAM, VNI }: NetworkAllocation): void {
    const configs = (IPAM.Config ?? []).filter(isIpv4)
    const [config = {}] = configs
    const subnet = parseSubnet(config.Subnet ?? "")
    if (!subnet || this.#spaces.has(id)) return
    const subnet6 = parseCidr((IPAM.Config ?? []).find((other) => !isIpv4(other))?.Subnet ?? "")
    this.#spaces.set(id, new AddressSpace(subnet, gatewayOf(config, subnet), subnet6, rangeOf(config, subnet)))
    this.#subnets.set(
      id,
      configs.flatMap(({ Subnet = "" }) => parseSubnet(Subnet) ?? []),
    )
    this.#vnis.set(VNI, id)
  }

  release(id: string): void {
    this.#spaces.delete(id)
    this.#subnets.delete(id)
    for (const [vni, owner] of this.#vnis) if (owner === id) this.#vnis.delete(vni)
  }

  /**
   * Allocates a subnet and a VXLAN ID for a network, or those that it asks for. Undefined if a subnet is invalid or
   * overlaps another, its ID is taken or invalid, or the cluster's address pool is exhausted.
   */
  allocate(reader: Reader, network: Network): NetworkAllocation | undefined {
    const configs = (network.Spec.IPAM?.Config ?? []).map(({ AuxiliaryAddresses: _, ...config }) => config)
    const asked = configs.filter(isIpv4)
    const subnets = asked.some(({ Subnet }) => Subnet) ? this.#ifFree(asked) : this.#nextFree(reader)
    const vni = this.#vni(network.Spec.Options?.[vxlanIds])
    if (!subnets || vni === undefined) return undefined
    const own = subnets.map((subnet, i) => {
      const config = asked[i] ?? {}
      return { ...config, Subnet: formatSubnet(subnet), Gateway: formatIpv4(gatewayOf(config, subnet)) }
    })
    const { Options = {} } = network.Spec.IPAM ?? {}
    const mtu = containerMtu(network.Spec)
    const allocation = {
      IPAM: {
        ...network.Spec.IPAM,
        ...(Object.keys(Options).length > 0 && { Options: { ...Options, "com.docker.network.ipam.serial": "true" } }),
        Driver: "default",
        Config: [
          ...own,
          ...(network.Spec.EnableIPv6 ? ipv6Configs(network) : configs.filter((other) => !isIpv4(other))),
        ],
      },
      VNI: vni,
      ...(mtu !== undefined && mtu > 0 && { MTU: mtu }),
    }
    this.claim(network.ID, allocation)
    return allocation
  }

  /** The subnets that a network asks for, if they overlap neither each other nor another network's. */
  #ifFree(asked: ReadonlyArray<IpamConfig>): ReadonlyArray<Subnet> | undefined {
    const taken = [...this.#subnets.values()].flat()
    const subnets: Array<Subnet> = []
    for (const { Subnet = "" } of asked) {
      const subnet = parseSubnet(Subnet)
      if (!subnet || [...taken, ...subnets].some((other) => overlap(other, subnet))) return undefined
      subnets.push(subnet)
    }
    return subnets
  }

  #nextFree(reader: Reader): ReadonlyArray<Subnet> | undefined {
    const [cluster] = reader.all("clusters")
    const own = cluster?.DefaultAddrPool.length ? cluster : undefined
    // A subnet size without pools is stored and shown, but has no effect.
    const size = 2 ** (32 - (own?.SubnetSize || defaultSubnetSize))
    const pools = (own?.DefaultAddrPool ?? defaultPool).flatMap((text) => parseSubnet(text) ?? [])
    const networks = [...this.#subnets.values()].flat()
    const { addresses, routes } = this.hosts
    // If the hosts' routes and addresses leave no free subnet, one that collides is better than none: nodes route
    // around it, and log it.
    for (const avoided of [[...addresses, ...routes], addresses, []]) {
      for (const pool of pools) {
        // A route that covers the whole pool is ignored, because it does not say which part of the pool is in use.
        const inside = avoided.filter((used) => used.size < pool.size)
        const taken = [...networks, ...inside].sort((a, b) => a.base - b.base)
        const free = firstFreeBlock(pool, size, taken)
        if (free) return [free]
      }
    }
    return undefined
  }

  #vni(asked = "0"): number | undefined {
    const [first = ""] = asked.split(",")
    if (Number(first) !== 0)
      return /^\d+$/.test(first) && Number(first) <= vni_max && !this.#vnis.has(Number(first))
        ? Number(first)
        : undefined
    let vni = firstVni
    while (this.#vnis.has(vni)) vni++
    return vni
  }
}

/**
 * The first aligned block of `size` addresses in the pool that overlaps no subnet in `taken`, which must be sorted by
 * base.
 */
function firstFreeBlock(pool: Subnet, size: number, taken: ReadonlyArray<Subnet>): Subnet | undefined {
  const candidate = { base: pool.base, size }
  for (const subnet of taken) {
    if (!overlap(candidate, subnet)) continue
    candidate.base = Math.ceil((subnet.base + subnet.size) / size) * size
  }
  return candidate.base + size <= pool.base + pool.size ? candidate : undefined
}

const rangeOf = ({ IPRange = "" }: IpamConfig, subnet: Subnet): Subnet => parseSubnet(IPRange) ?? subnet

const gatewayOf = (config: IpamConfig, subnet: Subnet): number =>
  parseIpv4(config.Gateway ?? "") ?? firstAddressIn(subnet, rangeOf(config, subnet))

const isIpv4 = ({ Subnet }: { readonly Subnet?: string }): boolean => !Subnet?.includes(":")

/** The IPv6 subnets that a network asks for, else a random one of its own (RFC 4193). */
function ipv6Configs({ ID, Spec }: Network): ReadonlyArray<IpamConfig> {
  const asked = (Spec.IPAM?.Config ?? []).filter((config) => !isIpv4(config))
  const random = new Random(`IPv6 subnet of ${ID}`)
  const group = (): string => random.int(65_536).toString(16)
  const own: IpamConfig = { Subnet: `fd${(256 + random.int(256)).toString(16).slice(1)}:${group()}:${group()}::/64` }
  return (asked.length > 0 ? asked : [own]).map((config) => {
    const subnet = parseCidr(config.Subnet ?? "")
    return subnet && !config.Gateway ? { ...config, Gateway: ipv6At(subnet, 1) } : config
  })
}
