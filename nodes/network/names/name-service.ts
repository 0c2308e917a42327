import { isDeepStrictEqual } from "node:util"
import * as Effect from "effect/Effect"
import * as Semaphore from "effect/Semaphore"
import { orReport } from "../../../core/or-report.ts"
import { drydockVersion } from "../../../core/version.ts"
import type { HostNetworkError } from "../driver/commands.ts"
import { bridgePorts, joinNetwork, leaveNetwork, nameDevice } from "./namespace.ts"
import type { NamedNetwork, NameServerMessage } from "./protocol.ts"
import { connectToServer, type ServerConnection, startServer } from "./server-process.ts"

export interface NameServiceOptions {
  /** The daemon's data directory, which identifies its server. */
  readonly dataDir: string
  /** Returns everything that a newly connected server has to know. */
  readonly snapshot: () => ReadonlyArray<NameServerMessage>
  readonly warn: (message: string) => void
}

/** A server that leaves this much unread is hung, and is replaced. */
const unread_bytes_max = 256 * 1024 ** 2

/**
 * The daemon's end of this host's name server: starts or adopts its process, keeps it informed, and connects it to the
 * networks of this host's containers. Run only one of its effects at a time, except for `start`.
 */
export class NameService {
  readonly #options: NameServiceOptions
  #server: ServerConnection | undefined
  /** Whether the daemon has tried to adopt a server that an earlier process left. */
  #hasLooked = false
  #isClosed = false
  /** Held while the process is adopted, started or stopped. */
  readonly #lifecycle = Semaphore.makeUnsafe(1)
  /** The networks that the server is on, and those that it should be on, by ID. */
  #joined = new Map<string, NamedNetwork>()
  #wanted: ReadonlyArray<NamedNetwork> = []
  /** Why a network could not be joined, by ID. */
  readonly #failures = new Map<string, string>()

  constructor(options: NameServiceOptions) {
    this.#options = options
  }

  /** Whether containers cannot resolve names on some network. */
  get isBroken(): boolean {
    return this.#wanted.some(({ id }) => !this.#joined.has(id))
  }

  /** The IDs of the networks that the server is not on, because the last attempt to join them failed. */
  get failedNetworks(): ReadonlyArray<string> {
    return this.#wanted.flatMap(({ id }) => (!this.#joined.has(id) && this.#failures.has(id) ? id : []))
  }

  send(message: NameServerMessage): void {
    const socket = this.#server?.socket
    socket?.write(`${JSON.stringify(message)}\n`)
    if (socket && socket.writableLength > unread_bytes_max) socket.destroy()
  }

  /** Starts the server ahead of its first network. */
  get start(): Effect.Effect<void> {
    return this.#running.pipe(orReport("cannot start the DNS server"))
  }

  /** Sets the networks to serve. `mayStay` keeps others, whose containers a starting daemon may not have found yet. */
  serve(networks: ReadonlyArray<NamedNetwork>, mayStay: (network: NamedNetwork) => boolean): Effect.Effect<void> {
    return Effect.gen({ self: this }, function* () {
      this.#wanted = networks
      if (!this.#hasLooked) yield* this.#lifecycle.withPermit(Effect.suspend(() => this.#adopt))
      const isWanted = ({ id }: NamedNetwork): boolean => networks.some((network) => network.id === id)
      for (const network of [...this.#joined.values()]) {
        if (isWanted(network) || mayStay(network)) continue
        this.#setJoined(network.id, undefined)
        yield* leaveNetwork(network.id)
      }
      for (const network of networks)
        if (!isDeepStrictEqual(this.#joined.get(network.id), network)) yield* this.#join(network)
    })
  }

  /** Reconnects the server to networks where its device was removed. */
  get repair(): Effect.Effect<void> {
    return Effect.gen({ self: this }, function* () {
      if (this.#wanted.length === 0) return
      const ports = yield* bridgePorts
      for (const network of this.#wanted)
        if (this.#joined.has(network.id) && ports.get(nameDevice(network.id)) !== network.bridge)
          yield* this.#join(network)
    }).pipe(orReport("cannot reconnect the DNS server"))
  }

  /** Stops the server, including one that an earlier process left. */
  get stop(): Effect.Effect<void> {
    return Effect.gen({ self: this }, function* () {
      this.#wanted = []
      this.#hasLooked = true
      const server = this.#server ?? (yield* connectToServer(this.#options.dataDir))
      const networks = this.#server ? [...this.#joined.values()] : (server?.networks ?? [])
      this.#server = undefined
      this.#joined = new Map()
      // The devices are removed here, because the kernel removes those of an exited process only after a delay.
      for (const { id } of networks) yield* leaveNetwork(id)
      if (server) dismiss(server)
    }).pipe(this.#lifecycle.withPermit)
  }

  /** Called when the daemon stops. The server keeps answering from its last records. */
  close(): void {
    this.#isClosed = true
    this.#server?.socket.end().unref()
    this.#server = undefined
  }

  get #running(): Effect.Effect<ServerConnection, HostNetworkError> {
    return Effect.gen({ self: this }, function* () {
      yield* this.#adopt
      return this.#server ?? this.#use(yield* startServer(this.#options.dataDir, this.#options.warn))
    }).pipe(this.#lifecycle.withPermit)
  }

  get #adopt(): Effect.Effect<void> {
    if (this.#hasLooked) return Effect.void
    return Effect.map(connectToServer(this.#options.dataDir), (server) => {
      this.#hasLooked = true
      if (server?.release === drydockVersion) this.#use(server)
      else if (server) dismiss(server)
    })
  }

  #use(server: ServerConnection): ServerConnection {
    this.#server = server
    this.#joined = new Map(server.networks.map((network) => [network.id, network]))
    server.socket.on("close", () => {
      if (this.#server !== server) return
      this.#server = undefined
      this.#joined = new Map()
      this.#options.warn("the DNS server exited, and is restarting")
    })
    for (const message of this.#options.snapshot()) this.send(message)
    if (this.#isClosed) this.close()
    return server
  }

  #join(network: NamedNetwork): Effect.Effect<void> {
    if (this.#isClosed) return Effect.void
    const { warn } = this.#options
    return this.#running.pipe(
      Effect.tap(({ namespace }) => joinNetwork(namespace, network)),
      Effect.match({
        onSuccess: (server) => {
          this.#failures.delete(network.id)
          if (server === this.#server) this.#setJoined(network.id, network)
        },
        onFailure: ({ message }) => {
          // Only a new error is logged, because the join is retried every few seconds.
          if (this.#failures.get(network.id) !== message)
            warn(`containers on network ${network.id} cannot resolve names: ${message}`)
          this.#failures.set(network.id, message)
          this.#setJoined(network.id, undefined)
        },
      }),
    )
  }

  #setJoined(id: string, network: NamedNetwork | undefined): void {
    if (network) this.#joined.set(id, network)
    else this.#joined.delete(id)
    this.send({ type: "networks", networks: [...this.#joined.values()] })
  }
}

function dismiss({ socket }: ServerConnection): void {
  const message: NameServerMessage = { type: "exit" }
  socket.end(`${JSON.stringify(message)}\n`).unref()
}
