import * as Effect from "effect/Effect"
import * as HttpServerResponse from "effect/http/HttpServerResponse"
import { type ApiError, apiError } from "../../../core/errors.ts"
import { bytesOf, textOf } from "../../../core/files/bytes.ts"
import type { Entry } from "../../../core/files/entry.ts"
import { type ArchiveEntry, packPieces, placeOf } from "../../../core/tar/tar.ts"
import { type Member, TarReader } from "../../../core/tar/tar-reader.ts"
import { collect, each, type Work } from "../../../core/work.ts"
import { nothing } from "../../../nodes/api/http/reply.ts"
import { type Call, type Route, route } from "../../../nodes/api/http/route.ts"
import type { SimulatedContainer } from "../engine/containers/container.ts"
import { type FileSystem, walk } from "../files/file-system.ts"
import { download } from "./download.ts"
import { extractInto } from "./extract.ts"
import { findContainer } from "./find.ts"
import type { LocalEngine } from "./local-engine.ts"
import { inTurns } from "./turns.ts"
import { uploadOf } from "./upload.ts"

/** `docker cp` and `docker export`: files of a container as archives, in and out. */
export const archiveRoutes = (engine: LocalEngine): ReadonlyArray<Route> => [
  route("GET", "/containers/:name/archive", (call) => getArchive(engine, call)),
  route("GET", "/containers/:name/export", (call) =>
    Effect.gen(function* () {
      const root = engine.files(yield* findContainer(engine, call.param("name"))).get("/")
      const entries: Array<ArchiveEntry> = []
      if (root.type === "folder") yield* inTurns(each(walk(root), ([path, one]) => entries.push([path.slice(1), one])))
      return download(packPieces(entries), "application/octet-stream")
    }),
  ),
  route("HEAD", "/containers/:name/archive", (call) => headArchive(engine, call)),
  route("PUT", "/containers/:name/archive", (call) => putArchive(engine, call)),
]

export type ArchiveCall = Pick<Call, "param" | "query" | "flag" | "stream">
type ArchiveHandler = (
  engine: LocalEngine,
  call: ArchiveCall,
) => Effect.Effect<HttpServerResponse.HttpServerResponse, ApiError>

export const getArchive: ArchiveHandler = (engine, call) =>
  Effect.gen(function* () {
    const { path, entry } = yield* find(engine, call)
    const name = path.replace(/\/+$/, "").replace(/^.*\//, "") || "/"
    const below = entry.type === "folder" ? yield* inTurns(collect(walk(entry, name))) : []
    return withStat(download(packPieces([[name, entry], ...below])), name, entry)
  })

export const headArchive: ArchiveHandler = (engine, call) =>
  Effect.map(find(engine, call), ({ path, entry }) => withStat(nothing(), path.replace(/^.*\/(?=.)/, ""), entry))

export const putArchive: ArchiveHandler = (engine, call) =>
  Effect.gen(function* () {
    const { container, path, entry } = yield* find(engine, call)
    if (entry.type !== "folder") return yield* Effect.fail(apiError(400, "extraction point is not a directory"))
    if (!engine.files(container).may(path, 2))
      return yield* Effect.fail(apiError(403, "container rootfs is marked read-only"))
    const reader = new TarReader(yield* uploadOf(call))
    const members = yield* inTurns(collect(reader.read()))
    if (reader.error !== undefined) return yield* Effect.fail(apiError(500, reader.error))
    const wrong = members.find((member) => member.path.includes("..") && placeOf(member.path) === undefined)
    if (wrong) return yield* Effect.fail(apiError(500, `invalid entry name ${JSON.stringify(textOf(wrong.path))}`))
    const refuses = call.flag("noOverwriteDirNonDir")
    const clash = refuses && (yield* inTurns(clashOf(engine.files(container), path, members)))
    if (clash) return yield* Effect.fail(apiError(500, clash))
    yield* extractInto(engine, container.Id, textOf(path), members)
    return nothing()
  })

/** The engine's error if an archive would put a folder in the place of a file, or the other way round. */
function* clashOf(files: FileSystem, path: string, members: ReadonlyArray<Member>): Work<string | undefined> {
  const kind = (isFolder: boolean, name: string) => `${isFolder ? "" : "non-"}directory ${JSON.stringify(textOf(name))}`
  for (const { path: name, head } of members) {
    const there = files.find(`${path}/${name.replace(/\/+$/, "")}`)?.type
    const isFolder = head.type === "folder"
    if (head.type !== "symlink" && there !== undefined && (there === "folder") !== isFolder)
      return `cannot overwrite ${kind(!isFolder, name.replace(/^\.\/|\/+$/g, ""))} with ${kind(isFolder, path)}`
    yield
  }
  return undefined
}

interface Found {
  readonly container: SimulatedContainer
  readonly path: string
  readonly entry: Entry
}

const find = (engine: LocalEngine, call: ArchiveCall): Effect.Effect<Found, ApiError> =>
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
