import type { Millis } from "../../../core/instant.ts"
import { SystemError } from "../files/error.ts"
import { OpenFile } from "./open-file.ts"
import { type Direction, type Route, retransmission_ms, transitTime } from "./route.ts"

/** How many bytes may be sent but unread before a writer has to wait. */
const window = 256 * 1_024
/** How many bytes may be sent but unread for a writer that cannot wait. Above that, the connection is closed. */
const unread_max = 64 * 2 ** 20
/** How many connections may wait to be accepted. */
const backlog_max = 511

/** One end of a TCP connection. The other end may be in another container, on another host, or outside the simulation. */
export class Socket extends OpenFile {
  #peer: Socket = this
  #received = ""
  #isShutDown = false
  #isClosed = false
  /** Whether data was sent to this end during a partition. */
  #isStalled = false
  /** Whether the other end's half-close has arrived. `#isReset` says the same of its close. */
  #hasEnded = false
  #isReset = false
  #route: Route | undefined
  #direction: Direction = "out"
  /** What this end has sent over a slow link, oldest first. */
  readonly #inFlight: Array<{ isDue: boolean; readonly arrive: () => void }> = []
  #inFlightBytes = 0
  /** The IPv4 address of the other end. */
  remoteAddress = "127.0.0.1"

  static pair(): readonly [client: Socket, server: Socket] {
    const [client, server] = [new Socket(), new Socket()]
    client.#peer = server
    server.#peer = client
    return [client, server]
  }

  /**
   * Gives the connection a route, from the client's end: it has the route's delays, and nothing arrives during a
   * partition.
   */
  through(route: Route | undefined): this {
    this.#route = route
    this.#peer.#route = route
    this.#peer.#direction = "back"
    return this
  }

  override get retry_ms(): Millis | undefined {
    const isUnderWay = this.#received !== "" || this.#peer.#received !== "" || this.#peer.#isShutDown
    return isUnderWay && this.#route?.passes() === false ? retransmission_ms : undefined
  }

  protected read(max: number): string | undefined {
    if (this.#route?.passes() === false) return undefined
    // This stands for a retransmission: a server without a process has no timer to check again after a partition.
    if (this.#peer.#isStalled) {
      this.#peer.#isStalled = false
      this.#peer.queue.wake(true)
    }
    const data = this.#received.slice(0, max)
    if (data === "") return this.#hasEnded || this.#isClosed ? "" : undefined
    const wasFull = this.#peer.#unacknowledged >= window
    this.#received = this.#received.slice(data.length)
    if (wasFull) this.#peer.queue.wake(true)
    return data
  }

  override get isWritable(): boolean {
    return this.#unacknowledged < window
  }

  write(data: string): number {
    if (this.#isShutDown || this.#isReset) throw new SystemError("EPIPE")
    const taken = data.slice(0, Math.max(0, window - this.#unacknowledged))
    this.send(taken)
    return taken.length
  }

  /** A write that never blocks, for callers outside the kernel. */
  send(data: string): void {
    const peer = this.#peer
    if (data === "" || this.#isShutDown || this.#isReset) return
    if (this.#direction === "out" && this.#route?.isCutOff?.()) {
      this.#hasEnded = true
      this.#isReset = true
      this.queue.wake(true)
      return
    }
    if (this.#unacknowledged > unread_max) {
      this.close()
      return
    }
    this.#inFlightBytes += data.length
    this.#transmit(() => {
      this.#inFlightBytes -= data.length
      if (peer.#isClosed) return
      peer.#received += data
      peer.#isStalled = this.#route?.passes() === false
    })
  }

  get #unacknowledged(): number {
    return this.#peer.#received.length + this.#inFlightBytes
  }

  /** Changes the other end when a packet would reach it. A late packet holds up those behind it. */
  #transmit(arrive: () => void): void {
    const delay_ms = transitTime(this.#route, this.#direction)
    const packet = { isDue: delay_ms === 0, arrive }
    this.#inFlight.push(packet)
    if (packet.isDue) this.#deliver()
    else
      this.#route?.after(delay_ms, () => {
        packet.isDue = true
        this.#deliver()
        // If a partition has begun meanwhile, the sender has to start its retransmissions.
        if (this.#peer.#isStalled) this.queue.wake(true)
      })
  }

  #deliver(): void {
    while (this.#inFlight[0]?.isDue) this.#inFlight.shift()?.arrive()
    this.#peer.queue.wake(true)
  }

  /** Passes on all data as it arrives, and "" at EOF. For callers outside the kernel. */
  receive(take: (data: string) => void): void {
    const reader = {
      wake: (): void => {
        for (let data = this.take(window); data !== undefined; data = this.take(window)) {
          take(data)
          if (data === "") return
        }
        this.queue.add(reader)
      },
    }
    reader.wake()
  }

  /** Half-closes the connection: this end writes no more, and may still read. */
  shutDown(): void {
    if (this.#isShutDown) return
    this.#isShutDown = true
    this.#transmit(() => {
      this.#peer.#hasEnded = true
    })
  }

  close(): void {
    if (this.#isClosed) return
    this.#isClosed = true
    this.#isShutDown = true
    this.#received = ""
    this.#transmit(() => {
      this.#peer.#hasEnded = true
      this.#peer.#isReset = true
    })
    this.queue.wake(true)
  }

  protected override closed(): void {
    this.close()
  }
}

/** A listening socket. Its queue is woken when there is a connection to accept. */
export class Listener extends OpenFile {
  readonly port: number
  /** "0.0.0.0", or the one address that the listener is bound to. */
  readonly address: string
  readonly #backlog: Array<Socket> = []
  readonly #unbind: () => void
  #isClosed = false

  constructor(port: number, address: string, unbind: () => void) {
    super()
    this.port = port
    this.address = address
    this.#unbind = unbind
  }

  /** Opens a new connection, and returns the client's end. */
  connect(from: string): Socket {
    const [client, server] = Socket.pair()
    server.remoteAddress = from
    if (this.#isClosed || this.#backlog.length >= backlog_max) server.close()
    else this.#backlog.push(server)
    this.queue.wake(true)
    return client
  }

  override get isReadable(): boolean {
    return this.#backlog.length > 0
  }

  /** The next waiting connection, or undefined if there is none. */
  accept(): Socket | undefined {
    return this.#backlog.shift()
  }

  protected read(): string {
    throw new SystemError("EINVAL")
  }

  write(): number {
    throw new SystemError("EINVAL")
  }

  protected override closed(): void {
    this.#isClosed = true
    this.#unbind()
    for (const socket of this.#backlog.splice(0)) socket.close()
  }
}

export const isLoopback = (address: string): boolean => address.startsWith("127.")

const firstEphemeralPort = 32_768

/** The TCP ports at which the processes of one container listen. */
export class PortTable {
  readonly #listeners = new Map<number, Listener>()

  /** Binds a listener to a port, or with 0 to any free one. Errors: EADDRINUSE. */
  bind(wanted: number, address: string): Listener {
    if (this.#listeners.has(wanted)) throw new SystemError("EADDRINUSE")
    let port = wanted || firstEphemeralPort
    while (this.#listeners.has(port)) port++
    const listener = new Listener(port, address, () => this.#listeners.delete(port))
    this.#listeners.set(port, listener)
    return listener
  }

  /** The listener for a connection from this address. One that is bound to loopback accepts only local ones. */
  find(port: number, from: string): Listener | undefined {
    const listener = this.#listeners.get(port)
    return listener && (isLoopback(from) || !isLoopback(listener.address)) ? listener : undefined
  }

  list(): ReadonlyArray<Listener> {
    return [...this.#listeners.values()]
  }
}
