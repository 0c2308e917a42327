import * as Result from "effect/Result"
import type { ImagePart, ShippedImage, ShippedLayer } from "../../core/model/shipped-image.ts"
import { fileHeader, padding } from "../../core/tar/tar.ts"
import { type Chunk, type Fetcher, fetchWindow, type Sources } from "./fetcher.ts"
import type { EngineImages, ImageLoad } from "./host.ts"
import type { ImageServer } from "./image-server.ts"
import { archiveEnd, blobPath } from "./load-archive.ts"
import { attempt, call, type Routine, type Routines } from "./routine.ts"
import { type Stage, stagesOf } from "./stages.ts"

/** A load waits this long for its node's manager to copy a chunk. That manager's disk may hang. */
const ownCopy_ms = 10_000

/** The manager on the loader's node. */
export interface OwnManager {
  readonly nodeId: string
  readonly server: Pick<ImageServer, "obtain">
}

export interface LoadOptions {
  readonly images: EngineImages
  readonly routines: Routines
  readonly fetcher: Fetcher
  readonly sources: Sources
  readonly findOwnManager: () => OwnManager | undefined
  /** Is called with the name of a stage before that is loaded. The result is called once the stage is needless. */
  readonly onStage: (image: string) => (() => void) | undefined
}

/** One attempt to stream an image's layers from the managers into `docker load`. */
export class Load {
  readonly #image: ShippedImage
  readonly #options: LoadOptions
  readonly #archives: Array<ImageLoad> = []
  /** The node's own manager could not supply a chunk. */
  #hasOwnFailed = false

  constructor(image: ShippedImage, options: LoadOptions) {
    this.#image = image
    this.#options = options
  }

  /** Loads the layers from `firstLayer` on. */
  *run(firstLayer: number, isStaged: boolean): Routine<void> {
    const image = this.#image
    const { images, onStage } = this.#options
    const stages = isStaged ? stagesOf(image, firstLayer, yield* this.#readConfig()) : [{ image, firstLayer }]
    const releases = stages.slice(0, -1).map((stage) => onStage(stage.image.Name))
    let unpacking: Routine<unknown> | undefined
    try {
      for (const stage of stages) {
        const archive = images.load(stage.image.Name)
        this.#archives.push(archive)
        yield* this.#writeStage(archive, stage)
        // The archive leaves out the earlier layers, so it may end only when the engine has them.
        if (unpacking) yield* unpacking
        yield* write(archive, archiveEnd(stage.image))
        unpacking = call(archive.end)
      }
      if (unpacking) yield* unpacking
    } catch (error) {
      // A stage that is being unpacked would appear only after its removal.
      if (unpacking) yield* attempt(unpacking)
      this.abort()
      throw error
    } finally {
      for (const release of releases) release?.()
    }
  }

  abort(): void {
    for (const archive of this.#archives) archive.abort()
  }

  *#readConfig(): Routine<string> {
    const pieces: Array<Uint8Array> = []
    for (const chunk of this.#image.Config.Chunks) pieces.push(...(yield* this.#fetchChunk(chunk)).content)
    return Buffer.concat(pieces).toString()
  }

  *#writeStage(archive: ImageLoad, { image: { Config, Layers }, firstLayer, config }: Stage): Routine<void> {
    if (config) yield* write(archive, fileHeader(blobPath(Config), Config.Size), config, padding(Config.Size))
    else yield* this.#writeFile(archive, Config)
    // An image can have the same layer twice.
    const layers = new Map(Layers.slice(firstLayer).map((layer) => [layer.Digest, layer]))
    for (const layer of layers.values()) yield* this.#writeLayer(archive, layer)
  }

  *#writeLayer(archive: ImageLoad, layer: ShippedLayer): Routine<void> {
    const { readsZstd } = this.#options.images
    const file = layer.IsZstd && readsZstd && !(yield* call(readsZstd)) && archive.unpacked?.(blobPath(layer))
    if (!file) return yield* this.#writeFile(archive, layer)
    yield* this.#writeChunks(file, layer)
    yield* call(file.end)
  }

  *#writeFile(archive: ImageLoad, part: ImagePart): Routine<void> {
    yield* write(archive, fileHeader(blobPath(part), part.Size))
    yield* this.#writeChunks(archive, part)
    yield* write(archive, padding(part.Size))
  }

  *#writeChunks(sink: Pick<ImageLoad, "write">, { Chunks }: ImagePart): Routine<void> {
    const requested: Array<Routine<Chunk>> = []
    for (const chunk of Chunks) {
      requested.push(this.#options.routines.fork(this.#fetchChunk(chunk)))
      const oldest = requested.length === fetchWindow && requested.shift()
      if (oldest) yield* write(sink, ...(yield* oldest).content)
    }
    for (const rest of requested) yield* write(sink, ...(yield* rest).content)
  }

  /**
   * Fetches a chunk. A manager's node loads its own copy, even while it is still making it, so that no chunk crosses
   * the network twice.
   */
  *#fetchChunk(chunk: string): Routine<Chunk> {
    const { routines, fetcher, sources, findOwnManager } = this.#options
    const request = { image: this.#image.Name, chunk }
    const own = findOwnManager()
    sources.check?.()
    if (own && !this.#hasOwnFailed) {
      const isHere = yield* routines.within<boolean>(ownCopy_ms, (deliver) =>
        own.server.obtain(request.image, chunk, (answer) => deliver(Result.isSuccess(answer) && answer.success)),
      )
      const onlyOwn = { ...sources, managers: () => [own.nodeId], retry_ms: 0 }
      const fetched = isHere && (yield* attempt(fetcher.fetch(request, onlyOwn)))
      if (fetched && Result.isSuccess(fetched)) return fetched.success
      this.#hasOwnFailed = true
    }
    return yield* fetcher.fetch(request, sources)
  }
}

const write = (sink: Pick<ImageLoad, "write">, ...pieces: ReadonlyArray<Uint8Array>): Routine<unknown> =>
  call((done) => sink.write(pieces, done))
