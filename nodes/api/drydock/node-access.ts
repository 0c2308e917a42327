import * as Effect from "effect/Effect"
import { type ApiError, apiError } from "../../../core/errors.ts"
import { isFolderName } from "../../../core/model/data/folders.ts"
import { imageReferenceError } from "../../manager/controlapi/image-reference.ts"
import type { Gateway, NodeAccess } from "../backend.ts"
import { ask, noManager } from "../control-request.ts"
import { objectAt } from "../http/json.ts"
import { json } from "../http/reply.ts"
import { type Route, route } from "../http/route.ts"
import { exportCopies, installCopies, listBackup, planBackupRestore, stageCopy } from "./backups.ts"
import { exportVolume, importVolume } from "./volume-archives.ts"

/** The most services or tasks that a request for stats may name. Their IDs must fit into the header of a stream. */
const ids_max = 100

/**
 * The routes by which a manager reports and acts on the engines of all nodes. The GET routes need no quorum, except for
 * that of pulls.
 */
export function nodeAccessRoutes(gateway: Gateway, nodes: NodeAccess): ReadonlyArray<Route> {
  const onManager = <A>(answer: () => Effect.Effect<A, ApiError>) =>
    Effect.suspend(() => {
      const error = noManager(gateway.local())
      return error ? Effect.fail(error) : Effect.map(answer(), (body) => json(body))
    })
  const onContainer = (
    path: `/${string}`,
    act: (nodeId: string, containerId: string) => Effect.Effect<unknown, ApiError>,
  ): Route =>
    route("POST", path, (call) =>
      onManager(() => {
        const containerId = call.query("container") ?? ""
        return /^\w{1,64}$/.test(containerId)
          ? act(call.param("id"), containerId)
          : Effect.fail(apiError(400, "container must be an ID"))
      }),
    )
  return [
    route("GET", "/drydock/nodes/:id/stats", (call) =>
      onManager(() => {
        const idsOf = (name: string): ReadonlyArray<string> => call.query(name)?.split(",") ?? []
        const isValid = (name: string): boolean =>
          idsOf(name).length <= ids_max && idsOf(name).every((id) => /^\w{1,32}$/.test(id))
        const wrong = ["services", "tasks"].find((name) => !isValid(name))
        if (wrong) return Effect.fail(apiError(400, `${wrong} must be at most ${ids_max} IDs with commas between them`))
        return nodes.taskStats(call.param("id"), { serviceIds: idsOf("services"), taskIds: idsOf("tasks") })
      }),
    ),
    route("GET", "/drydock/nodes/:id/image", (call) =>
      onManager(() => {
        const name = call.query("name") ?? ""
        const error = imageReferenceError(name)
        return error ? Effect.fail(apiError(400, error)) : nodes.image(call.param("id"), name, call.query("data"))
      }),
    ),
    route("GET", "/drydock/pulls/:service", (call) =>
      onManager(() => ask(gateway, { op: "pull.targets", name: call.param("service") })),
    ),
    route("POST", "/drydock/pulls/:service", (call) =>
      Effect.gen(function* () {
        const [name, node] = [call.param("service"), call.query("node") ?? ""]
        const slots = (call.query("slots")?.match(/\d+/g) ?? []).map(Number)
        const service = objectAt(yield* ask(gateway, { op: "service.inspect", name, insertDefaults: false }))
        const image = String(objectAt(service, "Spec", "TaskTemplate", "ContainerSpec").Image)
        yield* nodes.pull(node, String(service.ID))
        yield* ask(gateway, { op: "pull.note", name, node, image, slots })
        return json({})
      }),
    ),
    // This route shows which paths a host has, so it is a POST: proxies that allow only reads must not pass it.
    route("POST", "/drydock/nodes/:id/folder", (call) =>
      onManager(() => {
        const path = call.query("path") ?? ""
        return isFolderName(path)
          ? nodes.folder(call.param("id"), path)
          : Effect.fail(apiError(400, "path must be absolute"))
      }),
    ),
    // `top` is a POST because command lines may have secrets: proxies that allow only reads must not pass it.
    onContainer("/drydock/nodes/:id/top", nodes.processes),
    onContainer("/drydock/nodes/:id/kill", nodes.kill),
    route("GET", "/drydock/nodes/:id/volumes", (call) => onManager(() => nodes.volumes(call.param("id")))),
    route("GET", "/drydock/nodes/:id/volumes/:name", (call) =>
      onManager(() => {
        const name = call.param("name")
        return isFolderName(name)
          ? Effect.fail(apiError(400, "a path is not the name of a volume"))
          : nodes.volume(call.param("id"), name)
      }),
    ),
    route("DELETE", "/drydock/nodes/:id/volumes/:name", (call) =>
      Effect.gen(function* () {
        const name = call.param("name")
        // The engine would not refuse the volume of a service that has no container at the moment.
        const { Volumes } = objectAt(yield* ask(gateway, { op: "volume.homes", name }))
        const user = Array.isArray(Volumes) ? String(objectAt(Volumes[0]).Services ?? "") : ""
        if (user) return yield* Effect.fail(apiError(409, `volume ${name} is in use by service ${user}`))
        yield* nodes.removeVolume(call.param("id"), name)
        return json({})
      }),
    ),
    // An export has all the data, and pauses containers, so proxies that allow only reads must not pass it.
    route("POST", "/drydock/volumes/:name/export", (call) => exportVolume(gateway, nodes, call)),
    route("POST", "/drydock/volumes/:name/copies/:node/export", (call) => exportVolume(gateway, nodes, call)),
    route("POST", "/drydock/volumes/:name/import", (call) => importVolume(gateway, nodes, call)),
    route("POST", "/drydock/backups/list", () => listBackup(gateway, nodes)),
    route("POST", "/drydock/backups/export", (call) => exportCopies(gateway, nodes, call)),
    route("POST", "/drydock/backups/plan", (call) => planBackupRestore(gateway, nodes, call)),
    route("POST", "/drydock/backups/stage", (call) => stageCopy(gateway, nodes, call)),
    route("POST", "/drydock/backups/install", (call) => installCopies(gateway, nodes, call)),
    route("POST", "/drydock/backups/end", () => onManager(() => ask(gateway, { op: "data.restored" }))),
    route("POST", "/drydock/tasks/:id/exec", () =>
      Effect.fail(apiError(400, "this request needs the headers Connection: Upgrade and Upgrade: tcp")),
    ),
  ]
}
