import type { Socket } from "node:net"
import type { Millis } from "../../../core/instant.ts"
import { socketError } from "../../async/errors.ts"

/** What the store's host sends to a client. Bytes are latin1. */
export type Segment = "accept" | "end" | "reset" | { readonly data: string }

/** Where the writes of a socket go. "" ends the connection. */
export type Transmit = (data: string) => void

/** From a range that is reserved for documentation. */
export const storeAddress = "192.0.2.1"

const unreferenced = new WeakSet<Socket>()

export const keepsProcessAlive = (socket: Socket): boolean => !socket.destroyed && !unreferenced.has(socket)

const idleTimers = new WeakMap<Socket, NodeJS.Timeout>()

/** `socket.setTimeout` on the node's clock. Node's own uses an internal timer. */
export function setIdleTimeout(socket: Socket, timeout: Millis, listener?: () => void): Socket {
  clearTimeout(idleTimers.get(socket))
  if (timeout > 0 && !socket.destroyed)
    idleTimers.set(socket, setTimeout(() => socket.emit("timeout"), timeout).unref())
  if (listener && timeout > 0) socket.once("timeout", listener)
  else if (listener) socket.off("timeout", listener)
  return Object.assign(socket, { timeout })
}

/**
 * Makes a `net.Socket` the client's end of a simulated connection. Clients create the object themselves, so its methods
 * are replaced in place. It never gets a handle of the operating system. Returns what takes the store's segments.
 */
export function attachSocket(socket: Socket, port: number, transmit: Transmit): (segment: Segment) => void {
  let isClosed = false
  if (socket.destroyed) Reflect.get(socket, "_undestroy").call(socket)

  function write(data: string, done: () => void): void {
    if (socket.connecting) {
      socket.once("connect", () => write(data, done))
      return
    }
    if (data !== "") idleTimers.get(socket)?.refresh()
    transmit(data)
    done()
  }

  function writeAll(
    chunks: ReadonlyArray<{ chunk: string | Buffer; encoding: BufferEncoding }>,
    done: () => void,
  ): void {
    const parts = chunks.map(({ chunk, encoding }) =>
      typeof chunk === "string" ? Buffer.from(chunk, encoding) : chunk,
    )
    const data = parts.map((part) => part.toString("latin1")).join("")
    if (data === "") done()
    else write(data, done)
  }

  Object.assign(socket, {
    connecting: true,
    ref() {
      unreferenced.delete(socket)
      return socket
    },
    unref() {
      unreferenced.add(socket)
      return socket
    },
    resetAndDestroy: () => socket.destroy(),
    _read() {},
    _writev: writeAll,
    _write: (chunk, encoding, done) => writeAll([{ chunk, encoding }], done),
    _final: (done) => write("", done),
    _destroy(error, done) {
      isClosed = true
      Object.assign(socket, { connecting: false })
      clearTimeout(idleTimers.get(socket))
      if (!socket.writableFinished) transmit("")
      done(error)
      process.nextTick(() => socket.emit("close", error !== null))
    },
  } satisfies Partial<Socket>)
  Object.defineProperties(socket, {
    pending: { get: () => socket.connecting || isClosed, configurable: true },
    remoteAddress: { value: storeAddress, configurable: true },
    remotePort: { value: port, configurable: true },
  })

  return (segment) => {
    if (isClosed) return
    idleTimers.get(socket)?.refresh()
    if (segment === "accept") {
      Object.assign(socket, { connecting: false })
      socket.emit("connect")
      socket.emit("ready")
    } else if (segment === "reset") {
      const address = `${storeAddress}:${port}`
      socket.destroy(
        socket.connecting ? socketError("connect", "ECONNREFUSED", address) : socketError("read", "ECONNRESET"),
      )
    } else if (segment === "end") {
      socket.push(null)
      socket.read(0)
    } else socket.push(Buffer.from(segment.data, "latin1"))
  }
}
