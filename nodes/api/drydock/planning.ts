import * as Effect from "effect/Effect"
import * as Result from "effect/Result"
import * as Schema from "effect/Schema"
import { type Answer, refuse } from "../../../core/errors.ts"
import { type GoType, readAs } from "../../../core/go/json/types.ts"
import { ConfigSpec, NetworkCreate, NodeSpec, SecretSpec, ServiceSpec } from "../../../core/model/index.ts"
import type { Planned } from "../../manager/controlapi/request.ts"
import { plannable } from "../../protocol/plannable.ts"
import type { Gateway } from "../backend.ts"
import { actorOf, ask } from "../control-request.ts"
import { decodeWith } from "../http/decode.ts"
import { highestApiVersion } from "../http/protocol-version.ts"
import { json } from "../http/reply.ts"
import { fromAnswer, type Route, route } from "../http/route.ts"
import { parseCount } from "./history.ts"

/** The routes /drydock/explain, /drydock/capacity, /drydock/rebalance and /drydock/plan. */
export const planningRoutes = (gateway: Gateway): ReadonlyArray<Route> => [
  route("GET", "/drydock/explain/:name", (call) =>
    Effect.map(ask(gateway, { op: "explain", name: call.param("name") }), (found) => json(found)),
  ),
  route("GET", "/drydock/capacity", (call) =>
    Effect.map(ask(gateway, { op: "capacity", service: call.query("service") }), (found) => json(found)),
  ),
  route("POST", "/drydock/rebalance", (call) =>
    Effect.map(
      ask(gateway, {
        op: "rebalance",
        moves: Number(call.query("moves") ?? 10),
        dryRun: call.flag("dryRun"),
        by: actorOf(gateway, call),
      }),
      (found) => json(found),
    ),
  ),
  route("POST", "/drydock/plan", (call) =>
    Effect.gen(function* () {
      const { Changes } = yield* fromAnswer(decodeChanges(yield* call.body))
      const requests = yield* Effect.forEach(Changes, (change) => fromAnswer(plannedRequest(change)))
      return json(yield* ask(gateway, { op: "plan", requests }))
    }),
  ),
]

/** A request of the Engine API as a client would send it. */
const Change = Schema.Struct({
  Method: Schema.Literals(["POST", "DELETE"]),
  Path: Schema.String,
  Query: Schema.optionalKey(Schema.Record(Schema.String, Schema.String)),
  Body: Schema.optionalKey(Schema.Unknown),
})
interface Change extends Schema.Schema.Type<typeof Change> {}

const decodeChanges = decodeWith(Schema.Struct({ Changes: Schema.Array(Change) }))

function plannedRequest({ Method, Path, Query = {}, Body }: Change): Answer<Planned> {
  const found = plannable(Method, Path)
  if (found === undefined) return refuse(400, `${Method} ${Path} cannot be planned`)
  const name = decodeURIComponent(found.name)
  const version = Number(Query.version ?? Number.NaN)
  const read = <A>(type: GoType<A>): Answer<A> =>
    Result.map(readAs(type, Body, highestApiVersion), ({ value }) => value)
  switch (found.op) {
    case "volume.move":
      return Result.succeed({ op: "volume.move", name, ...(Query.node && { node: Query.node }), verify: false })
    case "service.create":
      return Result.map(read(ServiceSpec), (spec) => ({ op: "service.create", spec }))
    case "service.update": {
      const rollback = Query.rollback === "previous"
      return Result.map(read(ServiceSpec), (spec) => ({ op: "service.update", name, version, spec, rollback }))
    }
    case "service.restore":
      return Result.map(parseCount("to", Query.to ?? ""), (revision) => ({ op: "service.restore", name, revision }))
    case "service.remove":
      return Result.succeed({ op: "service.remove", name })
    case "node.update":
      return Result.map(read(NodeSpec), (spec) => ({ op: "node.update", name, version, spec }))
    case "network.create":
      return Result.map(read(NetworkCreate), (spec) => ({
        op: "network.create",
        spec: { ...spec, Driver: spec.Driver ?? "overlay" },
      }))
    case "network.remove":
      return Result.succeed({ op: "network.remove", name })
    case "secret.create":
      return Result.map(read(SecretSpec), (spec) => ({ op: "secret.create", spec }))
    case "config.create":
      return Result.map(read(ConfigSpec), (spec) => ({ op: "config.create", spec }))
  }
}
