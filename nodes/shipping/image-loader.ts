import * as Result from "effect/Result"
import { refuse } from "../../core/errors.ts"
import { diffIdOf, type ImagePart, type ShippedImage } from "../../core/model/shipped-image.ts"
import { fileHeader, padding } from "../../core/tar/tar.ts"
import { pullStopped } from "../engine/engine.ts"
import { type Chunk, Fetcher, fetchWindow, type Sources } from "./fetcher.ts"
import type { Done, EngineImages, ImageLoad, ShippingContext } from "./host.ts"
import type { ImageServer } from "./image-server.ts"
import { archiveEnd, blobPath } from "./load-archive.ts"
import { attempt, call, type Routine, Routines } from "./routine.ts"

/** How long a fetch is retried. This is longer than an election or a manager's restart. */
const retry_ms = 30_000
const remembered_max = 1_000
/** A load waits this long for its node's manager to copy a chunk. That manager's disk may hang. */
const ownCopy_ms = 10_000

/** The manager on the loader's node. */
export interface OwnManager {
  readonly nodeId: string
  readonly server: Pick<ImageServer, "obtain">
}

/** An agent's pull of shipped images: streams the layers that its engine lacks from the managers into `docker load`. */
export class ImageLoader {
  readonly fetcher: Fetcher
  readonly #images: EngineImages
  readonly #free: ShippingContext["free"]
  readonly #routines: Routines
  readonly #sources: Sources
  readonly #findOwnManager: () => OwnManager | undefined
  /** The callbacks that wait for each pull in progress. */
  readonly #pulls = new Map<string, Array<Done<void>>>()
  /** The image of each pull command that is still wanted, by the command's number. */
  readonly #wanted = new Map<number, string>()
  /**
   * The queue of loads, of which the first is in progress. Images are loaded one at a time, which bounds memory and
   * fetches a common base once.
   */
  readonly #turns: Array<Done<void>> = []
  /** Images whose last load had every layer. A task that keeps failing for another reason must not reload them. */
  readonly #whole = new Set<string>()
  #load: ImageLoad | undefined
  /** The node's own manager could not supply a chunk of this load. */
  #hasOwnFailed = false

