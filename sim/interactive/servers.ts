import * as Context from "effect/Context"
import * as Effect from "effect/Effect"
import * as Exit from "effect/Exit"
import type { ServeError } from "effect/http/HttpServerError"
import * as Scope from "effect/Scope"
import { apiError } from "../../core/errors.ts"
import type { App } from "../../nodes/api/app.ts"
import { ClusterBackend, SimulationBackend } from "../../nodes/api/backend.ts"
import { type ApiAddress, type ApiOptions, makeApi } from "../../nodes/api/server.ts"
import type { ClusterStatus } from "../../nodes/protocol/status.ts"
import { serveUpgrades } from "../docker/api/attach.ts"
import type { Host } from "../world/host.ts"
import { ClusterApis } from "./cluster-apis.ts"
import type { PacedCluster } from "./paced-cluster.ts"
import { standIn } from "./stand-in.ts"

/** How many ports are tried in search of a free one. */
const portsToTry = 100

export interface ServersOptions {
  /** The first manager's port; the other managers and then the workers take the next ones. 0: any. */
  readonly port: number
  /**
   * Called with each port that is in use, and the next one is then tried. Without this callback, listening fails at
   * once.
   */
  readonly onTaken?: ((port: number) => void) | undefined
  /**
   * Whether, while the first host is down, another manager answers the requests about the cluster at that host's port.
   */
  readonly hasStandIn?: boolean
}

/** The Engine APIs of a simulated cluster, one for each host, on loopback. */
export class Servers {
  readonly #paced: PacedCluster
  readonly #apis: ClusterApis
  readonly #scope: Scope.Scope
  readonly #addresses = new Map<string, ApiAddress>()
  /** The scope of each host's listener. Closing it stops the listener. */
  readonly #listening = new Map<string, Scope.Closeable>()
  readonly #apps = new Map<string, App>()
  readonly #covered: Host | undefined
  #nextPort: number

  private constructor(paced: PacedCluster, options: ServersOptions, scope: Scope.Scope) {
    this.#paced = paced
    this.#scope = scope
    this.#nextPort = options.port
    this.#covered = options.hasStandIn ? paced.cluster.world.hosts[0] : undefined
    this.#apis = new ClusterApis(paced, {
      hostOf: (host) => this.hostOf(host),
      open: (host) =>
        Effect.mapError(Effect.asVoid(this.#open(host, () => {})), (error) =>
          apiError(500, `cannot listen: ${String(error.cause)}`),
        ),
      close: (name) => this.#close(name),
    })
  }

  /** Listens until the scope ends. */
  static readonly start: (
    paced: PacedCluster,
    options: ServersOptions,
  ) => Effect.Effect<Servers, ServeError, Scope.Scope> = Effect.fnUntraced(function* (paced, options) {
    const servers = new Servers(paced, options, yield* Effect.scope)
    for (const host of paced.cluster.world.hosts) yield* servers.#open(host, options.onTaken)
    return servers
  })

  /** The address of a host's API for DOCKER_HOST, such as "tcp://127.0.0.1:2375". */
  hostOf(host: Host): string | undefined {
    const address = this.#addresses.get(host.name)
    return address && `tcp://${address.host}:${address.port}`
  }

  status(): ClusterStatus {
    return this.#apis.status()
  }

  statusWithUsage(): ClusterStatus {
    return { ...this.#apis.status(), usage: this.#apis.usage() }
  }

  /** Serves a host's API until the host is removed. */
  #open(host: Host, onTaken: ServersOptions["onTaken"]): Effect.Effect<ApiAddress, ServeError> {
    return Effect.gen({ self: this }, function* () {
      const scope = yield* Scope.fork(this.#scope)
      const address = yield* Scope.provide(this.#listen(host, this.#nextPort, onTaken), scope)
      this.#addresses.set(host.name, address)
      this.#listening.set(host.name, scope)
      if (this.#nextPort !== 0) this.#nextPort = address.port + 1
      return address
    })
  }

  #close(name: string): Effect.Effect<void> {
    const scope = this.#listening.get(name)
    this.#addresses.delete(name)
    this.#listening.delete(name)
    this.#apps.delete(name)
    // The request may have come through this host's API: respond before closing it.
    return scope
      ? Effect.asVoid(Effect.forkIn(Effect.delay(Scope.close(scope, Exit.void), 50), this.#scope))
      : Effect.void
  }

  #listen(
    host: Host,
    port: number,
    onTaken: ServersOptions["onTaken"],
  ): Effect.Effect<ApiAddress, ServeError, Scope.Scope> {
    // A host that is down answers only /drydock/*, through which it can be started again.
    const answers = (path: string) =>
      host.running || path.startsWith("/drydock/") || this.#standInFor(host) !== undefined
    const attempt = (at: number): Effect.Effect<ApiAddress, ServeError, Scope.Scope> =>
      this.#serve(host, { port: at, answers, now: () => this.#paced.cluster.now }).pipe(
        Effect.catch((error) => {
          if (!onTaken || at === 0 || at - port >= portsToTry || !isTaken(error)) return Effect.fail(error)
          onTaken(at)
          return attempt(at + 1)
        }),
      )
    return attempt(port)
  }

  #standInFor(host: Host): Host | undefined {
    if (host !== this.#covered || host.running) return undefined
    const { cluster } = this.#paced
    const running = cluster.world.managers.filter((manager) => manager.running)
    return running.find(({ name }) => name === cluster.leader()) ?? running[0]
  }

  #serve(host: Host, options: ApiOptions): Effect.Effect<ApiAddress, ServeError, Scope.Scope> {
    const gateway = this.#apis.gateway(host)
    const manager = () => this.#apis.gateway(this.#standInFor(host) ?? host)
    return makeApi({
      ...options,
      around: (own) => {
        this.#apps.set(host.name, own)
        return Effect.suspend(() => {
          const other = this.#standInFor(host)
          const app = other && this.#apps.get(other.name)
          return app ? standIn(host.name, this.hostOf(other) ?? "", app) : own
        })
      },
      serveUpgrades: (server, refused) => serveUpgrades(server, gateway, refused, Context.empty(), manager),
    }).pipe(
      Effect.provideService(ClusterBackend, gateway),
      Effect.provideService(SimulationBackend, this.#apis.simulation()),
    )
  }
}

const isTaken = (error: ServeError): boolean =>
  typeof error.cause === "object" && error.cause !== null && "code" in error.cause && error.cause.code === "EADDRINUSE"
