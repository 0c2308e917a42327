// `net.Server` and `http.Server` in a node. Node still parses the arguments of `listen`, and closes the server.
import http from "node:http"
import net from "node:net"
import tls from "node:tls"
import { socketError } from "../../../async/errors.ts"
import { outside } from "../../../async/zone.ts"
import { type Call, wrapInNodes } from "../process.ts"
import { isOwnedByNode, warnOfRealSockets } from "../real-sockets.ts"
import { canBind, endpoint } from "./addresses.ts"
import { type ConnectionEnd, type Listener, tcpOf } from "./tcp.ts"

/** `net.Server` with the fields that Node's types omit. */
interface Server extends net.Server {
  readonly allowHalfOpen: boolean
  readonly pauseOnConnect: boolean
  readonly _unref: boolean
  _handle: object | null
  _connections: number
  _emitCloseIfDrained(): void
}

export const socketAdvice = "nodes can use plain TCP, UDP over IPv4, and HTTP/1"

function accept(server: Server, end: ConnectionEnd): void {
  if (server._connections >= (server.maxConnections ?? Number.POSITIVE_INFINITY)) {
    end.close()
    server.emit("drop", { remoteAddress: end.remote.address, remotePort: end.remote.port })
    return
  }

  const socket = new net.Socket({ allowHalfOpen: server.allowHalfOpen })
  server._connections++
  end.attach(socket, () => {
    server._connections--
    server._emitCloseIfDrained()
  })
  Object.assign(socket, { connecting: false, server })
  if (server.pauseOnConnect) socket.pause()
  server.emit("connection", socket)
}

/** Stops the wall-clock timer with which an HTTP server looks for slow requests. It keeps its list of connections. */
function stopRequestTimeouts(server: Server): void {
  const setUp = server.listeners("listening").find(({ name }) => name === "setupConnectionsTracking")
  if (setUp === undefined) return
  server.off("listening", setUp as () => void)
  outside(() => setUp.call(server))
  for (const key of Object.getOwnPropertySymbols(server)) {
    if (/connectionsCheckingInterval/i.test(String(key))) clearInterval(Reflect.get(server, key))
  }
}

function unsupported(server: Server, port: number): string | undefined {
  if (!isOwnedByNode(server)) return "a server that was created outside start"
  if (port < 0 || server._handle) return "listening on a Unix socket or a file descriptor"
  if ("updateSettings" in server) return "HTTP/2"
  return server instanceof tls.Server ? "TLS" : undefined
}

function listen({ node, self, original }: Call, host: string | null, asked: number | null): void {
  const server = self as Server
  const { world } = node
  if (world.hasRealSockets) {
    warnOfRealSockets()
    return void original()
  }
  const missing = unsupported(server, asked ?? -1)
  if (missing !== undefined) return void world.notSimulated(missing, socketAdvice)

  const { ports } = tcpOf(world)
  const address = host ?? "::"
  const port = asked || ports.drawFree(node.id)
  function fail(code: string): void {
    const error = Object.assign(socketError("listen", code, `${address}:${port}`), { address, port })
    process.nextTick(() => server.emit("error", error))
  }
  if (!canBind(node, address)) return void fail("EADDRNOTAVAIL")
  if (ports.at(node.id, address, port).length > 0) return void fail("EADDRINUSE")

  const listener: Listener = { node, address, port, accept: (end) => accept(server, end) }
  const release = node.keepAlive(() => !server._unref)
  ports.add(listener)
  server._handle = {
    getsockname: (out: object) => void Object.assign(out, endpoint(address, port)),
    ref() {},
    unref() {},
    close() {
      release()
      ports.bound.delete(listener)
    },
  }
  stopRequestTimeouts(server)
  process.nextTick(() => server.listening && server.emit("listening"))
}

/**
 * Writes the header `Date` from the node's clock. Node caches it for the whole process, with a timer on the wall clock.
 */
function storeHeader({ self, original }: Call): void {
  const response = self as http.ServerResponse & { _header: string }
  const { sendDate } = response
  response.sendDate = false
  try {
    original()
  } finally {
    response.sendDate = sendDate
  }
  if (!sendDate || /\r\ndate:/i.test(response._header)) return
  response._header = response._header.replace("\r\n", `\r\nDate: ${new Date().toUTCString()}\r\n`)
}

export function wrapServers(): void {
  wrapInNodes(net.Server.prototype, "_listen2", listen)
  wrapInNodes(http.ServerResponse.prototype, "_storeHeader", storeHeader)
}
