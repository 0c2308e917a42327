// Brings a release into a copy of a path, while containers may use it. Nothing that they have written is deleted.

import { secondAfter } from "../../../core/model/data/file-times.ts"
import type { Work } from "../../../core/work.ts"
import {
  changeManifest,
  digestOf,
  hasContent,
  isSameContent,
  type Manifest,
  readManifest,
  type ShippedEntry,
} from "./manifest.ts"
import { asideFolder, asideRoot, versionOf } from "./set-aside.ts"
import { Target } from "./target.ts"
import { dataOf, entriesOf, type FileFacts, parentOf, type VolumeFiles, within } from "./volume-files.ts"

export interface Renewal {
  readonly entries: Manifest["entries"]
  readonly bases: NonNullable<Manifest["bases"]>
  /**
   * A note on the written files that were set aside, or "" if some were only brought back. See `TaskVolume.SetAside`.
   */
  readonly note: string | undefined
}

/** The files of a release, which are in the volume `source`. */
export function* readRelease(files: VolumeFiles, source: string): Work<Manifest["entries"]> {
  const entries = new Map<string, ShippedEntry>()
  for (const [name, facts] of entriesOf(files, source)) {
    entries.set(name, { ...facts, digest: facts.type === "folder" ? "" : digestOf(files.read(dataOf(source, name))) })
    yield
  }
  return entries
}

/**
 * Applies a release to a copy as `applyRelease` does, from a source that was read before and is not needed afterwards.
 * A new copy takes over the source's files.
 */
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
  return { entries, bases: [], note: undefined }
}

/**
 * Applies what differs between the copy's release and that of `image`, whose files are in the volume `source`. It can
 * be repeated until the caller has written the result to the manifest.
 *
 * A container's version of a file is based on what the release had under that name, which may be nothing. A release
 * with another version covers it, and one with that base brings it back. One without the file leaves it in place.
 */
export function* applyRelease(
  files: VolumeFiles,
  volume: string,
  source: string,
  image: string,
  known?: Manifest["entries"],
): Work<Renewal> {
  const entries = known ?? (yield* readRelease(files, source))
  return yield* new ReleaseMerge(files, volume, { source, image, entries }).run()
}

interface Release {
  readonly source: string
  readonly image: string
  readonly entries: Manifest["entries"]
}

interface Covered {
  readonly path: string
  readonly facts: FileFacts
  /** Whether the file was in use under the very release that is being applied, so that this is a rollback to it. */
  readonly isOfRelease: boolean
}

/** One attempt to apply a release. */
class ReleaseMerge {
  readonly #files: VolumeFiles
  readonly #volume: string
  readonly #release: Release
  readonly #target: Target
  readonly #before: Manifest["entries"]
  readonly #bases: Map<string, string>
  readonly #asideFolders: ReadonlyArray<string>
  /** The time to give to changed files. Those of a new copy keep the times of their image. */
  readonly #time: number | undefined
  /**
   * The times of earlier attempts. They distinguish a file that an interrupted attempt has put in place from one that a
   * container wrote.
   */
  readonly #earlierTimes: ReadonlyArray<number>
  #hasBroughtBack = false

  constructor(files: VolumeFiles, volume: string, release: Release) {
    this.#files = files
    this.#volume = volume
    this.#release = release
    this.#target = new Target(files, volume)
    const { image, written, entries, bases, renewing, renewedAt = 0 } = this.#target.manifest
    this.#before = entries
    this.#bases = new Map(bases)
    this.#asideFolders = files.list(asideRoot(volume)).map((name) => `${asideRoot(volume)}/${name}`)
    const isNew = image === undefined && !written
    this.#time = isNew ? undefined : secondAfter(Math.max(files.now(), renewedAt)) * 1_000
    this.#earlierTimes = renewing?.image === release.image ? renewing.times : []
  }

