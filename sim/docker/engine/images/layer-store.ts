import { type Folder, folder } from "../../../../core/files/entry.ts"
import { piecesOf } from "../../../../core/files/pieces.ts"
import { complete, type Work } from "../../../../core/work.ts"
import { type Layer, merging } from "../../files/layer.ts"
import { archivePieces } from "../../files/layer-archive.ts"
import type { Quota } from "../../files/quota.ts"
import { contentsOf } from "../../images/contents.ts"
import { catalogueLayers } from "./catalogue-image.ts"
import { type ImageLayer, type SimulatedImage, sha256 } from "./image.ts"

/** A layer that no image of the catalogue has. */
export interface StoredLayer extends ImageLayer {
  readonly files: Layer
  /** The archive as it came from elsewhere. The layer's digest is that of these very bytes. */
  readonly archive?: Buffer
}

const noFiles = folder()

/** The files of images, in layers that they share. Those of the catalogue are not kept: they follow from its images' names. */
export class LayerStore {
  readonly #layers = new Map<string, StoredLayer>()
  /** A cache of each layer merged onto the files below it. */
  readonly #merged = new WeakMap<Layer, WeakMap<Folder, Folder>>()
  readonly #quota: Quota | undefined
  #bytes = 0

  constructor(layers: ReadonlyArray<StoredLayer> = [], quota?: Quota) {
    this.#quota = quota
    this.add(layers)
  }

  list(): ReadonlyArray<StoredLayer> {
    return [...this.#layers.values()]
  }

  get(diffId: string): StoredLayer | undefined {
    return this.#layers.get(diffId)
  }

  hasRoomFor(layers: ReadonlyArray<StoredLayer>): boolean {
    const more = layers.reduce((sum, layer) => sum + lengthOf(layer), 0)
    return this.#quota === undefined || more <= Math.max(0, this.#quota.left)
  }

  add(layers: ReadonlyArray<StoredLayer>): void {
    for (const layer of layers) {
      if (this.#layers.has(layer.DiffID)) continue
      this.#layers.set(layer.DiffID, layer)
      this.#bytes += lengthOf(layer)
    }
    this.#quota?.count(this, this.#bytes)
  }

  /** All files of an image. */
  files(image: SimulatedImage): Folder {
    return complete(this.unpack(image))
  }

  /** As `files`, but in steps. `files` finds the result cached afterwards. */
  *unpack({ Base, Layers }: SimulatedImage): Work<Folder> {
    const own = Base ? catalogueLayers(Base) : []
    const isPlain = own.length > 0 && own.every(({ DiffID }, at) => Layers[at]?.DiffID === DiffID)
    if (isPlain && own.length === Layers.length) return contentsOf(Base).files
    let tree = isPlain ? contentsOf(Base).files : noFiles
    for (const { DiffID } of Layers.slice(isPlain ? own.length : 0)) {
      const files = this.#layers.get(DiffID)?.files
      if (files === undefined) continue
      const above = this.#merged.get(files) ?? new WeakMap<Folder, Folder>()
      this.#merged.set(files, above)
      const merged: Folder = above.get(tree) ?? (yield* merging([files], tree))
      // A concurrent merge may have finished first.
      if (!above.has(tree)) above.set(tree, merged)
      tree = above.get(tree) ?? merged
    }
    return tree
  }

  /** The archive of a layer that an image here has. */
  archive(image: SimulatedImage, diffId: string): Buffer {
    return this.#layers.get(diffId)?.archive ?? Buffer.concat([...this.pieces(image, diffId)])
  }

  pieces({ Base }: SimulatedImage, diffId: string): Iterable<Buffer> {
    const stored = this.#layers.get(diffId)
    const files = stored?.files ?? catalogueLayers(Base).find(({ DiffID }) => DiffID === diffId)?.files
    return stored?.archive ? piecesOf(stored.archive) : archivePieces(files ?? new Map())
  }

  /** Frees the layers of an image that no other one has. Returns their IDs, the uppermost first: each is the digest of itself and what is below. */
  remove({ Layers }: SimulatedImage, others: ReadonlyArray<SimulatedImage>): ReadonlyArray<string> {
    const used = new Set(others.flatMap((image) => image.Layers.map(({ DiffID }) => DiffID)))
    const freed: Array<string> = []
    let chain = ""
    for (const { DiffID } of Layers) {
      chain = chain === "" ? DiffID : sha256(`${chain} ${DiffID}`)
      if (used.has(DiffID)) continue
      freed.unshift(chain)
      const layer = this.#layers.get(DiffID)
      if (layer === undefined) continue
      this.#layers.delete(DiffID)
      this.#bytes -= lengthOf(layer)
    }
    this.#quota?.count(this, this.#bytes)
    return freed
  }
}

const lengthOf = ({ archive, Size }: StoredLayer): number => archive?.length ?? Size
