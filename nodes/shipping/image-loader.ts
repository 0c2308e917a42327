import * as Result from "effect/Result"
import { apiError } from "../../core/errors.ts"
import { diffIdOf, imageFormat, type ShippedImage } from "../../core/model/shipped-image.ts"
import { pullStopped } from "../engine/engine.ts"
import { Fetcher, type Sources } from "./fetcher.ts"
import type { Done, EngineImages, ShippingContext } from "./host.ts"
import { Load, type LoadOptions, type OwnManager } from "./load.ts"
import { LoadQueue } from "./load-queue.ts"
import { attempt, call, Failure, type Routine, Routines } from "./routine.ts"
import { bytesFrom, mayHaveStages } from "./stages.ts"

/** How long a fetch is retried. This is longer than an election or a manager's restart. */
const retry_ms = 30_000
const remembered_max = 1_000

/** An agent's pull of shipped images: streams the layers that its engine lacks from the managers into `docker load`. */
export class ImageLoader {
  readonly fetcher: Fetcher
  readonly #images: EngineImages
  readonly #routines: Routines
  readonly #sources: Sources
  readonly #options: Omit<LoadOptions, "sources">
  /** The callbacks that wait for each pull in progress. */
  readonly #pulls = new Map<string, Array<Done<void>>>()
  /** The image of each pull command that is still wanted, by the command's number. */
  readonly #wanted = new Map<number, string>()
  /** The queues of loads. A stack whose upload is awaited has a queue of its own, so that it holds up no other. */
  readonly #queues = new Map<string, LoadQueue>()
  /** Images whose last load had every layer. A task that keeps failing for another reason must not reload them. */
  readonly #whole = new Set<string>()
  readonly #loads = new Set<Load>()

  constructor(
    context: ShippingContext,
    managers: Sources["managers"],
    findOwnManager: () => OwnManager | undefined,
    onStage: LoadOptions["onStage"],
  ) {
    this.#images = context.images
    this.#routines = new Routines(context)
    this.fetcher = new Fetcher(context, this.#routines)
    this.#sources = { managers, retry_ms }
    this.#options = { images: context.images, routines: this.#routines, fetcher: this.fetcher, findOwnManager, onStage }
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
    for (const load of this.#loads) load.abort()
  }

  *#pull(name: string, reload: boolean): Routine<void> {
    if (!reload && (yield* this.#has(name))) return
    const image = yield* this.fetcher.describe(name, this.#sources)
    if ((image.Format ?? 1) > imageFormat)
      throw new Failure(apiError(500, "a later release has shipped it: upgrade this node"))
    const sharedAtFirst = reload ? 0 : yield* this.#sharedLayers(image)
    const [, stack = ""] = name.split("/")
    const key = image.IsAwaited || this.#queues.has(stack) ? stack : ""
    const queue = this.#queues.get(key) ?? new LoadQueue()
    this.#queues.set(key, queue)
    const isAlone = queue.isEmpty
    let endTurn = (): void => {}
    yield* call<void>((done) => {
      endTurn = queue.add(bytesFrom(image, sharedAtFirst), () => done(Result.succeed(undefined)))
    })
    try {
      if (this.#whole.size >= remembered_max) this.#whole.clear()
      this.#whole.delete(name)
      // An earlier load may have brought this image's base.
      const shared = reload || isAlone ? sharedAtFirst : yield* this.#sharedLayers(image)
      const isStaged = !reload && mayHaveStages(image, shared)
      // The shared layers may have been pruned meanwhile, or belong to an image that was never unpacked.
      const isLoaded =
        (shared > 0 || isStaged) && Result.isSuccess(yield* attempt(this.#loadFrom(image, shared, isStaged)))
      // Some engines accept a load without the shared layers, and then hide the image's user and volumes.
      if (isLoaded && (yield* this.#has(name))) return
      yield* this.#loadFrom(image, 0)
      this.#whole.add(name)
    } finally {
      endTurn()
      if (queue.isEmpty && this.#queues.get(key) === queue) this.#queues.delete(key)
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

  *#loadFrom(image: ShippedImage, firstLayer: number, isStaged = false): Routine<void> {
    const check = (): void => {
      if (![...this.#wanted.values()].includes(image.Name)) throw new Failure(apiError(500, pullStopped))
    }
    const load = new Load(image, { ...this.#options, sources: { ...this.#sources, check } })
    this.#loads.add(load)
    try {
      yield* load.run(firstLayer, isStaged)
    } finally {
      this.#loads.delete(load)
    }
  }
}

/** Creates an ImageLoader. This is a function so that the web page can load this module later. */
export const startLoader = (...args: ConstructorParameters<typeof ImageLoader>): ImageLoader => new ImageLoader(...args)
