// `node:dgram` in a node. Only the socket's handle is replaced, so arguments, states and errors are Node's own.
import dgram from "node:dgram"
import type { AddressInfo } from "node:net"
import { getSystemErrorMap } from "node:util"
import { outside } from "../../../async/zone.ts"
import { type Call, currentNode, type NodeProcess, wrapInNodes } from "../process.ts"
import { noteSimulated, refuseUse, warnOfRealSockets } from "../real-sockets.ts"
import {
  addressAdvice,
  addressOf,
  canBind,
  endpoint,
  isBroadcast,
  isLoopback,
  isMulticast,
  type Route,
  routeTo,
} from "./addresses.ts"
import { describeBytes } from "./packets.ts"
import { type Binding, Ports, perRun } from "./ports.ts"
import { socketAdvice } from "./servers.ts"

const datagram_bytes_max = 65_507

const errno = (code: string): number => [...getSystemErrorMap()].find(([, [name]]) => name === code)?.[0] ?? -1

export const udpOf = perRun(() => new Ports<UdpHandle>())

const succeed = (): number => 0

/** Stands in for libuv's handle. Its methods return 0 or a negative error number. */
export class UdpHandle implements Binding {
  readonly node: NodeProcess
  address = "0.0.0.0"
  port = 0
  readonly recvStart = succeed
  readonly recvStop = succeed
  readonly setTTL = succeed
  readonly setMulticastTTL = succeed
  readonly setMulticastInterface = succeed
  readonly getSendQueueSize = succeed
  readonly getSendQueueCount = succeed
  readonly #socket: dgram.Socket
  readonly #sharesPort: boolean
  readonly #groups = new Set<string>()
  readonly #release: () => void
  #peer: AddressInfo | undefined
  #mayBroadcast = false
  #loopsBack = true
  #hasRef = true

  constructor(node: NodeProcess, socket: dgram.Socket, sharesPort: boolean) {
    this.node = node
    this.#socket = socket
    this.#sharesPort = sharesPort
    this.#release = node.keepAlive(() => this.#hasRef && this.port !== 0)
  }

