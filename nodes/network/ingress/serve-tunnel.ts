import type { Duplex } from "node:stream"
import { joinStreams } from "../../transport/join-streams.ts"
import { reportConnectionError } from "../connection-errors.ts"
import { dial, type TaskAddress } from "./dial.ts"
import type { IngressLimits } from "./limits.ts"
import { accepted, isTunnelHeader, refused, type TunnelHeader } from "./tunnel.ts"

/** What the receiving end needs of its node. */
export interface TunnelServerOptions {
  readonly addressOf: (taskId: string) => TaskAddress | undefined
  readonly limits: IngressLimits
}

/** The other end of tunnels: takes streams from peers to this node's own containers. */
export class TunnelServer {
  readonly #end: TunnelServerOptions
  readonly #open = new Set<Duplex>()

  constructor(end: TunnelServerOptions) {
    this.#end = end
  }

  get count(): number {
    return this.#open.size
  }

  /**
   * Takes a stream that a peer has opened. Returns false if it cannot be served, or if it is no ingress stream, in
   * which case it is destroyed.
   */
  take(header: Readonly<Record<string, unknown>>, stream: Duplex): boolean {
    const { addressOf, limits } = this.#end
    stream.on("error", reportConnectionError)
    if (!isTunnelHeader(header)) {
      stream.destroy()
      return false
    }
    const address = addressOf(header.taskId)
    if (address === undefined || this.#open.size >= limits.connections) {
      refuse(stream)
      return false
    }
    this.#serve(stream, header, address)
    return true
  }

  #serve(stream: Duplex, header: TunnelHeader, address: TaskAddress): void {
    const { limits } = this.#end
    this.#open.add(stream)
    const connection = dial(header.protocol, { host: address, port: header.port, limits }, () => {
      clearTimeout(late)
      connection.off("error", failed)
      stream.write(Buffer.of(accepted))
      joinStreams(stream, connection, header.protocol === "udp" ? limits.flow_ms : undefined)
    })

    const failed = (): void => {
      clearTimeout(late)
      connection.destroy()
      refuse(stream)
    }
    const late = setTimeout(failed, limits.dial_ms)

    connection.on("error", reportConnectionError)
    connection.once("error", failed)
    stream.once("close", () => {
      clearTimeout(late)
      this.#open.delete(stream)
      connection.destroy()
    })
  }

  close(): void {
    for (const stream of this.#open) stream.destroy()
  }
}

/** Sends the refusal, and gives the peer one second to read it. */
function refuse(stream: Duplex): void {
  const late = setTimeout(() => stream.destroy(), 1_000)
  stream.once("close", () => clearTimeout(late))
  stream.resume()
  stream.end(Buffer.of(refused), () => setImmediate(() => stream.destroy()))
}
