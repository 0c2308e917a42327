import { Socket } from "node:net"

type Written = (error?: Error | null) => void

/** What a write meets when the other side reads no more. */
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
