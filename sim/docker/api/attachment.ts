import type { Duplex } from "node:stream"
import * as Effect from "effect/Effect"
import * as Fiber from "effect/Fiber"
import * as Queue from "effect/Queue"
import * as Stream from "effect/Stream"
import type { ApiError } from "../../../core/errors.ts"
import { frame } from "../../../nodes/api/docker/log-frames.ts"
import type { Json } from "../../../nodes/api/http/json.ts"
import { nothing, streamed } from "../../../nodes/api/http/reply.ts"
import { type Route, route } from "../../../nodes/api/http/route.ts"
import type { Print } from "../engine/containers/program.ts"
import { engineBody } from "./body.ts"
import { DetachKeys } from "./detach-keys.ts"
import { beginExec, findExec } from "./exec.ts"
import { findContainer } from "./find.ts"
import type { LocalEngine } from "./local-engine.ts"

/** A client's connection with the standard streams of a container or of a command in one. */
export interface Attachment {
  readonly id: string
  /** Whether the process's output has no frames. */
  readonly isRaw: boolean
  /**
   * Whether the client's input goes to the process, and whether that input ends ("once") or stays open when the client
   * has gone.
   */
  readonly stdin: "none" | "once" | "open"
  /** What the client types to leave a terminal while its process continues. "" means that it cannot detach. */
  readonly detachKeys: string
  readonly streams: ReadonlyArray<Print["stream"]>
  /** The output from before the client attached. */
  readonly before: ReadonlyArray<Print>
  /** Whether nothing is written until the client has started the container. */
  readonly awaitsStart?: boolean
  /** Runs after the output is subscribed to, so that none is lost. */
  readonly begin: Effect.Effect<void, ApiError>
  /** Completes when there will be no more output. */
  readonly ended: Effect.Effect<unknown, ApiError>
}

const both = ["stdout", "stderr"] as const

const keysOf = (text: string | undefined): string =>
  (text || "ctrl-p,ctrl-q")
    .split(",")
    .map((key) => (key.startsWith("ctrl-") ? String.fromCharCode(key.charCodeAt(5) & 31) : key))
    .join("")

/** The attachment to an exec. `body` is that of the request to start it. */
export const execAttachment = (engine: LocalEngine, id: string, body: Json): Effect.Effect<Attachment, ApiError> =>
  Effect.map(findExec(engine, id), ({ tty, stdin, client }) => ({
    id,
    isRaw: body.Tty === true,
    stdin: stdin ? "once" : "none",
    detachKeys: tty ? keysOf(client.detachKeys) : "",
    streams: body.Detach === true ? [] : both.filter((stream) => client[stream]),
    before: [],
    begin: beginExec(engine, id, body),
    ended: body.Detach === true ? Effect.void : engine.execEnded(id),
  }))

export const containerAttachment = (
  engine: LocalEngine,
  name: string,
  query: (key: string) => string | undefined,
): Effect.Effect<Attachment, ApiError> =>
  Effect.map(findContainer(engine, name), ({ Id, Request, Settings, State }) => {
    const { TTY = false, OpenStdin = false } = Request.spec.ContainerSpec ?? {}
    const has = (key: string): boolean => /^(1|true)$/i.test(query(key) ?? "")
    return {
      id: Id,
      isRaw: TTY,
      stdin: !OpenStdin || !has("stdin") ? "none" : Settings?.Config.StdinOnce === false ? "open" : "once",
      detachKeys: TTY ? keysOf(query("detachKeys")) : "",
      streams: both.filter(has),
      before: has("logs") ? engine.output(Id) : [],
      awaitsStart: State.Status === "created",
      begin: Effect.void,
      ended: has("stream") ? engine.nextExit(Id) : Effect.void,
    }
  })

/** Passes the output to `write`, in the form in which the client gets it, until it ends. */
export const relay = (
  engine: LocalEngine,
  { id, isRaw, streams, before, begin, ended }: Attachment,
  write: (bytes: Uint8Array) => void,
): Effect.Effect<unknown, ApiError> =>
  Effect.suspend(() => {
    const send = ({ stream, data }: Print): void => {
      const bytes = Buffer.from(data, "latin1")
      if (streams.includes(stream)) write(isRaw ? bytes : frame(stream, bytes))
    }
    for (const print of before) send(print)
    return Effect.ensuring(Effect.andThen(begin, ended), Effect.sync(engine.listen(id, send)))
  })

/** The most output that may wait for a client. One that reads too slowly is disconnected. */
export const unsent_max = 16 * 2 ** 20

/** Connects a client's stream to a process until that exits. Output is held back for the first `held_ms`. */
export const converse = Effect.fnUntraced(function* (
  engine: LocalEngine,
  attachment: Attachment,
  socket: Duplex,
  held_ms = 0,
) {
  const { id, stdin, begin } = attachment
  const runFork = Effect.runForkWith(yield* Effect.context<never>())
  const scope = yield* Effect.scope

  const keys = new DetachKeys(attachment.detachKeys)
  const input = (data: string, ends = false): void => {
    if (stdin !== "none") runFork(engine.request({ op: "input", id, data, ends })).pipe(Fiber.runIn(scope))
  }
  const onData = (data: Buffer): void => {
    const text = keys.filter(data.toString("latin1"))
    if (text === undefined) socket.end()
    else if (text !== "") input(text)
  }
  const onEnd = (): void => input("", stdin === "once")
  const read = Effect.sync(() => void socket.on("data", onData).on("end", onEnd).resume())

  const write = (bytes: Uint8Array) => (socket.writableLength > unsent_max ? socket.destroy() : socket.write(bytes))
  socket.on("error", () => socket.destroy()).cork()
  const uncork = Effect.sync(() => socket.uncork())
  const relayed = relay(engine, { ...attachment, begin: Effect.andThen(begin, read) }, write)
  yield* Effect.all([relayed, Effect.delay(uncork, held_ms)], { concurrency: 2 })
  socket.end()
}, Effect.scoped)

function output(engine: LocalEngine, attachment: Attachment) {
  let unsent = 0
  const chunks = Stream.callback<Uint8Array, ApiError>((queue) =>
    relay(engine, attachment, (bytes) => {
      unsent += bytes.length
      if (unsent > unsent_max) Queue.endUnsafe(queue)
      else Queue.offerUnsafe(queue, bytes)
    }).pipe(Effect.ensuring(Queue.end(queue))),
  )
  const taken = (bytes: Uint8Array): Uint8Array => {
    unsent -= bytes.length
    return bytes
  }
  return streamed(Stream.map(chunks, taken), "application/vnd.docker.raw-stream")
}

/** The routes of attach and exec for clients that stay with HTTP, and so only read. attach.ts serves the others. */
export const attachmentRoutes = (engine: LocalEngine): ReadonlyArray<Route> => [
  route("POST", "/containers/:name/attach", (call) =>
    Effect.map(containerAttachment(engine, call.param("name"), call.query), (one) => output(engine, one)),
  ),
  route("POST", "/exec/:id/start", (call) =>
    Effect.gen(function* () {
      const body = yield* engineBody(call)
      const attachment = yield* execAttachment(engine, call.param("id"), body)
      return body.Detach === true ? yield* Effect.as(attachment.begin, nothing()) : output(engine, attachment)
    }),
  ),
]
