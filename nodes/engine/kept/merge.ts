// Brings changes into a copy of a path, while containers may use it. Nothing that they have written is deleted.
import type { Attributes } from "../../../core/files/entry.ts"
import type { Work } from "../../../core/files/work.ts"
import {
  changeManifest,
  digestOf,
  hasContent,
  isWritten,
  type Manifest,
  readManifest,
  type ShippedEntry,
  shownName,
} from "./manifest.ts"
import { dataOf, entriesOf, type FileFacts, parentOf, type VolumeFiles, within } from "./volume-files.ts"

const nothing = new Uint8Array()

/** A written file is read into memory, to compare or copy it, only up to this size. */
const file_bytes_max = 64 * 2 ** 20

const asideFolder = (volume: string, origin: string): string => `${volume}/set-aside/${digestOf(origin).slice(0, 12)}`

/** A copy that is being changed. */
class Target {
  readonly manifest: Manifest
  readonly #files: VolumeFiles
  readonly #volume: string
  readonly #aside: string
  readonly #setAside: Array<string> = []

  /** `origin` names the folder for what is set aside. By default that is the copy's present release. */
  constructor(files: VolumeFiles, volume: string, origin?: string) {
    this.#files = files
    this.#volume = volume
    this.manifest = readManifest(files, volume)
    this.#aside = asideFolder(volume, origin ?? this.manifest.image ?? "")
  }

  /** What was set aside, for people. */
  get note(): string | undefined {
    const [first, ...others] = this.#setAside
    if (first === undefined) return undefined
    const more = others.length > 0 ? ` and ${others.length} more` : ""
    const what = this.manifest.isFile ? "the file" : shownName(this.manifest, first)
    return `${what}${more} had two versions; the one not in use is in volumes/${this.#aside} of Docker's data folder`
  }

