import { repositoryOf } from "../../core/image-name.ts"
import { limits } from "../../core/limits.ts"
import { chunksOf, type ShippedImage } from "../../core/model/shipped-image.ts"
import type { UploadStatus } from "../../nodes/protocol/shipping.ts"
import { batchChunks } from "../../nodes/shipping/batch.ts"
import { getUploadStatus } from "../api/shipping.ts"
import type { RequestOptions } from "../engine-client.ts"
import { CliError, isTemporary, ResponseError } from "../errors.ts"
import type { ChunkSender, SenderOptions } from "./chunk-sender.ts"
import type { OnChunk } from "./describe.ts"
import type { LocalImage } from "./local-image.ts"

/** The progress of an upload. Bytes are counted before compression. A total of 0 means that it is unknown. */
export interface ShipProgress {
  readonly phase: "save" | "upload" | "replicate"
  readonly bytes: number
  readonly total: number
}

export interface UploadOptions extends SenderOptions {
  /** Only counts the bytes. The cluster is not changed. */
  readonly dryRun?: boolean
  readonly onProgress?: (progress: ShipProgress) => void
}

const attempts_max = 8
const retry_ms = 500
/** The number of chunks or polls after which an upload is announced again, so that a slow one is not cleaned up. */
const announceEvery = 100
/** A slow upload is also announced after this long, which tells a release that waits for it of its progress. */
const announceEvery_ms = 5_000
/** How many polls, of a second each, the managers get to copy an image. They get two more for each chunk. */
const polls_min = 120

/**
 * Repeats an action a few times after a temporary error, such as an election or a lost manager. A client with failover
 * then uses the next manager.
 */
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

/** Stores images on a majority of the managers, using the chunks of one local image. */
export class Upload {
  readonly #sender: ChunkSender
  readonly #local: LocalImage
  readonly #options: UploadOptions
  readonly #request: RequestOptions
  /** The size of each local chunk. */
  readonly #sizes = new Map<string, number>()

  constructor(local: LocalImage, sender: ChunkSender, options: UploadOptions) {
    this.#sender = sender
    this.#local = local
    this.#options = options
    this.#request = options.signal ? { signal: options.signal } : {}
    for (const { Chunks, Size } of [local.image.Config, ...local.image.Layers])
      for (const [at, hash] of Chunks.entries())
        this.#sizes.set(hash, Math.min(limits.chunkBytes, Size - at * limits.chunkBytes))
  }

  /**
   * Uploads what the managers lack of an image. Returns false if it lacks chunks that the local image does not have.
   */
  complete(image: ShippedImage): Promise<boolean> {
    return retrying(this.#options.signal, () => this.#complete(image))
  }

  /** Announces an image, and returns how many of its bytes the manager lacks. */
  announce(image: ShippedImage): Promise<number> {
    return retrying(this.#options.signal, async () => {
      await this.#sender.announce(image)
      return this.#bytesOf(await this.#sender.findMissing([...new Set(chunksOf(image))]))
    })
  }

  #bytesOf(hashes: ReadonlyArray<string>): number {
    return hashes.reduce((sum, hash) => sum + (this.#sizes.get(hash) ?? 0), 0)
  }

  async #complete(image: ShippedImage): Promise<boolean> {
    const { manager, dryRun = false, onProgress } = this.#options
    const body = { Name: image.Name, Chunks: [...new Set(chunksOf(image))] }
    for (let polls = 0; ; polls++) {
      if (!dryRun && polls % announceEvery === 0) await this.#sender.announce(image)
      const status = await getUploadStatus(manager, { ...this.#request, body, query: { wait: !dryRun } })
      if (status.IsHeld) return true
      if (!status.Missing.every((hash) => this.#sizes.has(hash))) return false
      const missing = status.Missing.filter((hash) => !this.#sender.assumed.has(hash))
      const bytes = this.#bytesOf(missing)
      if (dryRun) {
        this.#sender.assumeSent(missing, bytes)
        return true
      }

      const total = this.#sender.bytesSent + bytes
      const isHopeless = status.Managers.filter(({ Problem }) => Problem).length >= status.Managers.length / 2
      if (isHopeless || polls > polls_min + 2 * body.Chunks.length) throw noMajority(image, status)
      await this.#send(image, status, total)
      onProgress?.({ phase: "replicate", bytes: total, total })
    }
  }

  async #send(image: ShippedImage, { Missing, Managers }: UploadStatus, total: number): Promise<void> {
    const sender = this.#sender
    let count = 0
    let announcedAt = performance.now()
    let batch: Array<string> = []
    const read = (send: OnChunk): Promise<void> =>
      this.#local.read(Missing, async (hash, content) => {
        await send(hash, content)
        if (++count % announceEvery === 0 || performance.now() - announcedAt > announceEvery_ms) {
          announcedAt = performance.now()
          await sender.announce(image)
        }

        // Announce full batches, so that the other managers copy them while the next chunks are uploaded.
        if (Managers.length === 1 || batch.push(hash) < batchChunks) return
        await sender.announceBatch(repositoryOf(image.Name), batch)
        batch = []
      })
    const onSent = () => this.#options.onProgress?.({ phase: "upload", bytes: sender.bytesSent, total })
    await sender.send(image.Name, read, onSent)
  }
}

function noMajority({ Name }: ShippedImage, { Managers }: UploadStatus): CliError {
  const lacking = Managers.filter(({ Holds }) => !Holds).map(
    (manager) => `  ${manager.Name}: ${manager.Problem ?? "has not copied it"}`,
  )
  return new CliError([`could not store ${Name} on a majority of the managers:`, ...lacking.sort()].join("\n"))
}
