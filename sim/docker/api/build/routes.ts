import * as Effect from "effect/Effect"
import * as Queue from "effect/Queue"
import * as Result from "effect/Result"
import * as Stream from "effect/Stream"
import { apiError } from "../../../../core/errors.ts"
import { bytesOf, textOf } from "../../../../core/files/bytes.ts"
import type { Folder } from "../../../../core/files/entry.ts"
import { encodeAuth, readableAuth } from "../../../../core/registry-auth.ts"
import { parseJson } from "../../../../nodes/api/http/decode.ts"
import { objectAt } from "../../../../nodes/api/http/json.ts"
import { progressLine, streamed } from "../../../../nodes/api/http/reply.ts"
import { type Call, fromAnswer, type Route, route } from "../../../../nodes/api/http/route.ts"
import { merge } from "../../files/layer.ts"
import { treeOf } from "../../files/layer-archive.ts"
import { checkArchive } from "../check-archive.ts"
import { newReference } from "../image-request.ts"
import type { LocalEngine } from "../local-engine.ts"
import { inTurns } from "../turns.ts"
import { uploadOf } from "../upload.ts"
import type { BuildOptions } from "./build.ts"
import { Builder } from "./builder.ts"
import { filesIn, findSources } from "./copy.ts"
import { parseDockerfile, targetStage } from "./dockerfile.ts"
import { progressOf } from "./progress.ts"

/** `docker build` with the classic builder. */
export const buildRoutes = (engine: LocalEngine): ReadonlyArray<Route> => [
  route("POST", "/build", (call) => build(engine, call)),
  route("POST", "/build/cancel", (call) =>
    Effect.flatMap(oldClients, ({ cancelBuild }) => cancelBuild(engine, call.query("id") ?? "")),
  ),
]

/** Loads the support for old clients. Only servers need it: web pages have no such clients. */
const oldClients = Effect.promise(() => import("../buildkit/old-clients.ts"))

/** How many lines may wait for a slow client. */
const lines_max = 10_000

/** The logins in X-Registry-Config, which is base64url of JSON. */
function passwordsOf(header: string | undefined): ReadonlyMap<string, string> {
  const read = Result.getOrElse(
    parseJson(Buffer.from(readableAuth(header) ?? "", "base64url").toString("utf8") || "{}"),
    () => ({}),
  )
  return new Map(Object.entries(objectAt(read)).map(([server, one]) => [server, encodeAuth(one)]))
}

/** Removes the Dockerfile and .dockerignore from a context if they are ignored. Clients send these two even then. */
function withoutIgnored(context: Folder, dockerfile: string): Folder {
  const patterns = context.entries.get(".dockerignore")
  if (patterns?.type !== "file") return context
  const lines = textOf(patterns.data)
    .split("\n")
    .map((line) => line.trim())
  const fits = (line: string, name: string) =>
    findSources(context, line.replace(/^!?(\*\*\/)?/, ""), true).some((one) => one.name === name)
  const ignored = [bytesOf(dockerfile), ".dockerignore"].filter(
    (name) => lines.findLast((line) => fits(line, name))?.startsWith("!") === false,
  )
  return merge([new Map(ignored.map((name) => [`/${name}`, undefined]))], context)
}

const build = Effect.fnUntraced(function* (engine: LocalEngine, call: Call) {
  if (call.query("version") === "2") return yield* (yield* oldClients).buildForOldClient(engine, call)
  const references = yield* Effect.forEach(call.queries("t"), (name) =>
    Effect.mapError(newReference(name, undefined), ({ message }) => apiError(500, message)),
  )
  if (call.query("remote"))
    return yield* Effect.fail(apiError(500, "simulated engines build from an uploaded context only"))
  const archive = yield* uploadOf(call)
  if (archive.length === 0 || archive.length % 512 !== 0) return yield* Effect.fail(apiError(500, "unexpected EOF"))
  yield* checkArchive(archive)
  const context = yield* inTurns(treeOf(archive))
  const name = call.query("dockerfile") || "Dockerfile"
  const found = filesIn(context).find(bytesOf(`/${name}`))
  if (found?.type !== "file") return yield* Effect.fail(apiError(500, `Cannot locate specified Dockerfile: ${name}`))
  const dockerfile = parseDockerfile(Buffer.from(found.data, "latin1").toString("utf8"), name)
  if (typeof dockerfile === "string") return yield* Effect.fail(apiError(400, dockerfile))
  const target = call.query("target") ?? ""
  if (targetStage(dockerfile, target) < 0)
    return yield* Effect.fail(apiError(400, `target stage ${JSON.stringify(target)} could not be found`))
  const texts = (key: string) =>
    Effect.map(fromAnswer(parseJson(call.query(key) || "{}")), (value) =>
      Object.entries(objectAt(value)).flatMap(([one, text]) =>
        typeof text === "string" ? [[one, text] as const] : [],
      ),
    )
  const options: BuildOptions = {
    dockerfile,
    context: withoutIgnored(context, name),
    target,
    cacheFrom: [(yield* fromAnswer(parseJson(call.query("cachefrom") || "[]"))) ?? []].flat().map(String),
    hostConfig: { NetworkMode: call.query("networkmode") ?? "", ExtraHosts: call.queries("extrahosts") },
    args: new Map(yield* texts("buildargs")),
    labels: Object.fromEntries(yield* texts("labels")),
    noCache: call.flag("nocache"),
    removes: call.query("rm") === undefined || call.flag("rm"),
    forceRemoves: call.flag("forcerm"),
    passwords: passwordsOf(call.header("x-registry-config")),
  }
  const isQuiet = call.flag("q")
  const lines = Stream.callback<Uint8Array>(
    (queue) => {
      const say = (line: object) => void Queue.offerUnsafe(queue, progressLine(line))
      return Effect.gen(function* () {
        const stream = (text: string) => say({ stream: text })
        const tell = progressOf(isQuiet ? () => {} : say)
        const builder = new Builder({ ...options, engine, tell })
        const id = yield* builder.run
        for (const reference of references) yield* engine.request({ op: "tag-image", id, reference })
        if (isQuiet) stream(`${id}\n`)
        else {
          say({ aux: { ID: id } })
          if (builder.unused.length > 0)
            stream(`[Warning] One or more build-args [${builder.unused.join(" ")}] were not consumed\n`)
          stream(`Successfully built ${id.slice(7, 19)}\n`)
          for (const reference of references) stream(`Successfully tagged ${reference}\n`)
        }
      }).pipe(
        Effect.catch(({ message, code }: { readonly message: string; readonly code?: number }) =>
          Effect.sync(() => {
            say({ errorDetail: { ...(code !== undefined && { code }), message }, error: message })
          }),
        ),
        Effect.ensuring(Effect.sync(() => Queue.endUnsafe(queue))),
      )
    },
    { bufferSize: lines_max, strategy: "dropping" },
  )
  return streamed(lines, "application/json")
})
