// Keeps nodes from writing to sockets that no node opened. These are connected to real servers, perhaps those of
// production.
import dgram from "node:dgram"
import { EventEmitter } from "node:events"
import http2 from "node:http2"
import net from "node:net"
import { Duplex, Readable } from "node:stream"
import tls from "node:tls"
import { warnOnce } from "../../cluster/warnings.ts"
import { type NodeProcess, wrapInNodes } from "./process.ts"
import { noteConnectionUse } from "./sharing.ts"
import { addressOf } from "./sockets/addresses.ts"

const owners = new WeakMap<object, NodeProcess>()

/** Notes that a node has created or connected a socket or client. */
export const noteOwner = (resource: object, node: NodeProcess): void => void owners.set(resource, node)

export const ownerOf = (resource: unknown): NodeProcess | undefined => owners.get(Object(resource))

const simulated = new WeakSet<object>()

/** Notes that a UDP socket has no real handle. */
export const noteSimulated = (socket: dgram.Socket): void => void simulated.add(socket)

export const isOwnedByNode = (resource: unknown): boolean => owners.has(Object(resource))

/**
 * Ends the test, because a node has used something real. The error is recorded before it is returned, so catching it
 * does not help the node.
 */
export function refuseUse({ world, id }: NodeProcess, what: string): Error {
  const advice = `${id} sent nothing. Create the client in start, so that each node has its own, and reaches no real server`
  return world.notSimulated(what, advice)
}

const simulationAdvice = "Set simulateSockets: true, so that nodes reach each other"

export const warnOfRealSockets = (): void =>
  warnOnce(`with allow: ["outside"], listeners and UDP sockets are real, and no fault hits them. ${simulationAdvice}`)

/**
 * Throws if a real UDP socket sends to a node. Outside the simulation, a node's name and address are somebody else's.
 */
function refuseNodeAddress({ world }: NodeProcess, socket: unknown, args: ReadonlyArray<unknown>): void {
  if (simulated.has(Object(socket)) || !world.hasRealSockets) return
  if (world.ids.some((id) => args.includes(id) || args.includes(addressOf(id))))
    throw world.notSimulated("a real UDP socket that sends to a node", simulationAdvice)
}

function describePeer(socket: unknown): string {
  if (socket instanceof dgram.Socket) return "UDP"
  if (!(socket instanceof net.Socket)) return "HTTP/2"
  if (socket.connecting) return "still connecting"
  if (socket.destroyed) return "closed"
  return socket.remoteAddress === undefined ? "a Unix socket or a pipe" : `${socket.remoteAddress}:${socket.remotePort}`
}

const refuseWrite = (node: NodeProcess, socket: unknown): Error =>
  refuseUse(node, `a write to a socket that no node opened (${describePeer(socket)})`)

/** Whether a socket is standard output or standard error. Those are sockets if they are terminals or pipes. */
const isOutput = (socket: net.Socket): boolean =>
  [1, 2].includes(Reflect.get(socket, "fd") ?? Reflect.get(socket, "_handle")?.fd)

function isReal(stream: unknown): boolean {
  if (isOwnedByNode(stream)) return false
  if (stream instanceof net.Socket) return !isOutput(stream)
  // The class of HTTP/2's streams is not exported.
  return stream instanceof Duplex && "sentHeaders" in stream
}

/** The real socket that a stream is, or that it is piped into. */
function realSocketBehind(start: unknown): unknown {
  const streams = new Set([start])
  for (const stream of streams) {
    if (isReal(stream)) return stream
    for (const next of Object(stream)._readableState?.pipes ?? []) streams.add(next)
  }
  return undefined
}

/**
 * Refuses the writes of nodes to real sockets. A refused write is dropped, and never completes. An error would make its
 * client reconnect and send it again, from callbacks outside the node.
 */
function guardStreams(): void {
  function refuses(node: NodeProcess, stream: unknown): boolean {
    const socket = realSocketBehind(stream)
    if (socket !== undefined) refuseWrite(node, socket)
    return socket !== undefined
  }

  // Refuse before the stream's buffer: what waits there for a connection or an uncork is flushed outside the node.
  wrapInNodes(Duplex.prototype, "write", ({ node, self, original }) => {
    if (self instanceof net.Socket && !isOutput(self)) noteConnectionUse(node, ownerOf(self))
    return refuses(node, self) ? false : original()
  })
  wrapInNodes(Duplex.prototype, "end", ({ node, self, original }) => (refuses(node, self) ? self : original()))
  wrapInNodes(Readable.prototype, "pipe", ({ node, original }, target: unknown) =>
    refuses(node, target) ? target : original(),
  )
  // Closing the connection of a dead process changes nothing.
  for (const name of ["end", "destroy"]) {
    wrapInNodes(net.Socket.prototype, name, ({ node, self, original }) => {
      if (ownerOf(self)?.isAlive) noteConnectionUse(node, ownerOf(self))
      return original()
    })
  }
  // `_writeGeneric` is wrapped too, for a module that has bound `write` before it was wrapped.
  wrapInNodes(net.Socket.prototype, "_writeGeneric", ({ node, self, original }, ...args: Array<() => void>) => {
    if (!isReal(self)) return original()
    refuseWrite(node, self)
    return args.at(-1)?.()
  })
}

/** Guards TLS and HTTP/2, which write to the handle of a socket and call none of its methods. */
function guardProtocols(): void {
  wrapInNodes(tls, "connect", ({ node, original }, ...args: Array<tls.ConnectionOptions | undefined>) => {
    const socket = args.map((options) => realSocketBehind(options?.socket)).find(Boolean)
    if (socket !== undefined) throw refuseWrite(node, socket)
    return original()
  })

  // The class of sessions is not exported. This one never connects.
  const createConnection = (): net.Socket => Object.assign(new net.Socket(), { connecting: true })
  const session = http2.connect("http://drydock.invalid", { createConnection })
  session.destroy()
  wrapInNodes(Object.getPrototypeOf(session), "request", ({ node, self, original }) => {
    if (!isOwnedByNode(self)) throw refuseWrite(node, self)
    return original()
  })
}

function guardDatagrams(): void {
  wrapInNodes(dgram.Socket.prototype, "bind", ({ node, self, original }) => {
    if (simulated.has(Object(self)) || node.world.hasRealSockets) return original()
    throw refuseUse(node, "a UDP socket that does not come from dgram.createSocket() in start")
  })
  wrapInNodes(dgram.Socket.prototype, "connect", ({ node, self, original }, ...args: Array<unknown>) => {
    refuseNodeAddress(node, self, args)
    return original()
  })
  wrapInNodes(dgram.Socket.prototype, "send", ({ node, self, original }, _data: unknown, ...args: Array<unknown>) => {
    refuseNodeAddress(node, self, args)
    if (simulated.has(Object(self))) original()
    else if (!isOwnedByNode(self)) refuseWrite(node, self)
    // Without real sockets nothing is sent. The node's own socket was reported when it was created.
    else if (node.world.hasRealSockets) original()
  })
}

export function guardRealSockets(): void {
  // The constructor of every socket and client calls this.
  wrapInNodes(EventEmitter, "init", ({ node, self, original }) => {
    noteOwner(Object(self), node)
    return original()
  })
  guardStreams()
  guardProtocols()
  guardDatagrams()
}
