import ipaddr from "ipaddr.js"

export type Address = ipaddr.IPv4 | ipaddr.IPv6

/** A network in CIDR form. The address keeps the bits beyond the prefix that it was written with. */
export interface Cidr {
  readonly address: Address
  readonly prefix: number
}

/** Parses an IP address, or returns undefined. IPv4 must have four decimal parts, and IPv6 no zone. */
export function parseAddress(text: string): Address | undefined {
  // ipaddr.js checks a text by throwing and catching, which is slow, so cheap tests first rule out names and empty
  // texts.
  if (/^[\d.]{7,15}$/.test(text)) return ipaddr.IPv4.isValidFourPartDecimal(text) ? ipaddr.IPv4.parse(text) : undefined
  return text.includes(":") && !text.includes("%") && ipaddr.IPv6.isValid(text) ? ipaddr.IPv6.parse(text) : undefined
}

/** Whether a text is the address of one host. */
export const isUnicast = (text: string): boolean => {
  const address = parseAddress(text)
  return address !== undefined && !["multicast", "unspecified"].includes(address.range()) && !/^2[45]\d\./.test(text)
}

/** Whether an address is public. The range of carrier-grade NAT is not, because VPNs such as Tailscale use it. */
export const isPublic = (address: string): boolean =>
  !["private", "uniqueLocal", "carrierGradeNat", "linkLocal", "loopback"].includes(parseAddress(address)?.range() ?? "")

export function parseCidr(text: string): Cidr | undefined {
  const [, head = "", digits] = /^([^/]*)\/(\d{1,3})$/.exec(text) ?? []
  const address = parseAddress(head)
  const prefix = Number(digits)
  return address && prefix <= address.toByteArray().length * 8 ? { address, prefix } : undefined
}

/** The network's first address, in which all bits beyond the prefix are zero. */
const firstAddress = ({ address, prefix }: Cidr): Address =>
  ipaddr.fromByteArray(
    address.toByteArray().map((byte, i) => byte & (0xff << (8 - Math.min(8, Math.max(0, prefix - i * 8))))),
  )

/** The address at this offset in an IPv6 network, counted from its first one. */
export function ipv6At(network: Cidr, offset: number): string {
  const bytes = Buffer.from(firstAddress(network).toByteArray())
  bytes.writeUInt32BE((bytes.readUInt32BE(12) + offset) >>> 0, 12)
  return ipaddr.fromByteArray([...bytes]).toString()
}

/** The addresses that no host gets: the network's own, and IPv4's broadcast address. */
export const reservedAddresses = (cidr: Cidr): ReadonlyArray<Address> => [
  firstAddress(cidr),
  ...(cidr.address.kind() === "ipv4" ? [ipaddr.IPv4.broadcastAddressFromCIDR(formatMasked(cidr))] : []),
]

export const isMasked = (cidr: Cidr): boolean => String(firstAddress(cidr)) === String(cidr.address)

export const formatMasked = (cidr: Cidr): string => `${firstAddress(cidr)}/${cidr.prefix}`

export const contains = ({ address, prefix }: Cidr, other: Address): boolean =>
  other.kind() === address.kind() && other.match(address, prefix)

export const overlap = (a: Cidr, b: Cidr): boolean =>
  a.prefix < b.prefix ? contains(a, b.address) : contains(b, a.address)

/** An address as the kernel writes it: "fd00:0:0::5/64" is "fd00::5/64". */
export const addressText = (cidr: string): string => {
  const parsed = parseCidr(cidr)
  return parsed ? `${parsed.address}/${parsed.prefix}` : cidr
}

/** Removes the prefix length from an address such as "10.0.1.5/24". */
export const withoutPrefix = (cidr: string): string => cidr.replace(/\/\d+$/, "")

/** The MAC address of a container with this IPv4 address. Each can be computed from the other. */
export const macOf = (address: string): string =>
  `${macPrefix}${address
    .split(".")
    .map((part) => Number(part).toString(16).padStart(2, "0"))
    .join(":")}`

const macPrefix = "02:42:"

/** The inverse of `macOf`, or undefined for a MAC address that it does not produce. */
export const addressOfMac = (mac: string): string | undefined =>
  mac.startsWith(macPrefix)
    ? mac
        .slice(macPrefix.length)
        .split(":")
        .map((byte) => Number.parseInt(byte, 16))
        .join(".")
    : undefined
