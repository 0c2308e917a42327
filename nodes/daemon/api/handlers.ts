import type { IncomingMessage, ServerResponse } from "node:http"
import type { Duplex } from "node:stream"
import { apiError } from "../../../core/errors.ts"
import type { HostFolders } from "../../api/backend.ts"
import { isTaskExec } from "../../api/drydock/task-exec.ts"
import { accessError } from "../../api/guards/access.ts"
import { anonymousClientError } from "../../api/guards/host-folders-guard.ts"
import { closeWhenAbandoned } from "../../api/http/connections.ts"
import { plainTarget } from "../../api/http/plain-target.ts"
import { splitVersion } from "../../api/http/protocol-version.ts"
import type { Route } from "../../api/http/route.ts"
import type { UnixAddress } from "../../engine/client/client.ts"
import type { AttachedClients } from "./proxy/attached-clients.ts"
import { download, isDownload } from "./proxy/download.ts"
import { forward } from "./proxy/forward.ts"
import { type Change, forwardChanged } from "./proxy/forward-json.ts"
import { guarded } from "./proxy/guard.ts"
import { hijack, upgrade } from "./proxy/hijack.ts"
import { writeError, writeRawError } from "./proxy/write-error.ts"

export type RequestListener = (request: IncomingMessage, response: ServerResponse) => void

export type TaskExecHandler = (request: IncomingMessage, socket: Duplex, head: Buffer) => void

export interface ApiHandlerOptions {
  readonly engine: UnixAddress
  /**
   * Handles the requests that the daemon serves itself: the cluster's objects, and what the engine and the cluster have
   * in common.
   */
  readonly own: RequestListener
  /** The routes of `own`. No path with the same first segment as one of them goes to the engine. */
  readonly routes: ReadonlyArray<Pick<Route, "path">>
  /** Whether `own` handles a request that is outside its routes' paths, such as a list of containers. */
  readonly isMerged?: (method: string, url: string) => boolean
  /** Further names by which clients may call this server in their Host header. */
  readonly hosts: ReadonlyArray<string>
  /** The host folders of a simulated engine, which not every client that reaches a port may use. */
  readonly hostFolders?: HostFolders | undefined
  /** Which requests are changed on their way to the engine, and how. */
  readonly changed?: { readonly when: (method: string, url: string) => boolean; readonly change: Change }
  readonly attached?: AttachedClients
  /** Takes the connections of `drydock exec` in a task. */
  readonly taskExec?: TaskExecHandler | undefined
  /** Called when a request has ended. The status is 101 for an upgrade, and 0 if the connection was cut off. */
  readonly answered?: (request: IncomingMessage, status: number, ms: number) => void
}

/**
 * Options of one listener. `anyHost`: its clients are authenticated already (by file permissions or a client
 * certificate), so their Host header is not checked.
 */
export interface Trust {
  readonly anyHost: boolean
  /**
   * Whether the listener's clients are tasks. Their Origin header is accepted unless it is cross-site, because a
   * dashboard in a task forwards the headers of its own page.
   */
  readonly isForTasks: boolean
}

/** Callbacks for Node's HTTP server, one for each of its events. */
export interface ApiHandlers {
  readonly request: (trust: Trust) => RequestListener
  readonly checkContinue: (trust: Trust) => RequestListener
  /** Whether to accept the request's Upgrade header. Otherwise the header is ignored. */
  readonly upgrades: (request: IncomingMessage) => boolean
  readonly upgrade: (trust: Trust) => (request: IncomingMessage, socket: Duplex, head: Buffer) => void
}

