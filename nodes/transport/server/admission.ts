import type * as Effect from "effect/Effect"
import type { ApiError } from "../../../core/errors.ts"
import type { Millis } from "../../../core/instant.ts"
import type { Availability, Role } from "../../../core/model/node.ts"
import type { Peer } from "../../protocol/peer.ts"
import type { RootCA } from "../ca/root-ca.ts"

/** A certificate request, with its authorization. */
export type AdmissionRequest =
  /** Authorized by a join token's secret. `address`: the sender's, without port. */
  | {
      readonly type: "join"
      readonly secret: string
      readonly availability?: Availability
      /** Identifies the attempt to join, so that a repeated request gives the same node. */
      readonly joinId?: string
      readonly address: string
    }
  /** Authorized by the present certificate. */
  | { readonly type: "renew"; readonly peer: Peer; readonly lostMember?: number }

/** An admitted node, with the contents of its certificate. */
export interface Admission {
  readonly nodeId: string
  readonly role: Role
  readonly clusterId: string
  /** The ID of the node's Raft member. Only managers have one. */
  readonly raftId?: number
  readonly root: RootCA
  /** Validity of the certificate. */
  readonly expiry_ms: Millis
  readonly managers: ReadonlyArray<Remote>
}

/** A manager's ID and address ("ip:port"). */
export interface Remote {
  readonly nodeId: string
  readonly addr: string
}

/** The cluster's decision about a request. Interrupted on timeout. */
export type AdmissionDecider = (request: AdmissionRequest) => Effect.Effect<Admission, ApiError>
