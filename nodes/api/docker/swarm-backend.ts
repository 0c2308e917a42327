import * as Effect from "effect/Effect"
import type { Answer, ApiError } from "../../../core/errors.ts"
import type { ClusterStore } from "../../../core/store/store.ts"
import type { SwarmUpdate } from "../../manager/controlapi/request.ts"
import type { Restored, RestoreRequest } from "../../node/backup/restore.ts"
import type { InitRequest, JoinRequest } from "../../node/requests.ts"
import type { SwarmNode } from "../../node/swarm-node.ts"
import { fromAnswer } from "../http/route.ts"

/** The operations on a host's swarm membership, with the responses of the Engine API. */
export interface SwarmBackend {
  /** Creates a swarm, and returns this node's ID. */
  readonly init: (request: InitRequest) => Effect.Effect<string, ApiError>
  readonly join: (request: JoinRequest) => Effect.Effect<null, ApiError>
  readonly leave: (force: boolean) => Effect.Effect<null, ApiError>
  readonly unlock: (key: string) => Effect.Effect<null, ApiError>
  readonly update: (update: SwarmUpdate) => Effect.Effect<unknown, ApiError>
  /** The store of the host's manager, for a backup. This and `restore` are absent where there is no node. */
  readonly store?: () => ClusterStore | undefined
  readonly restore?: (request: RestoreRequest, backup: Uint8Array) => Effect.Effect<Restored, ApiError>
}

/**
 * Forwards the operations to the host's node. `failed` gets exceptions, such as a damaged database found while
 * unlocking, because they affect the whole node and not only this request.
 */
export const swarmBackend = (
  node: Effect.Effect<SwarmNode, ApiError>,
  failed: (error: unknown) => void,
): SwarmBackend & Required<Pick<SwarmBackend, "restore">> => {
  const ask = <A>(
    question: (node: SwarmNode, reply: (answer: Answer<A>) => void) => void,
  ): Effect.Effect<A, ApiError> =>
    Effect.flatMap(node, (found) =>
      Effect.callback<A, ApiError>((resume) => {
        try {
          question(found, (answer) => resume(fromAnswer(answer)))
        } catch (error) {
          failed(error)
          resume(Effect.die(error))
        }
      }),
    )
  return {
    init: (request) => ask((found, reply) => found.init(request, reply)),
    join: (request) => ask((found, reply) => found.join(request, reply)),
    leave: (force) => ask((found, reply) => found.leave(force, reply)),
    unlock: (key) => ask((found, reply) => found.unlock(key, reply)),
    update: (update) => ask((found, reply) => found.update(update, reply)),
    restore: (request, backup) => ask((found, reply) => found.restore(request, backup, reply)),
  }
}
