import type { IncomingMessage } from "node:http"
import type { Duplex } from "node:stream"
import * as Effect from "effect/Effect"
import * as Queue from "effect/Queue"
import { type ApiError, apiError, refuse } from "../../../core/errors.ts"
import { taskIdLabel } from "../../../nodes/agent/container-request.ts"
import {
  acceptTaskExec,
  endSession,
  errorFrame,
  forSimulatedEngine,
  readStart,
  type TaskPlace,
} from "../../../nodes/api/drydock/task-exec.ts"
import { fromAnswer } from "../../../nodes/api/http/route.ts"
import { type ExecFrame, ExecFrameReader, encodeExecFrame } from "../../../nodes/protocol/exec-session.ts"
import { type Attachment, containerAttachment, execAttachment, relay, unsent_max } from "./attachment.ts"
import { DetachKeys } from "./detach-keys.ts"
import { createExec } from "./exec.ts"
import type { LinkedEngine, SimulatedGateway } from "./local-engine.ts"
import { serveArchive } from "./task-archive.ts"

/** How often a quiet session checks its links. */
const linkCheck_ms = 250

/** Serves POST /drydock/tasks/ID/exec on a manager of a simulated cluster. */
export const serveTaskExec: (
  gateway: SimulatedGateway,
  request: IncomingMessage,
  socket: Duplex,
  head: Buffer,
) => Effect.Effect<void> = Effect.fnUntraced(function* (gateway, request, socket, head) {
  const serve = yield* acceptTaskExec(gateway, { request, socket, head }, (place) => connectToTask(gateway, place))
  if (serve) yield* serve(socket)
})

/** Finds the link to a task's node. Returns a function that serves one exec session over it. */
export const connectToTask = Effect.fnUntraced(function* (gateway: SimulatedGateway, place: TaskPlace) {
  const link = yield* fromAnswer(gateway.linkTo?.(place.nodeId) ?? refuse(503, "this engine is not in a swarm"))
  const containerId =
    place.containerId ??
    link.engine.containers().find(({ Request }) => Request.labels[taskIdLabel] === place.taskId)?.Id
  return (socket: Duplex): Effect.Effect<void> =>
    runSession(link, containerId ?? place.taskId, socket).pipe(
      Effect.catch((error) => Effect.succeed(errorFrame(error))),
      Effect.map((last) => endSession(socket, last)),
    )
})

/** Runs an exec session, and returns its last frame. */
const runSession: (link: LinkedEngine, containerId: string, socket: Duplex) => Effect.Effect<ExecFrame, ApiError> =
  Effect.fnUntraced(function* (link, containerId, socket) {
    const { engine } = link
    const frames = yield* Queue.unbounded<ExecFrame>()
    const reader = new ExecFrameReader()
    socket.on("data", (chunk: Buffer) => socket.writable && Queue.offerAllUnsafe(frames, reader.push(chunk)))
    socket.on("end", () => socket.destroy()).resume()
    const start = forSimulatedEngine(yield* fromAnswer(readStart(yield* Queue.take(frames))))
    if (start.Archive) {
      const send = (frame: ExecFrame): void => void socket.write(encodeExecFrame(frame))
      yield* serveArchive(engine, containerId, start.Archive, { next: Queue.take(frames), send })
      return { type: "exit", code: 0 }
    }

    const id = start.Attach ? containerId : yield* createExec(engine, containerId, Effect.succeed(start))
    const attachment = yield* start.Attach
      ? containerAttachment(engine, id, (key) => (/^(stream|std)/.test(key) ? "1" : undefined))
      : execAttachment(engine, id, start)
    const exitCode = (): number | undefined =>
      start.Attach
        ? engine.containers().find(({ Id, State }) => Id === id && State.Status !== "running")?.State.ExitCode
        : engine.execResult(id)?.exitCode
    if (start.Detach) return yield* Effect.as(attachment.begin, { type: "exit", code: 0 } as const)

    // Once output is lost the session must fail, even if the link is back at the next check.
    let failure: ApiError | undefined
    const check = Effect.suspend(() => {
      failure ??= link.failure()
      return failure ? Effect.fail(failure) : Effect.void
    })
    const write = (bytes: Uint8Array): void => {
      failure ??= socket.writableLength > unsent_max ? tooSlow : link.failure()
      if (failure === undefined) socket.write(start.Tty ? encodeExecFrame({ type: "stdout", data: bytes }) : bytes)
    }
    const input = passInput(link, attachment, Effect.tap(Queue.take(frames), check))
    const session = { ...attachment, ended: Effect.raceFirst(attachment.ended, input) }
    socket.write(encodeExecFrame({ type: "started" }))
    yield* Effect.raceFirst(relay(engine, session, write), Effect.forever(Effect.delay(check, linkCheck_ms))).pipe(
      // As with a real engine, a command whose client is gone reads the end of its input.
      Effect.onExit(() => (exitCode() === undefined ? endInput(link, attachment) : Effect.void)),
    )
    yield* check
    const code = exitCode()
    return code === undefined
      ? { type: "error", message: "detached before the command exited: it is still running" }
      : { type: "exit", code }
  })

/** The error for a slow client. Simulated processes cannot wait for a reader. */
const tooSlow = apiError(500, `the client is more than ${unsent_max / 2 ** 20} MiB behind a simulated command's output`)

const endInput = ({ engine }: LinkedEngine, { id, stdin }: Attachment): Effect.Effect<unknown> =>
  stdin === "none" ? Effect.void : engine.request({ op: "input", id, data: "", ends: true })

/** Passes the client's input to the process, until the client types the detach keys. */
const passInput = Effect.fnUntraced(function* (
  link: LinkedEngine,
  attachment: Attachment,
  next: Effect.Effect<ExecFrame, ApiError>,
) {
  const { id, stdin, detachKeys } = attachment
  const keys = new DetachKeys(detachKeys)
  while (true) {
    const frame = yield* next
    if (frame.type === "resize") {
      yield* link.engine.request({ op: "resize", id, rows: frame.rows, columns: frame.columns })
    } else if (frame.type === "stdin") {
      const data = keys.filter(Buffer.from(frame.data).toString("latin1"))
      if (data === undefined) return
      if (data !== "" && stdin !== "none") yield* link.engine.request({ op: "input", id, data, ends: false })
    } else if (frame.type === "stdin-end") {
      yield* endInput(link, attachment)
    } else {
      const message = frame.type === "error" ? frame.message : `unexpected ${frame.type} frame in an exec session`
      return yield* Effect.fail(apiError(400, message))
    }
  }
})
