// The kernels' part of TCP between nodes. It goes on while a process is frozen, and closes a dead one's connections.
import type { AddressInfo, Socket } from "node:net"
import type { NodeProcess } from "../process.ts"
import type { Exchange } from "../traffic.ts"
import { endpoint, isLoopback, type Route, routeTo } from "./addresses.ts"
import { describeBytes } from "./packets.ts"
import { type Binding, Ports, perRun } from "./ports.ts"
import { attachSocket, keepsProcessAlive, type Segment } from "./socket.ts"

export interface Listener extends Binding {
  /** Runs in the listening process, once the handshake is complete. */
  accept(end: ConnectionEnd): void
}

interface Arrival {
  readonly segment: Segment
  readonly exchange?: Exchange | undefined
}

const hasData = (segment: Segment | undefined): segment is { data: string } => typeof segment === "object"

/** One end of a connection. Segments are numbered, because the network reorders and duplicates them. */
export class ConnectionEnd {
  readonly node: NodeProcess
  readonly local: AddressInfo
  readonly remote: AddressInfo
  peer: ConnectionEnd | undefined
  /** Receives each segment, inside the process. */
  onSegment: (segment: Segment) => void = () => {}
  readonly #open: Set<ConnectionEnd>
  readonly #early = new Map<number, Arrival>()
  readonly #unread: Array<Arrival> = []
  #sent = 0
  #received = 0
  #sending: "open" | "ended" | "reset" = "open"

  constructor(node: NodeProcess, local: AddressInfo, remote: AddressInfo, open: Set<ConnectionEnd>) {
    this.node = node
    this.local = local
    this.remote = remote
    this.#open = open
    if (node.isAlive) open.add(this)
  }

  get isOpen(): boolean {
    return this.#open.has(this)
  }

  attach(socket: Socket, onClose?: () => void): void {
    const { sockets } = tcpOf(this.node.world)
    sockets.add(socket)
    const release = this.node.keepAlive(() => keepsProcessAlive(socket))
    this.onSegment = attachSocket(socket, {
      local: this.local,
      remote: this.remote,
      transmit: (data) => {
        if (this.isOpen) this.send(data === "" ? "end" : { data })
      },
      close: (isAbrupt) => {
        release()
        sockets.delete(socket)
        this.close(isAbrupt)
        onClose?.()
      },
    })
  }

  /** Closes this end. As in Linux, closing with unread data resets the connection. */
  close(isAbrupt = false): void {
    if (!this.#open.delete(this)) return
    const isEstablished = this.#received > 0
    const isOrderly = isEstablished && !isAbrupt && !this.#unread.some(({ segment }) => hasData(segment))
    this.send(isOrderly ? "end" : "reset")
  }

  /**
   * Drops this end silently, because its host has lost power. The peer learns of that only if it sends something after
   * the host is back.
   */
  forget(): void {
    this.#open.delete(this)
  }

  send(segment: Segment): void {
    const { node, peer } = this
    if (peer === undefined || this.#sending === "reset" || (this.#sending === "ended" && segment !== "reset")) return
    if (segment === "end") this.#sending = "ended"
    if (segment === "reset") this.#sending = "reset"

    const to = peer.node.id
    const number = this.#sent++
    const json = `TCP :${this.remote.port} ${hasData(segment) ? describeBytes(segment.data) : segment}`
    const exchange = hasData(segment) ? node.track(to, () => json) : undefined
    const isOfNextBoot = node.hasVanished
    const arrive = (): void => {
      // A power cut has lost whatever was not delivered, so the next boot's reset does not wait for it.
      if (isOfNextBoot) peer.#take({ segment })
      // A client that is still connecting would try again. Its next segment gets it the reset instead.
      else if (!node.hasVanished || (segment === "accept" && peer.#sent === 0))
        peer.arrive(number, { segment, exchange })
    }
    const packet = { json, protocol: "tcp", arrive } as const
    if (hasData(segment)) node.send(to, packet)
    else node.world.post(node.id, to, { ...packet, isControl: true })
  }

  arrive(number: number, arrival: Arrival): void {
    if (number >= this.#received) this.#early.set(number, arrival)
    for (let next = this.#early.get(this.#received); next; next = this.#early.get(this.#received)) {
      this.#early.delete(this.#received++)
      this.#take(next)
    }
  }

  #take(arrival: Arrival): void {
    const { segment } = arrival
    if (segment === "reset") this.#sending = "reset"
    if (!this.isOpen) {
      if (segment !== "end" || this.node.hasVanished) this.send("reset")
      return
    }

    // This is the third step of the handshake.
    if (segment === "accept" && this.#sent === 0) this.send("accept")
    this.#unread.push(arrival)
    this.node.enter(() => this.#read())
  }

  /** Reads the next segment. Data that has piled up is read as one chunk. */
  #read(): void {
    let data = ""
    for (let [next] = this.#unread; next && hasData(next.segment); [next] = this.#unread) {
      this.#unread.shift()
      data += next.segment.data
      if (next.exchange) this.node.noteRead(next.exchange)
    }
    const segment = data === "" ? this.#unread.shift()?.segment : { data }
    if (segment && this.isOpen) this.onSegment(segment)
  }
}

/** The listeners and connections of one run. */
export class Tcp {
  readonly ports = new Ports<Listener>()
  /** The sockets that were not destroyed, including those of dead processes. */
  readonly sockets = new Set<Socket>()
  readonly #open = new Set<ConnectionEnd>()

  connect(node: NodeProcess, { id, address, source }: Route, port: number): ConnectionEnd {
    const local = endpoint(source, this.ports.drawFree(node.id))
    const client = new ConnectionEnd(node, local, endpoint(address, port), this.#open)
    let isAnswered = false
    const arrive = (): void => {
      if (!isAnswered && client.isOpen) this.#answer(client, id)
      isAnswered = true
    }
    node.world.post(node.id, id, { json: `TCP :${port} connect`, protocol: "tcp", isControl: true, arrive })
    return client
  }

  release(dead: NodeProcess): void {
    this.ports.release(dead)
    for (const end of this.#open) {
      if (end.node !== dead) continue
      if (dead.hasVanished) end.forget()
      else end.close()
    }
  }

  #answer(client: ConnectionEnd, id: string): void {
    const { node, local, remote } = client
    const [listener] = this.ports.at(id, remote.address, remote.port)
    if (listener === undefined) {
      const arrive = (): void => client.arrive(0, { segment: "reset" })
      node.world.post(id, node.id, { json: `TCP :${local.port} reset`, protocol: "tcp", isControl: true, arrive })
      return
    }

    const seen = (end: AddressInfo): AddressInfo =>
      listener.address === "::" && end.family === "IPv4" ? endpoint(`::ffff:${end.address}`, end.port) : end
    const server = new ConnectionEnd(listener.node, seen(remote), seen(local), this.#open)
    server.peer = client
    client.peer = server
    server.onSegment = (segment) => {
      if (segment === "accept" && this.ports.bound.has(listener)) listener.accept(server)
      else server.close(true)
    }
    server.send("accept")
  }
}

export const tcpOf = perRun(() => new Tcp())

/**
 * The route for a TCP connection. There is none to a port of localhost on which the node does not listen: that is meant
 * to be another program's, such as the store's.
 */
export function tcpRoute(node: NodeProcess, name: string, port: number): Route | undefined {
  const route = routeTo(node, name)
  if (route === undefined || !isLoopback(route.address)) return route
  return tcpOf(node.world).ports.at(node.id, route.address, port).length > 0 ? route : undefined
}
