import { createSocket, type Socket, type SocketOptions } from "node:dgram"
import type { Duplex } from "node:stream"
import { reportConnectionError } from "../connection-errors.ts"
import { tunnelAddress } from "./addresses.ts"

/** Queue limit for each peer. Further frames are dropped, which makes TCP senders slow down. */
const queue_bytes = 2 * 1024 * 1024
/**
 * The size of the receive buffer, which fills while the event loop is busy. The kernel limits it to net.core.rmem_max.
 */
const received_bytes = 4 * 1024 * 1024
const reopen_ms = 250
const lengthSize = 2

export interface PeerTunnelOptions {
  /** Where the kernel's datagrams for the peer arrive. */
  readonly address: string
  readonly port: number
  /** Opens a stream to the peer. */
  readonly open: () => Duplex
  readonly failed: (error: Error) => void
}

/**
 * Carries the frames between this host's kernel and one other node: VXLAN datagrams here, a stream of them over the
 * nodes' links.
 */
export class PeerTunnel {
  readonly #options: PeerTunnelOptions
  #socket: Socket | undefined
  #stream: Duplex | undefined
  /** The datagrams of this turn of the event loop, which are sent together. */
  #batch: Array<Buffer> = []
  #batch_bytes = 0
  #timers = new Set<NodeJS.Timeout>()
  #isClosed = false

  constructor(options: PeerTunnelOptions) {
    this.#options = options
    this.#listen()
    this.#connect()
  }

  /** Hands a datagram of the peer's to this host's VXLAN devices. */
  deliver(datagram: Uint8Array, port: number): void {
    if (this.#socket && this.#socket.getSendQueueSize() <= queue_bytes) this.#socket.send(datagram, port, tunnelAddress)
  }

  close(): void {
    this.#isClosed = true
    for (const timer of this.#timers) clearTimeout(timer)
    this.#socket?.close()
    this.#socket = undefined
    this.#stream?.destroy()
  }

  #later(wait_ms: number, act: () => void): void {
    if (this.#isClosed) return
    const timer = setTimeout(() => {
      this.#timers.delete(timer)
      act()
    }, wait_ms).unref()
    this.#timers.add(timer)
  }

  /** Binds the socket, and retries on failure, because the previous process may still hold the port. */
  #listen(): void {
    const { address, port, failed } = this.#options
    // Node's own lookup takes a turn of the event loop even for an IP address, so it is bypassed.
    const lookup: SocketOptions["lookup"] = (host, _, found) => found(null, host, 4)
    const socket = createSocket({ type: "udp4", lookup, recvBufferSize: received_bytes })
    this.#socket = socket
    socket.on("message", (datagram) => this.#send(datagram))
    socket.on("error", (error) => {
      if (this.#socket !== socket) return
      this.#socket = undefined
      socket.close()
      failed(error)
      this.#later(reopen_ms, () => this.#listen())
    })
    socket.bind(port, address).unref()
  }

  #send(datagram: Buffer): void {
    const waiting = this.#batch_bytes + (this.#stream?.writableLength ?? queue_bytes)
    if (waiting + datagram.length > queue_bytes) return
    if (this.#batch.length === 0) setImmediate(() => this.#flush())
    const length = Buffer.allocUnsafe(lengthSize)
    length.writeUInt16BE(datagram.length)
    this.#batch.push(length, datagram)
    this.#batch_bytes += lengthSize + datagram.length
  }

  #flush(): void {
    const whole = Buffer.concat(this.#batch, this.#batch_bytes)
    this.#batch = []
    this.#batch_bytes = 0
    this.#stream?.write(whole)
  }

  #connect(): void {
    const opened = performance.now()
    const stream = this.#options.open()
    this.#stream = stream
    stream.on("error", reportConnectionError)
    // No data arrives here, but only a stream that is read reports its end.
    stream.resume()
    stream.once("close", () => {
      this.#stream = undefined
      this.#later(Math.max(0, opened + reopen_ms - performance.now()), () => this.#connect())
    })
  }
}
