import * as Effect from "effect/Effect"
import * as HttpEffect from "effect/http/HttpEffect"
import type { Handler } from "../../client/connection/request.ts"
import { makeApp } from "../../nodes/api/app.ts"
import type { ClusterApis } from "../../sim/interactive/cluster-apis.ts"
import type { Host } from "../../sim/world/host.ts"

/** The Engine API of a simulated host. */
export const handlerOf = async (apis: ClusterApis, host: Host): Promise<Handler> =>
  HttpEffect.toWebHandler(
    await Effect.runPromise(
      makeApp({ gateway: apis.gateway(host), simulation: apis.simulation(), hosts: [host.name] }),
    ),
  )
