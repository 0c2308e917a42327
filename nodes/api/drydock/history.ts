import * as Effect from "effect/Effect"
import * as Result from "effect/Result"
import { type Answer, refuse } from "../../../core/errors.ts"
import type { Gateway } from "../backend.ts"
import { actorOf, ask } from "../control-request.ts"
import { json } from "../http/reply.ts"
import { fromAnswer, type Route, route } from "../http/route.ts"

/** /drydock/why, /drydock/history, and the rollback to a revision. */
export const historyRoutes = (gateway: Gateway): ReadonlyArray<Route> => [
  route("GET", "/drydock/why/:name", (call) =>
    Effect.map(ask(gateway, { op: "why", name: call.param("name") }), (found) => json(found)),
  ),
  route("GET", "/drydock/history", (call) =>
    Effect.gen(function* () {
      const service = call.query("service")
      const since = call.query("since")
      const limit = call.query("limit")
      const found = yield* ask(gateway, {
        op: "history",
        ...(service && { service }),
        ...(since && { since: yield* fromAnswer(parseSince(since)) }),
        ...(limit && { limit: yield* fromAnswer(parseCount("limit", limit)) }),
      })
      return json(found)
    }),
  ),
  route("POST", "/drydock/services/:name/rollback", (call) =>
    Effect.gen(function* () {
      const revision = yield* fromAnswer(parseCount("to", call.query("to") ?? ""))
      const by = actorOf(gateway, call)
      return json(yield* ask(gateway, { op: "service.restore", name: call.param("name"), revision, by }))
    }),
  ),
]

export const parseCount = (key: string, text: string): Answer<number> =>
  /^[1-9]\d{0,8}$/.test(text) ? Result.succeed(Number(text)) : refuse(400, `${key} must be a whole number from 1`)

const parseSince = (text: string): Answer<number> =>
  /^\d{1,12}(\.\d{1,9})?$/.test(text)
    ? Result.succeed(Math.round(Number(text) * 1_000))
    : refuse(400, "since must be in seconds since 1970")
