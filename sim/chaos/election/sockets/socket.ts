import type { AddressInfo, Socket } from "node:net"
import type { Millis } from "../../../../core/instant.ts"
import { socketError } from "../../../async/errors.ts"

/** What one end of a connection sends to the other. Bytes are latin1. */
export type Segment = "accept" | "end" | "reset" | { readonly data: string }

/** Sends what a socket writes to the other end. An empty string ends the connection. */
export type Transmit = (data: string) => void

/** The connection behind a socket. */
interface Wire {
  readonly local?: AddressInfo
  readonly remote: AddressInfo
  readonly transmit: Transmit
  /** Called when the socket is destroyed. By default, the connection ends as after `end()`. */
  readonly close?: (isAbrupt: boolean) => void
}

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
 * Makes a `net.Socket` one end of a simulated connection. Clients create the object themselves, so its methods are
 * replaced in place. It never gets a handle of the operating system. Returns the function that receives the other end's
 * segments.
 */
export function attachSocket(socket: Socket, { local, remote, transmit, close }: Wire): (segment: Segment) => void {
  let isClosed = false
  let isAbrupt = false
  let peer: "open" | "ended" | "gone" = "open"
  const bytes = { read: 0, written: 0 }
  let failWaitingWrite: ((error: Error) => void) | undefined
  if (socket.destroyed) Reflect.get(socket, "_undestroy").call(socket)

  function write(data: string, done: (error?: Error) => void): void {
    failWaitingWrite = socket.connecting ? done : undefined
    if (socket.connecting) {
      socket.once("connect", () => (isClosed && close ? undefined : write(data, done)))
      return
    }
    if (peer === "gone" && data !== "") return void done(socketError("write", "EPIPE"))
    bytes.written += data.length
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
    resetAndDestroy() {
      isAbrupt = true
      return socket.destroy()
    },
    address: () => ({ ...local }),
    _read() {},
    _writev: writeAll,
    _write: (chunk, encoding, done) => writeAll([{ chunk, encoding }], done),
    _final: (done) => write("", done),
    _destroy(error, done) {
      isClosed = true
      Object.assign(socket, { connecting: false })
      clearTimeout(idleTimers.get(socket))
      if (close) {
        close(isAbrupt)
        failWaitingWrite?.(error ?? socketError("write", "ERR_SOCKET_CLOSED_BEFORE_CONNECTION"))
      } else if (!socket.writableFinished) transmit("")
      done(error)
      process.nextTick(() => socket.emit("close", error !== null))
    },
  } satisfies Partial<Socket>)
  Object.defineProperties(socket, {
    pending: { get: () => socket.connecting || isClosed, configurable: true },
    remoteAddress: { value: remote.address, configurable: true },
    remoteFamily: { value: remote.family, configurable: true },
    remotePort: { value: remote.port, configurable: true },
    localAddress: { value: local?.address, configurable: true },
    localFamily: { value: local?.family, configurable: true },
    localPort: { value: local?.port, configurable: true },
    bytesRead: { get: () => bytes.read, configurable: true },
    bytesWritten: { get: () => bytes.written + socket.writableLength, configurable: true },
  })

  return (segment) => {
    if (isClosed) return
    idleTimers.get(socket)?.refresh()
    if (segment === "accept") {
      Object.assign(socket, { connecting: false })
      socket.emit("connect")
      socket.emit("ready")
    } else if (segment === "reset" && peer !== "open") {
      // Nothing reads after the end, so only the next write notices.
      peer = "gone"
    } else if (segment === "reset") {
      const address = `${remote.address}:${remote.port}`
      socket.destroy(
        socket.connecting ? socketError("connect", "ECONNREFUSED", address) : socketError("read", "ECONNRESET"),
      )
    } else if (segment === "end") {
      peer = "ended"
      socket.push(null)
      socket.read(0)
    } else {
      bytes.read += segment.data.length
      socket.push(Buffer.from(segment.data, "latin1"))
    }
  }
}
