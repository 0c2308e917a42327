/*
 * Both ends of an export or import between a manager and a node. They use the frames of exec sessions, so that a lost
 * connection never looks like the end of an archive.
 */

import { type Duplex, duplexPair } from "node:stream"
import * as Effect from "effect/Effect"
import * as Schema from "effect/Schema"
import * as Stream from "effect/Stream"
import { type ApiError, apiError } from "../../../core/errors.ts"
import { copyStates } from "../../../core/model/data/backup.ts"
import { folderStorages } from "../../../core/model/data/folders.ts"
import { messageOf } from "../../../core/thrown.ts"
import { disconnected, reporting } from "../../../core/unexpected.ts"
import type { ArchiveUpload, ExportedVolume, ExportPart } from "../../api/backend.ts"
import { endSession } from "../../api/drydock/task-exec.ts"
import type { ExportRequest, ExportSink, VolumeArchives } from "../../engine/archives.ts"
import { type ExecFrame, ExecFrameReader, encodeExecFrame } from "../../protocol/exec-session.ts"
import { openWindow } from "../../transport/connection/stream.ts"
import { ConnectionLost, write } from "../copier/channel.ts"
import type { Log } from "../logging/log.ts"
import { ExpectedCopy, type NodeRequest } from "./requests.ts"

export type ArchiveRequest = Extract<NodeRequest, { readonly op: "export-volume" | "stage-volume" | "copies" }>

const Names = Schema.Array(Schema.String)

/** What a manager asks of a node for a backup or restore. The node sends each of its answers as a "start" frame. */
const CopiesRequest = Schema.Union([
  Schema.Struct({ op: Schema.Literal("inspect"), names: Names, withSizes: Schema.Boolean }),
  Schema.Struct({
    op: Schema.Literal("export"),
    copies: Schema.Array(Schema.Struct({ name: Schema.String, expected: Schema.optional(ExpectedCopy) })),
    pause_ms_max: Schema.Finite,
  }),
  Schema.Struct({
    op: Schema.Literal("install"),
    copies: Schema.Array(
      Schema.Struct({
        name: Schema.String,
        staged: Schema.String,
        aside: Schema.String,
        labels: Schema.Record(Schema.String, Schema.String),
        isFile: Schema.Boolean,
        isProjectPath: Schema.Boolean,
      }),
    ),
  }),
])
export type CopiesRequest = typeof CopiesRequest.Type

export const decodeAsides = Schema.decodeUnknownSync(Names)
export const decodeStates = Schema.decodeUnknownSync(
  Schema.Array(
    Schema.Struct({
      State: Schema.Literals(copyStates),
      IsFile: Schema.optional(Schema.Literal(true)),
      Age_ms: Schema.optional(Schema.Finite),
      Bytes: Schema.optional(Schema.Finite),
      Facts: Schema.optional(
        Schema.Struct({
          RealPath: Schema.optionalKey(Schema.String),
          Inode: Schema.optionalKey(Schema.String),
          Storage: Schema.optionalKey(Schema.Literals(folderStorages)),
        }),
      ),
    }),
  ),
)

const decodeFacts = Schema.decodeUnknownSync(Schema.Struct({ size: Schema.Int, paused_ms: Schema.Int }))

/** Yields a stream's frames up to "exit". Throws if the stream ends in any other way. */
async function* framesOf(stream: Duplex): AsyncGenerator<ExecFrame, void> {
  const reader = new ExecFrameReader()
  for await (const chunk of stream.iterator({ destroyOnReturn: false })) {
    for (const frame of reader.push(chunk)) {
      if (frame.type === "exit") return
      if (frame.type === "error") throw new Error(frame.message)
      yield frame
    }
  }
  throw new ConnectionLost()
}

async function* dataOf(frames: AsyncIterable<ExecFrame>): AsyncGenerator<Uint8Array, void> {
  for await (const frame of frames) if ("data" in frame) yield frame.data
}

/**
 * Sends a frame. It also watches for "close", because a destroyed stream may never call back for a write in progress.
 */
function send(stream: Duplex, frame: ExecFrame): Promise<void> {
  return new Promise((resolve, reject) => {
    const onClose = (): void => reject(new ConnectionLost())
    stream.once("close", onClose)
    void write(stream, encodeExecFrame(frame)).then((isWritten) => {
      stream.off("close", onClose)
      if (isWritten) resolve()
      else onClose()
    })
  })
}

