import { type Entry, type Folder, file, partsOf } from "../../../core/files/entry.ts"
import { copied_min } from "../../../core/files/large-file.ts"
import { createHash } from "../../../core/platform/crypto.ts"
import { type ArchiveEntry, pack, packPieces } from "../../../core/tar/tar.ts"
import { type Member, TarReader } from "../../../core/tar/tar-reader.ts"
import { complete, each, type Work } from "../../../core/work.ts"
import { type Layer, merging, opaque } from "./layer.ts"

/** The prefix of a file's name that hides a file of a lower layer. */
const whiteout = ".wh."

type Changes = Iterable<readonly [path: string, entry: Entry | undefined]>

/** A layer as engines exchange it: a tar archive in which whiteouts are files. The same layer gives the same bytes. */
export const archiveOf = (layer: Layer): Buffer => pack(entriesOf(layer))

export const archivePieces = (layer: Changes): Iterable<Buffer> => packPieces(entriesOf(layer))

function* entriesOf(layer: Changes): Generator<ArchiveEntry> {
  for (const [path, entry] of layer) {
    const at = path.lastIndexOf("/") + 1
    yield entry === undefined ? [`${path.slice(1, at)}${whiteout}${path.slice(at)}`, file("")] : [path.slice(1), entry]
  }
}

/** The digest of these bytes, as "sha256:...". */
export function* digestOf(pieces: Iterable<Buffer>): Work<string> {
  const hash = createHash("sha256")
  yield* each(pieces, (piece) => hash.update(piece))
  return `sha256:${hash.digest("hex")}`
}

/** Builds a layer from the members of an untrusted archive. Its paths cannot lead outside. */
export class LayerBuilder {
  readonly #changes = new Map<string, Entry | undefined>()
  readonly #first = new Map<string, undefined>()

  add({ path, entry }: Member): void {
    const parts = partsOf(path).filter((part) => part !== "..")
    const last = parts.pop()
    if (last === undefined) return
    const above = parts.map((part) => `/${part}`).join("")
    if (last === opaque) this.#first.set(`${above}/${last}`, undefined)
    else if (last.startsWith(whiteout)) this.#changes.set(`${above}/${last.slice(whiteout.length)}`, undefined)
    else this.#changes.set(`${above}/${last}`, entry())
  }

  get layer(): Layer {
    return this.#first.size === 0 ? this.#changes : new Map([...this.#first, ...this.#changes])
  }
}

function* reading(archive: Uint8Array): Work<Layer> {
  const builder = new LayerBuilder()
  const reader = new TarReader(archive)
  // Reading as if the archive were still arriving copies a large file bit by bit.
  for (let at = 0; at < archive.length; at += copied_min) {
    yield* each(reader.read(Math.min(at + copied_min, archive.length)), (member) => builder.add(member))
    yield
  }
  return builder.layer
}

export const layerOf = (archive: Uint8Array): Layer => complete(reading(archive))

/** The files that an archive has. */
export function* treeOf(archive: Uint8Array): Work<Folder> {
  return yield* merging([yield* reading(archive)])
}

/** Bytes of the files in a layer. */
export function sizeOf(layer: Layer): number {
  let size = 0
  for (const entry of layer.values()) if (entry?.type === "file") size += entry.data.length
  return size
}
