// The individual steps that change a copy of a path. A crash between any two of them loses no written file.
import type { Attributes } from "../../../core/files/entry.ts"
import type { Work } from "../../../core/work.ts"
import { hasContent, type Manifest, readManifest, shownName } from "./manifest.ts"
import { asideRoot, makeRoom } from "./set-aside.ts"
import { dataOf, type FileFacts, type VolumeFiles, within } from "./volume-files.ts"

/** A copy that is being changed. */
export class Target {
  readonly manifest: Manifest
  readonly #files: VolumeFiles
  readonly #volume: string
  /** For each name with two versions, the folder that has the one that was set aside. */
  readonly #conflicts = new Map<string, string>()

  constructor(files: VolumeFiles, volume: string) {
    this.#files = files
    this.#volume = volume
    this.manifest = readManifest(files, volume)
  }

  /** A note for users on the files that were set aside. Undefined if there was no conflict. */
  get note(): string | undefined {
    const [first, ...others] = this.#conflicts.keys()
    if (first === undefined) return undefined
    const more = others.length > 0 ? ` and ${others.length} more` : ""
    const what = this.manifest.isFile ? "the file" : shownName(this.manifest, first)
    const folders = new Set(this.#conflicts.values())
    const folder = folders.size === 1 ? this.#conflicts.get(first) : asideRoot(this.#volume)
    return `${what}${more} had two versions; the one not in use is in volumes/${folder} of Docker's data folder`
  }

  isAsShipped(name: string): boolean {
    return hasContent(this.#files, dataOf(this.#volume, name), this.manifest.entries.get(name))
  }

  /** Moves an entry of this copy, or of another one, into a folder beside this copy. */
  *setAside(name: string, folder: string, { volume = this.#volume, isConflict = true } = {}): Work<void> {
    const files = this.#files
    const from = dataOf(volume, name)
    const to = within(folder, name)
    makeRoom(files, to)

    const facts = files.stat(from)
    if (this.manifest.isFile && volume === this.#volume && facts) yield* copyFile(files, from, to, facts)
    else files.rename(from, to)
    if (isConflict) this.#conflicts.set(name, folder)
  }

  /**
   * Writes an entry atomically: readers see the old entry or the new one, and so does the next attempt after a crash.
   * The exception is a copy of one file, which is written in place because it has to keep its inode.
   */
  put(name: string, type: FileFacts["type"], content: Uint8Array, attributes: Attributes): void {
    const files = this.#files
    const path = dataOf(this.#volume, name)
    const draft = this.manifest.isFile ? path : `${this.#volume}/draft`
    if (draft !== path && files.stat(draft)) files.remove(draft)
    files.write(draft, type, content)
    files.setAttributes(draft, attributes)
    if (draft !== path) files.rename(draft, path)
  }

  /** Moves an entry here from elsewhere in the engine's folder. */
  *take(name: string, from: string, facts: FileFacts): Work<void> {
    const files = this.#files
    if (!this.manifest.isFile) {
      files.setAttributes(from, facts)
      files.rename(from, dataOf(this.#volume, name))
      return
    }
    this.put(name, facts.type, files.read(from), facts)
    yield* files.flush(dataOf(this.#volume, name))
    files.remove(from)
  }

  /** Removes an entry if it is as it was shipped. A folder stays while it has files that containers wrote. */
  removeShipped(name: string): void {
    const path = dataOf(this.#volume, name)
    if (this.isAsShipped(name) && this.#files.list(path).length === 0) this.#files.remove(path)
  }
}

/** Copies a file durably. A file that is mounted alone cannot be renamed, and is about to be overwritten. */
function* copyFile(files: VolumeFiles, from: string, to: string, facts: FileFacts): Work<void> {
  const content = files.read(from)
  files.write(to, "file", content)
  files.setAttributes(to, facts)
  yield* files.flush(to)

  // A container may have written during the flush, and could do so during each further one.
  const latest = files.read(from)
  if (Buffer.compare(latest, content) === 0) return
  makeRoom(files, to)
  files.write(to, "file", latest)
  files.setAttributes(to, facts)
}
