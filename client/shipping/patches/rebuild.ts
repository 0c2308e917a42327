// A manager's work for patches. It runs in a process of its own, and reaches the chunks only through the daemon.
import { gunzipSync } from "node:zlib"
import { limits } from "../../../core/limits.ts"
import { isCompressed, type ShippedLayer } from "../../../core/model/shipped-image.ts"
import { gunzipStream } from "../../../core/platform/zlib.ts"
import type { IndexRequest, RebuildRequest } from "../../../nodes/protocol/patches.ts"
import { ChunkPacker } from "../chunk-packer.ts"
import { describePart, layerFingerprint } from "../describe.ts"
import { type Bytes, tarEntries } from "../tar-stream.ts"
import { unpackStream } from "../zstd.ts"
import { applyPatch } from "./patch.ts"
import { encodeIndex, hasPieces, type Piece, pieces_max, readPieces } from "./pieces.ts"

/** A manager's gzipped chunks. */
export interface StoredChunks {
  /** Returns a chunk, or undefined if it is lost. */
  readonly get: (image: string, hash: string) => Promise<Uint8Array | undefined>
  readonly put: (image: string, hash: string, packed: Uint8Array) => Promise<unknown>
}

export async function indexLayers(
  { Image, Layers, AsFingerprints }: IndexRequest,
  chunks: StoredChunks,
): Promise<ReadonlyArray<string>> {
  const indexes: Array<string> = []
  let room = pieces_max
  for (const layer of Layers) {
    if (AsFingerprints) {
      indexes.push(await layerFingerprint(readArchive(chunks, Image, layer)))
      continue
    }
    const pieces: Array<Piece> = []
    for await (const entry of tarEntries(readArchive(chunks, Image, layer))) {
      if (room <= 0) break
      if (hasPieces(entry)) await readPieces(entry, (piece) => room-- > 0 && pieces.push(piece))
    }
    indexes.push(encodeIndex(pieces))
  }
  return indexes
}

/**
 * Rebuilds a layer from a patch, and stores its missing chunks. Throws unless the result is exactly the layer, and
 * stores no chunk that the layer does not have.
 */
export async function rebuildLayer(request: RebuildRequest, chunks: StoredChunks): Promise<void> {
  const { Image, Base, Patch, Layer, Batch } = request
  const missing = new Set(request.Missing)
  const archive = applyPatch(readArchive(chunks, Image, Base), gunzipStream(readChunks(chunks, Batch, Patch)))
  const differs = () => new Error(`the rebuilt layer does not have the diff ID ${Layer.Digest}`)

  let count = 0
  await new ChunkPacker(true).packAll(
    async (store) => {
      const { Digest } = await describePart(archive, async (hash, content) => {
        if (hash !== Layer.Chunks[count++]) throw differs()
        if (missing.delete(hash)) await store(hash, content)
      })
      if (Digest !== Layer.Digest) throw differs()
    },
    (hash, packed) => chunks.put(Batch, hash, packed),
  )
}

function readArchive(chunks: StoredChunks, image: string, layer: ShippedLayer): Bytes {
  const stored = readChunks(chunks, image, layer.Chunks)
  return isCompressed(layer) ? unpackStream(stored, layer.IsZstd) : stored
}

async function* readChunks(chunks: StoredChunks, image: string, hashes: ReadonlyArray<string>): AsyncGenerator<Buffer> {
  // The daemon reads and checks the next chunk while this one is in use.
  const request = (hash: string | undefined) => Promise.allSettled([hash && chunks.get(image, hash)])
  let next = request(hashes[0])
  for (const [at, hash] of hashes.entries()) {
    const [packed] = await next
    if (packed.status === "rejected") throw packed.reason
    if (!packed.value) throw new Error(`the manager lacks chunk ${hash}`)
    next = request(hashes[at + 1])
    yield gunzipSync(packed.value, { maxOutputLength: limits.chunkBytes, chunkSize: limits.chunkBytes + 1 })
  }
}
