import { promisify } from "node:util"
import { gzip, gzipSync } from "node:zlib"
import { limits } from "../../core/limits.ts"
import type { ShippedImage } from "../../core/model/shipped-image.ts"
import { freeBuffer } from "../../core/platform/buffers.ts"
import type { Engine, RequestOptions } from "../engine-client.ts"
import type { OnChunk } from "./describe.ts"

export interface SenderOptions {
  readonly manager: Engine
  /** Compresses chunks in other threads. They end in any order, so a simulation would not repeat. */
  readonly usesThreads?: boolean
  readonly signal?: AbortSignal
}

/** Node has four threads for zlib. */
const parallel_max = 4
const sample_bytes = 4_096
/** A second compression often takes a few percent off a gzip file, which is not worth its time. */
const packedShare_max = 0.9

/** Compresses chunks and uploads them, a few at a time. */
export class ChunkSender {
  /** Before compression. */
  bytesSent = 0
  readonly #options: SenderOptions
  readonly #request: RequestOptions
  readonly #spareBuffers: Array<Buffer> = []

  constructor(options: SenderOptions) {
    this.#options = options
    this.#request = options.signal ? { signal: options.signal } : {}
  }

  announce(image: ShippedImage): Promise<void> {
    return this.#options.manager.post("/drydock/images/announce", { ...this.#request, body: image })
  }

  /** Sends the chunks that `read` hands out, which belong to an announced image. */
  async send(image: string, read: (onChunk: OnChunk) => Promise<void>, onSent?: () => void): Promise<void> {
    const sending = new Set<Promise<unknown>>()
    const failures: Array<unknown> = []
    try {
      await read(async (hash, content) => {
        const sent = this.#put(image, hash, content)
          .then(onSent)
          .catch((error: unknown) => failures.push(error))
          .finally(() => sending.delete(sent))
        if (sending.add(sent).size === parallel_max) await Promise.race(sending)
        if (failures.length > 0) throw failures[0]
      })
    } finally {
      await Promise.all(sending)
    }
    if (failures.length > 0) throw failures[0]
  }

  async #put(image: string, hash: string, content: Uint8Array): Promise<void> {
    const body = await this.#pack(content)
    await this.#options.manager.put(`/drydock/images/chunks/${hash}`, { ...this.#request, query: { image }, body })
    this.bytesSent += content.length
    // A simulated manager may keep the very bytes.
    if (this.#options.usesThreads) freeBuffer(body)
  }

  async #pack(content: Uint8Array): Promise<Uint8Array> {
    // One output buffer has room for all of it, so nothing is copied.
    const options = { level: isCompressible(content) ? 1 : 0, chunkSize: limits.packedChunkBytes }
    if (options.level === 0 || !this.#options.usesThreads) return gzipSync(content, options)

    // Deflating is the slowest step of a large upload, so other cores do it. The caller reuses its buffer meanwhile.
    const buffer = this.#spareBuffers.pop() ?? Buffer.allocUnsafe(limits.chunkBytes)
    buffer.set(content)
    const packed = await promisify(gzip)(buffer.subarray(0, content.length), options)
    this.#spareBuffers.push(buffer)
    return packed
  }
}

/** Data that is compressed already is the slowest to deflate, and gains little. Samples from all over the chunk tell. */
function isCompressible(content: Uint8Array): boolean {
  const starts = Array.from({ length: 8 }, (_, at) => (at * limits.chunkBytes) / 8)
  const sample = Buffer.concat(starts.map((start) => content.subarray(start, start + sample_bytes)))
  return gzipSync(sample, { level: 1 }).length < sample.length * packedShare_max
}
