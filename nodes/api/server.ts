import { createServer, IncomingMessage, type RequestListener, type Server } from "node:http"
import type { Socket } from "node:net"
import * as NodeHttpServer from "@effect/platform-node/NodeHttpServer"
import * as Effect from "effect/Effect"
import type { ServeError } from "effect/http/HttpServerError"
import * as Option from "effect/Option"
import type * as Scope from "effect/Scope"
import type { ApiError } from "../../core/errors.ts"
import type { Instant } from "../../core/instant.ts"
import { accessError } from "./access.ts"
import { makeApp } from "./app.ts"
import { ClusterBackend, SimulationBackend } from "./backend.ts"
import { guestError } from "./host-folders-guard.ts"

export interface ApiOptions {
  /** 0 for any that is free. */
  readonly port: number
  /** Where to listen; loopback unless said otherwise. */
  readonly host?: string
  /** Further names by which clients may call this server in their Host header. */
  readonly hosts?: ReadonlyArray<string>
  /** False for what is to get no answer at all, the connection being cut: how a simulated host that is down answers. Default: true. */
  readonly answers?: (path: string) => boolean
  /** What the clock shows there, for the answers' Date; the wall clock unless said otherwise. */
  readonly now?: () => Instant
  /** Takes the connections that leave HTTP, as those of `docker attach`. Absent: there are none. */
  readonly serveUpgrades?: (server: Server, refused: (request: IncomingMessage) => ApiError | undefined) => void
}

/** Where an API server listens. */
export interface ApiAddress {
  readonly host: string
  readonly port: number
}

/**
 * Serves the Docker Engine API of one host until the scope ends: from then on connections are refused, and those that were open are cut,
 * as when the host stops. Any number of servers can run in one process, each with its own gateway.
 */
export const makeApi: (options: ApiOptions) => Effect.Effect<ApiAddress, ServeError, ClusterBackend | Scope.Scope> =
  Effect.fnUntraced(function* (options) {
    const gateway = yield* ClusterBackend
    const simulation = Option.getOrUndefined(yield* Effect.serviceOption(SimulationBackend))
    const node = createServer({ keepAliveTimeout: 60_000 })
    node.on("request", skipLengthCheck)
    const { answers, now } = options
    if (now) node.on("request", (_, response) => response.setHeader("Date", new Date(now()).toUTCString()))
    if (answers) node.on("request", (request) => answers(request.url ?? "/") || request.socket.destroy())
    const { hostFolders } = gateway
    const guest = (request: object) =>
      hostFolders && request instanceof IncomingMessage ? guestError(request, hostFolders) : undefined
    const host = options.host ?? "127.0.0.1"
    const server = yield* NodeHttpServer.make(() => node, { port: options.port, host })
    const hosts = options.hosts ?? []
    yield* server.serve(yield* makeApp({ gateway, simulation, hosts, refused: guest }))
    options.serveUpgrades?.(
      node,
      (request) => accessError({ host: request.headers.host, origin: request.headers.origin }, hosts) ?? guest(request),
    )
    const sockets = new Set<Socket>()
    node.on("connection", (socket: Socket) => {
      sockets.add(socket)
      socket.once("close", () => sockets.delete(socket))
    })
    // Last in, first out: without this the server would wait for its clients to finish, also those of `docker exec`, which speak no HTTP any more.
    yield* Effect.addFinalizer(() =>
      Effect.sync(() => {
        node.close()
        for (const socket of sockets) socket.destroy()
      }),
    )
    const bound = node.address()
    return { host, port: typeof bound === "object" && bound !== null ? bound.port : options.port }
  })

/**
 * Must listen before Effect's handler, which turns on Node's check of Content-Length. Early releases of Node 22 compare
 * the header's text with a number there, and so refuse every body.
 */
export const skipLengthCheck: RequestListener = (_, response) => {
  Object.defineProperty(response, "strictContentLength", { get: () => false, set: () => {} })
}
