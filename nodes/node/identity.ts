import type { Instant } from "../../core/instant.ts"
import type { NodeDescription } from "../../core/model/node.ts"
import type { Admission } from "../manager/controlapi/admission.ts"
import type { BootstrapOptions } from "../manager/initial-members.ts"

/** A certificate as a platform keeps it. */
export interface Certificate {
  /** What `docker node inspect` shows of it. */
  readonly tls: NonNullable<NodeDescription["TLSInfo"]>
  /** The digest of the root certificate that signed it (RootCa.Digest). */
  readonly digest: string
  /** The certificate was issued during a root rotation, so the node also trusts another root. */
  readonly transitional?: true
  readonly issuedAt: Instant
  readonly expiresAt: Instant
  /** Keys and certificates in the platform's own format. */
  readonly material: string
}

/** A host's membership in a swarm: what it stores beside its manager's database. */
export interface Identity extends Admission {
  readonly certificate: Certificate
  /** "ip:port" where other nodes reach this one's manager, if it has or gets one. */
  readonly advertiseAddr: string
  /** `advertiseAddr` without the port. */
  readonly addr: string
  /** The IP address at which other hosts reach its containers, if it differs from `addr`. */
  readonly dataPathAddr?: string
  /**
   * The address for its containers, if the host did not have that address when it joined, because a router translates
   * it.
   */
  readonly natAddr?: string
  /** Where its manager listens: "ip:port". */
  readonly listenAddr: string
  /** The interface on which the advertised address was seen. An address behind NAT is never seen, and never replaced. */
  readonly seenOn?: { readonly device: string; readonly addr: string }
  /** The contents of a new swarm, stored by its first managers until they are in the log. */
  readonly founding?: BootstrapOptions
  /** The index of the entry with which `--force-new-cluster` made this manager the only one. */
  readonly recoveredAt?: number
  /** The Raft ID that has stored data on this disk. If the disk is then found empty, the member's votes are lost. */
  readonly storedAs?: number
  /** The Raft ID whose data is lost: the node asks for another one. */
  readonly lostMember?: number
  /**
   * Whether this worker was a manager. If so, it keeps listening and redirects agents that were offline and still take
   * it for a manager.
   */
  readonly wasManager?: true
}

export type OwnAddresses = Pick<Identity, "addr" | "advertiseAddr" | "listenAddr" | "seenOn">