/** A connected pair of streams, for an export or import on the manager's own node. */
export function loopback(): readonly [Duplex, Duplex] {
  const [near, far] = duplexPair()
  near.once("close", () => far.destroy())
  for (const end of [near, far]) end.on("error", reporting("a volume's archive has broken off", ...disconnected))
  return [near, far]
}

/** Serves the node's end of an export or import. Never rejects. */
export async function serveArchive(
  archives: VolumeArchives,
  request: ArchiveRequest,
  stream: Duplex,
  log: Log,
): Promise<void> {
  const gone = new AbortController()
  stream.once("close", () => gone.abort())
  openWindow(stream)
  const answer = (value: unknown): void => void stream.write(encodeExecFrame({ type: "start", request: value }))
  const sink: ExportSink = { begin: answer, write: (data) => send(stream, { type: "stdout", data }) }

  let action: string = request.op === "stage-volume" ? "upload" : "export"
  let volume = request.op === "copies" ? "" : request.name
  async function serveCopies(): Promise<void> {
    const { value } = await framesOf(stream).next()
    const asked = Schema.decodeUnknownSync(CopiesRequest)(value?.type === "start" ? value.request : undefined)
    action = { inspect: "inspection", export: "export", install: "restore" }[asked.op]
    if (asked.op === "inspect") return answer(await archives.inspect(asked.names, asked.withSizes))
    volume = asked.copies.map(({ name }) => name).join(", ")
    return asked.op === "export"
      ? archives.export(asked, sink, gone.signal)
      : answer(await archives.install(asked.copies))
  }

  try {
    if (request.op === "copies") await serveCopies()
    else if (request.op === "stage-volume") await archives.stage(request.name, dataOf(framesOf(stream)))
    else await archives.export({ copies: [request], pause_ms_max: request.pause_ms_max }, sink, gone.signal)
    if (volume !== "") log.info(`${action} of a volume`, { volume })
    endSession(stream, { type: "exit", code: 0 })
  } catch (error) {
    log.warn(`the ${action} of a volume failed`, { volume, reason: messageOf(error) })
    endSession(stream, { type: "error", message: messageOf(error) })
  }
}

const failureOf =
  (node: string) =>
  (error: unknown): ApiError =>
    apiError(502, `node ${node}: ${messageOf(error)}`)

export function receiveExport(stream: Duplex, node: string): Effect.Effect<ExportedVolume, ApiError> {
  openWindow(stream)
  const frames = framesOf(stream)
  const close = Effect.sync(() => stream.destroy())
  async function begin(): Promise<ExportedVolume> {
    const { value } = await frames.next()
    const facts = decodeFacts(value?.type === "start" ? value.request : undefined)
    return { facts, content: Stream.ensuring(Stream.fromAsyncIterable(dataOf(frames), failureOf(node)), close) }
  }
  return Effect.onError(Effect.tryPromise({ try: begin, catch: failureOf(node) }), () => close)
}

/** Sends a request that has one answer, and returns that. The caller destroys the stream. */
export const askForCopies = <A>(
  stream: Duplex,
  node: string,
  request: CopiesRequest,
  decode: (answer: unknown) => A,
): Effect.Effect<A, ApiError> =>
  Effect.tryPromise({
    async try() {
      await send(stream, { type: "start", request })
      const { value } = await framesOf(stream).next()
      return decode(value?.type === "start" ? value.request : undefined)
    },
    catch: failureOf(node),
  })

/** Asks for an export of several copies. The caller destroys the stream. */
export function receiveCopies(
  stream: Duplex,
  node: string,
  request: ExportRequest,
): Stream.Stream<ExportPart, ApiError> {
  async function* parts(): AsyncGenerator<ExportPart> {
    openWindow(stream)
    await send(stream, { type: "start", request: { ...request, op: "export" } })
    for await (const frame of framesOf(stream)) {
      if ("data" in frame) yield frame.data
      else if (frame.type === "start") yield decodeFacts(frame.request)
    }
  }
  return Stream.fromAsyncIterable(parts(), failureOf(node))
}

/** Starts the upload of an archive to a node. The caller destroys the stream. */
export function uploadTo(stream: Duplex, node: string): ArchiveUpload {
  // The node sends only one frame, with the outcome. A node that fails, as on a full disk, stops reading.
  const outcome = framesOf(stream).next()
  outcome.catch(() => stream.destroy())
  const attempt = (act: () => Promise<unknown>) =>
    Effect.tryPromise({ try: () => act().catch(() => outcome), catch: failureOf(node) })
  return {
    write: (data) => attempt(() => send(stream, { type: "stdin", data })),
    finish: attempt(() => send(stream, { type: "exit", code: 0 }).then(() => outcome)),
  }
}
