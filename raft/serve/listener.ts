import { once } from "node:events"
import { createServer, type IncomingMessage, type RequestListener, STATUS_CODES } from "node:http"
import { createServer as createTlsServer } from "node:https"
import type { Socket } from "node:net"
import { type WebSocket, WebSocketServer } from "ws"
import { parseRequest, type Question, type Reply } from "../machine/protocol.ts"
import type { MemberId } from "../types.ts"
import { clientPath, memberPath, provesSecret } from "./addresses.ts"
import { closeWhenSilent, message_bytes_max } from "./link.ts"

export interface ListenerOptions {
  readonly id: MemberId
  readonly peers: ReadonlyArray<MemberId>
  readonly host: string
  readonly port: number
  readonly secret: string | undefined
  readonly clientSecret: string | undefined
  readonly tls: { readonly cert: string | Uint8Array; readonly key: string | Uint8Array } | undefined
  receive(from: MemberId, frame: Uint8Array): void
  request(question: Question, respond: (reply: Reply) => void): void
}

/** Accepts members and clients on one port. Resolves to a function that closes the port and all connections. */
export async function listen(options: ListenerOptions): Promise<() => Promise<void>> {
  const { id, peers, tls } = options
  const notHttp: RequestListener = (_, response) => response.writeHead(426).end("This port takes only WebSockets.\n")
  const server = tls
    ? createTlsServer({ cert: Buffer.from(tls.cert), key: Buffer.from(tls.key) }, notHttp)
    : createServer(notHttp)
  const upgrader = new WebSocketServer({ noServer: true, clientTracking: false, maxPayload: message_bytes_max })
  const connections = new Set<Socket>()
  server.on("connection", (connection: Socket) => {
    connections.add(connection)
    connection.on("close", () => connections.delete(connection))
  })
  server.on("upgrade", (request, connection, head) => {
    connection.on("error", () => connection.destroy())
    const from = peers.find((peer) => request.url === memberPath(id, peer))
    const status = refusal(request, from, options)
    if (status !== undefined) {
      connection.end(`HTTP/1.1 ${status} ${STATUS_CODES[status]}\r\nConnection: close\r\n\r\n`, () =>
        connection.destroy(),
      )
      return
    }
    upgrader.handleUpgrade(request, connection, head, (socket) => {
      socket.on("error", () => socket.terminate())
      closeWhenSilent(socket)
      if (from === undefined) serveClient(socket, options)
      else socket.on("message", (frame: Buffer) => options.receive(from, frame))
    })
  })
  await once(server.listen(options.port, options.host), "listening")
  return () =>
    new Promise((resolve) => {
      server.close(() => resolve())
      for (const connection of connections) connection.destroy()
    })
}

function refusal(request: IncomingMessage, from: MemberId | undefined, options: ListenerOptions): number | undefined {
  // Refuse browsers, because any web page can open a WebSocket to loopback. Only browsers send the Origin header.
  if (request.headers.origin !== undefined) return 403
  const { secret, clientSecret } = options
  const proves = (one: string | undefined): boolean =>
    one !== undefined && provesSecret(request.headers.authorization, one)
  const isClient = request.url === clientPath(options.id)
  if (secret !== undefined && !proves(secret) && !(from === undefined && proves(clientSecret))) return 401
  return isClient || from !== undefined ? undefined : 404
}

function serveClient(socket: WebSocket, options: ListenerOptions): void {
  socket.on("message", (data) => {
    const request = parseRequest(String(data))
    if (request === undefined) socket.close(1007, "not a request")
    else options.request(request, (reply) => socket.send(JSON.stringify({ ...reply, id: request.id })))
  })
}
