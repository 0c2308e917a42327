// A job that fills a volume for others to read, such as with a release's assets, belongs to that release.

import type { Mount } from "../../../core/model/container-spec.ts"
import { sharedPathOf } from "../../../core/model/kept-volumes.ts"
import type { Service } from "../../../core/model/service.ts"
import type { Reader } from "../../../core/store/reader.ts"

const mountsOf = ({ Spec }: Service): ReadonlyArray<Mount> => Spec.TaskTemplate.ContainerSpec?.Mounts ?? []

/** The name by which services share a volume or a path of their project. A host folder has an anchor volume. */
const sharedNameOf = (mount: Mount): string | undefined =>
  (mount.Type ?? "volume") === "volume" ? mount.Source || sharedPathOf(mount) : undefined

/** Whether a job writes to a volume that other services mount, and all of them read-only. */
export function fillsVolumeForOthers(reader: Reader, job: Service): boolean {
  const written = mountsOf(job).flatMap((mount) => (!mount.ReadOnly && sharedNameOf(mount)) || [])
  if (written.length === 0) return false

  const others = [...reader.all("services")].filter(({ ID }) => ID !== job.ID).flatMap(mountsOf)
  return written.some((name) => {
    const mounts = others.filter((mount) => sharedNameOf(mount) === name)
    return mounts.length > 0 && mounts.every(({ ReadOnly }) => ReadOnly)
  })
}
