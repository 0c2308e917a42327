import { Agent, type ClientRequest, type RequestOptions } from "node:http"
import type { SshHost } from "./host.ts"
import type { SshStream } from "./stream.ts"

// Node has these members for HTTP agents, but its types lack them.
declare module "http" {
  interface Agent {
    addRequest(request: ClientRequest, options: RequestOptions): void
  }
  interface ClientRequest {
    onSocket(socket: undefined, error: Error): void
  }
}

type Dialer = Pick<SshHost, "dial" | "canShareLogin">

const turns_max = 4
/**
 * How long a request holds its turn without a response. It may be waiting for a later request, as `wait` does for
 * `start`.
 */
const turn_ms_max = 5_000
/** How long a response's body may take before it counts as a stream, and its request gives up its turn. */
const body_ms_max = 200

/** An HTTP agent over ssh that keeps connections between requests. Idle ones do not keep the command from ending. */
export class SshAgent extends Agent {
  readonly #host: Dialer
  readonly #socket: string | undefined
  readonly #turns = new Set<Promise<unknown>>()

  constructor(host: Dialer, socket: string | undefined) {
    super({ keepAlive: true })
    this.#host = host
    this.#socket = socket
  }

  override createConnection(): SshStream {
    return this.#host.dial(this.#socket)
  }

  override keepSocketAlive(stream: SshStream): boolean {
    stream.unref()
    return true
  }

  override addRequest(request: ClientRequest, options: RequestOptions): void {
    if (this.#host.canShareLogin) super.addRequest(request, options)
    else void this.#addInTurn(request, options)
  }

  /** Queues a request if each connection needs a login, so that a burst of requests shares a few connections. */
  async #addInTurn(request: ClientRequest, options: RequestOptions): Promise<void> {
    while (this.#turns.size >= turns_max && !request.destroyed) await Promise.race(this.#turns)
    if (request.destroyed) return request.onSocket(undefined, new Error("the request was aborted"))

    const turn: Promise<unknown> = endOfTurn(request).then(() => this.#turns.delete(turn))
    this.#turns.add(turn)
    super.addRequest(request, options)
  }
}

const endOfTurn = (request: ClientRequest): Promise<void> =>
  new Promise((resolve) => {
    setTimeout(resolve, turn_ms_max).unref()
    request.once("response", () => setTimeout(resolve, body_ms_max).unref())
    // The connection becomes free only after the "close" event has been handled.
    request.once("close", () => setImmediate(resolve))
  })
