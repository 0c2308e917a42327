import * as Deferred from "effect/Deferred"
import * as Effect from "effect/Effect"
import type { Folder } from "../../../../core/files/entry.ts"
import { trimBuildCache } from "../build-cache.ts"
import type { LocalEngine } from "../local-engine.ts"
import type { Solve } from "./build.ts"
import { exportImage } from "./export.ts"
import type { GrpcClient, GrpcFailure } from "./grpc.ts"
import type { SolveRequest } from "./messages.ts"
import { Progress } from "./progress.ts"
import type { MessageOf } from "./protobuf.ts"
import { sendArchive, sendFiles } from "./send-files.ts"
import { check, type SolveFailure, solve } from "./solve.ts"
import type { BuiltStage } from "./stage.ts"

/** How many builds are remembered. */
const builds_max = 100
const sessions_max = 200

/** How long a build waits for the client that has its files. */
const session_ms = 5_000

/** A build, from the first client that asks about it. */
export interface Build {
  readonly progress: Progress
  readonly request: Deferred.Deferred<MessageOf<typeof SolveRequest>>
  /** The outcome that the client returns: one of the results, or an error. */
  readonly returned: Deferred.Deferred<string, GrpcFailure>
  readonly results: Map<string, BuiltStage>
  /** The options that the Dockerfile frontend was given. */
  attributes: ReadonlyMap<string, string>
  failure: GrpcFailure | undefined
}

const known = new WeakMap<LocalEngine, Builds>()

/** An engine's builds, shared by all its clients. */
export function buildsOf(engine: LocalEngine): Builds {
  const builds = known.get(engine) ?? new Builds(engine)
  known.set(engine, builds)
  return builds
}

/** The builds of one engine, and the clients whose files they read. */
export class Builds {
  readonly engine: LocalEngine
  readonly #builds = new Map<string, Build>()
  readonly #clients = new Map<string, GrpcClient>()
  readonly #caches = new Map<string, Folder>()

  constructor(engine: LocalEngine) {
    this.engine = engine
  }

  /**
   * Registers a client that offers its files under an ID, until it disconnects. Clients beyond `sessions_max` are
   * ignored.
   */
  join(id: string, client: GrpcClient): void {
    if (this.#clients.size < sessions_max) this.#clients.set(id, client)
    client.onClose(() => {
      if (this.#clients.get(id) === client) this.#clients.delete(id)
    })
  }

  #client(id: string): Effect.Effect<GrpcClient, GrpcFailure> {
    const look = Effect.gen({ self: this }, function* () {
      while (!this.#clients.has(id)) yield* Effect.sleep(10)
    })
    return Effect.flatMap(Effect.timeoutOption(look, session_ms), () => {
      const client = this.#clients.get(id)
      return client
        ? Effect.succeed(client)
        : Effect.fail({ message: `no active session for ${id}: context deadline exceeded` })
    })
  }

  list(): ReadonlyArray<readonly [ref: string, build: Build]> {
    return [...this.#builds]
  }

  get(ref: string): Build {
    const found = this.#builds.get(ref)
    if (found) return found
    const build: Build = {
      progress: new Progress(ref, Date.now),
      request: Deferred.makeUnsafe(),
      returned: Deferred.makeUnsafe(),
      results: new Map(),
      attributes: new Map(),
      failure: undefined,
    }
    this.#builds.set(ref, build)
    for (const [oldest] of this.#builds) if (this.#builds.size > builds_max) this.#builds.delete(oldest)
    return build
  }

  /** Waits for a build's client, and returns what the build works with. */
  #begin(ref: string, attributes: ReadonlyMap<string, string>): Effect.Effect<Solve, GrpcFailure> {
    const build = this.get(ref)
    build.attributes = attributes
    return Deferred.await(build.request).pipe(
      Effect.flatMap(({ session }) => this.#client(session)),
      Effect.map((client) => ({
        engine: this.engine,
        client,
        progress: build.progress,
        attributes,
        caches: this.#caches,
        bases: new Map(),
      })),
    )
  }

  /** `docker build --check`: the lint warnings of a Dockerfile, as JSON. */
  check(ref: string, attributes: ReadonlyMap<string, string>): Effect.Effect<string, GrpcFailure> {
    return Effect.flatMap(this.#begin(ref, attributes), check)
  }

  /** Builds what the request asks for. Returns the name of the result. */
  solve(ref: string, attributes: ReadonlyMap<string, string>): Effect.Effect<string, GrpcFailure> {
    return Effect.gen({ self: this }, function* () {
      const { results } = this.get(ref)
      const built = yield* Effect.mapError(solve(yield* this.#begin(ref, attributes)), withPlace)
      yield* trimBuildCache(this.engine)
      const name = `${ref}-${results.size}`
      results.set(name, built)
      return name
    }).pipe(
      Effect.tapError((failure) => Effect.sync(() => (this.get(ref).failure = failure))),
      Effect.onInterrupt(() => Effect.sync(() => (this.get(ref).failure = { code: 1, message: "context canceled" }))),
    )
  }

  /** Runs the request's first exporter on a result, and returns its response. */
  export(ref: string, result: string): Effect.Effect<ReadonlyMap<string, string>, GrpcFailure> {
    return Effect.gen({ self: this }, function* () {
      const { progress, results, request } = this.get(ref)
      const { exporters, exporterType, exporterAttributes, session } = yield* Deferred.await(request)
      const built = results.get(result)
      const { type, attributes } = exporters[0] ?? { type: exporterType, attributes: exporterAttributes }
      if (built === undefined || type === "") return new Map()
      if (type === "local" || type === "tar") {
        const vertex = progress.begin(`exporting to client ${type === "tar" ? "tarball" : "directory"}`)
        const client = yield* this.#client(session)
        const root = this.engine.imageFiles(built.id)
        yield* type === "tar" ? sendArchive(client, root) : sendFiles(client, root)
        vertex.part(type === "tar" ? "sending tarball" : "copying files", 0, true)
        vertex.end()
        return new Map()
      }
      if (type !== "moby" && type !== "image")
        return yield* Effect.fail({ message: `exporter ${JSON.stringify(type)} could not be found` })
      const names = (attributes.get("name") ?? "").split(",").filter((name) => name !== "")
      const id = yield* exportImage(this.engine, progress, built, names)
      return new Map([
        ["containerimage.config.digest", id],
        ["containerimage.digest", id],
        ...(names.length > 0 ? [["image.name", names.join(",")] as const] : []),
      ])
    })
  }
}

/** A build's failure for gRPC, with the lines of the Dockerfile that it is about. */
function withPlace({ message, lines, file }: SolveFailure): GrpcFailure {
  if (lines === undefined || file === undefined) return { message }
  const [start, end] = lines
  const value = JSON.stringify({
    info: { filename: file.name, data: Buffer.from(file.text).toString("base64"), language: "Dockerfile" },
    ranges: [{ start: { line: start }, end: { line: end } }],
  })
  return { message, details: [{ type: "github.com/moby/buildkit/errdefs.Source+json", value: Buffer.from(value) }] }
}
