import { batchChunks, batchOf } from "../../nodes/shipping/batch.ts"
import { getUploadStatus } from "../api/shipping.ts"
import { CliError } from "../errors.ts"
import type { ChunkSender, SenderOptions } from "./chunk-sender.ts"
import type { Spool } from "./spool.ts"

interface EarlyUploadOptions extends SenderOptions {
  readonly repository: string
  readonly spool: Spool
  readonly sender: ChunkSender
}

/** Uploads batches from the spool while the image is still being read. Reading never waits for it. */
export class EarlyUpload {
  readonly #options: EarlyUploadOptions
  readonly #waiting: Array<string> = []
  #running: Promise<void> | undefined
  #isStopped = false
  #failure: unknown

  constructor(options: EarlyUploadOptions) {
    this.#options = options
  }

  /** The spool has got this chunk. */
  add(hash: string): void {
    this.#waiting.push(hash)
    if (this.#hasWork) this.#running ??= this.#run()
  }

  /** Waits for the chunks in flight. The upload of the image sends the rest, and retries or reports what has failed. */
  async stop(): Promise<void> {
    this.#isStopped = true
    await this.#running
    if (this.#failure !== undefined && !(this.#failure instanceof CliError)) throw this.#failure
  }

  get #hasWork(): boolean {
    return !this.#isStopped && this.#waiting.length >= batchChunks
  }

  async #run(): Promise<void> {
    try {
      while (this.#hasWork) await this.#sendBatch(this.#waiting.splice(0, batchChunks))
    } catch (error) {
      this.#failure = error
      this.#isStopped = true
    }
    this.#running = undefined
  }

  async #sendBatch(Chunks: ReadonlyArray<string>): Promise<void> {
    const { manager, signal, repository, spool, sender } = this.#options
    const batch = batchOf(repository, Chunks)
    await sender.announce(batch)
    const body = { Name: batch.Name, Chunks }
    const { Missing } = await getUploadStatus(manager, { body, ...(signal && { signal }) })

    await sender.send(batch.Name, async (onChunk) => {
      for (const [hash, content] of spool.read(Missing)) {
        if (this.#isStopped) return
        await onChunk(hash, content)
      }
    })
  }
}
