import * as Effect from "effect/Effect"
import type { HttpServerResponse } from "effect/http/HttpServerResponse"
import { type ApiError, apiError } from "../../core/errors.ts"
import type { Actor } from "../../core/model/history.ts"
import type { AnswerTo } from "../manager/controlapi/answers.ts"
import type { ListRequest } from "../manager/controlapi/lists.ts"
import type { ControlRequest } from "../manager/controlapi/request.ts"
import type { Gateway, LocalView } from "./backend.ts"
import { json } from "./http/reply.ts"
import type { Call } from "./http/route.ts"

/** Sends a request to the cluster. Errors: 503 if this host is not a manager, and the cluster's own errors. */
export const ask = <Request extends ControlRequest>(
  gateway: Gateway,
  request: Request,
): Effect.Effect<AnswerTo<Request>, ApiError> =>
  Effect.suspend(() => {
    const error = noManager(gateway.local())
    return error ? Effect.fail(error) : (gateway.request(request) as Effect.Effect<AnswerTo<Request>, ApiError>)
  })

/**
 * Requests a list from the cluster, and returns it as an HTTP response. Errors: 503 if this host is not a manager, and
 * the cluster's own errors.
 */
export const list = (gateway: Gateway, request: ListRequest): Effect.Effect<HttpServerResponse, ApiError> =>
  Effect.suspend(() => {
    const error = noManager(gateway.local())
    if (error) return Effect.fail(error)
    return gateway.list?.(request) ?? Effect.map(gateway.request(request), (items) => json(items))
  })

/** The sender of a request, for the history. */
export const actorOf = (gateway: Gateway, call: Call): Actor => ({ Via: gateway.local().hostname, ...call.client() })

/** The error for a host that is not a working manager (moby daemon/cluster/errors.go). */
export function noManager(local: LocalView): ApiError | undefined {
  if (local.swarm === "active" && local.manager) return undefined
  if (local.swarm === "locked") return apiError(503, locked)
  if (local.swarm === "inactive") return apiError(503, inactive)
  return apiError(503, local.manager ? preparing : worker)
}

const locked =
  'Swarm is encrypted and needs to be unlocked before it can be used. Please use "docker swarm unlock" to unlock it.'
const inactive =
  'This node is not a swarm manager. Use "docker swarm init" or "docker swarm join" to connect this node to swarm and try again.'
const worker =
  "This node is not a swarm manager. Worker nodes can't be used to view or modify cluster state. Please run this command on a manager node or promote the current node to a manager."
const preparing =
  "This node is not a swarm manager. Manager is being prepared or has trouble connecting to the cluster."
