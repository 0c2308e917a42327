import * as NodeHttpServer from "@effect/platform-node/NodeHttpServer"
import * as Effect from "effect/Effect"
import type * as Scope from "effect/Scope"
import { makeApp, ownRoutes } from "../../api/app.ts"
import type { Gateway, HostFolders } from "../../api/backend.ts"
import type { Route } from "../../api/http/route.ts"
import type { EngineState } from "../engine/engine-state.ts"
import { type ApiHandlerOptions, makeApiHandlers } from "./handlers.ts"
import { type ApiHost, type ApiTls, type ListenError, listen } from "./listen.ts"
import { type AttachOptions, namesNetworks, withEngineNames } from "./merged/attach.ts"
import {
  containerRoutes,
  createsExec,
  disconnects,
  execInReplicas,
  keepNodeEndpoints,
  showsNetworks,
  startReplicas,
  startsContainer,
} from "./merged/containers.ts"
import { engineWideRoutes } from "./merged/engine-wide.ts"
import { eventRoutes } from "./merged/events.ts"
import { infoRoutes } from "./merged/info.ts"
import { networkRoutes } from "./merged/networks.ts"
import { pingRoutes } from "./merged/ping.ts"
import { versionRoutes } from "./merged/version.ts"
import {
  createsContainer,
  prunesVolumes,
  refuseDistantVolumes,
  removesVolume,
  volumePruneRoute,
  volumeRemovalRoute,
} from "./merged/volumes.ts"
import { AttachedClients } from "./proxy/attached-clients.ts"

export interface ApiServerOptions {
  readonly gateway: Gateway
  readonly engine: EngineState
  /** Additional routes. */
  readonly routes?: ReadonlyArray<Route>
  /** Attaches standalone containers to the cluster's networks. Absent if the engine cannot. */
  readonly attach?: Pick<AttachOptions, "known" | "hold" | "attach" | "reattach">
  /** The host folders of a simulated engine. */
  readonly hostFolders?: HostFolders | undefined
  readonly listenOn: ReadonlyArray<ApiHost>
  /** An additional socket for tasks. It is not among the addresses that `serveApi` returns. */
  readonly taskSocket?: string | undefined
  readonly tls?: ApiTls
  /** Further names by which clients may call in their Host header. */
  readonly hosts: ReadonlyArray<string>
  readonly taskExec?: ApiHandlerOptions["taskExec"]
  readonly warn?: (message: string) => void
  readonly answered?: ApiHandlerOptions["answered"]
}

/** Serves the Engine API until the scope ends. Returns the addresses in the form of DOCKER_HOST, in the given order. */
export const serveApi: (options: ApiServerOptions) => Effect.Effect<ReadonlyArray<string>, ListenError, Scope.Scope> =
  Effect.fnUntraced(function* (options) {
    const { gateway, engine, hosts, answered } = options
    const { address } = engine
    const instead = [
      ...pingRoutes(engine, gateway),
      ...versionRoutes(address),
      ...infoRoutes(engine, gateway),
      ...networkRoutes({ engine: address, gateway }),
      ...containerRoutes(address),
      ...eventRoutes(engine, gateway),
      ...engineWideRoutes(address, gateway),
      volumePruneRoute(address, gateway, options.warn),
      volumeRemovalRoute(address, gateway),
      ...(options.routes ?? []),
    ]
    const app = yield* makeApp({ gateway, simulation: undefined, hosts, instead })
    // Nobody collects spans, and making one costs as much as a small request.
    const own = yield* Effect.withTracerEnabled(NodeHttpServer.makeHandler(app, { scope: yield* Effect.scope }), false)
    const attach = options.attach && { ...options.attach, engine: address, gateway }
    const attached = new AttachedClients()
    const translate = refuseDistantVolumes(address, gateway, attach && withEngineNames(attach))
    const front = makeApiHandlers({
      engine: address,
      own,
      routes: [...ownRoutes({ gateway, simulation: undefined, hosts }), ...(options.routes ?? [])],
      isMerged: (method, url) => showsNetworks(method, url) || prunesVolumes(method, url) || removesVolume(method, url),
      hosts,
      hostFolders: options.hostFolders,
      taskExec: options.taskExec,
      attached,
      changed: {
        when: (method, url) =>
          startsContainer(method, url) ||
          createsExec(method, url) ||
          disconnects(method, url) ||
          (attach ? namesNetworks : createsContainer)(method, url),
        change: startReplicas(
          { engine: address, gateway, attached, hold: attach?.hold },
          execInReplicas(address, gateway, keepNodeEndpoints(address, gateway, translate)),
        ),
      },
      ...(answered && { answered }),
    })
    if (options.taskSocket) yield* listen({ type: "unix", path: options.taskSocket, isForTasks: true }, front)
    return yield* Effect.forEach(options.listenOn, (host) => listen(host, front, options.tls))
  })
