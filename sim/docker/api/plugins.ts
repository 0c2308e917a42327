import * as Effect from "effect/Effect"
import * as HttpServerResponse from "effect/http/HttpServerResponse"
import { type ApiError, apiError } from "../../../core/errors.ts"
import { familiarName, fullName } from "../../../core/image-name.ts"
import { json, nothing, progress } from "../../../nodes/api/http/reply.ts"
import type { Call } from "../../../nodes/api/http/route.ts"
import { type Route, route } from "../../../nodes/api/http/route.ts"
import { imageReferenceError } from "../../../nodes/manager/controlapi/image-reference.ts"
import { sha256 } from "../engine/images/image.ts"
import { pairOf } from "../engine/options.ts"
import { type InstalledPlugin, pluginNamed } from "../engine/plugin.ts"
import type { LocalEngine } from "./local-engine.ts"
import { clientPullError } from "./registry.ts"

/** `docker plugin`. Names contain slashes, so the action is the last segment of the path. */
export const pluginRoutes = (engine: LocalEngine): ReadonlyArray<Route> => [
  route("GET", "/plugins", () => Effect.succeed(json(engine.plugins().map(render)))),
  route("GET", "/plugins/privileges", (call) => Effect.as(remoteOf(engine, call), json(privileges))),
  ...(["/plugins/:a/json", "/plugins/:a/:b/json", "/plugins/:a/:b/:c/json"] as const).map((path) =>
    route("GET", path, (call) => {
      const name = ["a", "b", "c"].map(call.param).filter(Boolean).join("/")
      return Effect.map(find(engine, name), (plugin) => json(render(plugin)))
    }),
  ),
  route("POST", "/plugins/*", (call) => (call.param("*") === "pull" ? install(engine, call) : change(engine, call))),
  route("DELETE", "/plugins/*", (call) =>
    Effect.gen(function* () {
      const plugin = yield* find(engine, call.param("*"))
      if (plugin.Enabled && !call.flag("force"))
        return yield* Effect.fail(apiError(409, `plugin ${plugin.Name} is enabled`))
      yield* engine.request({ op: "plugins", plugins: engine.plugins().filter((one) => one !== plugin) })
      return json(render(plugin))
    }),
  ),
]

const privileges = [
  { Name: "network", Description: "permissions to access a network", Value: ["host"] },
  { Name: "capabilities", Description: "list of additional capabilities required", Value: ["CAP_SYS_ADMIN"] },
]

const render = ({ Id, Name, Reference, Type, Enabled, Env }: InstalledPlugin): object => ({
  Id,
  Name,
  Enabled,
  PluginReference: fullName(Reference),
  Settings: { Env, Args: [], Devices: [], Mounts: [] },
  Config: {
    Description: `Simulated ${Type.toLowerCase()} driver`,
    Interface: { Socket: "plugin.sock", Types: [`docker.${Type.toLowerCase()}driver/1.0`] },
    Network: { Type: "host" },
  },
})

function find(engine: LocalEngine, name: string): Effect.Effect<InstalledPlugin, ApiError> {
  const plugin = pluginNamed(engine.plugins(), name)
  return plugin ? Effect.succeed(plugin) : Effect.fail(apiError(404, `plugin "${name}" not found`))
}

function remoteOf(engine: LocalEngine, call: Call): Effect.Effect<string, ApiError> {
  const remote = call.query("remote") ?? ""
  const refused = imageReferenceError(remote) ?? clientPullError(engine, remote)
  return refused ? Effect.fail(apiError(404, refused)) : Effect.succeed(familiarName(remote))
}

const put = (engine: LocalEngine, plugin: InstalledPlugin) =>
  engine.request({ op: "plugins", plugins: [...engine.plugins().filter(({ Id }) => Id !== plugin.Id), plugin] })

const pulled = (reference: string) =>
  progress([{ status: `Digest: ${sha256(reference)}` }, { status: `Status: Downloaded newer image for ${reference}` }])

const install = Effect.fnUntraced(function* (engine: LocalEngine, call: Call) {
  const Reference = yield* remoteOf(engine, call)
  const Name = familiarName(call.query("name") || Reference)
  if (pluginNamed(engine.plugins(), Name)) return yield* Effect.fail(apiError(409, `plugin ${Name} already exists`))
  const Type = /log|loki/.test(Reference) ? "Log" : /\bnet(work)?\b/.test(Reference) ? "Network" : "Volume"
  yield* put(engine, { Id: sha256(`plugin ${Name}`).slice(7), Name, Reference, Type, Enabled: false, Env: ["DEBUG=0"] })
  return HttpServerResponse.setHeader(pulled(Reference), "Docker-Plugin-Name", Name)
})

const change = Effect.fnUntraced(function* (engine: LocalEngine, call: Call) {
  const [, name, verb] = /^(.+)\/(enable|disable|set|upgrade)$/.exec(call.param("*")) ?? []
  if (name === undefined)
    return yield* Effect.fail(apiError(501, "simulated engines install plugins, and do not create or push them"))
  const plugin = yield* find(engine, name)
  if (plugin.Enabled !== (verb === "disable"))
    return yield* Effect.fail(
      apiError(
        409,
        `plugin ${plugin.Name} is ${verb?.endsWith("able") ? `already ${verb}d` : "enabled: disable it first"}`,
      ),
    )
  if (verb === "upgrade") {
    const Reference = yield* remoteOf(engine, call)
    return yield* Effect.as(put(engine, { ...plugin, Reference }), pulled(Reference))
  }
  if (verb === "set") {
    const pairs = new Map([plugin.Env, yield* call.body].flat().map((pair) => pairOf(String(pair))))
    return yield* Effect.as(put(engine, { ...plugin, Env: [...pairs].map((pair) => pair.join("=")) }), nothing(204))
  }
  const isUsed = engine.volumes().some(({ Driver }) => familiarName(Driver) === plugin.Name)
  if (verb === "disable" && isUsed && !call.flag("force"))
    return yield* Effect.fail(apiError(409, `plugin ${plugin.Name} is in use`))
  return yield* Effect.as(put(engine, { ...plugin, Enabled: verb === "enable" }), nothing())
})
