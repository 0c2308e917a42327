import * as Effect from "effect/Effect"
import { apiError } from "../../../core/errors.ts"
import { ClusterSpec } from "../../../core/model/cluster.ts"
import type { Gateway } from "../backend.ts"
import { ask, noManager } from "../control-request.ts"
import { parseVersion } from "../http/object-version.ts"
import { json, nothing } from "../http/reply.ts"
import { fromAnswer, type Route, route } from "../http/route.ts"
import { initOf, initRequest, joinOf, joinRequest, unlockRequest } from "./swarm-body.ts"

/** The routes of /swarm, which manage the swarm's settings and this host's membership. */
export const swarmRoutes = (gateway: Gateway): ReadonlyArray<Route> => [
  route("GET", "/swarm", () => Effect.map(ask(gateway, { op: "swarm.inspect" }), (swarm) => json(swarm))),
  route("GET", "/swarm/unlockkey", () => Effect.map(ask(gateway, { op: "swarm.unlockkey" }), (key) => json(key))),
  route("POST", "/swarm/init", (call) =>
    Effect.gen(function* () {
      const { value: asked } = yield* call.read(initRequest)
      yield* addressed(gateway, asked)
      return json(yield* gateway.swarm.init(initOf(asked)))
    }),
  ),
  route("POST", "/swarm/join", (call) =>
    Effect.gen(function* () {
      const { value: asked } = yield* call.read(joinRequest)
      yield* addressed(gateway, asked)
      yield* gateway.swarm.join(joinOf(asked))
      return nothing()
    }),
  ),
  route("POST", "/swarm/leave", (call) => Effect.as(gateway.swarm.leave(call.flag("force")), nothing())),
  route("POST", "/swarm/unlock", (call) =>
    Effect.gen(function* () {
      const { value } = yield* call.read(unlockRequest)
      yield* gateway.swarm.unlock(value.UnlockKey)
      return nothing()
    }),
  ),
  route("POST", "/swarm/update", (call) =>
    Effect.gen(function* () {
      const { value: spec } = yield* call.read(ClusterSpec)
      const version = yield* fromAnswer(parseVersion("swarm", call.query("version") ?? ""))
      const rotateWorkerToken = yield* fromAnswer(call.bool("rotateWorkerToken"))
      const rotateManagerToken = yield* fromAnswer(call.bool("rotateManagerToken"))
      const rotateUnlockKey = yield* fromAnswer(call.bool("rotateManagerUnlockKey"))
      const error = noManager(gateway.local())
      if (error) return yield* Effect.fail(error)
      yield* gateway.swarm.update({
        version,
        spec,
        rotateWorkerToken,
        rotateManagerToken,
        rotateUnlockKey,
      })
      return nothing()
    }),
  ),
]

/** Checks that ListenAddr is given. A host that is already in a swarm skips this check. */
const addressed = (gateway: Gateway, { ListenAddr }: { readonly ListenAddr: string }) =>
  ListenAddr === "" && gateway.local().swarm === "inactive"
    ? Effect.fail(apiError(400, 'invalid ListenAddr "": invalid empty address'))
    : Effect.void
