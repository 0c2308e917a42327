/**
 * Host-local addresses from a reserved range (RFC 1112). The kernel sends a peer's frames to 240.221.x.y, which rules
 * redirect to the daemon's socket on 127.221.x.y. Without those rules, frames are dropped and never leave the host.
 */
export const tunnelSubnet = "240.221.0.0/16"
export const socketSubnet = "127.221.0.0/16"

const own = 1

/** This host's own address in the tunnel's subnet. */
export const tunnelAddress = addressOf("240.221", own)

/** The range of the peers' numbers. */
export const firstPeer = own + 1
export const peers_max = 65_000

export const peerAddress = (peer: number): string => addressOf("240.221", peer)
export const socketAddress = (peer: number): string => addressOf("127.221", peer)

function addressOf(prefix: string, number: number): string {
  return `${prefix}.${number >> 8}.${number & 255}`
}
