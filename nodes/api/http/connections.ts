import type { IncomingMessage, Server, ServerResponse } from "node:http"
import type { Duplex } from "node:stream"
import { TLSSocket } from "node:tls"

type Upgrade = (request: IncomingMessage, socket: Duplex, head: Buffer) => void

/**
 * Handles a server's HTTP upgrade requests. Those that `taken` accepts go to `upgrade`. The others lose their upgrade
 * headers and are served normally, because some clients offer HTTP/2 with every request. If an earlier response on the
 * connection is still being written, it finishes first.
 */
export function onUpgrade(server: Server, taken: (request: IncomingMessage) => boolean, upgrade: Upgrade): void {
  const answers = new WeakMap<Duplex, ServerResponse>()
  const note = (request: IncomingMessage, response: ServerResponse) => answers.set(request.socket, response)
  server.prependListener("request", note)
  server.prependListener("checkContinue", note)
  server.removeAllListeners("upgrade")
  const dispatch: Upgrade = (request, socket, head) => {
    const destroy = () => socket.destroy()
    const go = () => {
      socket.off("error", destroy)
      if (socket.destroyed) return
      if (taken(request)) upgrade(request, socket, head)
      else {
        socket.unshift(Buffer.concat([Buffer.from(headWithoutUpgrade(request), "latin1"), head]))
        server.emit(socket instanceof TLSSocket ? "secureConnection" : "connection", socket)
      }
    }
    const before = answers.get(request.socket)
    socket.on("error", destroy)
    if (before && !before.closed) before.once("close", go)
    else go()
  }
  server.on("upgrade", (request: IncomingMessage, socket: Duplex, head: Buffer) => {
    if (request.complete && request.readableLength === 0) dispatch(request, socket, head)
    else readRawBody(request, socket, (body) => dispatch(request, socket, Buffer.concat([body, head])))
  })
}

const upgradeBody_max = 16 * 2 ** 20

/**
 * Reads the body of an upgrade request, and restores its wire format. Node 26 parses that body, while handlers expect
 * it unparsed, as earlier releases leave it.
 */
function readRawBody(request: IncomingMessage, socket: Duplex, done: (body: Buffer) => void): void {
  const chunks: Array<Buffer> = []
  let size = 0
  const destroy = () => socket.destroy()
  socket.on("error", destroy)
  request.on("error", destroy)
  request.on("data", (chunk: Buffer) => {
    size += chunk.length
    if (size > upgradeBody_max) destroy()
    else chunks.push(chunk)
  })
  request.on("end", () => {
    socket.off("error", destroy)
    if (request.headers["transfer-encoding"] !== undefined) {
      if (size > 0) chunks.unshift(Buffer.from(`${size.toString(16)}\r\n`))
      chunks.push(Buffer.from(size > 0 ? "\r\n0\r\n\r\n" : "0\r\n\r\n"))
    }
    done(Buffer.concat(chunks))
  })
}

const upgradeHeaders = new Set(["connection", "upgrade", "http2-settings"])

function headWithoutUpgrade({ method, url, rawHeaders }: IncomingMessage): string {
  const lines = [`${method} ${url} HTTP/1.1`]
  for (let i = 0; i + 1 < rawHeaders.length; i += 2) {
    const name = rawHeaders[i] ?? ""
    if (!upgradeHeaders.has(name.toLowerCase())) lines.push(`${name}: ${rawHeaders[i + 1]}`)
  }
  return `${lines.join("\r\n")}\r\n\r\n`
}

/**
 * The server options for TCP keep-alive. Without it, a client that vanishes while it follows a quiet stream would stay
 * for ever.
 */
export const tcpKeepAlive = { keepAlive: true, keepAliveInitialDelay: 30_000 } as const

const abandonedCheck_ms = 2_000

/**
 * Closes a hijacked connection once its client is gone. A client that only closes its stdin still wants the output, and
 * both look the same to a reader. An empty write sends nothing, but fails if the peer is gone.
 */
export function closeWhenAbandoned(client: Duplex): void {
  client.once("end", () => {
    const check = setInterval(() => {
      if (!client.writable) clearInterval(check)
      else if (client.writableLength === 0) client.write(new Uint8Array(0))
    }, abandonedCheck_ms)
    check.unref()
  })
}
