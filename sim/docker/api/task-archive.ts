import * as Effect from "effect/Effect"
import * as Stream from "effect/Stream"
import type { ApiError } from "../../../core/errors.ts"
import type { ArchiveStart } from "../../../nodes/api/drydock/task-exec.ts"
import type { ExecFrame } from "../../../nodes/protocol/exec-session.ts"
import { type ArchiveCall, getArchive, headArchive, putArchive } from "./archive.ts"
import type { LocalEngine } from "./local-engine.ts"

interface Session {
  readonly next: Effect.Effect<ExecFrame>
  send(frame: ExecFrame): void
}

/** Answers a request of `docker cp` in the frames of an exec session. */
export const serveArchive: (
  engine: LocalEngine,
  containerId: string,
  request: ArchiveStart,
  session: Session,
) => Effect.Effect<void, ApiError> = Effect.fnUntraced(function* (
  engine,
  containerId,
  { Method, Path },
  { next, send },
) {
  const chunks: Array<Uint8Array> = []
  const call: ArchiveCall = {
    param: () => containerId,
    query: () => Path,
    flag: () => true,
    stream: Stream.suspend(() => Stream.fromIterable(chunks)),
  }

  if (Method === "PUT") {
    send({ type: "started" })
    for (let frame = yield* next; frame.type === "stdin"; frame = yield* next) chunks.push(frame.data)
    yield* putArchive(engine, call)
  } else if (Method === "HEAD") {
    const found = yield* Effect.catch(headArchive(engine, call), (error) =>
      error.status === 404 ? Effect.undefined : Effect.fail(error),
    )
    if (found) send({ type: "stdout", data: Buffer.from(found.headers["x-docker-container-path-stat"] ?? "") })
  } else {
    const { body } = yield* getArchive(engine, call)
    if (body._tag === "Stream")
      yield* Effect.orDie(Stream.runForEach(body.stream, (data) => Effect.sync(() => send({ type: "stdout", data }))))
  }
})
