import { type Entry, file, partsOf } from "./entry.ts"
import { type Layer, opaque } from "./layer.ts"
import { type ArchiveEntry, pack, packPieces, unpack } from "./tar.ts"

/** What the name of a file begins with that hides one of a lower layer. */
const whiteout = ".wh."

/** A layer as engines exchange it: a tar archive in which whiteouts are files. The same layer gives the same bytes. */
export const archiveOf = (layer: Layer): Buffer => pack(entriesOf(layer))

export const archivePieces = (layer: Layer): Iterable<Buffer> => packPieces(entriesOf(layer))

const entriesOf = (layer: Layer): ReadonlyArray<ArchiveEntry> =>
  [...layer].map(([path, entry]) => {
    const at = path.lastIndexOf("/") + 1
    return entry === undefined ? [`${path.slice(1, at)}${whiteout}${path.slice(at)}`, file("")] : [path.slice(1), entry]
  })

/** Reads a layer that may come from anybody: its paths stay inside. */
export function layerOf(archive: Uint8Array): Layer {
  const layer = new Map<string, Entry | undefined>()
  const first = new Map<string, undefined>()
  for (const [name, entry] of unpack(archive)) {
    const parts = partsOf(name).filter((part) => part !== "..")
    const last = parts.pop()
    if (last === undefined) continue
    const above = parts.map((part) => `/${part}`).join("")
    if (last === opaque) first.set(`${above}/${last}`, undefined)
    else if (last.startsWith(whiteout)) layer.set(`${above}/${last.slice(whiteout.length)}`, undefined)
    else layer.set(`${above}/${last}`, entry)
  }
  return new Map([...first, ...layer])
}

/** Bytes of the files in a layer. */
export function sizeOf(layer: Layer): number {
  let size = 0
  for (const entry of layer.values()) if (entry?.type === "file") size += entry.data.length
  return size
}
