/*
 * VXLAN adds 50 bytes, so a full packet may not fit the link between two nodes. The kernel then sends an ICMP error,
 * from which a container learns. But if the host has translated the packet's destination, the error is translated too,
 * and never reaches the sender.
 *
 * - TCP agrees on segments that fit any path. The MTU of an interface would miss a narrow router between the nodes.
 * - UDP has no such agreement, and a fixed limit would break QUIC on wide links. But the host itself learns from the
 *   lost packet, so it is made to answer the next one as a router does.
 */
import type { Network } from "../../../core/model/network.ts"
import { vxlanOverhead_bytes } from "../../../core/model/network-mtu.ts"
import { mtuOf } from "./data-path.ts"

/** The smallest MTU that IPv6 allows, and that of Tailscale. */
const narrowestLink = 1_280
const safeMtu = narrowestLink - vxlanOverhead_bytes
const ethernetMtu = 1_500
/** The size of the IPv4 and TCP headers. */
const headers_bytes = 40

/**
 * The largest TCP packet that a host forwards over VXLAN. An MTU above 1,500 is not lowered, because a user who asks
 * for jumbo frames knows the links.
 */
export function forwardedMtu(network: Network): number {
  const mtu = mtuOf(network)
  return mtu > ethernetMtu ? mtu : Math.min(mtu, safeMtu)
}

/** The end of an nftables rule that lowers the segment size of a new TCP connection. It never raises one. */
export function limitSegments(mtu: number): string {
  const size = mtu - headers_bytes
  return `tcp flags & syn == syn tcp option maxseg size > ${size} tcp option maxseg size set ${size}`
}

/**
 * The kernel setting by which a host refuses or fragments what it forwards, once it has learnt that a path is narrow.
 */
export const forwardsByPathMtu = "net/ipv4/ip_forward_use_pmtu"
