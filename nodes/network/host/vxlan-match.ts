/**
 * The nftables match for VXLAN packets to a port with one of these IDs, of which there must be at least one. The ID is 24
 * bits at byte 4 of the VXLAN header, which follows UDP's 8 bytes. nft has a name for it only from 1.0.7.
 */
export const vxlanMatch = (port: number, vnis: ReadonlyArray<number>): string =>
  `udp dport ${port} @th,96,24 { ${[...new Set(vnis)].sort((a, b) => a - b).join(", ")} }`
