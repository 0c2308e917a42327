/*
 * Both ends of an export or import between a manager and a node. They use the frames of exec sessions, so that a lost
 * connection never looks like the end of an archive.
 */

import { type Duplex, duplexPair } from "node:stream"
import * as Effect from "effect/Effect"
import * as Schema from "effect/Schema"
import * as Stream from "effect/Stream"
import { type ApiError, apiError } from "../../../core/errors.ts"
import { messageOf } from "../../../core/thrown.ts"
import { disconnected, reporting } from "../../../core/unexpected.ts"
import type { ArchiveUpload, ExportedVolume } from "../../api/backend.ts"
import { endSession } from "../../api/drydock/task-exec.ts"
import type { ExportSink, VolumeArchives } from "../../engine/archives.ts"
import { type ExecFrame, ExecFrameReader, encodeExecFrame } from "../../protocol/exec-session.ts"
import { openWindow } from "../../transport/connection/stream.ts"
import { ConnectionLost, write } from "../copier/channel.ts"
import type { Log } from "../logging/log.ts"
import type { NodeRequest } from "./requests.ts"

export type ArchiveRequest = Extract<NodeRequest, { readonly op: "export-volume" | "stage-volume" }>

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
  const sink: ExportSink = {
    begin: (facts) => void stream.write(encodeExecFrame({ type: "start", request: facts })),
    write: (data) => send(stream, { type: "stdout", data }),
  }

  const what = request.op === "export-volume" ? "export of a volume" : "upload of a volume"
  try {
    if (request.op === "export-volume") await archives.export(request, sink, gone.signal)
    else await archives.stage(request.name, dataOf(framesOf(stream)))
    log.info(what, { volume: request.name })
    endSession(stream, { type: "exit", code: 0 })
  } catch (error) {
    log.warn(`the ${what} failed`, { volume: request.name, reason: messageOf(error) })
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
