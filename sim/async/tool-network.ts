import type { IncomingMessage, Server, ServerResponse } from "node:http"
import type { Instant, Millis } from "../../core/instant.ts"
import { createHash } from "../../core/platform/crypto.ts"
import { Random } from "../../core/random.ts"
import type { Journal } from "../cluster/journal.ts"
import type { RequestSession } from "../interactive/cluster-requests.ts"
import { HostGateways } from "../interactive/host-gateways.ts"
import type { Host } from "../world/host.ts"
import type { World } from "../world/world.ts"
import { createApiServer, statusAt, VirtualRequests } from "./api-server.ts"
import { Connection } from "./connection.ts"
import { socketError } from "./errors.ts"
import { MemorySocket } from "./memory-socket.ts"
import { domain } from "./sockets.ts"
import { type Destination, outside, Zone, type ZoneClock } from "./zone.ts"

const apiPort = 2375

/**
 * How long it takes until a host counts as unreachable. Linux gives up on a silent neighbour after three ARP requests.
 */
const unreachable_ms: Millis = 3_000

/** A request that reached a simulated host. */
export interface ToolRequest {
  /** When the request arrived, on the clock of `cluster.now`. */
  readonly at: Instant
  /** The name of the host. */
  readonly host: string
  /** The HTTP method, such as "POST". */
  readonly method: string
  /** The path with its query, such as "/services/web/update?version=12". */
  readonly path: string
  /** Whether `loseNextAnswer` chose this request. */
  readonly answerLost: boolean
}

const namesOf = ({ name }: Host): ReadonlyArray<string> => [name.toLowerCase() + domain, name.toLowerCase()]

export const urlOf = (host: Host): string => `tcp://${namesOf(host)[0]}:${apiPort}`

/** The network between tools and the Engine APIs of the simulated hosts. */
export class ToolNetwork {
  readonly requests: Array<ToolRequest> = []
  readonly #world: World
  readonly #journal: Journal
  readonly #clock: ZoneClock
  readonly #random: Random
  readonly #serverZone: Zone
  readonly #gateways: HostGateways
  readonly #servers = new Map<Host, Server>()
  /** The open connections, by the sockets at both of their ends. */
  readonly #connections = new Map<unknown, Connection>()
  readonly #toLose: Array<RegExp> = []
  readonly #hash = createHash("sha256")

  constructor(world: World, journal: Journal, clock: ZoneClock, apply: RequestSession["apply"]) {
    this.#world = world
    this.#journal = journal
    this.#clock = clock
    this.#random = new Random(`${world.seed}/tools`)
    this.#serverZone = this.newZone()
    this.#gateways = new HostGateways(world, new VirtualRequests(apply, this.#serverZone))
  }

  /** A zone whose HTTP clients use this network. */
  newZone(): Zone {
    return new Zone(this.#clock, this.#random.fork("zone"), (to) => this.#connect(to).setTimeout(to.timeout ?? 0))
  }

  /** A hash of every packet so far, with its time. */
  digest(): string {
    return this.#hash.copy().digest("hex")
  }

  loseNextAnswer(pattern: RegExp): void {
    this.#toLose.push(pattern)
  }

  loseNoAnswer(): void {
    this.#toLose.length = 0
  }

  /** Closes the connections of a host that has begun an orderly shutdown, once its daemon has exited. */
  closeAtExit(host: Host): void {
    for (const connection of new Set(this.#connections.values())) if (connection.host === host) connection.closeAtExit()
  }

  /** Whether a socket from `open` has something under way. */
  isBusy(socket: MemorySocket): boolean {
    return !socket.destroyed && (this.#connections.get(socket)?.isBusy ?? true)
  }

  /** Takes the sockets out of their agents' pools, without an event that would wake a tool. */
  close(): void {
    for (const { client } of new Set(this.#connections.values())) {
      if (Reflect.get(client, "_httpMessage")) client.emit("agentRemove")
      else if (client.listenerCount("agentRemove") > 0) client.fail()
    }
    this.#connections.clear()
  }

  /** Returns the client's end of a new connection. */
  open(host: Host): MemorySocket {
    if (!host.running) return this.#failing(unreachable_ms, "EHOSTUNREACH", `${host.addr}:${apiPort}`)
    const connection = new Connection({
      host,
      serverZone: this.#serverZone,
      random: this.#random,
      observe: (direction, packet) => this.#hash.update(`${this.#clock.now} ${host.name} ${direction} `).update(packet),
    })
    for (const socket of [connection.client, connection.server]) {
      this.#connections.set(socket, connection)
      socket.once("close", () => this.#connections.delete(socket))
    }
    const server = outside(() => this.#serverOf(host))
    this.#serverZone.run(() => server.emit("connection", connection.server))
    if (host.isStopping) connection.closeAtExit()
    return connection.client
  }

  #connect({ host: name, port, socketPath }: Destination): MemorySocket {
    const wanted = name?.toLowerCase() ?? ""
    const host = this.#world.hosts.find((one) => one.addr === wanted || namesOf(one).includes(wanted))
    if (host && !socketPath && Number(port) === apiPort) return this.open(host)
    const address = socketPath ?? `${name}:${port}`
    // The name is that of a simulated host that does not exist, such as one that was removed.
    if (!host && wanted.endsWith(domain)) return this.#failing(1, "ENOTFOUND", address)
    this.#clock.report(
      "outside",
      `tried to connect to ${address}, which is not a simulated Engine API: give it cluster.url(name)`,
    )
    return this.#failing(1, "ECONNREFUSED", address)
  }

  #failing(after: Millis, code: string, address: string): MemorySocket {
    const socket = new MemorySocket(this.#clock, () => {}, false)
    socket.connecting = true
    this.#clock.after(after, () => socket.fail(socketError("connect", code, address)))
    return socket
  }

  #serverOf(host: Host): Server {
    const known = this.#servers.get(host)
    if (known) return known
    const gateway = { ...this.#gateways.gateway(host), status: () => statusAt(this.#world, this.#journal, host) }
    const server = createApiServer(gateway, namesOf(host), this.#serverZone)
    server.prependListener("request", (request, response) => this.#noteRequest(request, response))
    server.prependListener("upgrade", (request) => this.#noteRequest(request))
    this.#servers.set(host, server)
    return server
  }

  /** Records a request. One without a `response` is an upgrade, which lasts as long as its connection. */
  #noteRequest({ socket, method = "", url: path = "" }: IncomingMessage, response?: ServerResponse): void {
    const connection = this.#connections.get(socket)
    if (connection === undefined) return
    // `search` ignores the position that a global pattern remembers.
    const index = this.#toLose.findIndex((pattern) => `${method} ${path}`.search(pattern) >= 0)
    if (index >= 0) {
      this.#toLose.splice(index, 1)
      connection.losesAnswer = true
    }
    this.requests.push({ at: this.#clock.now, host: connection.host.name, method, path, answerLost: index >= 0 })
    connection.openRequests++
    const ending = response ?? socket
    ending.once("close", () => connection.openRequests--)
  }
}
