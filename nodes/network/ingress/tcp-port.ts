import { createServer, type Server, type Socket } from "node:net"
import { joinStreams } from "../../transport/join-streams.ts"
import { reportConnectionError } from "../connection-errors.ts"
import type { Balancer } from "./balancer.ts"
import type { PublishedPort } from "./published-port.ts"
import { reachFirst, type TaskDialer } from "./reach.ts"

/** A published TCP port of this node. */
export class TcpPort implements PublishedPort {
  readonly #reach: TaskDialer
  readonly #balancer: Balancer
  readonly #server: Server
  readonly #clients = new Set<Socket>()

  constructor(reach: TaskDialer, balancer: Balancer) {
    this.#reach = reach
    this.#balancer = balancer
    // Connections start paused until a target is found. A client that half-closes may still want the response.
    const keepAlive = { keepAlive: true, keepAliveInitialDelay: reach.limits.silence_ms }
    this.#server = createServer({ allowHalfOpen: true, pauseOnConnect: true, noDelay: true, ...keepAlive })
    this.#server.maxConnections = reach.limits.connections
    this.#server.on("drop", () => reach.full?.())
    this.#server.on("connection", (client) => void this.#accept(client))
  }

  get count(): number {
    return this.#clients.size
  }

  listen(host: string, port: number, listening: () => void, failed: (error: Error) => void): void {
    this.#server.on("error", failed)
    this.#server.listen({ host, port, ipv6Only: false }, listening)
  }

  close(): void {
    this.#server.close()
    for (const client of this.#clients) client.destroy()
  }

  async #accept(client: Socket): Promise<void> {
    this.#clients.add(client)
    client.on("error", reportConnectionError)
    client.once("close", () => this.#clients.delete(client))
    const reached = await reachFirst(this.#reach, "tcp", this.#balancer.order(), () => !client.destroyed)
    if (reached === undefined) client.resetAndDestroy()
    else if (client.destroyed) reached.stream.on("error", reportConnectionError).destroy()
    else {
      joinStreams(client, reached.stream)
      client.resume()
    }
  }
}
