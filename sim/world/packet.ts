import type { Availability } from "../../core/model/node.ts"
import type { CertificateOutcome } from "../../nodes/node/platform.ts"
import type { Envelope } from "../../nodes/protocol/envelope.ts"
import type { Peer } from "../../nodes/protocol/peer.ts"

/** What passes between simulated hosts. */
export type Packet =
  /**
   * A message between nodes. `from` is what the sender's certificate says. A host that is not `to`, or no longer is,
   * drops it.
   */
  | { readonly kind: "envelope"; readonly from: Peer; readonly to: string; readonly envelope: Envelope }
  /** The receiver is refused as a clone, because another host with the same node ID has the link. */
  | { readonly kind: "clone-refused" }
  /** A node's links have closed, because it was a leader and has stopped, or because its daemon was killed. */
  | { readonly kind: "closed"; readonly nodeId: string }
  /** A host asks the manager that listens on `port` for a certificate. */
  | { readonly kind: "ask"; readonly number: number; readonly port: string; readonly ask: CertificateCall }
  | { readonly kind: "answer"; readonly number: number; readonly outcome: CertificateOutcome }

export type CertificateCall =
  | { readonly type: "join"; readonly token: string; readonly availability: Availability; readonly joinId: string }
  | {
      readonly type: "renew"
      readonly nodeId: string
      readonly clusterId: string
      readonly lostMember: number | undefined
    }

/** The name by which message faults select a packet, or undefined if they leave it alone. */
export function messageType(packet: Packet): string | undefined {
  if (packet.kind !== "envelope") return packet.kind === "ask" ? "request" : undefined
  const { envelope } = packet
  if (envelope.kind === "raft") return envelope.message.type
  return envelope.kind === "forward" ? "request" : undefined
}
