import type { ClientHttp2Session, ClientHttp2Stream } from "node:http2"
import type { Duplex } from "node:stream"
import { CliError } from "../errors.ts"

/**
 * How many streams of a tunnel may be reset. An HTTP/2 server ends a session after a burst of 1,000 resets, and Node 20
 * has no option to change that.
 */
const resets_max = 900

/** One HTTP/2 session with a node, in which each stream is a connection. */
export class Tunnel {
  readonly #node: string
  readonly #session: Promise<ClientHttp2Session>
  #open = 0
  #resets = 0
  #isSpent = false

  constructor(node: string, session: Promise<ClientHttp2Session>) {
    this.#node = node
    this.#session = session
    const spend = (): void => {
      this.#isSpent = true
    }
    session.then((opened) => opened.on("error", spend).on("goaway", spend).on("close", spend), spend)
  }

  /** Whether new connections need another tunnel. This one ends when its last connection does. */
  get isSpent(): boolean {
    return this.#isSpent
  }

  /** Opens a connection to `target`: a port on the node's loopback address, or the path of a socket. */
  async dial(target: number | string): Promise<Duplex> {
    // Open connections count against the limit, because each may still be reset.
    if (++this.#open + this.#resets >= resets_max) this.#isSpent = true
    const session = await this.#session
    if (session.closed || session.destroyed) throw new CliError(`the connection to ${this.#node} was lost`)

    const stream = session.request({ ":method": "POST", target })
    stream.on("close", () => this.#release(session, stream))
    return new Promise((resolve, reject) => {
      const refuse = (): void => reject(new CliError(`nothing listens at ${target} on ${this.#node}`))
      stream.on("error", refuse).on("close", refuse)
      stream.on("response", () => resolve(stream))
    })
  }

  #release(session: ClientHttp2Session, stream: ClientHttp2Stream): void {
    if (stream.aborted || !stream.readableEnded) this.#resets++
    if (--this.#open === 0 && this.#isSpent) session.close()
  }
}
