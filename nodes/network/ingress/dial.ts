import { createSocket, type Socket as UdpSocket } from "node:dgram"
import { connect } from "node:net"
import { Duplex } from "node:stream"
import { Frames, frame } from "./datagram-frames.ts"
import type { IngressLimits } from "./limits.ts"

/**
 * Where a task's container is reached: an IP address. A simulated container has a function instead, which connects to a
 * TCP port if that is open.
 */
export type TaskAddress = string | ((port: number) => Duplex | undefined)

export interface DialledPort {
  readonly host: TaskAddress
  readonly port: number
  readonly limits: Pick<IngressLimits, "silence_ms">
}

/**
 * Connects to a container on this host. For UDP it is a stream too, with each datagram after its length (`frame`). The
 * stream is destroyed with an error if the connection fails. `connected` is called once it is established.
 */
export function dial(protocol: "tcp" | "udp", { host, port, limits }: DialledPort, connected: () => void): Duplex {
  if (typeof host === "function") {
    const stream = protocol === "tcp" ? host(port) : undefined
    if (stream) queueMicrotask(connected)
    return stream ?? new Duplex().destroy(new Error("connection refused"))
  }

  if (protocol === "udp") return new DatagramStream(host, port, connected)
  const keepAlive = { keepAlive: true, keepAliveInitialDelay: limits.silence_ms }
  const socket = connect({ host, port, allowHalfOpen: true, noDelay: true, ...keepAlive })
  socket.once("connect", connected)
  return socket
}

/** Datagrams to and from one port as a stream of frames. */
class DatagramStream extends Duplex {
  readonly #socket: UdpSocket
  readonly #frames = new Frames()
  #open = false
  #waiting: (() => void) | undefined

  constructor(address: string, port: number, connected: () => void) {
    super()
    this.#socket = createSocket(address.includes(":") ? "udp6" : "udp4")
    this.#socket.on("message", (message) => {
      // Drop datagrams if the reader is too slow.
      if (this.readableLength < this.readableHighWaterMark) this.push(frame(message))
    })
    this.#socket.on("error", (error) => this.destroy(error))
    this.#socket.connect(port, address, () => {
      if (this.destroyed) return
      this.#open = true
      connected()
      this.#waiting?.()
      this.#waiting = undefined
    })
  }

  override _read(): void {}

  override _write(chunk: Buffer, _encoding: string, done: (error?: Error | null) => void): void {
    if (!this.#open) {
      this.#waiting = () => this._write(chunk, _encoding, done)
      return
    }
    for (const message of this.#frames.take(chunk)) this.#socket.send(message)
    done()
  }

  override _destroy(error: Error | null, done: (error?: Error | null) => void): void {
    this.#open = false
    this.#socket.close(() => done(error))
  }
}
