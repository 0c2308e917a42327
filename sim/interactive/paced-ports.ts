import * as Effect from "effect/Effect"
import type { AppRequest } from "../docker/http/request.ts"
import { connect } from "../ports/connect.ts"
import type { PortAddress } from "../ports/entry.ts"
import { exchange, type HttpResult } from "../ports/exchange.ts"
import type { Stream, StreamListener } from "../ports/stream.ts"
import type { PacedCluster } from "./paced-cluster.ts"

/** Connects to a published port of a cluster that runs in real time. */
export const connectPaced = (paced: PacedCluster, to: PortAddress, listener: StreamListener): Stream =>
  connect(
    {
      world: paced.cluster.world,
      // If the simulation throws, its pump reports that.
      apply: (input, callbacks) =>
        Effect.runSyncExit(Effect.map(paced.catchUp, () => paced.session.apply(input, callbacks))),
    },
    to,
    listener,
  )

/** Sends one HTTP request. It needs no real socket, so the web page can use it. */
export function fetchPaced(paced: PacedCluster, to: PortAddress, request: AppRequest): Promise<HttpResult> {
  return new Promise((resolve) => {
    const done = (result: HttpResult): void =>
      paced.defer(() => {
        stream.close()
        resolve(result)
      })
    const stream = exchange((listener) => connectPaced(paced, to, listener), request, done)
  })
}
