import * as Effect from "effect/Effect"
import * as Predicate from "effect/Predicate"
import type { ApiError } from "../../../core/errors.ts"
import type { LocalNetwork } from "../../api/backend.ts"
import { type Json, objectAt } from "../../api/http/json.ts"
import { apiVersion, highestApiVersion, lowerVersion } from "../../api/http/protocol-version.ts"
import type { ApiRequest, UnixAddress } from "../../engine/client/client.ts"
import { isLocal } from "../api/merged/networks.ts"
import { callEngine, engineResponse, engineUnreachable } from "./engine-client.ts"

/** What is cached about the engine, for responses that must not wait for it. */
export interface EngineInfo {
  readonly version: string
  /** The API version that the daemon offers: the lower of the engine's and the highest that Drydock supports. */
  readonly apiVersion: string
  /** "2" if the engine builds with BuildKit by default. Undefined if it does not report that. */
  readonly builderVersion: string | undefined
  readonly networks: ReadonlyArray<LocalNetwork>
}

/** How long the engine may take to respond to a ping. */
const timeout_ms = 1_000
/** How long the engine may take for a request, unless it is known to be down. */
const upTimeout_ms = 20_000

/** The engine behind the daemon, with its last known version and networks. */
export class EngineState {
  readonly address: UnixAddress
  /** Why the engine does not respond, if this node's agent has found that out. Undefined while it responds. */
  error: string | undefined
  info: EngineInfo = { version: "", apiVersion, builderVersion: undefined, networks: [] }

  constructor(address: UnixAddress) {
    this.address = address
  }

  get #timeout_ms(): number {
    return this.error === undefined ? upTimeout_ms : timeout_ms
  }

  /**
   * Sends a request to the engine. Falls back on `without` if the engine cannot be reached or does not respond in time.
   */
  ask<A>(
    request: ApiRequest,
    answered: (body: unknown) => A,
    without: (error: ApiError) => Effect.Effect<A, ApiError>,
  ): Effect.Effect<A, ApiError> {
    return callEngine(this.address, request).pipe(
      Effect.timeoutOrElse({
        duration: this.#timeout_ms,
        orElse: () => Effect.fail(engineUnreachable(this.address, new Error("no response"))),
      }),
      Effect.matchEffect({
        onFailure: (error) => (error.status === 503 ? without(error) : Effect.fail(error)),
        onSuccess: (body) => Effect.succeed(answered(body)),
      }),
    )
  }

  /** Pings the engine, and returns whether it responds. The versions in its response are remembered. */
  readonly refresh: Effect.Effect<boolean> = Effect.suspend(() =>
    engineResponse(this.address, { path: "/_ping" }),
  ).pipe(
    Effect.timeout(timeout_ms),
    Effect.match({
      onFailure: () => false,
      onSuccess: ({ status, headers }) => {
        const level = headers["api-version"]
        const builder = headers["builder-version"]
        const version = /^Docker\/(\S+)/.exec(String(headers.server))?.[1]
        this.info = {
          ...this.info,
          version: version ?? this.info.version,
          apiVersion: lowerVersion(typeof level === "string" ? level : apiVersion, highestApiVersion),
          builderVersion: typeof builder === "string" ? builder : undefined,
        }
        return status === 200
      },
    }),
  )

  /** Refreshes the list of the engine's own networks. Services may name some of them, and must not name others. */
  readonly refreshNetworks: Effect.Effect<void> = Effect.suspend(() =>
    Effect.timeout(callEngine(this.address, { path: "/networks" }), this.#timeout_ms),
  ).pipe(
    Effect.match({
      onFailure: () => undefined,
      onSuccess: (found) => {
        this.info = {
          ...this.info,
          networks: Array.isArray(found) ? found.filter(Predicate.isObject).filter(isOwn).map(local) : [],
        }
      },
    }),
  )
}

/**
 * Whether a network is the engine's own. A bridge for a swarm network has that network's name, which services may use.
 */
const isOwn = (network: object): boolean => isLocal(objectAt(network))

const local = (network: object): LocalNetwork => {
  const { Name, Id, Driver }: Json = objectAt(network)
  return { Name: String(Name), Id: String(Id), Driver: String(Driver), Scope: "local" }
}
