import * as Result from "effect/Result"
import { batchesOf, jsonBytes } from "../../core/batches.ts"
import { type ImageReview, reviewed_bytes, reviewed_max } from "../protocol/shipping.ts"
import { Fetcher, type Sources } from "./fetcher.ts"
import type { ShippingContext } from "./host.ts"
import { attempt, call, type Routine, Routines } from "./routine.ts"

const interval_ms = 60_000

/**
 * Removes shipped images from a node's engine once the managers have stopped keeping them. Another cluster may share
 * the engine, so it removes only its own: those that the node has pulled, or that it has found while its managers kept
 * them.
 */
export class ImageSweeper {
  readonly fetcher: Fetcher
  readonly #context: ShippingContext
  readonly #routines: Routines
  readonly #sources: Sources
  readonly #nodeId: string
  readonly #own: Set<string>
  /** The images pulled since the sweep began, for which the manager's response may be outdated. */
  readonly #justPulled = new Set<string>()
  /** The stages of loads in progress, which no manager knows. */
  readonly #stages = new Set<string>()
  #restoredAt: number | undefined
  #hasAdopted = false
  #isSaved = true
  #isRunning = false

  constructor(context: ShippingContext, nodeId: string, managers: Sources["managers"]) {
    this.#context = context
    this.#routines = new Routines(context)
    this.fetcher = new Fetcher(context, this.#routines)
    this.#sources = { managers: () => managers().slice(0, 1), retry_ms: 0 }
    this.#nodeId = nodeId

    const stored = context.ownImages.read()
    this.#own = new Set(stored?.nodeId === nodeId ? stored.images : [])
    this.#restoredAt = stored?.restoredAt
    this.#routines.run(this.#run())
  }

  /**
   * Records an image as this node's own. Called before the image is loaded, so that a crash cannot leave it without an
   * owner.
   */
  pulling(image: string): void {
    this.#justPulled.add(image)
    this.#add([image])
    if (!this.#isRunning) this.#routines.run(this.#run())
  }

  /** Records a stage of a load, so that it is removed even after a crash. It stays until the result is called. */
  staging(image: string): () => void {
    this.#stages.add(image)
    this.pulling(image)
    return () => {
      this.#stages.delete(image)
      this.#justPulled.delete(image)
      this.#routines.run(this.#remove(image), () => this.#save())
    }
  }

  stop(): void {
    this.#routines.stop()
  }

  *#run(): Routine<void> {
    this.#isRunning = true
    while (!this.#hasAdopted || this.#own.size > 0) {
      yield* this.#routines.sleep(interval_ms)
      const swept = yield* attempt(this.#sweep())
      // 503 means that the manager is down, or too old to know the request.
      if (Result.isFailure(swept) && swept.failure.status !== 503)
        this.#context.warn?.("cannot look for old images", swept.failure.message)
      this.#save()
    }
    this.#isRunning = false
  }

  *#sweep(): Routine<void> {
    if (!this.#hasAdopted) {
      for (const { kept } of yield* this.#review(yield* call(this.#context.images.shipped))) this.#add(kept)
      this.#hasAdopted = true
    }

    this.#justPulled.clear()
    const reviews = yield* this.#review([...this.#own])
    if (reviews.some(({ restoredAt }) => restoredAt !== this.#restoredAt)) this.#forgetUnknown(reviews)
    else for (const image of reviews.flatMap(({ removable }) => removable)) yield* this.#remove(image)
  }

  /**
   * Forgets the images that restored managers do not know, because they are newer than the backup. The engines have the
   * only copies of such an image, so it stays.
   */
  #forgetUnknown(reviews: ReadonlyArray<ImageReview>): void {
    const known = new Set([...this.#justPulled, ...reviews.flatMap(({ kept }) => kept)])
    for (const image of this.#own) if (!known.has(image)) this.#own.delete(image)
    this.#restoredAt = reviews[0]?.restoredAt
    this.#isSaved = false
  }

  *#remove(image: string): Routine<void> {
    if (this.#justPulled.has(image) || this.#stages.has(image) || !this.#own.has(image)) return
    const isGone = yield* attempt(call<boolean>((done) => this.#context.images.remove(image, done)))
    if (Result.isFailure(isGone)) return this.#context.warn?.("cannot remove an old image", isGone.failure.message)

    if (!isGone.success || this.#justPulled.has(image)) return
    this.#own.delete(image)
    this.#isSaved = false
  }

  *#review(images: ReadonlyArray<string>): Routine<ReadonlyArray<ImageReview>> {
    const parts: Array<ImageReview> = []
    for (const review of batchesOf(images, reviewed_bytes, jsonBytes, reviewed_max)) {
      const request = { image: `review ${this.#context.now()} ${parts.length}`, review }
      const { content } = yield* this.fetcher.fetch(request, this.#sources)
      parts.push(JSON.parse(Buffer.concat(content).toString()))
    }
    return parts
  }

  #add(images: ReadonlyArray<string>): void {
    this.#isSaved &&= images.every((image) => this.#own.has(image))
    for (const image of images) this.#own.add(image)
    this.#save()
  }

  #save(): void {
    this.#isSaved ||= this.#context.ownImages.write({
      nodeId: this.#nodeId,
      images: [...this.#own],
      restoredAt: this.#restoredAt,
    })
  }
}

/** Creates an ImageSweeper. This is a function so that the web page can load this module later. */
export const startSweeper = (...args: ConstructorParameters<typeof ImageSweeper>): ImageSweeper =>
  new ImageSweeper(...args)
