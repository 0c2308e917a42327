import { nodeAddresses, nodeRoutes } from "../../core/model/host-addresses.ts"
import type { Node } from "../../core/model/node.ts"
import { formatIpv4, parseSubnet, type Subnet } from "./address-space.ts"

/** A reference-counted set of subnets in CIDR form. Each is parsed once, however many nodes report it. */
class CountedSubnets {
  readonly #entries = new Map<string, { readonly subnet: Subnet | undefined; count: number }>()

  get all(): ReadonlyArray<Subnet> {
    return [...this.#entries.values()].flatMap(({ subnet }) => subnet ?? [])
  }

  has(cidr: string): boolean {
    return this.#entries.has(cidr)
  }

  count(cidrs: ReadonlyArray<string>, change: 1 | -1): void {
    for (const cidr of cidrs) {
      const entry = this.#entries.get(cidr) ?? { subnet: parseSubnet(cidr), count: 0 }
      entry.count += change
      if (entry.count > 0) this.#entries.set(cidr, entry)
      else this.#entries.delete(cidr)
    }
  }
}

interface HostUsage {
  readonly addresses: ReadonlyArray<string>
  readonly routes: ReadonlyArray<string>
}

/**
 * The addresses and routes that the nodes' hosts use outside the cluster's networks. Overlays avoid them, because hosts
 * have a route into each overlay.
 */
export class Hosts {
  readonly #nodes = new Map<string, HostUsage>()
  readonly #addresses = new CountedSubnets()
  readonly #routes = new CountedSubnets()

  /** The nodes' own addresses, as /32 subnets. */
  get addresses(): ReadonlyArray<Subnet> {
    return this.#addresses.all
  }

  get routes(): ReadonlyArray<Subnet> {
    return this.#routes.all
  }

  readonly hasAddress = (address: number): boolean => this.#addresses.has(`${formatIpv4(address)}/32`)

  /** Records a node's present addresses and routes. `node` is undefined if it was removed. */
  set(id: string, node: Node | undefined): void {
    const before = this.#nodes.get(id)
    this.#nodes.delete(id)
    if (node !== undefined) {
      const usage = { addresses: nodeAddresses(node).map((address) => `${address}/32`), routes: nodeRoutes(node) }
      this.#nodes.set(id, usage)
      // The new entries are counted before the old ones are removed, so that unchanged ones are not parsed again.
      this.#count(usage, 1)
    }
    if (before !== undefined) this.#count(before, -1)
  }

  #count({ addresses, routes }: HostUsage, change: 1 | -1): void {
    this.#addresses.count(addresses, change)
    this.#routes.count(routes, change)
  }
}