  *run(): Work<Renewal> {
    const { image, entries } = this.#release
    if (this.#time !== undefined)
      changeManifest(this.#files, this.#volume, {
        renewedAt: this.#time,
        renewing: { image, times: [...this.#earlierTimes, this.#time] },
      })

    for (const [name, { type }] of [...this.#before].reverse()) {
      if (entries.get(name)?.type !== type) yield* this.#withdraw(name)
      yield
    }

    // The bases are saved now, because after a crash the next attempt would not find the files of a folder that is set
    // aside below.
    if (this.#bases.size > 0) changeManifest(this.#files, this.#volume, { bases: [...this.#bases] })

    for (const [name, entry] of entries) {
      const before = this.#before.get(name)
      const present = before?.mode === entry.mode ? undefined : this.#stat(name)
      if (!isSameContent(before, entry)) yield* this.#ship(name, entry)
      else if (present?.type === entry.type)
        this.#files.setAttributes(dataOf(this.#volume, name), { ...present, mode: entry.mode })
      yield
    }

    const bases = [...this.#bases].filter(([name]) => !entries.has(name))
    return { entries, bases, note: this.#target.note ?? (this.#hasBroughtBack ? "" : undefined) }
  }

  /** Removes an entry that the release does not have, or has with another type. */
  *#withdraw(name: string): Work<void> {
    if (this.#wasApplied(name)) return
    this.#target.removeShipped(name)
    if (this.#release.entries.has(name)) return

    const present = this.#stat(name)
    const covered = this.#findCovered(name, undefined)
    // Two folders do not conflict, and their contents have been handled already.
    const areFolders = present?.type === "folder" && covered?.facts.type === "folder"
    if (covered && (present === undefined || (covered.isOfRelease && !areFolders))) {
      if (present) yield* this.#setAside(name)
      yield* this.#bringBack(name, covered)
    } else if (present) this.#bases.set(name, this.#baseOf(name))
  }

  *#ship(name: string, entry: ShippedEntry): Work<void> {
    const files = this.#files
    const target = this.#target
    const path = dataOf(this.#volume, name)
    const parent = this.#release.entries.get(parentOf(name))
    if (name && parent && files.stat(parentOf(path))?.type !== "folder") yield* this.#ship(parentOf(name), parent)

    const present = files.stat(path)
    const time = this.#time ?? entry.time
    if (present?.type === entry.type && this.#wasApplied(name)) {
      files.setAttributes(path, { ...present, time })
      return
    }

    // A `chown -R` in a container also applies to the files that come later.
    const { uid, gid } = (target.manifest.written && (present ?? files.stat(parentOf(path)))) || entry
    const keepsMode = present?.type === entry.type && this.#before.get(name)?.mode === entry.mode
    const attributes = {
      ...entry,
      time,
      ...(entry.uid === 0 && { uid, gid }),
      ...(keepsMode && { mode: present.mode }),
    }
    if (present?.type === "folder" && entry.type === "folder") {
      // A data folder that gets its first shipped file keeps its mode.
      if (this.#before.has(name) || !target.manifest.written) files.setAttributes(path, attributes)
      return
    }

    const isWritten = present !== undefined && (present.type === "folder" || !target.isAsShipped(name))
    if (isWritten && entry.type !== "folder" && this.#baseOf(name) === versionOf(entry)) return
    // A written file is set aside even if it has the release's own content, because a rollback would otherwise remove
    // it.
    if (isWritten) yield* this.#setAside(name, !hasContent(files, path, entry))

    const covered = this.#findCovered(name, entry)
    if (covered?.facts.type === entry.type) yield* this.#bringBack(name, covered)
    else target.put(name, entry.type, this.#contentOf(name, entry), attributes)
  }

  #contentOf(name: string, { type }: ShippedEntry): Uint8Array {
    return type === "folder" ? new Uint8Array() : this.#files.read(dataOf(this.#release.source, name))
  }

  #stat(name: string): FileFacts | undefined {
    return this.#files.stat(dataOf(this.#volume, name))
  }

  #wasApplied(name: string): boolean {
    const present = this.#earlierTimes.length > 0 ? this.#stat(name) : undefined
    return present !== undefined && this.#earlierTimes.includes(present.time)
  }

  #baseOf(name: string): string {
    return this.#bases.get(name) ?? versionOf(this.#before.get(name))
  }

  *#setAside(name: string, isConflict = true): Work<void> {
    const folder = asideFolder(this.#volume, this.#target.manifest.image ?? "", this.#baseOf(name))
    yield* this.#target.setAside(name, folder, { isConflict })
  }

  /**
   * Finds a set-aside file that a container wrote, and that should be restored in place of this entry of the release.
   */
  #findCovered(name: string, entry: ShippedEntry | undefined): Covered | undefined {
    if (this.#asideFolders.length === 0) return undefined
    const ofRelease = asideFolder(this.#volume, this.#release.image)
    const base = `-${versionOf(entry)}`
    const own = this.#asideFolders.filter((folder) => folder.startsWith(ofRelease))
    const others = this.#asideFolders.filter((folder) => folder.endsWith(base))

    for (const folder of [...own, ...others]) {
      const path = within(folder, name)
      const facts = this.#files.stat(path)
      if (facts) return { path, facts, isOfRelease: own.includes(folder) }
    }
    return undefined
  }

  *#bringBack(name: string, { path, facts }: Covered): Work<void> {
    const files = this.#files
    if (files.stat(parentOf(dataOf(this.#volume, name)))?.type !== "folder") return
    yield* this.#target.take(name, path, { ...facts, time: this.#time ?? facts.time })
    this.#bases.delete(name)
    this.#hasBroughtBack = true

    // Emptied folders are removed, because one would later be taken for one that was set aside.
    let folder = parentOf(path)
    for (; folder !== asideRoot(this.#volume) && files.list(folder).length === 0; folder = parentOf(folder))
      files.remove(folder)
  }
}
