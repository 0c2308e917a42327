// Finds out whether containers have written to a copy of a path, and where.
import { textOf } from "../../../core/files/bytes.ts"
import { places_max } from "../../../core/model/data/kept-volumes.ts"
import type { Work } from "../../../core/work.ts"
import { changeManifest, isWritten, type Manifest, readManifest, shownName, type Writes, writesOf } from "./manifest.ts"
import { dataOf, parentOf, type VolumeFiles, within } from "./volume-files.ts"

/** Whether further writes can change what is reported. */
export const mayLearnMore = ({ Written = "", Places = [] }: Partial<Writes> = {}): boolean =>
  Written !== "." && Places.length < places_max

/** Finds the written entries of one copy. */
export class WriteFinder {
  readonly #files: VolumeFiles
  readonly #volume: string
  readonly #manifest: Manifest
  /**
   * The root, and the folders with shipped content other than placeholders. A volume mounted there would hide that
   * content.
   */
  readonly #filled = new Set([""])

  constructor(files: VolumeFiles, volume: string) {
    this.#files = files
    this.#volume = volume
    this.#manifest = readManifest(files, volume)
    for (const name of this.#manifest.entries.keys())
      if (!/(^|\/)\.(gitkeep|keep|gitignore)$/.test(name)) this.#filled.add(parentOf(name))
  }

  get writes(): Writes | undefined {
    return writesOf(this.#manifest)
  }

  /** Whether the entry is written, in a place that is not known yet. */
  isNews(name: string): boolean {
    const manifest = this.#manifest
    // During a renewal, the files of the next release would look like writes.
    const isRenewing = manifest.renewing !== undefined && manifest.written !== undefined
    if (manifest.image === undefined || isRenewing || !mayLearnMore(this.writes)) return false
    return !manifest.places?.includes(this.#placeOf(name)) && isWritten(this.#files, this.#volume, manifest, name)
  }

  /** Notes a written entry in the manifest. */
  mark(name: string): void {
    const { written = shownName(this.#manifest, name), places = [] } = readManifest(this.#files, this.#volume)
    changeManifest(this.#files, this.#volume, { written, places: [...new Set([...places, this.#placeOf(name)])] })
  }

  /**
   * The first written entry in a place that is not known yet. It does not look into folders that containers have
   * created, which may be large.
   */
  *find(): Work<string | undefined> {
    for (const [name, { type }] of this.#manifest.entries) {
      const inner = type === "folder" ? this.#files.list(dataOf(this.#volume, name)) : []
      if (this.isNews(name)) return name
      if (!this.#filled.has(name) && this.#manifest.places?.includes(this.#placeOf(name))) continue
      for (const added of inner.map((own) => within(name, own))) {
        const found = this.#manifest.entries.has(added) ? undefined : yield* this.#findAdded(added)
        if (found !== undefined) return found
      }
      yield
    }
    return undefined
  }

  /**
   * Finds a write at or below an entry that was not shipped. Such an entry is written, unless it leads to a mount
   * point.
   */
  *#findAdded(name: string): Work<string | undefined> {
    yield
    if (this.isNews(name)) return name
    if (!this.#manifest.mountPoints.some((point) => `${point}/`.startsWith(`${name}/`))) return undefined
    for (const inner of this.#files.list(dataOf(this.#volume, name))) {
      const found = yield* this.#findAdded(within(name, inner))
      if (found !== undefined) return found
    }
    return undefined
  }

  /** The outermost folder on an entry's path that has no shipped content, or else the entry itself. */
  #placeOf(name: string): string {
    let path = ""
    for (const part of this.#manifest.isFile ? [] : name.split("/")) {
      path = within(path, part)
      if (this.#filled.has(path)) continue
      const isFolder = path !== name || this.#files.stat(dataOf(this.#volume, name))?.type === "folder"
      const shown = shownName(this.#manifest, path)
      // A name that had to be shortened or cleaned is not reported as a folder, because advice could not use it as a
      // path.
      if (isFolder && shown === textOf(path)) return `${shown}/`
      break
    }
    return shownName(this.#manifest, path)
  }
}

/** Compares a whole copy with its manifest. Returns its writes, if it has any. */
export function* checkCopy(files: VolumeFiles, volume: string): Work<Writes | undefined> {
  for (;;) {
    const finder = new WriteFinder(files, volume)
    const name = mayLearnMore(finder.writes) ? yield* finder.find() : undefined
    if (name === undefined) return finder.writes
    finder.mark(name)
  }
}
