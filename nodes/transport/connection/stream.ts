import { Duplex } from "node:stream"
import { wireLimits } from "../limits.ts"

/** The link's side of a stream. */
export interface StreamHost {
  /** Reports that the stream has data to send. The link calls `chunk` when it is the stream's turn. */
  ready(stream: LinkStream): void
  window(stream: LinkStream, bytes: number): void
  /** Asks for a larger window, which the stream keeps until it is closed. */
  admitAsBusy(stream: LinkStream): boolean
  end(stream: LinkStream): void
  reset(stream: LinkStream): void
  /** The stream is closed. */
  gone(stream: LinkStream): void
}

type Written = (error?: Error | null) => void

/**
 * A stream on a link, as a Duplex. Each direction has a flow-control window, which opens again as data is read. So a
 * slow reader stops only this stream, and uses at most one window of memory.
 */
export class LinkStream extends Duplex {
  readonly id: number
  readonly #host: StreamHost
  #sendWindow: number = wireLimits.streamWindow_bytes
  #sending: { rest: Uint8Array; readonly written: Written } | undefined
  /** Received data that was not read yet. */
  #received: Uint8Array[] = []
  /** Bytes that the peer may still send. */
  #receiveWindow: number = wireLimits.streamWindow_bytes
  /** What the receive window is when everything has been read. */
  #windowSize: number = wireLimits.streamWindow_bytes
  /** The bytes that were read and not yet acknowledged to the peer. `#acknowledged` counts the earlier ones. */
  #consumed = 0
  #acknowledged = 0
  #readRequested = false
  #remoteEnded = false
  #localEnded = false
  #silent = false
  #endDelivered = false

  constructor(id: number, host: StreamHost) {
    super({ allowHalfOpen: true, highWaterMark: wireLimits.streamChunk_bytes })
    this.id = id
    this.#host = host
  }

  /** Whether there is data that may be sent. */
  get sendable(): boolean {
    return this.#sending !== undefined && this.#sendWindow > 0
  }

  /** The next data to send, as far as the window allows. */
  chunk(bytes_max: number): Uint8Array | undefined {
    const sending = this.#sending
    if (sending === undefined || this.#sendWindow === 0) return undefined
    const length = Math.min(sending.rest.length, this.#sendWindow, wireLimits.streamChunk_bytes, bytes_max)
    const chunk = sending.rest.subarray(0, length)
    sending.rest = sending.rest.subarray(length)
    this.#sendWindow -= length
    if (sending.rest.length === 0) {
      this.#sending = undefined
      sending.written()
    }
    return chunk
  }

  /** Takes data from the peer. Returns false if the peer exceeds its window. */
  arrive(bytes: Uint8Array): boolean {
    if (this.#remoteEnded || bytes.length > this.#receiveWindow) return false
    this.#receiveWindow -= bytes.length
    // A small frame is copied, because it shares a buffer with other frames and would keep all of that in memory.
    const isOwn = bytes.length > bytes.buffer.byteLength / 2
    if (bytes.length > 0) this.#received.push(isOwn ? bytes : new Uint8Array(bytes))
    this.#deliver()
    return true
  }

  /** Widens the send window when the peer has read more. Returns false if that exceeds the largest window. */
  widen(bytes: number): boolean {
    if (this.#sendWindow + bytes > wireLimits.streamWindow_bytes_max) return false
    this.#sendWindow += bytes
    if (this.sendable) this.#host.ready(this)
    return true
  }

  /** Enlarges the window, by default as far as it goes. */
  openWindow(size: number = wireLimits.streamWindow_bytes_max): void {
    const bytes = size - this.#windowSize
    this.#windowSize = size
    this.#receiveWindow += bytes
    this.#host.window(this, bytes)
  }

  /** Records that the peer has closed its direction. Returns false if it had done so before. */
  finish(): boolean {
    if (this.#remoteEnded) return false
    this.#remoteEnded = true
    this.#deliver()
    return true
  }

  /** Ends the stream without telling the peer, which knows or cannot be reached. */
  break(reason: string): void {
    this.#silent = true
    this.destroy(Object.assign(new Error(reason), { code: "ECONNABORTED" }))
  }

  override _write(chunk: Buffer, _encoding: BufferEncoding, written: Written): void {
    if (chunk.length === 0) {
      written()
      return
    }
    this.#sending = { rest: chunk, written }
    if (this.sendable) this.#host.ready(this)
  }

  override _final(done: Written): void {
    this.#localEnded = true
    this.#host.end(this)
    done()
  }

  override _read(): void {
    this.#readRequested = true
    this.#deliver()
  }

  override _destroy(error: Error | null, done: Written): void {
    const whole = this.#localEnded && this.#remoteEnded && this.#received.length === 0
    if (!this.#silent && !whole) this.#host.reset(this)
    this.#host.gone(this)
    this.#received = []
    const sending = this.#sending
    this.#sending = undefined
    sending?.written(error ?? new Error("the stream was destroyed"))
    done(error)
  }

  #deliver(): void {
    while (this.#readRequested) {
      const next = this.#received.shift()
      if (next === undefined) break
      this.#consumed += next.length
      this.#readRequested = this.push(next)
    }
    if (this.#remoteEnded && this.#received.length === 0) {
      if (!this.#endDelivered && !this.destroyed) this.push(null)
      this.#endDelivered = true
    } else if (this.#consumed >= wireLimits.streamWindow_bytes / 2) this.#acknowledge()
  }

  #acknowledge(): void {
    this.#receiveWindow += this.#consumed
    this.#host.window(this, this.#consumed)
    this.#acknowledged += this.#consumed
    this.#consumed = 0

    const { streamWindow_bytes: usual, busyStreamWindow_bytes: busy } = wireLimits
    const needsMore = this.#windowSize === usual && this.#acknowledged >= 2 * usual && !this.destroyed
    if (needsMore && this.#host.admitAsBusy(this)) this.openWindow(busy)
  }
}

/**
 * Gives a stream the largest window, so that the peer need not wait for a reader that takes everything at once. Call it
 * when the stream is new.
 */
export function openWindow(stream: Duplex): void {
  if (stream instanceof LinkStream) stream.openWindow()
}
