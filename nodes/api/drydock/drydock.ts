import * as Effect from "effect/Effect"
import * as Result from "effect/Result"
import * as Schema from "effect/Schema"
import { type Answer, refuse } from "../../../core/errors.ts"
import { schemaOf } from "../../../core/go/json/schema.ts"
import { texts } from "../../../core/go/json/types.ts"
import type { ClusterStatus } from "../../protocol/status.ts"
import type { ClusterUsage } from "../../protocol/usage.ts"
import type { Gateway, PastMoment, Simulation } from "../backend.ts"
import { decodeWith } from "../http/decode.ts"
import { json, nothing } from "../http/reply.ts"
import { type Call, fromAnswer, type Route, route } from "../http/route.ts"

const decodeCut = decodeWith(Schema.Struct({ A: Schema.String, B: Schema.optionalKey(Schema.String) }))

const decodeFault = decodeWith(Schema.Struct({ Fault: Schema.String, Container: Schema.optionalKey(Schema.String) }))

const decodeMachine = decodeWith(
  Schema.Struct({
    Name: Schema.String,
    NanoCPUs: Schema.optionalKey(Schema.Number),
    MemoryBytes: Schema.optionalKey(Schema.Number),
    Labels: Schema.optionalKey(schemaOf(texts)),
  }),
)

const decodeTime = decodeWith(
  Schema.Struct({
    Paused: Schema.optionalKey(Schema.Boolean),
    Speed: Schema.optionalKey(Schema.Number),
    Step: Schema.optionalKey(Schema.Union([Schema.Literal("event"), Schema.Number])),
  }),
)

const count = (text: string): number => (/^\d{1,15}$/.test(text) ? Number(text) : Number.NaN)

/** Parses a moment in the past. `at` is in milliseconds since the epoch, and `event` is a number of events. */
function pastMoment(at: string | undefined, event: string | undefined): Answer<PastMoment> {
  if ((at === undefined) === (event === undefined)) return refuse(400, "specify either at or event")
  const value = count(at ?? event ?? "")
  if (Number.isNaN(value)) {
    return refuse(400, at === undefined ? "event must be a number of events" : "at must be milliseconds since 1970")
  }
  return Result.succeed(at === undefined ? { event: value } : { at: value })
}

/** Removes the latest Raft messages (`said`) from a status, unless the request's query asks for them. */
const asked = ({ said, ...status }: ClusterStatus, call: Call): ClusterStatus =>
  said && call.flag("said") ? { ...status, said } : status

/** Adds the nodes' CPU and memory use if the query asks for it. Nodes are only measured while somebody asks. */
const withUsage = (status: ClusterStatus, call: Call, source: { usage(): ClusterUsage } | undefined): ClusterStatus =>
  source && call.flag("usage") ? { ...status, usage: source.usage() } : status

/** /drydock/status of a real manager. */
export const statusRoutes = (status: NonNullable<Gateway["status"]>, gateway: Gateway): ReadonlyArray<Route> => [
  route("GET", "/drydock/status", (call) =>
    Effect.map(status(call.flag("said")), (now) => (gateway.largeJson ?? json)(withUsage(now, call, gateway.nodes))),
  ),
]

/** /drydock/*: the status, fault injection and time control of a simulated cluster. */
export const drydockRoutes = (simulation: Simulation): ReadonlyArray<Route> => [
  route("GET", "/drydock/status", (call) =>
    Effect.sync(() => json(withUsage(asked(simulation.status(), call), call, simulation))),
  ),
  route("GET", "/drydock/machines", () => Effect.sync(() => json(simulation.machines()))),
  route("POST", "/drydock/machines", (call) =>
    Effect.gen(function* () {
      const { Name, NanoCPUs, MemoryBytes, Labels } = yield* fromAnswer(decodeMachine(yield* call.body))
      const machine = yield* simulation.create({
        name: Name,
        ...(NanoCPUs !== undefined && { NanoCPUs }),
        ...(MemoryBytes !== undefined && { MemoryBytes }),
        ...(Labels !== undefined && { labels: Labels }),
      })
      return json(machine, 201)
    }),
  ),
  route("DELETE", "/drydock/machines/:name", (call) => Effect.as(simulation.remove(call.param("name")), nothing(204))),
  route("POST", "/drydock/machines/:name/crash", (call) =>
    Effect.as(simulation.crash(call.param("name")), nothing(204)),
  ),
  route("POST", "/drydock/machines/:name/start", (call) =>
    Effect.as(simulation.start(call.param("name")), nothing(204)),
  ),
  route("POST", "/drydock/machines/:name/stop", (call) => Effect.as(simulation.stop(call.param("name")), nothing(204))),
  route("POST", "/drydock/machines/:name/fail", (call) =>
    Effect.gen(function* () {
      const { Fault, Container } = yield* fromAnswer(decodeFault(yield* call.body))
      yield* simulation.fail(call.param("name"), Fault, Container)
      return nothing(204)
    }),
  ),
  route("POST", "/drydock/network/cut", (call) =>
    Effect.gen(function* () {
      const { A, B } = yield* fromAnswer(decodeCut(yield* call.body))
      yield* simulation.cut(A, B)
      return nothing(204)
    }),
  ),
  route("POST", "/drydock/network/heal", () => Effect.as(simulation.heal(), nothing(204))),
  route("GET", "/drydock/time", () => Effect.sync(() => json(simulation.time()))),
  route("POST", "/drydock/time", (call) =>
    Effect.gen(function* () {
      const { Paused, Speed, Step } = yield* fromAnswer(decodeTime(yield* call.body))
      const change = {
        ...(Paused !== undefined && { paused: Paused }),
        ...(Speed !== undefined && { speed: Speed }),
        ...(Step !== undefined && { step: Step }),
      }
      return json(yield* simulation.setTime(change))
    }),
  ),
  route("GET", "/drydock/sim/history", (call) =>
    Effect.gen(function* () {
      const moment = yield* fromAnswer(pastMoment(call.query("at"), call.query("event")))
      return json(yield* simulation.past(moment))
    }),
  ),
]
