import { promisify } from "node:util"
import { gzip, gzipSync } from "node:zlib"
import { limits } from "../../core/limits.ts"
import { chunksOf, type ShippedImage } from "../../core/model/shipped-image.ts"
import type { UploadStatus } from "../../nodes/protocol/shipping.ts"
import { getUploadStatus } from "../api/shipping.ts"
import type { Engine, RequestOptions } from "../engine-client.ts"
import { CliError, isTemporary, ResponseError } from "../errors.ts"
import type { LocalImage } from "./local-image.ts"

/** Bytes are counted before compression. A total of 0 is unknown. */
export interface ShipProgress {
  readonly phase: "save" | "upload" | "replicate"
  readonly bytes: number
  readonly total: number
}

export interface UploadOptions {
  readonly manager: Engine
  /** Only counts the bytes. The cluster is not changed. */
  readonly dryRun?: boolean
  /** Compresses chunks in other threads. They end in any order, so a simulation would not repeat. */
  readonly usesThreads?: boolean
  readonly signal?: AbortSignal
  readonly onProgress?: (progress: ShipProgress) => void
}

const parallel_max = 3
const attempts_max = 8
const retry_ms = 500
/** The upload is announced again after so many chunks or polls, so that a slow one is not cleaned up. */
const announceEvery = 100
/** A poll takes a second. Managers get this long to copy an image, and two more seconds for each chunk. */
const polls_min = 120

/** Repeats an action after an election or a lost manager. A client with failover then uses the next manager. */
export async function retrying<A>(signal: AbortSignal | undefined, act: () => Promise<A>): Promise<A> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await act()
    } catch (error) {
      signal?.throwIfAborted()
      const isFinal = error instanceof ResponseError && [501, 507].includes(error.status)
      if (isFinal || !isTemporary(error) || attempt === attempts_max) throw error
      await new Promise((resolve) => setTimeout(resolve, (attempt - 1) * retry_ms))
    }
  }
}

/** Brings images onto a majority of the managers, with the chunks of one local image. */
export class Upload {
  bytesSent = 0
  readonly #local: LocalImage
  readonly #options: UploadOptions
  readonly #request: RequestOptions
  /** The size of each local chunk. */
  readonly #sizes = new Map<string, number>()

  constructor(local: LocalImage, options: UploadOptions) {
    this.#local = local
    this.#options = options
    this.#request = options.signal ? { signal: options.signal } : {}
    for (const { Chunks, Size } of [local.image.Config, ...local.image.Layers])
      for (const [at, hash] of Chunks.entries())
        this.#sizes.set(hash, Math.min(limits.chunkBytes, Size - at * limits.chunkBytes))
  }

  /** False: the image lacks chunks that the local one does not have. */
  complete(image: ShippedImage): Promise<boolean> {
    return retrying(this.#options.signal, () => this.#complete(image))
  }

  async #complete(image: ShippedImage): Promise<boolean> {
    const { manager, dryRun = false, onProgress } = this.#options
    const body = { Name: image.Name, Chunks: [...new Set(chunksOf(image))] }
    for (let polls = 0; ; polls++) {
      if (!dryRun && polls % announceEvery === 0) await this.#announce(image)
      const status = await getUploadStatus(manager, { ...this.#request, body, query: { wait: !dryRun } })
      if (status.IsHeld) return true
      if (!status.Missing.every((hash) => this.#sizes.has(hash))) return false
      const total = status.Missing.reduce((sum, hash) => sum + (this.#sizes.get(hash) ?? 0), this.bytesSent)
      if (dryRun) {
        this.bytesSent = total
        return true
      }
      const isHopeless = status.Managers.filter(({ Problem }) => Problem).length >= status.Managers.length / 2
      if (isHopeless || polls > polls_min + 2 * body.Chunks.length) throw noMajority(image, status)
      await this.#send(image, status.Missing, total)
      onProgress?.({ phase: "replicate", bytes: total, total })
    }
  }

  #announce(image: ShippedImage): Promise<void> {
    return this.#options.manager.post("/drydock/images/announce", { ...this.#request, body: image })
  }

  async #send(image: ShippedImage, hashes: ReadonlyArray<string>, total: number): Promise<void> {
    const { manager, onProgress, usesThreads = false } = this.#options
    const sending: Array<Promise<void>> = []
    const failures: Array<unknown> = []
    let count = 0

    const put = async (hash: string, content: Uint8Array): Promise<void> => {
      const body = await packChunk(content, usesThreads)
      await manager.put(`/drydock/images/chunks/${hash}`, { ...this.#request, query: { image: image.Name }, body })
      this.bytesSent += this.#sizes.get(hash) ?? 0
      onProgress?.({ phase: "upload", bytes: this.bytesSent, total })
    }

    try {
      await this.#local.read(hashes, async (hash, content) => {
        const sent = put(hash, content).catch((error: unknown) => void failures.push(error))
        if (sending.push(sent) === parallel_max) await sending.shift()
        if (failures.length > 0) throw failures[0]
        if (++count % announceEvery === 0) await this.#announce(image)
      })
    } finally {
      await Promise.all(sending)
    }
    if (failures.length > 0) throw failures[0]
  }
}

const sample_bytes = 4_096

/** Data that is compressed already is the slowest to deflate, and gains nothing. Samples from all over the chunk tell. */
function packChunk(content: Uint8Array, usesThreads: boolean): Uint8Array | Promise<Uint8Array> {
  const starts = Array.from({ length: 8 }, (_, at) => (at * limits.chunkBytes) / 8)
  const sample = Buffer.concat(starts.map((start) => content.subarray(start, start + sample_bytes)))
  const level = gzipSync(sample, { level: 1 }).length < sample.length ? 1 : 0
  // One output buffer has room for all of it, so nothing is copied.
  const options = { level, chunkSize: limits.packedChunkBytes }
  if (level === 0 || !usesThreads) return gzipSync(content, options)

  // Deflating is the slowest step of a large upload, so other cores do it. The caller reuses its buffer meanwhile.
  return promisify(gzip)(Buffer.from(content), options)
}

function noMajority({ Name }: ShippedImage, { Managers }: UploadStatus): CliError {
  const lacking = Managers.filter(({ Holds }) => !Holds).map(
    (manager) => `  ${manager.Name}: ${manager.Problem ?? "has not copied it"}`,
  )
  return new CliError([`could not store ${Name} on a majority of the managers:`, ...lacking.sort()].join("\n"))
}
