import { Socket } from "node:net"

type Written = (error?: Error | null) => void

/** The errors of a write after the other side has stopped reading. */
const deaf: ReadonlySet<string> = new Set(["EPIPE", "ECONNRESET"])

/**
 * A socket that keeps reading after a write has failed. A server that refuses a large body responds and closes, so the
 * rest of the upload fails while the response is still in the receive buffer. Node's own socket would be destroyed, and
 * lose it.
 */
export class ListeningSocket extends Socket {
  #deaf = false

  override _write(chunk: unknown, encoding: BufferEncoding, done: Written): void {
    if (this.#deaf) setImmediate(done)
    else super._write(chunk, encoding, this.#forgiving(done))
  }

  override _writev(chunks: Array<{ chunk: unknown; encoding: BufferEncoding }>, done: Written): void {
    if (this.#deaf) setImmediate(done)
    else super._writev?.(chunks, this.#forgiving(done))
  }

  /**
   * Ends the input. A named pipe cannot be half closed: Node would close all of it after 50 ms of silence, and lose
   * later output. Docker's pipes treat an empty message as the end of input.
   */
  override _final(done: Written): void {
    // The write fails if the engine has closed the pipe first, which the reading side reports.
    if (process.platform === "win32") this._write("", "utf8", () => done())
    else super._final(done)
  }

  #forgiving(done: Written): Written {
    return (error) => {
      if (!isDeaf(error)) return done(error)
      this.#deaf = true
      done()
    }
  }
}

const isDeaf = (error: (Error & { readonly code?: string }) | null | undefined): boolean =>
  error?.code !== undefined && deaf.has(error.code)