  isAsShipped(name: string): boolean {
    return hasContent(this.#files, dataOf(this.#volume, name), this.manifest.entries.get(name))
  }

  setAside(name: string, volume = this.#volume): void {
    const files = this.#files
    const from = dataOf(volume, name)
    const to = within(this.#aside, name)
    this.#makeFolder(parentOf(to))
    this.#vacate(to)

    const facts = files.stat(from)
    if (this.manifest.isFile && volume === this.#volume && facts) {
      files.write(to, "file", files.read(from))
      files.setAttributes(to, facts)
      files.flush(to)
    } else files.rename(from, to)
    this.#setAside.push(name)
  }

  /** Readers see the old entry or the new one, and so does the next attempt after a crash. */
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
  take(name: string, from: string, facts: FileFacts): void {
    if (!this.manifest.isFile) return void this.#files.rename(from, dataOf(this.#volume, name))
    this.put(name, facts.type, this.#files.read(from), facts)
    this.#files.flush(dataOf(this.#volume, name))
    this.#files.remove(from)
  }

  /** A folder stays while it has files that containers wrote. */
  removeShipped(name: string): void {
    const path = dataOf(this.#volume, name)
    if (this.isAsShipped(name) && this.#files.list(path).length === 0) this.#files.remove(path)
  }

  #makeFolder(path: string): void {
    if (this.#files.stat(path)?.type === "folder" || path === this.#volume) return
    this.#makeFolder(parentOf(path))
    this.#vacate(path)
    this.#files.write(path, "folder", nothing)
  }

  /** Keeps what was set aside earlier under the same name. */
  #vacate(path: string): void {
    if (this.#files.stat(path) === undefined) return
    let number = 1
    while (this.#files.stat(`${path}.~${number}~`)) number++
    this.#files.rename(path, `${path}.~${number}~`)
  }
}

export interface Renewal {
  readonly entries: Manifest["entries"]
  readonly note: string | undefined
}

const isSameContent = (a: ShippedEntry | undefined, b: ShippedEntry | undefined): boolean =>
  a?.type === b?.type && a?.digest === b?.digest

/** The files of a release, which are in the volume `source`. */
export function* readRelease(files: VolumeFiles, source: string): Work<Manifest["entries"]> {
  const entries = new Map<string, ShippedEntry>()
  for (const [name, facts] of entriesOf(files, source)) {
    entries.set(name, { ...facts, digest: facts.type === "folder" ? "" : digestOf(files.read(dataOf(source, name))) })
    yield
  }
  return entries
}

/** As `applyRelease`, for a source that was read before and is not needed afterwards. A new copy takes its files. */
export function* takeRelease(
  files: VolumeFiles,
  volume: string,
  source: string,
  image: string,
  entries: Manifest["entries"],
): Work<Renewal> {
  const manifest = readManifest(files, volume)
  const isNew = manifest.image === undefined && !manifest.written && files.list(dataOf(volume)).length === 0
  const root = entries.get("")
  if (!isNew || root === undefined) return yield* applyRelease(files, volume, source, image, entries)

  for (const name of files.list(dataOf(source))) {
    files.rename(dataOf(source, name), dataOf(volume, name))
    yield
  }
  files.setAttributes(dataOf(volume), root)
  return { entries, note: undefined }
}

/**
 * Applies what differs between the copy's release and that of `image`, whose files are in the volume `source`. If a
 * container has changed the same file, its version is set aside, and comes back with its release. It can be repeated
 * until the caller has written the result to the manifest.
 */
export function* applyRelease(
  files: VolumeFiles,
  volume: string,
  source: string,
  image: string,
  known?: Manifest["entries"],
): Work<Renewal> {
  const target = new Target(files, volume)
  const before = target.manifest.entries
  const entries = known ?? (yield* readRelease(files, source))

  for (const [name, { type }] of [...before].reverse()) {
    if (entries.get(name)?.type === type) continue
    const present = files.stat(dataOf(volume, name))
    if (target.isAsShipped(name)) target.removeShipped(name)
    else if (present?.type === type) target.setAside(name)
    yield
  }

  const ship = (name: string, entry: ShippedEntry): void => {
    const path = dataOf(volume, name)
    const parent = entries.get(parentOf(name))
    if (name && parent && files.stat(parentOf(path))?.type !== "folder") ship(parentOf(name), parent)

    // A `chown -R` in a container also counts for the files that come later.
    const present = files.stat(path)
    const { uid, gid } = (target.manifest.written && (present ?? files.stat(parentOf(path)))) || entry
    const keepsMode = present?.type === entry.type && before.get(name)?.mode === entry.mode
    const attributes = { ...entry, ...(entry.uid === 0 && { uid, gid }), ...(keepsMode && { mode: present.mode }) }
    if (present && hasContent(files, path, entry)) {
      // A data folder that gets its first shipped file keeps its mode.
      if (before.has(name) || !target.manifest.written) files.setAttributes(path, attributes)
      return
    }

    if (present && (present.type === "folder" || !target.isAsShipped(name))) target.setAside(name)
    const earlier = within(asideFolder(volume, image), name)
    const kept = files.stat(earlier)
    if (kept?.type === "file" && entry.type === "file") target.take(name, earlier, kept)
    else target.put(name, entry.type, entry.type === "folder" ? nothing : files.read(dataOf(source, name)), attributes)
  }

  for (const [name, entry] of entries) {
    const present = before.get(name)?.mode === entry.mode ? undefined : files.stat(dataOf(volume, name))
    if (!isSameContent(before.get(name), entry)) ship(name, entry)
    else if (present?.type === entry.type) files.setAttributes(dataOf(volume, name), { ...present, mode: entry.mode })
    yield
  }
  return { entries, note: target.note }
}

/**
 * Moves what containers wrote to the copy `stray` into `volume`. If both have changed a file, the stray's version is
 * set aside. It can be repeated. Returns a note about such files.
 */
export function* mergeStray(files: VolumeFiles, stray: string, volume: string): Work<string | undefined> {
  for (const name of [stray, volume]) if (!files.stat(dataOf(name))) throw new Error(`volume ${name} does not exist`)
  const own = readManifest(files, stray)
  if (own.isMerged) return undefined
  const target = new Target(files, volume, stray)
  const hasSameBase = (name: string): boolean => isSameContent(own.entries.get(name), target.manifest.entries.get(name))

  for (const [name, { type }] of [...own.entries].reverse()) {
    if (files.stat(dataOf(stray, name))?.type !== type && hasSameBase(name)) target.removeShipped(name)
    yield
  }

  for (const [name, facts] of entriesOf(files, stray)) {
    yield
    const [from, to] = [dataOf(stray, name), dataOf(volume, name)]
    if (facts.type === "special" || !isWritten(files, stray, own, name)) continue
    if (hasContent(files, from, own.entries.get(name))) continue

    const present = files.stat(to)
    if (present?.type === facts.type && present.size === facts.size && facts.size <= file_bytes_max)
      if (facts.type === "folder" || digestOf(files.read(from)) === digestOf(files.read(to))) continue
    const isFree = present
      ? present.type === facts.type && hasSameBase(name) && target.isAsShipped(name)
      : files.stat(parentOf(to))?.type === "folder"
    if (isFree) target.take(name, from, facts)
    else target.setAside(name, stray)
  }
  changeManifest(files, stray, { isMerged: true })
  return target.note
}
