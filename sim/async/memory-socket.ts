import { AsyncResource } from "node:async_hooks"
import { Duplex } from "node:stream"
import type { Millis } from "../../core/instant.ts"
import { socketError } from "./errors.ts"
import { outside, type ZoneClock } from "./zone.ts"

/** What travels on a connection. */
export type Packet = Buffer | "FIN" | "RST"

/** One end of a TCP connection in memory, with as much of `net.Socket` as HTTP clients and servers use. */
export class MemorySocket extends Duplex {
  readonly remoteAddress = "127.0.0.1"
  connecting = false
  timeout: Millis = 0
  readonly #clock: ZoneClock
  readonly #send: (packet: Packet) => void
  /** Runs the socket's listeners in the zone in which it was created. */
  readonly #scope = new AsyncResource("MemorySocket")
  #cancelTimeout: (() => void) | undefined

  constructor(clock: ZoneClock, send: (packet: Packet) => void, allowHalfOpen: boolean) {
    super({ allowHalfOpen })
    this.#clock = clock
    this.#send = send
  }

  receive(packet: Packet): void {
    if (packet === "RST") this.fail(socketError("read", "ECONNRESET"))
    else
      this.#inScope(() => {
        this.#restartTimeout()
        this.push(packet === "FIN" ? null : packet)
      })
  }

  fail(error?: Error): void {
    this.#inScope(() => this.destroy(error))
  }

  /** Emits "connect", at which clients start their timeouts, or stop their connect timeouts. */
  connected(): void {
    this.connecting = false
    this.#inScope(() => this.emit("connect"))
  }

  setTimeout(span: Millis, listener?: () => void): this {
    this.timeout = span
    if (listener && span > 0) this.once("timeout", listener)
    else if (listener) this.off("timeout", listener)
    this.#restartTimeout()
    return this
  }

  setNoDelay(): this {
    return this
  }

  setKeepAlive(): this {
    return this
  }

  ref(): this {
    return this
  }

  unref(): this {
    return this
  }

  override _read(): void {}

  override _writev(chunks: Array<{ chunk: Buffer }>, done: () => void): void {
    const bytes = Buffer.concat(chunks.map(({ chunk }) => chunk))
    this.#restartTimeout()
    if (bytes.length > 0) this.#send(bytes)
    done()
  }

  override _final(done: () => void): void {
    this.#send("FIN")
    done()
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this.#cancelTimeout?.()
    if (!this.writableFinished) this.#send("RST")
    done(error)
  }

  #inScope(act: () => void): void {
    // A socket that was created outside any zone must not inherit the zone of its caller.
    if (!this.destroyed) outside(() => this.#scope.runInAsyncScope(act))
  }

  #restartTimeout(): void {
    this.#cancelTimeout?.()
    if (this.timeout > 0 && !this.destroyed) {
      this.#cancelTimeout = this.#clock.after(this.timeout, () => this.#inScope(() => this.emit("timeout")))
    }
  }
}
