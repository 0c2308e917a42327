// A job that fills a volume for others to read, such as with a release's assets, belongs to that release.

import { type MountUse, usesOf } from "../../../core/model/mounts.ts"
import type { Service } from "../../../core/model/service.ts"
import type { Reader } from "../../../core/store/reader.ts"
import { dataOfPath } from "../../../scheduler/volumes/kept/mounts.ts"

/** The name by which services share a volume, a host folder or a path of their project. */
function sharedNameOf(reader: Reader, { kind, volume }: MountUse): string | undefined {
  // A migration often mounts the project's sources writable, and only reads them. The nodes report a write.
  const isUnwritten = kind === "path" && dataOfPath(reader, volume ?? "") === undefined
  return kind === "system" || isUnwritten ? undefined : volume
}

/** Whether a job writes to a volume that other services mount, and all of them read-only. */
export function fillsVolumeForOthers(reader: Reader, job: Service): boolean {
  const written = usesOf(job.Spec).flatMap((use) => (use.isWritable && sharedNameOf(reader, use)) || [])
  if (written.length === 0) return false

  const others = [...reader.all("services")].filter(({ ID }) => ID !== job.ID).flatMap(({ Spec }) => usesOf(Spec))
  return written.some((name) => {
    const uses = others.filter((use) => sharedNameOf(reader, use) === name)
    return uses.length > 0 && uses.every(({ isWritable }) => !isWritable)
  })
}
