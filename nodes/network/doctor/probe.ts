/**
 * A probe of the path between two hosts. Probes are VXLAN frames that no container sees: they go to an address that
 * bridges do not forward. The receiving kernel learns their source MAC address, which encodes the round, the size and
 * the sender.
 */
export interface Probe {
  /** Distinguishes this run's probes from earlier ones, which kernels remember for minutes. 0 to 255. */
  readonly round: number
  /** The size of the inner packet, which is what an MTU limits. */
  readonly size: number
  /** The sender's own IPv4 address on the network. */
  readonly address: string
}

export const smallestProbe = 100

/** The sizes of the smaller probes, which find an MTU that works. */
const sizes = [1_400, 1_350, 1_300, 1_200, smallestProbe]

export const probeSizes = (mtu: number): ReadonlyArray<number> => [mtu, ...sizes.filter((size) => size < mtu)]

/** The first byte of a probe's source MAC address. It is a locally administered one, which only probes use. */
const firstByte = 0xd6
const linkLocal = Buffer.from("0180c200000e", "hex")
/** The EtherType for local experiments (IEEE 802). */
const etherType = 0x88b5

export function encodeProbe(vni: number, { round, size, address }: Probe): Buffer {
  const datagram = Buffer.alloc(8 + 14 + size)
  datagram[0] = 0x08
  datagram.writeUIntBE(vni, 4, 3)
  linkLocal.copy(datagram, 8)
  Buffer.from([firstByte, round, size >> 8, size & 255, ...hostPart(address)]).copy(datagram, 14)
  datagram.writeUInt16BE(etherType, 20)
  return datagram
}

/** The largest probe that arrived from this address in a round, by the bridge's forwarding entries; 0 if none did. */
export function largestProbe(macs: ReadonlyArray<string>, round: number, address: string): number {
  const [c, d] = hostPart(address)
  const found = macs.map((mac) => mac.split(":").map((byte) => Number.parseInt(byte, 16)))
  const own = found.filter((mac) => mac[0] === firstByte && mac[1] === round && mac[4] === c && mac[5] === d)
  return Math.max(0, ...own.map(([, , high = 0, low = 0]) => high * 256 + low))
}

/** The last two bytes of an address, which are enough within one subnet. */
const hostPart = (address: string): ReadonlyArray<number> => address.split(".").slice(2).map(Number)
