import { type ChildProcess, spawn } from "node:child_process"
import { fileURLToPath } from "node:url"
import * as Effect from "effect/Effect"
import { always, bool, listOf, struct, text } from "../../../core/go/json/types.ts"
import { limits } from "../../../core/limits.ts"
import { disconnected, reportUnless } from "../../../core/unexpected.ts"
import type { Gateway, Uploads } from "../../api/backend.ts"
import { hashes, Layer, Part, uploadsOf } from "../../api/drydock/shipped-images.ts"
import { nothing } from "../../api/http/reply.ts"
import { type Route, route } from "../../api/http/route.ts"
import type { ChunkCall, ChunkReply, PatchJob } from "../../protocol/patches.ts"
import { programResponder } from "./programs.ts"

const Index = struct("IndexRequest", { Image: always(text), Layers: always(listOf(Layer)), AsFingerprints: bool })
const Rebuild = struct("RebuildRequest", {
  Image: always(text),
  Base: always(Layer),
  Patch: hashes,
  Layer: always(Part),
  Batch: always(text),
  Missing: hashes,
})

/** Rebuilds layers from patches. The chunks that the program makes pass the checks of any upload. */
export function patchRoutes(gateway: Gateway, program: URL | undefined): ReadonlyArray<Route> {
  if (program === undefined) return []
  const respond = programResponder()
  const answer = (job: PatchJob) =>
    Effect.map(uploadsOf(gateway), (uploads) => respond(() => start(program, job, uploads)))

  return [
    // A client times an upload to this route, to choose between a patch and the whole layer.
    route("POST", "/drydock/images/probe", (call) =>
      Effect.as(call.bytes(limits.requestBodyBytes, "the probe is too large"), nothing()),
    ),
    route("POST", "/drydock/images/index", (call) =>
      Effect.flatMap(call.read(Index), ({ value }) => answer({ index: value })),
    ),
    route("POST", "/drydock/images/rebuild", (call) =>
      Effect.flatMap(call.read(Rebuild), ({ value }) => answer({ rebuild: value })),
    ),
  ]
}

function start(program: URL, job: PatchJob, uploads: Uploads): ChildProcess {
  const child = spawn(process.execPath, [fileURLToPath(program)], {
    stdio: ["pipe", "pipe", "inherit", "ipc"],
    serialization: "advanced",
    // The child makes no connections, and parsing the extra CA certificates would double its start time.
    env: { ...process.env, NODE_EXTRA_CA_CERTS: undefined },
  })
  const send = (message: PatchJob | ChunkReply): void => {
    if (child.connected)
      child.send(message, (error) => error && reportUnless("cannot rebuild a layer", error, ...disconnected))
  }

  child.on("message", ({ id, image, hash, packed }: ChunkCall) => {
    const replied = Effect.match(packed ? uploads.put(image, hash, packed) : uploads.get(image, hash), {
      onSuccess: (found) => send({ id, ...(found instanceof Uint8Array && { packed: found }) }),
      onFailure: ({ message }) => send({ id, error: message }),
    })
    Effect.runFork(replied)
  })
  send(job)
  return child
}
