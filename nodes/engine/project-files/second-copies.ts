import { secondAfter } from "../../../core/model/data/file-times.ts"
import type { Work } from "../../../core/work.ts"
import { changeManifest, digestOf, hasContent, isSameContent, isWritten, readManifest } from "./manifest.ts"
import { asideFolder } from "./set-aside.ts"
import { Target } from "./target.ts"
import { dataOf, entriesOf, parentOf, type VolumeFiles } from "./volume-files.ts"

/** A written file is read into memory, to compare it, only up to this size. */
const file_bytes_max = 64 * 2 ** 20

/**
 * Moves what containers wrote to the second copy `source` into `volume`. If both have changed a file, the second copy's version is
 * set aside. It can be repeated. Returns a note about such files.
 */
export function* mergeSecondCopy(files: VolumeFiles, source: string, volume: string): Work<string | undefined> {
  for (const name of [source, volume]) if (!files.stat(dataOf(name))) throw new Error(`volume ${name} does not exist`)
  const own = readManifest(files, source)
  if (own.isMerged) return undefined
  const target = new Target(files, volume)
  const hasSameBase = (name: string): boolean => isSameContent(own.entries.get(name), target.manifest.entries.get(name))

  for (const [name, { type }] of [...own.entries].reverse()) {
    if (files.stat(dataOf(source, name))?.type !== type && hasSameBase(name)) target.removeShipped(name)
    yield
  }

  for (const [name, facts] of entriesOf(files, source)) {
    yield
    const [from, to] = [dataOf(source, name), dataOf(volume, name)]
    if (facts.type === "special" || !isWritten(files, source, own, name)) continue
    if (hasContent(files, from, own.entries.get(name))) continue

    const present = files.stat(to)
    if (present?.type === facts.type && present.size === facts.size && facts.size <= file_bytes_max)
      if (facts.type === "folder" || digestOf(files.read(from)) === digestOf(files.read(to))) continue
    const isFree = present
      ? present.type === facts.type && hasSameBase(name) && target.isAsShipped(name)
      : files.stat(parentOf(to))?.type === "folder"
    if (isFree) yield* target.take(name, from, facts)
    else yield* target.setAside(name, asideFolder(volume, source), { volume: source })
  }

  // Files that the second copy had in another version get a new time. A cache from the second copy may be newer than they are,
  // although it was made from their predecessors.
  const time = secondAfter(files.now()) * 1_000
  for (const name of target.manifest.entries.keys()) {
    const facts = hasSameBase(name) ? undefined : files.stat(dataOf(volume, name))
    if (facts) files.setAttributes(dataOf(volume, name), { ...facts, time })
    yield
  }
  changeManifest(files, source, { isMerged: true })
  return target.note
}