  constructor(context: ShippingContext, managers: Sources["managers"], findOwnManager: () => OwnManager | undefined) {
    this.#findOwnManager = findOwnManager
    this.#images = context.images
    this.#free = context.free
    this.#routines = new Routines(context)
    this.fetcher = new Fetcher(context, this.#routines)
    this.#sources = { managers, retry_ms }
  }

  /** Pulls a shipped image. With `reload`, every layer is loaded, whatever the engine claims to have. */
  pull(command: number, name: string, reload: boolean, done: Done<void>): void {
    const key = `${name} ${reload}`
    const waiting = this.#pulls.get(key) ?? []
    this.#pulls.set(key, waiting)
    this.#wanted.set(command, name)
    const count = waiting.push((answer) => {
      this.#wanted.delete(command)
      done(answer)
    })
    if (count > 1) return
    this.#routines.run(this.#pull(name, reload && !this.#whole.has(name)), (answer) => {
      this.#pulls.delete(key)
      for (const waiter of waiting) waiter(answer)
    })
  }

  /** Abandons a command's pull. The load fails before its next chunk, unless another command wants the image. */
  abandon(command: number): void {
    this.#wanted.delete(command)
  }

  stop(): void {
    this.#routines.stop()
    this.#load?.abort()
  }

  *#pull(name: string, reload: boolean): Routine<void> {
    if (!reload && (yield* this.#has(name))) return
    const image = yield* this.fetcher.describe(name, this.#sources)
    yield* call<void>((done) => {
      if (this.#turns.push(done) === 1) done(Result.succeed(undefined))
    })
    try {
      if (this.#whole.size >= remembered_max) this.#whole.clear()
      this.#whole.delete(name)
      const shared = reload ? 0 : yield* this.#sharedLayers(image)
      // The shared layers may have been pruned meanwhile, or belong to an image that was never unpacked.
      const isLoaded = shared > 0 && Result.isSuccess(yield* attempt(this.#loadFrom(image, shared)))
      // Some engines accept a load without the shared layers, and then hide the image's user and volumes.
      if (isLoaded && (yield* this.#has(name))) return
      yield* this.#loadFrom(image, 0)
      this.#whole.add(name)
    } finally {
      this.#turns.shift()
      this.#turns[0]?.(Result.succeed(undefined))
    }
  }

  #has(name: string): Routine<boolean> {
    return call((done) => this.#images.has(name, done))
  }

  /** The number of leading layers that the image shares with some image of the engine. */
  *#sharedLayers({ Name, Layers }: ShippedImage): Routine<number> {
    const present = yield* call<ReadonlyArray<ReadonlyArray<string>>>((done) => this.#images.layers(Name, done))
    const differences = present.map((diffIds) => Layers.findIndex((layer, at) => diffIdOf(layer) !== diffIds[at]))
    return differences.includes(-1) ? Layers.length : Math.max(0, ...differences)
  }

  *#loadFrom(image: ShippedImage, firstLayer: number): Routine<void> {
    const load = this.#images.load(image.Name)
    this.#load = load
    this.#hasOwnFailed = false
    try {
      // An image can have the same layer twice.
      const parts = new Map([image.Config, ...image.Layers.slice(firstLayer)].map((part) => [part.Digest, part]))
      for (const part of parts.values()) yield* this.#writePart(load, image.Name, part)
      yield* write(load, archiveEnd(image))
      yield* call(load.end)
    } catch (error) {
      load.abort()
      throw error
    } finally {
      this.#load = undefined
    }
  }

  *#writePart(load: ImageLoad, image: string, part: ImagePart): Routine<void> {
    yield* write(load, fileHeader(blobPath(part), part.Size))
    const requested: Array<Routine<Chunk>> = []
    for (const chunk of part.Chunks) {
      if (![...this.#wanted.values()].includes(image)) yield* call((done) => done(refuse(500, pullStopped)))
      requested.push(this.#routines.fork(this.#fetchChunk(image, chunk)))
      const oldest = requested.length === fetchWindow && requested.shift()
      if (oldest) yield* this.#writeChunk(load, yield* oldest)
    }
    for (const rest of requested) yield* this.#writeChunk(load, yield* rest)
    yield* write(load, padding(part.Size))
  }

  /**
   * Fetches a chunk. A manager's node loads its own copy, even while it is still making it, so that no chunk crosses
   * the network twice.
   */
  *#fetchChunk(image: string, chunk: string): Routine<Chunk> {
    const own = this.#findOwnManager()
    if (own && !this.#hasOwnFailed) {
      const isHere = yield* this.#routines.within<boolean>(ownCopy_ms, (deliver) =>
        own.server.obtain(image, chunk, (answer) => deliver(Result.isSuccess(answer) && answer.success)),
      )
      const sources = { managers: () => [own.nodeId], retry_ms: 0 }
      const fetched = isHere && (yield* attempt(this.fetcher.fetch({ image, chunk }, sources)))
      if (fetched && Result.isSuccess(fetched)) return fetched.success
      this.#hasOwnFailed = true
    }
    return yield* this.fetcher.fetch({ image, chunk }, this.#sources)
  }

  *#writeChunk(load: ImageLoad, { content }: Chunk): Routine<void> {
    yield* write(load, content)
    this.#free?.(content)
  }
}

const write = (load: ImageLoad, bytes: Uint8Array): Routine<unknown> => call((done) => load.write(bytes, done))

/** Creates an ImageLoader. This is a function so that the web page can load this module later. */
export const startLoader = (...args: ConstructorParameters<typeof ImageLoader>): ImageLoader => new ImageLoader(...args)
