import { type Address, type Cidr, ipv6At, parseAddress, parseCidr } from "../../core/ip.ts"

// Allocates the IPv4 addresses of one network. They are held as numbers, because the allocator counts through many.

export interface Subnet {
  readonly base: number
  /** The number of addresses in the subnet, a power of two. */
  readonly size: number
}

const toNumber = (address: Address): number | undefined =>
  address.kind() === "ipv4" ? address.toByteArray().reduce((number, byte) => number * 256 + byte, 0) : undefined

/** Parses an IPv4 address; undefined if it is invalid. */
export function parseIpv4(text: string): number | undefined {
  const address = parseAddress(text)
  return address && toNumber(address)
}

/** Parses an IPv4 network in CIDR form, dropping host bits; undefined if it is invalid. */
export function parseSubnet(text: string): Subnet | undefined {
  const cidr = parseCidr(text)
  const address = cidr && toNumber(cidr.address)
  if (!cidr || address === undefined) return undefined
  const size = 2 ** (32 - cidr.prefix)
  return { base: address - (address % size), size }
}

export const formatIpv4 = (address: number): string =>
  [24, 16, 8, 0].map((shift) => Math.floor(address / 2 ** shift) % 256).join(".")

const prefixLength = ({ size }: Subnet): number => 32 - Math.log2(size)

export const formatSubnet = (subnet: Subnet): string => `${formatIpv4(subnet.base)}/${prefixLength(subnet)}`

export const within = ({ base, size }: Subnet, address: number): boolean => address >= base && address < base + size

export const overlap = (a: Subnet, b: Subnet): boolean => a.base < b.base + b.size && b.base < a.base + a.size

/** The first usable address in `range`, which is part of `subnet`. It is the default address of the gateway. */
export const firstAddressIn = (subnet: Subnet, range: Subnet): number =>
  range.base === subnet.base && subnet.size > 2 ? subnet.base + 1 : range.base

/** Allocates the addresses of one network round-robin, so that a freed address is not reused at once. */
export class AddressSpace {
  readonly subnet: Subnet
  /** The part of the subnet that addresses come from. */
  readonly #range: Subnet
  readonly #used = new Set<number>()
  /** The number of free addresses in the range. */
  #free: number
  #next: number
  readonly #subnet6: Cidr | undefined

  /** Reserves the gateway, and the subnet's first and last address unless it has only one or two. */
  constructor(subnet: Subnet, gateway: number, subnet6?: Cidr, range = subnet) {
    this.subnet = subnet
    this.#range = range
    this.#subnet6 = subnet6 && 2 ** (128 - subnet6.prefix) >= subnet.size ? subnet6 : undefined
    this.#free = range.size
    this.#next = range.base
    if (subnet.size > 2) for (const reserved of [subnet.base, subnet.base + subnet.size - 1]) this.#use(reserved)
    this.#use(gateway)
  }

  get free(): number {
    return this.#free
  }

  /** Whether less than half of the range is free. */
  get isHalfUsed(): boolean {
    return this.#free < this.#range.size / 2
  }

  /**
   * Allocates the requested address, or else the next free one. Undefined if the requested one is taken or outside the
   * subnet, or if none is free. The search skips addresses for which `isReserved` is true, because something outside
   * the network has them.
   */
  take(requested?: number, isReserved: (address: number) => boolean = () => false): number | undefined {
    const { base, size } = this.#range
    if (requested !== undefined) {
      if (!within(this.subnet, requested) || this.#used.has(requested)) return undefined
      this.#use(requested)
      return requested
    }
    for (let tries = 0; tries < size; tries++) {
      const address = this.#next
      this.#next = base + ((address - base + 1) % size)
      if (this.#used.has(address)) continue
      this.#use(address)
      if (!isReserved(address)) return address
    }
    return undefined
  }

  /** Marks an address that was allocated earlier as taken. */
  claim(address: number): void {
    if (!within(this.subnet, address)) return
    this.#use(address)
    const { base, size } = this.#range
    if (within(this.#range, address) && address >= this.#next) this.#next = base + ((address - base + 1) % size)
  }

  release(address: number): void {
    if (this.#used.delete(address) && within(this.#range, address)) this.#free++
  }

  #use(address: number): void {
    if (within(this.#range, address) && !this.#used.has(address)) this.#free--
    this.#used.add(address)
  }

  /** The address with the network's prefix length, as it is written in objects. */
  format(address: number): string {
    return `${formatIpv4(address)}/${prefixLength(this.subnet)}`
  }

  /**
   * The matching IPv6 address, at the same offset in the network's IPv6 subnet. Empty unless it has one at least as
   * large as its IPv4 subnet.
   */
  formatIpv6(address: number): ReadonlyArray<string> {
    const subnet = this.#subnet6
    return subnet ? [`${ipv6At(subnet, address - this.subnet.base)}/${subnet.prefix}`] : []
  }
}
