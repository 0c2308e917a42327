import type { Mount } from "../../../core/model/container-spec.ts"
import { sharedPathLabel, sharedPathOf } from "../../../core/model/data/kept-volumes.ts"
import { filesImageOf } from "../../../core/model/data/project-files.ts"
import type { ServiceSpec } from "../../../core/model/service.ts"
import type { Reader } from "../../../core/store/reader.ts"
import { dataOfPath } from "../../../scheduler/volumes/project-files/mounts.ts"

/** The repository of a mount's files. All versions of a path's files have the same one. */
const repositoryOf = (mount: Mount): string | undefined => filesImageOf(mount)?.split(":")[0]

/**
 * Makes an earlier spec mount the shared copies of written paths. Unchanged, the spec could mount a private copy of a
 * path, which would hide the files that were written to the path since.
 */
export function withWrittenPaths(reader: Reader, spec: ServiceSpec): ServiceSpec {
  const [present] = reader.find("services", "name", spec.Name)
  const shared = present?.Spec.TaskTemplate.ContainerSpec?.Mounts?.filter(sharedPathOf) ?? []
  const { ContainerSpec } = spec.TaskTemplate
  if (shared.length === 0 || ContainerSpec?.Mounts === undefined) return spec

  const Mounts = ContainerSpec.Mounts.map((mount): Mount => {
    const current = shared.find((other) => repositoryOf(other) === repositoryOf(mount))
    const path = current && sharedPathOf(current)
    if (mount.Source || sharedPathOf(mount) || !path || !dataOfPath(reader, path)) return mount
    const Labels = { ...mount.VolumeOptions?.Labels, [sharedPathLabel]: path }
    return { ...mount, VolumeOptions: { ...mount.VolumeOptions, Labels } }
  })
  return { ...spec, TaskTemplate: { ...spec.TaskTemplate, ContainerSpec: { ...ContainerSpec, Mounts } } }
}
