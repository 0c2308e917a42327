import * as Effect from "effect/Effect"
import * as Predicate from "effect/Predicate"
import { type ApiError, apiError } from "../../../core/errors.ts"
import { fromAnswer } from "../../api/http/route.ts"
import type { Admission } from "../../manager/controlapi/admission.ts"
import type { ControlRequest } from "../../manager/controlapi/request.ts"
import type { SwarmNode } from "../../node/swarm-node.ts"
import { externalSigner } from "../../transport/ca/external-ca.ts"
import type { RootCA } from "../../transport/ca/root-ca.ts"
import type { AdmissionDecider } from "../../transport/server/admission.ts"
import { wireRoot } from "./certificate-authority.ts"
import { credentialsOf } from "./credentials.ts"

/**
 * Decides on requests to join or to renew a certificate. The leader admits the node, and this manager supplies the root
 * to sign with.
 */
export const admitThrough =
  (node: () => SwarmNode): AdmissionDecider =>
  (wanted) =>
    Effect.gen(function* () {
      const request: ControlRequest =
        wanted.type === "join"
          ? {
              op: "node.admit",
              secret: wanted.secret,
              availability: wanted.availability ?? "active",
              ...(wanted.joinId !== undefined && { joinId: wanted.joinId }),
            }
          : { op: "node.renew", nodeId: wanted.peer.id, lostMember: wanted.lostMember }
      const { nodeId, role, clusterId, raftId, managers } = yield* admission(yield* ask(node(), request))
      const authority = node().authority()
      if (!authority) return yield* Effect.fail(apiError(503, "this node has no certificate authority (yet)"))
      return {
        nodeId,
        role,
        clusterId,
        managers,
        root: { ...wireRoot(authority.root, authority.previous), ...elsewhere(node()) },
        expiry_ms: authority.expiry / 1e6,
        ...(raftId !== undefined && { raftId }),
      }
    })

/** The external signer that signs instead of this node, if the swarm's settings name one for the current root. */
function elsewhere(node: SwarmNode): Pick<RootCA, "externalSigner"> {
  const { externalUrls: urls = [], root } = node.authority() ?? {}
  const material = node.identity && credentialsOf(node.identity)
  if (urls.length === 0 || !material || !root) return {}
  return { externalSigner: externalSigner(urls, { ...material, trust: root.CACert }) }
}

export const ask = (
  node: SwarmNode,
  request: ControlRequest,
  { streams = false } = {},
): Effect.Effect<unknown, ApiError> =>
  Effect.callback((resume) => {
    node.control.request(request, (answer) => resume(fromAnswer(answer)), { streams })
  })

/** Checks that the response to a join or a renewal is an Admission. The cluster's responses are untyped. */
const admission = (answer: unknown): Effect.Effect<Admission, ApiError> =>
  isAdmission(answer) ? Effect.succeed(answer) : Effect.fail(apiError(500, "no admission"))

const isAdmission = (answer: unknown): answer is Admission =>
  Predicate.isObject(answer) && "nodeId" in answer && "role" in answer && "managers" in answer