/** The whole Engine API. The daemon answers what concerns the swarm; everything else is proxied to the engine. */
export function makeApiHandlers(options: ApiHandlerOptions): ApiHandlers {
  const { engine, own, isMerged } = options
  const isOwn = ownUrls(options.routes)
  const refused = (request: IncomingMessage, trust: Trust) => {
    if (trust.anyHost) request.headers.host = "localhost"
    const isCrossSite = /cross-site/i.test(String(request.headers["sec-fetch-site"]))
    // Only the parsed Origin is deleted. The engine still gets the raw header, which its WebSockets need.
    if (trust.isForTasks && !isCrossSite) delete request.headers.origin
    const { hostFolders } = options
    return (
      accessError({ host: request.headers.host, origin: request.headers.origin }, options.hosts) ??
      (hostFolders && !trust.anyHost ? anonymousClientError(request, hostFolders) : undefined)
    )
  }
  const reportWhenAnswered = (request: IncomingMessage, response: ServerResponse) => {
    const { answered } = options
    if (!answered) return
    const started = performance.now()
    const { socket } = request
    const written = socket.bytesWritten
    response.on("close", () => {
      // Downloads bypass `response` and are written to the socket, so `headersSent` stays false for them.
      const status = response.headersSent || socket.bytesWritten > written ? response.statusCode : 0
      answered(request, status, performance.now() - started)
    })
  }
  const request =
    (trust: Trust): RequestListener =>
    (incoming, response) => {
      reportWhenAnswered(incoming, response)
      const url = plainTarget(incoming.url ?? "/")
      incoming.url = url ?? "/"
      const error = url === undefined ? badEscape : refused(incoming, trust)
      if (error) writeError(response, error)
      else if (isOwn(incoming.url) || isMerged?.(incoming.method ?? "", incoming.url)) own(incoming, response)
      else guarded(incoming.socket, () => pass(incoming, response))
    }
  const pass = (incoming: IncomingMessage, response: ServerResponse) => {
    if (isHijack(incoming)) options.attached?.add(pathOf(incoming.url ?? "/"), incoming.socket)
    if (options.changed?.when(incoming.method ?? "", incoming.url ?? "/"))
      forwardChanged(engine, incoming, response, options.changed.change)
    else if (isHijack(incoming)) hijack(engine, incoming, response)
    // A response has no socket while an earlier one on its connection is still being sent.
    else if (response.socket && isDownload(incoming, pathOf(incoming.url ?? "/")))
      download(engine, incoming, response, response.socket)
    else forward(engine, incoming, response)
  }
  return {
    request,
    checkContinue: (trust) => (incoming, response) => {
      // For a request that is proxied unchanged, the engine decides when to ask for the body.
      const { method = "" } = incoming
      const url = plainTarget(incoming.url ?? "/") ?? "/"
      if (isOwn(url) || options.changed?.when(method, url)) response.writeContinue()
      request(trust)(incoming, response)
    },
    upgrades: (incoming) =>
      upgraded.test(pathOf(plainTarget(incoming.url ?? "/") ?? "/")) ||
      (options.taskExec !== undefined && isTaskExec(incoming)),
    upgrade: (trust) => (incoming, socket, head) => {
      incoming.url = plainTarget(incoming.url ?? "/") ?? "/"
      const error = refused(incoming, trust)
      if (error) writeRawError(socket, error)
      else {
        options.answered?.(incoming, 101, 0)
        closeWhenAbandoned(socket)
        options.attached?.add(pathOf(incoming.url), socket)
        guarded(socket, () =>
          isTaskExec(incoming) ? options.taskExec?.(incoming, socket, head) : upgrade(engine, incoming, socket, head),
        )
      }
    },
  }
}

/**
 * Whether a path goes to the engine although it is under one of the daemon's routes: image look-ups, because the engine
 * has the passwords, and connecting to and disconnecting from networks.
 */
const isEngines = (path: string): boolean =>
  path.startsWith("/distribution/") || (path.startsWith("/networks/") && !/^\/networks\/[^/]+$/.test(path))

/** Returns a test for whether the daemon serves a URL itself, judged by the first segment of the routes' paths. */
function ownUrls(routes: ApiHandlerOptions["routes"]): (url: string) => boolean {
  const segment = (path: string) => path.split("/", 2)[1] ?? ""
  const own = new Set(routes.map(({ path }) => segment(path)))
  return (url) => {
    const path = pathOf(url)
    return own.has(segment(path)) && !isEngines(path)
  }
}

const badEscape = apiError(400, "invalid URL escape")

const pathOf = (url: string): string => splitVersion(url).url.split("?", 1)[0] ?? "/"

/** The paths on which the engine accepts an upgrade: terminals and build sessions. */
const upgraded = /^\/(containers\/[^/]+\/attach(\/ws)?|exec\/[^/]+\/start|session|grpc)$/

const hijacked = /^\/(containers\/[^/]+\/attach|exec\/[^/]+\/start)$/

/**
 * Whether a request takes over its connection. A body of unknown length may be what the client types, so such a request
 * is forwarded as a stream instead.
 */
function isHijack(request: IncomingMessage): boolean {
  if (request.method !== "POST" || request.headers["transfer-encoding"] !== undefined) return false
  return hijacked.test(pathOf(request.url ?? "/"))
}
