import * as Deferred from "effect/Deferred"
import * as Effect from "effect/Effect"
import * as Queue from "effect/Queue"
import * as Stream from "effect/Stream"
import type { ApiError } from "../../../../core/errors.ts"
import { randomBytes } from "../../../../core/platform/crypto.ts"
import { parseJson } from "../../../../nodes/api/http/decode.ts"
import { objectAt } from "../../../../nodes/api/http/json.ts"
import { nothing, progressLine, streamed } from "../../../../nodes/api/http/reply.ts"
import { type Call, fromAnswer } from "../../../../nodes/api/http/route.ts"
import type { LocalEngine } from "../local-engine.ts"
import { buildsOf } from "./builds.ts"
import { SolveRequest } from "./messages.ts"
import { decode, encode } from "./protobuf.ts"

/** Cancels an old client's build, as when its user types ctrl-C. */
export const cancelBuild = (engine: LocalEngine, ref: string) =>
  Effect.as(Deferred.fail(buildsOf(engine).get(ref).returned, { message: "context canceled" }), nothing())

/** `POST /build?version=2`: how clients without buildx (before Docker 23) ask for BuildKit. They offer their files as others do. */
export const buildForOldClient = Effect.fnUntraced(function* (engine: LocalEngine, call: Call) {
  const builds = buildsOf(engine)
  const ref = call.query("buildid") || randomBytes(12).toString("hex")
  const names = call.queries("t")
  const options = (key: string, prefix: string): Effect.Effect<ReadonlyArray<readonly [string, string]>, ApiError> =>
    Effect.map(fromAnswer(parseJson(call.query(key) || "{}")), (value) =>
      Object.entries(objectAt(value)).map(([name, text]) => [`${prefix}:${name}`, String(text)] as const),
    )
  const attributes = new Map([
    ["filename", call.query("dockerfile") ?? ""],
    ["target", call.query("target") ?? ""],
    ...(yield* options("buildargs", "build-arg")),
    ...(yield* options("labels", "label")),
    ...(call.flag("nocache") ? [["no-cache", ""] as const] : []),
  ])
  const lines = Stream.callback<Uint8Array>((queue) => {
    const say = (line: object) => void Queue.offerUnsafe(queue, progressLine(line))
    const { progress } = builds.get(ref)
    let sent = 0
    const stop = progress.listen(() => {
      for (; sent < progress.messages.length; sent++)
        say({ id: "moby.buildkit.trace", aux: Buffer.from(progress.messages[sent] ?? []).toString("base64") })
    })
    const exporterAttributes = new Map([["name", names.join(",")]])
    const request = encode(SolveRequest, {
      session: call.query("session") ?? "",
      exporterType: "moby",
      exporterAttributes,
    })
    return Effect.gen(function* () {
      yield* Deferred.succeed(builds.get(ref).request, decode(SolveRequest, request))
      const answer = yield* builds.export(ref, yield* builds.solve(ref, attributes))
      return answer.get("containerimage.digest")
    }).pipe(
      Effect.raceFirst(Deferred.await(builds.get(ref).returned)),
      Effect.match({
        onSuccess: (ID) => {
          say({ id: "moby.image.id", aux: { ID } })
          if (call.flag("q")) say({ stream: `${ID}\n` })
        },
        onFailure: ({ message }) => say({ errorDetail: { message }, error: message }),
      }),
      Effect.ensuring(
        Effect.sync(() => {
          progress.end()
          stop()
          Queue.endUnsafe(queue)
        }),
      ),
    )
  })
  return streamed(lines, "application/json")
})
