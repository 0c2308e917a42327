import * as Effect from "effect/Effect"
import { apiError } from "../../../core/errors.ts"
import type { Identity } from "../../node/identity.ts"
import type { JoinError } from "../../transport/join/exchange.ts"
import { type JoinResult, join, renew } from "../../transport/join/join.ts"
import type { Log } from "../logging/log.ts"
import type { CertificateClient, CertificateReply } from "./certificate-authority.ts"

/** Requests certificates from managers over their node port. */
export const certificateClient = (log: Log): CertificateClient => ({
  join: ({ remote, ...wanted }) => answered(log, join({ addresses: [remote], ...wanted })),
  renew: ({ managers, nodeId, lostMember }: Identity, credentials) => {
    // Ask the others first, because this node may no longer be a manager.
    const inOrder = [...managers].sort((a, b) => Number(a.nodeId === nodeId) - Number(b.nodeId === nodeId))
    return answered(log, renew({ addresses: inOrder.map(({ addr }) => addr), credentials, lostMember }))
  },
})

const answered = (log: Log, asking: Effect.Effect<JoinResult, JoinError>): Effect.Effect<CertificateReply> =>
  Effect.match(asking, {
    onSuccess: ({ identity, credentials, managers, raftId }): CertificateReply => ({
      type: "let in",
      credentials,
      admission: {
        nodeId: identity.id,
        role: identity.role,
        clusterId: identity.clusterId,
        managers,
        ...(raftId !== undefined && { raftId }),
      },
    }),
    onFailure: ({ reason, message, status }): CertificateReply => {
      if (reason === "unreachable") {
        log.warn("no manager issued a certificate", { reason: message })
        return { type: "unreached" }
      }
      return { type: "refused", error: apiError(status ?? 500, message) }
    },
  })
