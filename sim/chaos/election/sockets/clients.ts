// Routes a node's connections and name lookups: to a node, to the store, or nowhere.
import dns from "node:dns"
import http2 from "node:http2"
import net from "node:net"
import os from "node:os"
import tls from "node:tls"
import { socketError } from "../../../async/errors.ts"
import { refuse } from "../../../async/sockets.ts"
import type { Destination } from "../../../async/zone.ts"
import { type Call, type NodeProcess, wrapInNodes } from "../process.ts"
import { noteOwner } from "../real-sockets.ts"
import { addressAdvice, addressOf, endpoint, storeAddress } from "./addresses.ts"
import { addressByName, wrapQueries } from "./queries.ts"
import { socketAdvice } from "./servers.ts"
import { attachSocket, keepsProcessAlive, setIdleTimeout } from "./socket.ts"
import { tcpOf, tcpRoute } from "./tcp.ts"

function connect({ node, self }: Call, ...given: Array<unknown>): net.Socket {
  const socket = self as net.Socket
  const { store } = node.world
  // A socket that is connected to a real server does not become the node's.
  if (socket.pending && !socket.connecting) noteOwner(socket, node)

  // `net.connect` passes its arguments as one array.
  const args = given.flat()
  const [first, second] = args
  const { host, port, path } =
    typeof first === "object" ? Object(first) : { port: first, host: second, path: undefined }
  const listener = args.at(-1)
  if (typeof listener === "function") socket.once("connect", () => listener.call(socket))

  const name: string = path || (typeof host === "string" && host) || "localhost"
  const number = Number(port) || 0
  const route = tcpRoute(node, name, number)
  if ("encrypted" in socket && (route || store)) {
    // The run ends here. Closing this socket would take a turn of the real event loop.
    node.world.notSimulated("TLS", route && socketAdvice)
    return Object.assign(socket, { connecting: true })
  }
  if (route) {
    tcpOf(node.world).connect(node, route, number).attach(socket)
    return socket
  }
  if (store === undefined) {
    const what = `opened a socket, which needs store: "redis" or "postgres", as ${name}:${number} is no node's`
    node.report("outside", `${what}. ${addressAdvice}`)
    return refuse(socket, socketError("connect", "ENETUNREACH"))
  }

  if (/^n\d+$/.test(name)) node.world.notSimulated(`a connection to ${name}, which this run lacks`, addressAdvice)
  const transmit = store.connect(node, name, number, (segment) => receive(segment))
  const receive = attachSocket(socket, { remote: endpoint(storeAddress, number), transmit })
  node.keepAlive(() => keepsProcessAlive(socket))
  return socket
}

/** Opens a node's connection for an `http.Agent` or for `fetch`. Throws if the destination is not a node. */
export function connectHttp(node: NodeProcess, to: Destination): net.Socket {
  const isToNode = !to.socketPath && tcpRoute(node, to.host ?? "localhost", Number(to.port))
  if (isToNode) return net.connect(to as net.NetConnectOpts)
  const place = to.socketPath ?? `${to.host}:${to.port}`
  node.report("outside", `made an HTTP request to ${place}, which is no node's. ${addressAdvice}`)
  throw new Error("a node's HTTP requests reach only nodes")
}

/** Resolves a name for a node. Returns undefined if the real resolver may be queried. */
function lookUp(node: NodeProcess, name: string): dns.LookupAddress | Error | undefined {
  if (node.world.hasRealSockets) return node.world.store && { address: storeAddress, family: 4 }
  if (net.isIP(name)) return { address: name, family: net.isIP(name) }
  // node-redis looks up its server's name during its handshake.
  const address = addressByName(node, name)
  if (address) return { address, family: 4 }
  if (node.world.timeline.allows("outside")) return undefined
  node.report("outside", `looked up a DNS name that no node has (${name})`)
  return socketError("getaddrinfo", "ENOTFOUND", name)
}

function wrapNames(): void {
  wrapInNodes(dns.promises, "lookup", ({ node, original }, name: string, options?: dns.LookupOptions) => {
    const found = lookUp(node, String(name))
    if (found === undefined) return original()
    return found instanceof Error ? Promise.reject(found) : Promise.resolve(options?.all ? [found] : found)
  })
  wrapInNodes(dns, "lookup", ({ node, original }, name: string, ...rest: Array<unknown>) => {
    const callback = rest.at(-1)
    const found = lookUp(node, String(name))
    if (found === undefined || typeof callback !== "function") return original()
    if (found instanceof Error) return process.nextTick(callback, found)
    const answer = Object(rest[0]).all ? [[found]] : [found.address, found.family]
    return process.nextTick(callback, null, ...answer)
  })

  wrapInNodes(os, "networkInterfaces", ({ node, original }) => {
    if (node.world.hasRealSockets) return original()
    const address = addressOf(node.id)
    const mac = `02:00:00:00:00:${address.split(".").at(-1)?.padStart(2, "0")}`
    const loopback = { address: "127.0.0.1", netmask: "255.0.0.0", cidr: "127.0.0.1/8", mac: "00:00:00:00:00:00" }
    return {
      lo: [{ ...loopback, family: "IPv4", internal: true }],
      eth0: [{ address, netmask: "255.255.255.0", cidr: `${address}/24`, mac, family: "IPv4", internal: false }],
    }
  })
}

export function wrapClients(): void {
  wrapInNodes(net.Socket.prototype, "connect", connect)
  wrapInNodes(net.Socket.prototype, "setTimeout", ({ self }, timeout: number, listener?: () => void) =>
    setIdleTimeout(self as net.Socket, timeout, listener),
  )
  wrapInNodes(tls, "connect", ({ node, original }, ...args: Array<tls.ConnectionOptions | undefined>) => {
    const isUpgrade = args.some((options) => options?.socket instanceof net.Socket && options.socket.remotePort)
    if (isUpgrade) throw node.world.notSimulated("TLS", socketAdvice)
    return original()
  })
  wrapInNodes(http2, "connect", ({ node, original }, authority: string | URL) => {
    const { hostname, port } = typeof authority === "string" ? new URL(authority) : authority
    if (tcpRoute(node, String(hostname), Number(port))) throw node.world.notSimulated("HTTP/2", socketAdvice)
    return original()
  })
  wrapNames()
  wrapQueries()
}
