import * as Effect from "effect/Effect"
import { apiError } from "../../../core/errors.ts"
import { isVolumePolicy } from "../../../core/model/volume.ts"
import type { ControlRequest } from "../../manager/controlapi/request.ts"
import type { Gateway } from "../backend.ts"
import { actorOf, ask } from "../control-request.ts"
import { json } from "../http/reply.ts"
import { type Call, type Route, route } from "../http/route.ts"

/** /drydock/volumes: the homes of the cluster's volumes, and their moves. */
export function clusterVolumeRoutes(gateway: Gateway): ReadonlyArray<Route> {
  const change = (request: ControlRequest) => Effect.as(ask(gateway, request), json({}))
  const name = (call: Call): string => call.param("name")
  return [
    route("GET", "/drydock/volumes", (call) => {
      const only = call.query("name")
      const stack = call.query("stack")
      return Effect.map(
        ask(gateway, { op: "volume.homes", ...(only && { name: only }), ...(stack && { stack }) }),
        (found) => json(found),
      )
    }),
    route("POST", "/drydock/volume-default", (call) => {
      const policy = call.query("policy")
      if (policy === "auto" || isVolumePolicy(policy)) return change({ op: "volume.default", policy })
      return Effect.fail(
        apiError(400, `the policy must be auto, follow, stay or per-node, not ${JSON.stringify(policy ?? "")}`),
      )
    }),
    route("POST", "/drydock/volumes/:name/use", (call) =>
      change({
        op: "volume.use",
        name: name(call),
        node: call.query("node") ?? "",
        empty: call.flag("empty"),
        by: actorOf(gateway, call),
      }),
    ),
    route("POST", "/drydock/folders/use", (call) =>
      change({
        op: "volume.use",
        name: call.query("path") ?? "",
        node: call.query("node") ?? "",
        empty: call.flag("empty"),
        by: actorOf(gateway, call),
      }),
    ),
    route("POST", "/drydock/volumes/:name/move", (call) => {
      const node = call.query("node")
      return change({ op: "volume.move", name: name(call), ...(node && { node }), verify: call.flag("verify") })
    }),
    route("POST", "/drydock/volumes/:name/forget", (call) => change({ op: "volume.forget", name: name(call) })),
    route("POST", "/drydock/volumes/:name/cancel", (call) => change({ op: "volume.cancel", name: name(call) })),
  ]
}
