import { promisify } from "node:util"
import { gzip, gzipSync } from "node:zlib"
import { asDisposable, dispose } from "../../core/disposable-bytes.ts"
import { limits } from "../../core/limits.ts"
import { passedThrough } from "../../core/platform/buffers.ts"
import type { OnChunk } from "./describe.ts"

/** How many chunks are compressed at once. Node has four threads for zlib. */
const parallel_max = 4
const sample_bytes = 4_096
/**
 * A chunk is compressed only if that shrinks it below this share. A second compression often takes a few percent off a
 * gzip file, which is not worth the time.
 */
const packedShare_max = 0.9

/** Stores a gzipped chunk, and must not keep `packed`. `size` is the size of its content. */
type Store = (hash: string, packed: Uint8Array, size: number) => Promise<unknown>

/** Compresses chunks and stores them, a few at a time. */
export class ChunkPacker {
  readonly #usesThreads: boolean
  readonly #spareBuffers: Array<Buffer> = []

  constructor(usesThreads: boolean) {
    this.#usesThreads = usesThreads
  }

  /** Compresses and stores the chunks that `read` produces. */
  async packAll(read: (onChunk: OnChunk) => Promise<void>, store: Store): Promise<void> {
    const storing = new Set<Promise<unknown>>()
    const failures: Array<unknown> = []
    try {
      await read(async (hash, content) => {
        const stored = this.#packAndStore(hash, content, store)
          .catch((error: unknown) => failures.push(error))
          .finally(() => storing.delete(stored))
        if (storing.add(stored).size === parallel_max) await Promise.race(storing)
        if (failures.length > 0) throw failures[0]
      })
    } finally {
      await Promise.all(storing)
    }
    if (failures.length > 0) throw failures[0]
  }

  async #packAndStore(hash: string, content: Uint8Array, store: Store): Promise<void> {
    const packed = await this.#pack(content)
    await store(hash, packed, content.length)
    if (!this.#usesThreads) return
    dispose(asDisposable(packed))
    passedThrough(content.length)
  }

  async #pack(content: Uint8Array): Promise<Uint8Array> {
    // One output buffer has room for the whole compressed chunk, so nothing is copied.
    const options = { level: isCompressible(content) ? 1 : 0, chunkSize: limits.packedChunkBytes }
    if (options.level === 0 || !this.#usesThreads) return gzipSync(content, options)

    // Deflating is the slowest step of a large upload, so other cores do it. The caller reuses its buffer meanwhile.
    const buffer = this.#spareBuffers.pop() ?? Buffer.allocUnsafe(limits.chunkBytes)
    buffer.set(content)
    const packed = await promisify(gzip)(buffer.subarray(0, content.length), options)
    this.#spareBuffers.push(buffer)
    return packed
  }
}

/**
 * Whether a chunk is worth compressing, judged by samples from all over it. Data that is already compressed is the
 * slowest to deflate, and gains little.
 */
function isCompressible(content: Uint8Array): boolean {
  const starts = Array.from({ length: 8 }, (_, at) => (at * limits.chunkBytes) / 8)
  const sample = Buffer.concat(starts.map((start) => content.subarray(start, start + sample_bytes)))
  return gzipSync(sample, { level: 1 }).length < sample.length * packedShare_max
}
