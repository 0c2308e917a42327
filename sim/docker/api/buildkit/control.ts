import * as Deferred from "effect/Deferred"
import * as Effect from "effect/Effect"
import { type CacheRecord, cacheRecords, pruneBuildCache } from "../build-cache.ts"
import type { Build, Builds } from "./builds.ts"
import type { GrpcFailure, Method } from "./grpc.ts"
import {
  BuildHistoryEvent,
  BuildHistoryRequest,
  DiskUsageResponse,
  GatewaySolveRequest,
  GatewaySolveResponse,
  InfoResponse,
  ListWorkersResponse,
  PongResponse,
  PrunedRecord,
  PruneRequest,
  RefRequest,
  ReturnRequest,
  SolveRequest,
  SolveResponse,
} from "./messages.ts"
import { instant } from "./progress.ts"
import { decode, encode, type Fields, type MessageOf } from "./protobuf.ts"

const version = { package: "github.com/moby/buildkit", version: "v0.0.0+unknown-moby" }

const workers = [
  {
    id: "drydock",
    labels: new Map([["org.mobyproject.buildkit.worker.moby.host-gateway-ip", "172.17.0.1"]]),
    platforms: [{ architecture: "amd64", os: "linux" }],
    version,
  },
]

/** The supported capabilities of the gateway's API. Clients check them before they use it. */
const frontend = ["proto.refarray", "return", "returnmap", "solve.base", "solve.inlinereturn"].map((id) => ({
  id,
  enabled: true,
}))

const nothing = new Uint8Array()

const read = <F extends Fields>(fields: F, bytes: Uint8Array): Effect.Effect<MessageOf<F>, GrpcFailure> =>
  Effect.try({ try: () => decode(fields, bytes), catch: (error) => ({ code: 13, message: String(error) }) })

/** The methods of BuildKit's API that clients use to build. */
export const controlMethods = (builds: Builds): Readonly<Record<string, Method>> => {
  const control: Readonly<Record<string, Method>> = {
    Info: () => Effect.succeed(encode(InfoResponse, { version })),
    ListWorkers: () => Effect.succeed(encode(ListWorkersResponse, { workers })),
    Solve: ({ request }) =>
      Effect.gen(function* () {
        const asked = yield* read(SolveRequest, request)
        const { ref, frontend, attributes } = asked
        const build = builds.get(ref)
        const refused = asked.entitlements.find((one) => !/^network\.host$/.test(one))
        if (refused) {
          const message = `granting entitlement ${refused} is not allowed by build daemon configuration`
          return yield* Effect.fail({ message })
        }
        yield* Deferred.succeed(build.request, asked)
        // A client that names no frontend calls one through the gateway, and then passes its result to `Return`.
        const result = yield* frontend ? builds.solve(ref, attributes) : Deferred.await(build.returned)
        return encode(SolveResponse, { exporterResponse: yield* builds.export(ref, result) })
      }).pipe(Effect.ensuring(Effect.suspend(() => endOf(builds, request)))),
    Status: ({ request, send }) =>
      Effect.gen(function* () {
        const { ref } = yield* read(RefRequest, request)
        const { progress } = builds.get(ref)
        let sent = 0
        yield* Effect.callback<void>((resume) => {
          const more = (): void => {
            for (; sent < progress.messages.length; sent++) send(progress.messages[sent] ?? nothing)
            if (progress.endedAt === undefined) return
            stop()
            resume(Effect.void)
          }
          const stop = progress.listen(more)
          more()
          return Effect.sync(stop)
        })
        return undefined
      }),
    DiskUsage: () =>
      Effect.sync(() => encode(DiskUsageResponse, { records: cacheRecords(builds.engine).map(usageOf) })),
    Prune: ({ request, send }) =>
      Effect.gen(function* () {
        const { all } = yield* read(PruneRequest, request)
        for (const record of yield* pruneBuildCache(builds.engine, all)) send(encode(PrunedRecord, usageOf(record)))
        return undefined
      }),
    ListenBuildHistory: ({ request, send }) =>
      Effect.gen(function* () {
        const { ref, isActive } = yield* read(BuildHistoryRequest, request)
        for (const [one, build] of builds.list())
          if ((ref === "" || one === ref) && (!isActive || build.progress.endedAt === undefined))
            if (build.attributes.size > 0) send(eventOf(one, build))
        return undefined
      }),
  }
  const gateway: Readonly<Record<string, Method>> = {
    Ping: () => Effect.succeed(encode(PongResponse, { frontend, workers })),
    Solve: ({ headers, request }) =>
      Effect.gen(function* () {
        const { options } = yield* read(GatewaySolveRequest, request)
        const asked = options.get("requestid")
        if (asked === "frontend.lint") {
          const report = Buffer.from(yield* builds.check(refOf(headers), options))
          const metadata = new Map([
            ["version", Buffer.from("1.0.0")],
            ["result.json", report],
          ])
          return encode(GatewaySolveResponse, { result: { metadata } })
        }
        if (asked) return yield* Effect.fail({ message: `unsupported request ${asked}` })
        const id = yield* builds.solve(refOf(headers), options)
        return encode(GatewaySolveResponse, { result: { ref: { id } } })
      }),
    Return: ({ headers, request }) =>
      Effect.gen(function* () {
        const { result, error } = yield* read(ReturnRequest, request)
        const { returned } = builds.get(refOf(headers))
        yield* error ? Deferred.fail(returned, error) : Deferred.succeed(returned, result?.ref?.id ?? "")
        return nothing
      }),
  }
  return {
    ...under("/moby.buildkit.v1.Control/", control),
    ...under("/moby.buildkit.v1.frontend.LLBBridge/", gateway),
    "/opentelemetry.proto.collector.trace.v1.TraceService/Export": () => Effect.succeed(nothing),
  }
}

const instantOf = (time: string) => instant(Date.parse(time))

const usageOf = (record: CacheRecord) => ({
  id: record.ID,
  size: record.Size,
  created: instantOf(record.CreatedAt),
  lastUsed: instantOf(record.LastUsedAt),
  usageCount: record.UsageCount,
  description: record.Description,
  type: record.Type,
  shared: record.Shared,
  parents: record.Parents,
})

const eventOf = (ref: string, { progress, attributes, failure }: Build): Uint8Array => {
  const { startedAt, endedAt, steps } = progress
  return encode(BuildHistoryEvent, {
    type: endedAt === undefined ? 0 : 1,
    record: {
      ref,
      frontend: "dockerfile.v0",
      attributes,
      ...(failure && { error: { code: failure.code ?? 2, message: failure.message } }),
      created: instant(startedAt),
      ...(endedAt !== undefined && { completed: instant(endedAt) }),
      totalSteps: steps.total,
      completedSteps: steps.completed,
      cachedSteps: steps.cached,
    },
  })
}

const under = (service: string, methods: Readonly<Record<string, Method>>): Readonly<Record<string, Method>> =>
  Object.fromEntries(Object.entries(methods).map(([name, method]) => [`${service}${name}`, method]))

const refOf = (headers: Readonly<Record<string, unknown>>): string =>
  String(headers["buildkit-controlapi-buildid"] ?? "")

const endOf = (builds: Builds, request: Uint8Array): Effect.Effect<void> =>
  Effect.map(Effect.option(read(RefRequest, request)), (found) => {
    if (found._tag === "Some") builds.get(found.value.ref).progress.end()
  })
