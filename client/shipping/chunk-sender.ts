import type { ShippedImage } from "../../core/model/shipped-image.ts"
import { batchOf } from "../../nodes/shipping/batch.ts"
import { getUploadStatus } from "../api/shipping.ts"
import type { Engine, RequestOptions } from "../engine-client.ts"
import { ChunkPacker } from "./chunk-packer.ts"
import type { OnChunk } from "./describe.ts"

export interface SenderOptions {
  readonly manager: Engine
  /** Whether to compress chunks in other threads. Threads finish in any order, so a simulation must not use them. */
  readonly usesThreads?: boolean
  readonly signal?: AbortSignal
}

/** Uploads chunks, and counts them. */
export class ChunkSender {
  /** The bytes sent, before compression. In a dry run, the bytes that would be sent. */
  bytesSent = 0
  /** The chunks that a dry run has counted. */
  readonly assumed = new Set<string>()
  readonly #options: SenderOptions
  readonly #request: RequestOptions
  readonly #packer: ChunkPacker

  constructor(options: SenderOptions) {
    this.#options = options
    this.#packer = new ChunkPacker(options.usesThreads ?? false)
    this.#request = options.signal ? { signal: options.signal } : {}
  }

  announce(image: ShippedImage): Promise<void> {
    return this.#options.manager.post("/drydock/images/announce", { ...this.#request, body: image })
  }

  /** Announces a batch of chunks, and returns its name. */
  async announceBatch(repository: string, chunks: ReadonlyArray<string>): Promise<string> {
    const batch = batchOf(repository, chunks)
    await this.announce(batch)
    return batch.Name
  }

  /** Those of these chunks that the manager lacks. */
  async findMissing(Chunks: ReadonlyArray<string>): Promise<ReadonlyArray<string>> {
    return (await getUploadStatus(this.#options.manager, { ...this.#request, body: { Name: "", Chunks } })).Missing
  }

  /** Sends the chunks that `read` produces, which belong to an announced image. */
  send(image: string, read: (onChunk: OnChunk) => Promise<void>, onSent?: () => void): Promise<void> {
    return this.#packer.packAll(read, async (hash, body, size) => {
      await this.#options.manager.put(`/drydock/images/chunks/${hash}`, { ...this.#request, query: { image }, body })
      this.bytesSent += size
      onSent?.()
    })
  }

  /** Sends chunks that belong to no image yet, except those that the manager already has. */
  async sendBatch(
    repository: string,
    chunks: ReadonlyArray<string>,
    read: (missing: ReadonlyArray<string>) => Iterable<readonly [hash: string, content: Uint8Array]>,
    onSent?: () => void,
  ): Promise<void> {
    const name = await this.announceBatch(repository, chunks)
    const missing = await this.findMissing(chunks)
    const handOut = async (onChunk: OnChunk): Promise<void> => {
      for (const [hash, content] of read(missing)) await onChunk(hash, content)
    }
    await this.send(name, handOut, onSent)
  }

  /** For a dry run: counts these chunks as sent, with `bytes` in total. */
  assumeSent(chunks: ReadonlyArray<string>, bytes: number): void {
    for (const hash of chunks) this.assumed.add(hash)
    this.bytesSent += bytes
  }
}
