import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync } from "node:fs"
import { join } from "node:path"
import { PrivateFileError, writePrivateFile } from "../../../nodes/daemon/files/private-file.ts"
import { type ImageLayer, sha256 } from "../engine/images/image.ts"
import type { StoredLayer } from "../engine/images/layer-store.ts"
import { archiveOf, layerOf } from "../files/layer-archive.ts"

/** The layers of a simulated engine's images: each is an archive in a folder, named by its digest, and never changes. */
export class LayerFiles {
  readonly #folder: string

  constructor(folder: string) {
    this.#folder = folder
  }

  #pathOf({ DiffID }: ImageLayer): string {
    return join(this.#folder, `${DiffID.slice("sha256:".length)}.tar`)
  }

  /** Reads a layer. Errors: PrivateFileError, whose message ends with `advice`. */
  read(layer: ImageLayer, advice: string): StoredLayer {
    const path = this.#pathOf(layer)
    const archive = existsSync(path) ? readFileSync(path) : Buffer.of()
    if (sha256(archive) === layer.DiffID) return { ...layer, files: layerOf(archive), archive }
    throw new PrivateFileError({ message: `${path} cannot be read: it is damaged. ${advice}` })
  }

  /** Writes the layers that are not there yet. */
  add(layers: ReadonlyArray<StoredLayer>): void {
    if (layers.length > 0) mkdirSync(this.#folder, { recursive: true, mode: 0o700 })
    for (const layer of layers) {
      const path = this.#pathOf(layer)
      if (!existsSync(path)) writePrivateFile(path, layer.archive ?? archiveOf(layer.files), { flush: false })
    }
  }

  /** Removes all layers but these. */
  keep(layers: ReadonlyArray<ImageLayer>): void {
    const kept = new Set(layers.map((layer) => this.#pathOf(layer)))
    for (const name of existsSync(this.#folder) ? readdirSync(this.#folder) : []) {
      const path = join(this.#folder, name)
      if (!kept.has(path)) rmSync(path)
    }
  }
}
