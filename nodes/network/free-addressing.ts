import { overlap, parseCidr } from "../../core/ip.ts"

/** What is in use on a host, or on several. */
export interface AddressUsage {
  readonly tcpPorts: ReadonlyArray<number>
  readonly udpPorts: ReadonlyArray<number>
  /** The subnets of routes and of the engine's networks, in CIDR form. */
  readonly subnets: ReadonlyArray<string>
}

/** Ports and addresses of a swarm. */
export interface Addressing {
  /** The managers' TCP port. */
  readonly port: number
  /** VXLAN's UDP port. Each port has its own VXLAN IDs, so they cannot collide with those of another swarm. */
  readonly dataPathPort: number
  /** The address pool. Undefined if none of the candidates is free. */
  readonly pool: string | undefined
}

/** The candidates for the pool, from the top of 10.0.0.0/8, which Swarm hands out from the bottom. */
const pools = [...Array.from({ length: 31 }, (_, i) => `10.${248 - 4 * i}.0.0/14`), "172.28.0.0/14"]

/**
 * Finds ports and a pool for a swarm that runs beside the engines' own. They are never Swarm's defaults, which a node
 * may begin to use at any time.
 */
export function freeAddressing(hosts: ReadonlyArray<AddressUsage>): Addressing {
  const tcp = new Set(hosts.flatMap(({ tcpPorts }) => tcpPorts))
  const udp = new Set(hosts.flatMap(({ udpPorts }) => udpPorts))
  // Ignore the halves of the default route that VPNs install: they do not mark a subnet as used.
  const taken = hosts
    .flatMap(({ subnets }) => subnets.flatMap((one) => parseCidr(one) ?? []))
    .filter(({ prefix }) => prefix >= 8)
  let port = 2378
  while (tcp.has(port)) port++
  let dataPathPort = 4790
  // The tunnel uses the two ports after the data path's, so those must be free too.
  while ([0, 1, 2].some((next) => udp.has(dataPathPort + next))) dataPathPort++
  const pool = pools.find((text) => {
    const candidate = parseCidr(text)
    return candidate !== undefined && !taken.some((one) => overlap(one, candidate))
  })
  return { port, dataPathPort, pool }
}
