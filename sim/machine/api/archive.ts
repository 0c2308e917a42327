import * as Effect from "effect/Effect"
import * as HttpServerResponse from "effect/http/HttpServerResponse"
import { type ApiError, apiError } from "../../../core/errors.ts"
import { nothing } from "../../../nodes/api/reply.ts"
import { type Call, type Route, route } from "../../../nodes/api/route.ts"
import type { SimulatedContainer } from "../engine/container.ts"
import { bytesOf, textOf } from "../files/bytes.ts"
import type { Entry } from "../files/entry.ts"
import { walk } from "../files/file-system.ts"
import { type ArchiveEntry, pack, placeOf, unpack } from "../files/tar.ts"
import { findContainer } from "./find.ts"
import type { LocalEngine } from "./local-engine.ts"
import { uploadOf } from "./upload.ts"

/** `docker cp` and `docker export`: files of a container as archives, in and out. */
export const archiveRoutes = (engine: LocalEngine): ReadonlyArray<Route> => [
  route("GET", "/containers/:name/archive", (call) =>
    Effect.map(find(engine, call), ({ path, entry }) => {
      const name = path.replace(/\/+$/, "").replace(/^.*\//, "") || "/"
      const below =
        entry.type === "folder" ? [...walk(entry)].map(([inner, one]): ArchiveEntry => [`${name}${inner}`, one]) : []
      return withStat(
        HttpServerResponse.uint8Array(pack([[name, entry], ...below]), { contentType: "application/x-tar" }),
        name,
        entry,
      )
    }),
  ),
  route("GET", "/containers/:name/export", (call) =>
    Effect.map(findContainer(engine, call.param("name")), (container) => {
      const root = engine.files(container).get("/")
      const entries =
        root.type === "folder" ? [...walk(root)].map(([path, one]): ArchiveEntry => [path.slice(1), one]) : []
      return HttpServerResponse.uint8Array(pack(entries), { contentType: "application/octet-stream" })
    }),
  ),
  route("HEAD", "/containers/:name/archive", (call) =>
    Effect.map(find(engine, call), ({ path, entry }) => withStat(nothing(), path.replace(/^.*\/(?=.)/, ""), entry)),
  ),
  route("PUT", "/containers/:name/archive", (call) =>
    Effect.gen(function* () {
      const { container, path, entry } = yield* find(engine, call)
      if (entry.type !== "folder") return yield* Effect.fail(apiError(400, "extraction point is not a directory"))
      if (!engine.files(container).may(path, 2))
        return yield* Effect.fail(apiError(403, "container rootfs is marked read-only"))
      const bytes = Buffer.from(yield* uploadOf(call))
      const entries = unpack(bytes)
      const wrong = entries.find(([name]) => placeOf(name) === undefined)
      if (wrong) return yield* Effect.fail(apiError(500, `invalid entry name ${JSON.stringify(textOf(wrong[0]))}`))
      const archive = bytes.toString("base64")
      yield* engine.request({ op: "extract", containerId: container.Id, path: textOf(path), archive })
      const files = engine.files(container)
      const isLost = ([name, one]: ArchiveEntry): boolean => {
        const found = files.find(`${path}/${name}`)
        return (
          one.type === "file" &&
          one.data.length > 2 ** 20 &&
          (found?.type !== "file" || found.data.length !== one.data.length)
        )
      }
      const [lost] = entries.find(isLost) ?? []
      if (lost)
        return yield* Effect.fail(
          apiError(500, `write ${textOf(lost)}: no space left on device: a simulated container holds 64 MB`),
        )
      return nothing()
    }),
  ),
]

interface Found {
  readonly container: SimulatedContainer
  readonly path: string
  readonly entry: Entry
}

const find = (engine: LocalEngine, call: Call): Effect.Effect<Found, ApiError> =>
  Effect.gen(function* () {
    const name = call.param("name")
    const container = yield* findContainer(engine, name)
    const given = call.query("path") ?? ""
    if (given === "") return yield* Effect.fail(apiError(400, "missing parameter: path"))
    const path = bytesOf(given.startsWith("/") ? given : `/${given}`)
    const entry = engine.files(container).find(path, path.endsWith("/"))
    if (entry === undefined)
      return yield* Effect.fail(apiError(404, `Could not find the file ${given} in container ${name}`))
    return { container, path, entry }
  })

/** Go's os.FileMode: the kind of a file in the upper bits. */
const kinds: Readonly<Record<Entry["type"], number>> = {
  file: 0,
  folder: 2 ** 31,
  symlink: 2 ** 27,
  device: 2 ** 26 + 2 ** 21,
}

const withStat = (response: HttpServerResponse.HttpServerResponse, name: string, entry: Entry) => {
  const stat = {
    name: textOf(name),
    size: entry.type === "file" ? entry.data.length : 4_096,
    mode: kinds[entry.type] + (entry.mode & 0o777),
    mtime: new Date(entry.time).toISOString(),
    linkTarget: entry.type === "symlink" ? textOf(entry.target) : "",
  }
  return HttpServerResponse.setHeader(
    response,
    "X-Docker-Container-Path-Stat",
    Buffer.from(JSON.stringify(stat)).toString("base64"),
  )
}
