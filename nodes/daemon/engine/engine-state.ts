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
  /** The API level that is offered: the lower of the engine's and the highest that is known here. */
  readonly apiVersion: string
  /** "2": it builds with BuildKit unless told otherwise. Undefined: it does not say. */
  readonly builderVersion: string | undefined
  readonly networks: ReadonlyArray<LocalNetwork>
}

/** How long the engine may take to say how it is. */
const timeout_ms = 1_000
/** How long it may take with what it is asked, as long as nothing speaks against it. */
const upTimeout_ms = 20_000

/** The engine behind the daemon, with its last known version and networks. */
export class EngineState {
  readonly address: UnixAddress
  /** Why it does not answer, where this node's agent has found that out; undefined while it does. */
  error: string | undefined
  info: EngineInfo = { version: "", apiVersion, builderVersion: undefined, networks: [] }

  constructor(address: UnixAddress) {
    this.address = address
  }

  get #timeout_ms(): number {
    return this.error === undefined ? upTimeout_ms : timeout_ms
  }

  /** What the engine says, or `without(why)` where it cannot be reached or says nothing for long. */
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

  /** Whether the engine answers; what it says in passing is remembered. */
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

  /** Looks at the engine's own networks: services may name them, and must not name others. */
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

/** What stands for a network of the swarm has that one's name, and is not what services must not name. */
const isOwn = (network: object): boolean => isLocal(objectAt(network))

const local = (network: object): LocalNetwork => {
  const { Name, Id, Driver }: Json = objectAt(network)
  return { Name: String(Name), Id: String(Id), Driver: String(Driver), Scope: "local" }
}
