import { freemem } from "node:os"
import * as Effect from "effect/Effect"
import * as Schema from "effect/Schema"
import type { NodeDescription } from "../../../core/model/node.ts"
import { missingSqlite } from "../../../raft/storage/sqlite/driver.ts"
import { decodeWith } from "../../api/http/decode.ts"
import { objectAt } from "../../api/http/json.ts"
import { json, nothing } from "../../api/http/reply.ts"
import { fromAnswer, type Route, route } from "../../api/http/route.ts"
import type { AddressUsage } from "../../network/free-addressing.ts"
import { PortHandover } from "../../network/ingress/handover.ts"
import { checkMounts } from "../check.ts"
import type { DaemonConfig } from "../config.ts"
import type { EngineRunner } from "../engine/engine-runner.ts"
import { addressUsage, engineInfo } from "../engine/swarm-mode.ts"
import type { NodeIngress } from "../platform/ingress.ts"

/** The response to GET /drydock/host. */
export interface HostReport extends AddressUsage {
  readonly nodeName: string
  /** The engine's node ID in its own swarm mode, or "" if it is in no swarm. */
  readonly swarmNodeId: string
  readonly freeMemory_bytes: number
  /** The address of --listen-addr. */
  readonly listenHost: string
  readonly canManage: boolean
  /** Why tasks would not run here as they do in Swarm. */
  readonly problems: ReadonlyArray<string>
  /** The description with which the node would register. Daemons of earlier releases do not send it. */
  readonly description?: NodeDescription
}

interface MigrationRouteOptions {
  readonly config: DaemonConfig
  readonly nodeName: string
  readonly runner: EngineRunner
  readonly ingress: NodeIngress
  readonly description: () => NodeDescription
}

/**
 * The routes that `drydock migrate` needs on a host. PUT /drydock/handovers replaces all port handovers, and responds
 * once the kernel has them. Their rules precede the engine's, and affect only new connections.
 */
export const migrationRoutes = ({
  config,
  nodeName,
  runner,
  ingress,
  description,
}: MigrationRouteOptions): ReadonlyArray<Route> => [
  route("GET", "/drydock/host", () =>
    Effect.gen(function* () {
      const info = yield* engineInfo(runner.address)
      const mounts = (yield* checkMounts(config)).filter(({ verdict }) => verdict === "missing")
      return json({
        ...(yield* addressUsage(runner.address, info)),
        nodeName,
        description: description(),
        listenHost: config.listenAddr.host,
        swarmNodeId: String(objectAt(info, "Swarm").NodeID ?? ""),
        freeMemory_bytes: freemem(),
        canManage: missingSqlite() === undefined,
        problems: [
          ...(runner.missing === undefined
            ? []
            : [`overlay networks would not reach other hosts: this host lacks ${runner.missing}`]),
          ...mounts.map(({ what, fix }) => `${what}; ${fix}`),
        ],
      } satisfies HostReport)
    }),
  ),
  route("PUT", "/drydock/handovers", (call) =>
    Effect.gen(function* () {
      const handovers = yield* fromAnswer(decodeWith(Schema.Array(PortHandover))(yield* call.body))
      yield* Effect.promise(() => ingress.handOver(handovers))
      return nothing()
    }),
  ),
]
