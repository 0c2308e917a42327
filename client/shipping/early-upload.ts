import { batchChunks } from "../../nodes/shipping/batch.ts"
import { CliError } from "../errors.ts"
import type { ChunkSender } from "./chunk-sender.ts"
import type { Spool } from "./spool.ts"

interface EarlyUploadOptions {
  readonly repository: string
  readonly spool: Spool
  readonly sender: ChunkSender
}

/**
 * The size of the first batch, which is small so that the upload starts at once. Each later batch waits for twice as
 * many chunks, up to a full batch.
 */
const firstBatch_chunks = 4

/** Uploads batches from the spool while the image is still being read. Reading never waits for it. */
export class EarlyUpload {
  readonly #options: EarlyUploadOptions
  readonly #waiting: Array<string> = []
  #running: Promise<void> | undefined
  #batch_chunks_min = firstBatch_chunks
  #isStopped = false
  #failure: unknown

  constructor(options: EarlyUploadOptions) {
    this.#options = options
  }

  /** Queues a chunk that has been added to the spool. */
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
    return !this.#isStopped && this.#waiting.length >= this.#batch_chunks_min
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

  #sendBatch(chunks: ReadonlyArray<string>): Promise<void> {
    const { repository, sender } = this.#options
    this.#batch_chunks_min = Math.min(batchChunks, 2 * this.#batch_chunks_min)
    return sender.sendBatch(repository, chunks, (missing) => this.#readUntilStopped(missing))
  }

  *#readUntilStopped(hashes: ReadonlyArray<string>): ReturnType<Spool["read"]> {
    for (const chunk of this.#options.spool.read(hashes)) {
      if (this.#isStopped) return
      yield chunk
    }
  }
}
