import { type FileTimes, ownTime, timesIn } from "../../../core/model/data/file-times.ts"
import type { Work } from "../../../core/work.ts"
import { changeManifest, hasContent, readManifest } from "./manifest.ts"
import { dataOf, entriesOf, type VolumeFiles } from "./volume-files.ts"

/**
 * Gives the files of a copy the times that the managers have chosen for its image. A written copy is left alone: its
 * node changes its files in place, and dates them then.
 */
export function* retime(files: VolumeFiles, volume: string, times: FileTimes): Work<void> {
  const manifest = readManifest(files, volume)
  if (manifest.written !== undefined) return

  // A task's own copy has no manifest, and is read-only.
  const names = [...manifest.entries.keys()]
  if (manifest.image === undefined)
    for (const [name] of entriesOf(files, volume)) {
      names.push(name)
      yield
    }

  const entries = new Map(manifest.entries)
  const seconds = timesIn(times, names.length)
  for (const [at, name] of names.sort().entries()) {
    yield
    const path = dataOf(volume, name)
    const time = (seconds[at] ?? ownTime) * 1_000
    const facts = time === ownTime ? undefined : files.stat(path)
    if (facts === undefined || facts.time === time) continue
    files.setAttributes(path, { ...facts, time })

    // A file with the manifest's time counts as unwritten, so its content is compared after the time is set.
    const entry = entries.get(name)
    if (entry && hasContent(files, path, entry)) entries.set(name, { ...entry, time })
  }
  if (manifest.image !== undefined) changeManifest(files, volume, { entries })
}
