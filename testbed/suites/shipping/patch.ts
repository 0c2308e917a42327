// The requests of a patch: those of its client, and those of the manager's process that rebuilds the layer.
// The real format is read with promises, which a run cannot wait for. To a cluster a patch is only chunks, so this one is an XOR.
import { repositoryOf } from "../../../core/image-name.ts"
import { isCompressed, type ShippedLayer } from "../../../core/model/shipped-image.ts"
import { gunzipSync, gzipSync } from "../../../core/platform/zlib.ts"
import type { KnownImages } from "../../../nodes/protocol/shipping.ts"
import { batchOf } from "../../../nodes/shipping/batch.ts"
import { hashOf } from "../../../nodes/shipping/chunk-store.ts"
import type { Input } from "../../../sim/world/input.ts"
import type { Build } from "./builds.ts"

export interface Rebuilt {
  right: number
  /** A message for each layer that was rebuilt with wrong bytes. */
  readonly wrong: Array<string>
}

/** A sequence of requests. Each `yield` returns the body of the answer. */
type Requests<A> = Generator<Input, A, unknown>

const xor = (bytes: Buffer, base: Buffer): Buffer => Buffer.from(bytes.map((byte, at) => byte ^ (base[at] ?? 0)))

/**
 * Sends an image's top layer as a patch. Gives up if the base is lost or has expired meanwhile: the upload that follows
 * then sends the layer.
 */
export function* patchTopLayer(host: string, { image, chunks }: Build, rebuilt: Rebuilt): Requests<void> {
  const repository = repositoryOf(image.Name)
  const known = (yield { type: "request", host, request: { op: "image.find", repository, layers: [] } }) as KnownImages
  const [previous] = known.Images
  const base = previous?.Layers.at(-1)
  const [hash = ""] = image.Layers.at(-1)?.Chunks ?? []
  const packed = chunks.get(hash)
  const listed = previous && base && (yield* readLayer(host, previous.Name, base))
  if (!listed || !packed) return

  const patch = xor(gunzipSync(packed), listed)
  yield* store(host, yield* announce(host, repository, hashOf(patch)), patch)
  const batch = yield* announce(host, repository, hash)

  const archive = yield* readLayer(host, previous.Name, base)
  const steps = yield* read(host, batch, hashOf(patch))
  if (!archive || !steps) return
  const layer = xor(steps, archive)
  if (hashOf(layer) !== hash)
    return void rebuilt.wrong.push(`${host} has rebuilt a layer of ${image.Name} with other bytes`)
  yield* store(host, batch, layer)
  rebuilt.right++
}

/** Announces one chunk as a batch, and returns the batch's name. */
function* announce(host: string, repository: string, hash: string): Requests<string> {
  const image = batchOf(repository, [hash])
  yield { type: "request", host, request: { op: "image.announce", image } }
  // As for any upload, this lets the manager catch up with the announcement.
  yield { type: "upload-status", host, query: { image: "", chunks: [hash], wait: false } }
  return image.Name
}

function* store(host: string, image: string, content: Buffer): Requests<void> {
  yield { type: "upload", host, image, hash: hashOf(content), data: gzipSync(content).toString("base64") }
}

function* read(host: string, image: string, hash: string): Requests<Buffer | undefined> {
  const packed = (yield { type: "download", host, image, hash }) as Uint8Array | null
  return packed ? gunzipSync(packed) : undefined
}

/** Downloads the top layer of a build, which has one chunk. */
function* readLayer(host: string, image: string, layer: ShippedLayer): Requests<Buffer | undefined> {
  const stored = yield* read(host, image, layer.Chunks[0] ?? "")
  return stored && isCompressed(layer) ? gunzipSync(stored) : stored
}
