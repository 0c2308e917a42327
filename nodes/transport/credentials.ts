import type { Instant } from "../../core/instant.ts"
import type { Role } from "../../core/model/node.ts"
import type { Peer } from "../protocol/peer.ts"

/** A node's certificate and key, and the roots that it trusts, all PEM. */
export interface Credentials {
  /** The node's certificate, followed by a cross-signed one during a root rotation. */
  readonly certificate: string
  /** The node's private key (PKCS #8). */
  readonly key: string
  /** Trusted root certificates: one, or two during a root rotation. */
  readonly trust: string
}

/** The identity in a node's certificate. */
export interface Identity extends Peer {
  readonly id: string
  readonly role: Role
  readonly clusterId: string
  readonly notBefore: Instant
  readonly notAfter: Instant
}
