import type { Instant } from "../../core/instant.ts"
import type { NodeDescription } from "../../core/model/node.ts"
import type { Admission } from "../manager/controlapi/admission.ts"
import type { BootstrapOptions } from "../manager/initial-members.ts"

/** A certificate as a platform keeps it. */
export interface Certificate {
  /** What `docker node inspect` shows of the certificate. */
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
   * The data path address, if none of the host's interfaces had it when the host joined, because a router translates
   * it.
   */
  readonly natAddr?: string
  /** Where its manager listens: "ip:port". */
  readonly listenAddr: string
  /**
   * The interface on which the advertised address was seen. An address behind NAT is never seen, and never replaced.
   */
  readonly seenOn?: { readonly device: string; readonly addr: string }
  /** The contents of a new swarm, stored by its first managers until they are in the log. */
  readonly founding?: BootstrapOptions
  /** The index of the entry with which `--force-new-cluster` made this manager the only one. */
  readonly recoveredAt?: number
  /**
   * The ID of the Raft member that has stored data on this disk. If its storage is later found empty, its votes are
   * lost.
   */
  readonly storedAs?: number
  /** The ID of a Raft member whose data is lost. The node then asks the managers for another ID. */
  readonly lostMember?: number
  /**
   * Whether this worker was a manager. If so, it keeps listening and redirects agents that were offline and still take
   * it for a manager.
   */
  readonly wasManager?: true
}

export type OwnAddresses = Pick<Identity, "addr" | "advertiseAddr" | "listenAddr" | "seenOn">
