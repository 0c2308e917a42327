import { WebSocket } from "ws"
import { authorization } from "./addresses.ts"

export interface LinkOptions {
  readonly url: URL
  readonly secret: string | undefined
  readonly ca: string | Uint8Array | undefined
  readonly receive?: (text: string) => void
}

interface Unsent {
  readonly data: string | Uint8Array
  readonly dropped: (() => void) | undefined
}

/** The largest WebSocket message. It is above Raft's default limit for an entry. */
export const message_bytes_max = 128 * 1024 * 1024
const buffered_bytes_max = 16 * 1024 * 1024
const unsent_max = 256
const handshake_ms = 2_000
const ping_ms = 5_000

/** A connection to one member, opened when there is something to send. As in the simulation, messages can be lost. */
export class Link {
  /** Why the last attempt to connect failed; undefined after one that succeeded. */
  problem: string | undefined
  readonly #options: LinkOptions
  #socket: WebSocket | undefined
  #unsent: Array<Unsent> = []

  constructor(options: LinkOptions) {
    this.#options = options
  }

  /** Sends a message, and connects first if needed. `dropped` is called later if the message was certainly not sent. */
  send(data: string | Uint8Array, dropped?: () => void): void {
    this.#socket ??= this.#open()
    const { readyState, bufferedAmount } = this.#socket
    if (readyState === WebSocket.OPEN && bufferedAmount < buffered_bytes_max) this.#socket.send(data)
    else if (readyState === WebSocket.CONNECTING && this.#unsent.length < unsent_max)
      this.#unsent.push({ data, dropped })
    else if (dropped) queueMicrotask(dropped)
  }

  close(): void {
    this.#socket?.terminate()
  }

  #open(): WebSocket {
    const { url, secret, ca, receive } = this.#options
    const socket = new WebSocket(url, {
      headers: secret === undefined ? {} : { authorization: authorization(secret) },
      ca: ca === undefined ? undefined : Buffer.from(ca),
      handshakeTimeout: handshake_ms,
      maxPayload: message_bytes_max,
      perMessageDeflate: false,
    })
    socket.on("open", () => {
      this.problem = undefined
      closeWhenSilent(socket)
      for (const { data } of this.#unsent.splice(0)) socket.send(data)
    })
    socket.on("message", (data) => receive?.(String(data)))
    socket.on("error", ({ message }) => {
      this.problem = refusals[/^Unexpected server response: (\d+)/.exec(message)?.[1] ?? ""] ?? message
    })
    socket.on("close", () => {
      this.#socket = undefined
      for (const { dropped } of this.#unsent.splice(0)) dropped?.()
    })
    return socket
  }
}

const refusals: Readonly<Record<string, string>> = {
  401: "the secret is wrong or missing",
  404: "the server at this address has another ID or other members",
}

/**
 * Pings the peer, and closes the socket if it stays silent. A host that loses power closes nothing, and TCP would take
 * minutes to notice.
 */
export function closeWhenSilent(socket: WebSocket): void {
  let silentRounds = 0
  const timer = setInterval(() => (++silentRounds > 2 ? socket.terminate() : socket.ping()), ping_ms).unref()
  const heard = (): void => {
    silentRounds = 0
  }
  socket.on("pong", heard).on("ping", heard).on("message", heard)
  socket.on("close", () => clearInterval(timer))
}
