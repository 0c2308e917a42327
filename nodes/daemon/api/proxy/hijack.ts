import { request as ask, type IncomingMessage, type ServerResponse } from "node:http"
import type { Socket } from "node:net"
import type { Duplex } from "node:stream"
import { apiError } from "../../../../core/errors.ts"
import { closeWhenAbandoned } from "../../../api/http/connections.ts"
import { connect, connection, type UnixAddress } from "../../../engine/client/client.ts"
import { joinStreams } from "../../../transport/join-streams.ts"
import { engineUnreachable } from "../../engine/engine-client.ts"
import { endToEnd, headLines } from "./headers.ts"
import { readBody } from "./read-body.ts"
import { writeRawError } from "./write-error.ts"

/** The size limit of a body that comes with an upgrade. The body of an exec start is far shorter. */
const upgradeBodyBytes_max = 1024 * 1024

/**
 * Proxies `Connection: Upgrade`: attach, exec start and build sessions. If the engine answers 101, both connections are
 * joined; otherwise its response is passed on and the connection closed.
 */
export function upgrade(engine: UnixAddress, request: IncomingMessage, client: Duplex, head: Buffer): void {
  client.on("error", () => client.destroy())
  const length = bodyLength(request)
  if (length === undefined) {
    writeRawError(client, apiError(411, "an upgrade request needs a Content-Length of at most 1 MiB"))
    return
  }
  readExactly(client, head, length, (body, rest) => {
    const upstream = ask({
      ...connection(engine),
      method: request.method ?? "POST",
      path: request.url ?? "/",
      headers: endToEnd(request.rawHeaders, { Connection: "Upgrade", Upgrade: request.headers.upgrade }),
    })
    const destroyUpstream = () => upstream.destroy()
    client.on("close", destroyUpstream)
    upstream.on("upgrade", (answer, socket, first) => {
      client.off("close", destroyUpstream)
      client.write(`HTTP/1.1 ${answer.statusCode} ${answer.statusMessage}\r\n${headLines(answer.rawHeaders)}\r\n`)
      if (first.length > 0) client.write(first)
      if (rest.length > 0) socket.write(rest)
      joinStreams(client, socket)
    })
    upstream.on("response", (answer) => {
      const lines = headLines(answer.rawHeaders, ["connection", "transfer-encoding", "keep-alive"])
      client.write(`HTTP/1.1 ${answer.statusCode} ${answer.statusMessage}\r\n${lines}Connection: close\r\n\r\n`)
      answer.pipe(client)
      // The engine would keep this connection for a next request, which does not come.
      const { socket } = answer
      answer.on("end", () => socket.destroy())
    })
    upstream.on("error", (error) => {
      if (!client.writable) return
      writeRawError(client, engineUnreachable(engine, error))
    })
    upstream.end(body)
  })
}

/** The length of a request's body. Undefined if it is unknown or too large. */
function bodyLength(request: IncomingMessage): number | undefined {
  if (request.headers["transfer-encoding"] !== undefined) return undefined
  const length = Number(request.headers["content-length"] ?? 0)
  return Number.isSafeInteger(length) && length >= 0 && length <= upgradeBodyBytes_max ? length : undefined
}

/**
 * Reads `length` bytes from the connection, starting with `head`. `rest` is the surplus that arrived with them. The
 * connection is not flowing when `done` is called.
 */
function readExactly(socket: Duplex, head: Buffer, length: number, done: (body: Buffer, rest: Buffer) => void): void {
  const finish = (bytes: Buffer) => done(bytes.subarray(0, length), bytes.subarray(length))
  if (head.length >= length) {
    finish(head)
    return
  }
  let read = head
  const take = (chunk: Buffer) => {
    read = Buffer.concat([read, chunk])
    if (read.length < length) return
    socket.off("data", take)
    socket.off("end", destroySocket)
    socket.pause()
    finish(read)
  }
  const destroySocket = () => socket.destroy()
  socket.on("data", take)
  socket.on("end", destroySocket)
}

/**
 * Proxies attach and exec start without an upgrade header. The engine answers 200 and the connection is raw from then
 * on, in both directions, so HTTP is removed from the client's connection here too. Any other response has `Connection:
 * close`.
 */
export function hijack(engine: UnixAddress, request: IncomingMessage, response: ServerResponse): void {
  readBody(request, response, upgradeBodyBytes_max, (body) => {
    const client = takeOver(response)
    if (client) raw(engine, request, client, body)
  })
}

/** Takes the connection from the HTTP server: its parser gets no further data. */
function takeOver(response: ServerResponse): Socket | undefined {
  const { socket } = response
  if (!socket) return undefined
  response.detachSocket(socket)
  socket.removeAllListeners("data")
  socket.removeAllListeners("end")
  socket.setTimeout(0)
  closeWhenAbandoned(socket)
  return socket
}

function raw(engine: UnixAddress, request: IncomingMessage, client: Socket, body: Buffer): void {
  const upstream = connect(engine)
  client.on("error", () => upstream.destroy())
  let connected = false
  upstream.on("error", (error) => {
    if (!connected) writeRawError(client, engineUnreachable(engine, error))
  })
  upstream.on("connect", () => {
    connected = true
    const lines = headLines(request.rawHeaders, ["connection", "keep-alive", "transfer-encoding", "content-length"])
    upstream.write(
      `${request.method} ${request.url} HTTP/1.1\r\n${lines}Content-Length: ${body.length}\r\nConnection: close\r\n\r\n`,
    )
    upstream.write(body)
    joinStreams(client, upstream)
  })
}
