import { limits } from "../../core/limits.ts"
import type { ShippedImage } from "../../core/model/shipped-image.ts"
import { hashOf } from "./chunk-store.ts"

/** The number of chunks in a batch. Each batch costs a Raft entry, and one more for each manager. */
export const batchChunks = 32

/**
 * A record for some chunks of an upload. Managers accept a chunk only if a record names it, and copy a record only once
 * one of them has all of it. So batches let them do both before the whole image is known, or has arrived.
 *
 * It has the form of an image, so that managers of every release keep and copy it. Nothing loads it: its digest and
 * size are nominal, and it expires like any upload that no service uses.
 */
export function batchOf(repository: string, Chunks: ReadonlyArray<string>): ShippedImage {
  const id = hashOf(Chunks.join())
  return {
    Name: `${repository}/batch:${id}`,
    Fingerprint: id,
    Config: { Digest: `sha256:${id}`, Size: Chunks.length * limits.chunkBytes, Chunks },
    Layers: [],
  }
}
