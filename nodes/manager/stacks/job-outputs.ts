// A job that fills a volume for others to read, such as with a release's assets, belongs to that release.

import type { Mount } from "../../../core/model/container-spec.ts"
import { isSystemPath } from "../../../core/model/host-paths.ts"
import { sharedPathOf } from "../../../core/model/kept-volumes.ts"
import type { Service } from "../../../core/model/service.ts"
import type { Reader } from "../../../core/store/reader.ts"
import { dataOfPath } from "../../../scheduler/volumes/kept/mounts.ts"

const mountsOf = ({ Spec }: Service): ReadonlyArray<Mount> => Spec.TaskTemplate.ContainerSpec?.Mounts ?? []

/** The name by which services share a volume, a host folder or a path of their project. */
function sharedNameOf(reader: Reader, mount: Mount): string | undefined {
  const { Type, Source } = mount
  if (Source) return Type === "bind" && isSystemPath(Source) ? undefined : Source

  // A migration often mounts the project's sources writable, and only reads them. The nodes report a write.
  const path = sharedPathOf(mount)
  return path && dataOfPath(reader, path) ? path : undefined
}

/** Whether a job writes to a volume that other services mount, and all of them read-only. */
export function fillsVolumeForOthers(reader: Reader, job: Service): boolean {
  const written = mountsOf(job).flatMap((mount) => (!mount.ReadOnly && sharedNameOf(reader, mount)) || [])
  if (written.length === 0) return false

  const others = [...reader.all("services")].filter(({ ID }) => ID !== job.ID).flatMap(mountsOf)
  return written.some((name) => {
    const mounts = others.filter((mount) => sharedNameOf(reader, mount) === name)
    return mounts.length > 0 && mounts.every(({ ReadOnly }) => ReadOnly)
  })
}
