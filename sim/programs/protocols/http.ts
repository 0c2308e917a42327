import type { Instant } from "../../../core/instant.ts"
import type { Connection } from "../../docker/engine/networks/sandbox.ts"
import {
  formatRequest,
  formatResponse,
  isTlsHandshake,
  message_max,
  parseRequest,
  parseResponse,
} from "../../docker/http/message.ts"
import type { AppRequest, AppResponse } from "../../docker/http/request.ts"
import { respond, serverOf } from "../../docker/http/stream.ts"
import { callServer } from "../../docker/kernel/connect.ts"
import type { Process, Run } from "../../docker/kernel/process.ts"
import type { Listener, Socket } from "../../docker/kernel/socket.ts"
import { warn } from "../tools/refusal.ts"

/** How long a server waits for a client's request. */
const request_ms = 60_000

/** Reads until `parse` gives something. Undefined: the connection ended before, or the time. */
function* readMessage<A>(
  process: Process,
  socket: Socket,
  parse: (data: string, hasEnded: boolean) => A | undefined,
  until: Instant = Number.POSITIVE_INFINITY,
): Run<A | undefined> {
  for (let received = ""; received.length <= message_max; ) {
    const data = socket.take(message_max)
    if (data === undefined) {
      if (process.kernel.now >= until) break
      yield* process.poll([socket], until)
      continue
    }
    received += data
    const message = parse(received, data === "")
    if (message !== undefined || data === "") return message
    yield* process.step(received.length >> 10)
  }
  return undefined
}

export interface HttpResponse extends AppResponse {
  /** The connection, if the server goes on in another protocol. */
  readonly upgraded?: Socket
}

/** One request on an open connection. Undefined: the server closed it without a response, or `until` has come. */
export function* httpRequest(
  process: Process,
  connection: Connection,
  request: AppRequest,
  until?: Instant,
): Run<HttpResponse | undefined> {
  const server = serverOf(connection)
  if (server?.open === undefined) return yield* callServer(process, connection, () => respond(server, request), until)
  const socket = process.adopt(server.open())
  socket.send(formatRequest(request))
  const response = yield* readMessage(process, socket, (data, end) => parseResponse(data, request.method, end), until)
  if (response?.status === 101) return { ...response, upgraded: socket }
  process.close(socket)
  return response
}

/** Passes on what two sockets receive, until one of them ends. */
function* tunnel(process: Process, ends: readonly [Socket, Socket]): Run<void> {
  for (;;) {
    const taken = ends.map((end) => end.take(65_536))
    for (const [at, data] of taken.entries()) if (data) ends[1 - at]?.send(data)
    if (taken.includes("")) return
    yield* taken.some(Boolean) ? process.step(20) : process.poll(ends)
  }
}

/** `worker` is the process in which it waits. Undefined closes the connection without a response. */
export type HttpHandler = (request: AppRequest, worker: Process, remoteAddress: string) => Run<HttpResponse | undefined>

/** Serves each connection in a child process, until the process catches a signal. */
export function* serveHttp(process: Process, listener: Listener, handle: HttpHandler): Run<void> {
  while (process.pending.length === 0) {
    const socket = listener.accept()
    if (socket === undefined) yield* process.poll([listener])
    else if (!process.kernel.canFork) socket.close()
    else {
      const child = process.fork(function* (worker) {
        const parse = (data: string) => (isTlsHandshake(data) ? "TLS" : parseRequest(data))
        const request = yield* readMessage(worker, socket, parse, worker.kernel.now + request_ms)
        if (request === "TLS") {
          warn(worker, "TLS: connect with http://")
          socket.send(formatResponse({ status: 400, body: "TLS is not simulated\n" }, "GET"))
          return 0
        }
        const response = request && (yield* handle(request, worker, socket.remoteAddress))
        if (request && response) socket.send(formatResponse(response, request.method))
        if (response?.upgraded) yield* tunnel(worker, [socket, response.upgraded])
        return 0
      })
      child.adopt(socket)
      // Nobody waits for it.
      process.children.delete(child)
      yield* process.step(20)
    }
  }
}
