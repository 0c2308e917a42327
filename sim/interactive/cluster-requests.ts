import * as Effect from "effect/Effect"
import type * as Stream from "effect/Stream"
import { type Answer, type ApiError, apiError } from "../../core/errors.ts"
import type { Millis } from "../../core/instant.ts"
import type { Uploads } from "../../nodes/api/backend.ts"
import { logStream } from "../../nodes/api/docker/log-stream.ts"
import type { SwarmBackend } from "../../nodes/api/docker/swarm-backend.ts"
import { fromAnswer } from "../../nodes/api/http/route.ts"
import type { ControlRequest } from "../../nodes/manager/controlapi/request.ts"
import type { LogLines } from "../../nodes/manager/log-broker/chunk.ts"
import type { Restored } from "../../nodes/node/backup/restore.ts"
import type { LogOptions, LogSelector } from "../../nodes/protocol/log-broker.ts"
import type { EngineRequest } from "../docker/engine/engine-request.ts"
import type { LiveSession } from "../session/live-session.ts"
import type { Host } from "../world/host.ts"
import type { Input } from "../world/input.ts"

/**
 * How long the response to a start is delayed. A real engine responds when the program has run for a moment, and
 * clients expect its first lines to be in the log.
 */
const afterStart_ms = 20

/** The longest grace period of a stop: about thirty years. */
const longestGrace_ms = 1e12

/** The part of a session that receives the inputs made from requests. */
export type RequestSession = Pick<LiveSession, "apply" | "newReader" | "recordMoment">

/** Turns the requests of API clients into inputs of a simulated cluster. A subclass decides how time passes. */
export abstract class ClusterRequests {
  abstract readonly session: RequestSession

  /** Brings the clock up to date for a request. */
  abstract readonly catchUp: Effect.Effect<void>

  /** Calls back after the current event, since inputs are only applied between events, where a replay can repeat them. */
  abstract defer(act: () => void): void

  /** Waits for this much virtual time. */
  protected abstract pass(span: Millis): Effect.Effect<void>

  /** Sends a request to a host's manager, as a client of its API does. */
  request(host: Host, request: ControlRequest): Effect.Effect<unknown, ApiError> {
    return this.#ask(host, { type: "request", host: host.name, request })
  }

  /** The backend of `docker swarm init`, `join`, `leave`, `unlock` and `update` on a host. */
  swarm(host: Host): SwarmBackend {
    const { name } = host
    return {
      init: (request) => Effect.map(this.#ask(host, { type: "init", host: name, request }), String),
      join: (request) => Effect.as(this.#ask(host, { type: "join", host: name, request }), null),
      leave: (force) => Effect.as(this.#ask(host, { type: "leave", host: name, force }), null),
      unlock: (key) => Effect.as(this.#ask(host, { type: "unlock", host: name, key }), null),
      update: (update) => this.#ask(host, { type: "update", host: name, update }),
      store: () => host.node?.manager?.store,
      restore: (request, bytes) => {
        const backup = Buffer.from(bytes).toString("base64")
        // The answers to inputs are untyped, since they are usually only passed on.
        return this.#ask(host, { type: "restore", host: name, request, backup }) as Effect.Effect<Restored, ApiError>
      },
    }
  }

  uploads(host: Host): Uploads {
    return {
      status: (query) => this.#ask(host, { type: "upload-status", host: host.name, query }),
      get: (image, hash) => this.#ask(host, { type: "download", host: host.name, image, hash }),
      put: (image, hash, packed) =>
        this.#ask(host, { type: "upload", host: host.name, image, hash, data: Buffer.from(packed).toString("base64") }),
    }
  }

  /** Operates a host's engine, as `docker` on that host does. */
  engineRequest(host: Host, request: EngineRequest): Effect.Effect<Answer<unknown>> {
    // JSON has no Infinity.
    const finite =
      request.op === "stop" ? { ...request, grace_ms: Math.min(request.grace_ms, longestGrace_ms) } : request
    const answer = this.#ask(host, { type: "engine", host: host.name, request: finite })
    return Effect.result(request.op === "start" ? Effect.tap(answer, () => this.pass(afterStart_ms)) : answer)
  }

  /** Streams logs to a client of a host's API, no faster than the client reads. */
  logs(host: Host, selector: LogSelector, options: LogOptions): Stream.Stream<LogLines, ApiError> {
    const { session } = this
    return logStream((tell) =>
      Effect.andThen(this.catchUp, () => {
        if (!host.running) return Effect.fail(apiError(503, `${host.name} is down`))
        return Effect.sync(() => {
          const reader = session.newReader()
          const chunk = this.#deferred(tell)
          session.apply({ type: "logs", host: host.name, reader, selector, options }, { chunk })
          return {
            taken: (ticket: string) => void session.apply({ type: "logs-taken", reader, ticket }),
            stop: () => void session.apply({ type: "logs-stop", reader }),
          }
        })
      }),
    )
  }

  #ask(host: Host, input: Input): Effect.Effect<unknown, ApiError> {
    return Effect.andThen(
      this.catchUp,
      Effect.callback<unknown, ApiError>((resume) => {
        if (!host.running) return resume(Effect.fail(apiError(503, `${host.name} is down`)))
        const answer = this.#deferred((given: Answer<unknown>) => {
          if (this.session.recordMoment()) resume(fromAnswer(given))
        })
        this.session.apply(input, { answer })
      }),
    )
  }

  #deferred<A>(act: (value: A) => void): (value: A) => void {
    return (value) => this.defer(() => act(value))
  }
}