  bind(address: string, port: number | string): number {
    const { id, world } = this.node
    if (!canBind(this.node, address) && !isMulticast(address) && !isBroadcast(address)) return errno("EADDRNOTAVAIL")
    const others = udpOf(world).at(id, address, Number(port))
    if (others.some((other) => !other.#sharesPort || !this.#sharesPort)) return errno("EADDRINUSE")
    this.address = address
    this.port = Number(port) || udpOf(world).drawFree(id)
    udpOf(world).add(this)
    return 0
  }

  /**
   * Sends a datagram. Returns the size plus one, by which Node knows that the write is complete, or an error number.
   */
  send(_request: unknown, parts: Array<Buffer>, _count: number, givenPort: number, givenAddress: string): number {
    const { node } = this
    const caller = currentNode()
    if (caller && caller !== node) throw refuseUse(caller, "a UDP socket that another process opened")

    const { address, port } = this.#peer ?? endpoint(givenAddress, givenPort)
    const data = Buffer.concat(parts).toString("latin1")
    if (data.length > datagram_bytes_max) return errno("EMSGSIZE")
    if (isBroadcast(address) && !this.#mayBroadcast) return errno("EACCES")
    const routes = this.#routes(address, port)
    if (isLoopback(this.address) && routes.some(({ id }) => id !== node.id)) return errno("EINVAL")
    for (const route of routes) this.#transmit(route, port, data)
    return data.length + 1
  }

  #routes(address: string, port: number): ReadonlyArray<Route> {
    const { node } = this
    if (isBroadcast(address) || isMulticast(address)) {
      const ids = node.world.ids.filter((id) => id !== node.id || isBroadcast(address) || this.#loopsBack)
      return ids.map((id) => ({ id, address, source: addressOf(node.id) }))
    }

    const route = routeTo(node, address)
    if (route && (!isLoopback(route.address) || udpOf(node.world).at(node.id, route.address, port).length > 0))
      return [route]
    node.report("outside", `opened a UDP socket and sent to ${address}:${port}, which is no node's. ${addressAdvice}`)
    return []
  }

  #transmit({ id, address, source }: Route, port: number, data: string): void {
    const { node } = this
    const from = endpoint(source, this.port)
    const json = `UDP :${port} ${describeBytes(data)}`
    const exchange = node.track(id, () => json)
    const arrive = (): void => {
      const willing = udpOf(node.world)
        .at(id, address, port)
        .filter((handle) => handle.#accepts(from, address))
      // Of sockets that share a port, the last one gets unicast datagrams.
      for (const handle of isBroadcast(address) || isMulticast(address) ? willing : willing.slice(-1)) {
        handle.node.enter(() => {
          if (!udpOf(node.world).bound.has(handle)) return
          if (exchange) handle.node.noteRead(exchange)
          handle.#socket.emit("message", Buffer.from(data, "latin1"), { ...from, size: data.length })
        })
      }
    }
    node.send(id, { json, protocol: "udp", arrive })
  }

  #accepts(from: AddressInfo, to: string): boolean {
    if (isMulticast(to) && !this.#groups.has(to)) return false
    return this.#peer === undefined || (this.#peer.address === from.address && this.#peer.port === from.port)
  }

  connect(address: string, port: number): number {
    this.#peer = endpoint(address, port)
    return 0
  }

  disconnect(): number {
    this.#peer = undefined
    return 0
  }

  getsockname(out: object): number {
    Object.assign(out, endpoint(this.address, this.port))
    return this.port === 0 ? errno("EBADF") : 0
  }

  getpeername(out: object): number {
    Object.assign(out, this.#peer)
    return 0
  }

  setBroadcast(flag: number): number {
    this.#mayBroadcast = Boolean(flag)
    return this.port === 0 ? errno("EBADF") : 0
  }

  setMulticastLoopback(flag: number): number {
    this.#loopsBack = Boolean(flag)
    return 0
  }

  addMembership(group: string): number {
    if (!isMulticast(group)) return errno("EINVAL")
    this.#groups.add(group)
    return 0
  }

  dropMembership(group: string): number {
    return this.#groups.delete(group) ? 0 : errno("EADDRNOTAVAIL")
  }

  addSourceSpecificMembership(): never {
    throw this.node.world.notSimulated("source-specific multicast", socketAdvice)
  }

  /** Returns Linux's default size. Simulated buffers never fill up. */
  bufferSize(): number {
    return 212_992
  }

  ref(): void {
    this.#hasRef = true
  }

  unref(): void {
    this.#hasRef = false
  }

  close(): void {
    this.#release()
    udpOf(this.node.world).bound.delete(this)
  }
}

interface SocketState {
  handle: { readonly lookup: unknown; close(): void }
  readonly reuseAddr?: boolean
  readonly reusePort?: boolean
}

function createSocket({ node, original }: Call, options: string | dgram.SocketOptions): unknown {
  if (node.world.hasRealSockets) {
    warnOfRealSockets()
    return original()
  }
  if ((typeof options === "string" ? options : options?.type) === "udp6") {
    throw node.world.notSimulated("UDP over IPv6", socketAdvice)
  }

  // The real handle has no file descriptor until it is bound.
  const socket = outside(original) as dgram.Socket
  const fields = Object.getOwnPropertySymbols(socket).map((key) => Reflect.get(socket, key))
  const state: SocketState | undefined = fields.find((field) => field?.handle)
  if (state === undefined) throw node.world.notSimulated(`UDP on Node ${process.version}`, "use Node 20 to 26")
  const real = state.handle
  outside(() => real.close())
  const handle = new UdpHandle(node, socket, Boolean(state.reuseAddr || state.reusePort))
  state.handle = Object.assign(handle, { lookup: real.lookup })
  noteSimulated(socket)
  return socket
}

export const wrapDatagrams = (): void => wrapInNodes(dgram, "createSocket", createSocket)
