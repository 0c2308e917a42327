// Gives names to the volumes of a task that have to outlast it.
import { bytesOf } from "../../../core/files/bytes.ts"
import { cleanPath } from "../../../core/go/path.ts"
import type { Mount } from "../../../core/model/container-spec.ts"
import {
  namedAnonymousLabel,
  sharedPathLabel,
  sharedPathOf,
  type TaskVolume,
} from "../../../core/model/data/kept-volumes.ts"
import { filesImageOf, pathKey } from "../../../core/model/data/project-files.ts"
import { imageVolume, useOf } from "../../../core/model/mounts.ts"
import type { ContainerRequest, KeptVolumes } from "../engine.ts"
import { digestOf, readManifest, writesOf } from "./manifest.ts"
import type { VolumeFiles } from "./volume-files.ts"

/**
 * The label on the mount of a path's copy. Its value is the ID of the node that may remove the copy while it is
 * unwritten.
 */
export const copyLabel = "drydock.copy-of"
/** The label on the mount of a path's copy that counts as data whether or not this node sees a write. */
const dataLabel = "drydock.is-data"

export const withMounts = (request: ContainerRequest, Mounts: ReadonlyArray<Mount>): ContainerRequest => ({
  ...request,
  spec: { ...request.spec, ContainerSpec: { ...request.spec.ContainerSpec, Mounts } },
})

const targetOf = ({ Target = "" }: Mount): string => cleanPath(Target)

/**
 * A request's mounts, with the volumes that its image declares, and with names for all that are kept.
 *
 * @param files - Undefined if the daemon cannot reach the engine's volumes. It would not notice writes to shipped
 * files, so these stay read-only.
 */
export function namedMounts(
  { spec, kept, labels }: ContainerRequest,
  imageVolumes: ReadonlyArray<string>,
  files: VolumeFiles | undefined,
): ReadonlyArray<Mount> {
  const { Mounts = [] } = spec.ContainerSpec ?? {}
  const declared = new Set(imageVolumes.map((path) => cleanPath(`/${path}`)))
  const implied = [...declared].filter((path) => kept && !Mounts.some((mount) => targetOf(mount) === path))
  const nodeId = labels["com.docker.swarm.node.id"] ?? ""

  return [...Mounts, ...implied.map(imageVolume)].map((mount) => {
    const { [sharedPathLabel]: path, ...others } = mount.VolumeOptions?.Labels ?? {}
    const target = targetOf(mount)
    const named = (Source: string, more: Readonly<Record<string, string>>): Mount => {
      const Labels = { ...kept?.labels, ...mount.VolumeOptions?.Labels, ...more }
      return { ...mount, Source, VolumeOptions: { ...mount.VolumeOptions, Labels } }
    }

    if (path === undefined) {
      const { kind, isDisposable } = useOf(mount)
      if (kept?.prefix === undefined || kind !== "anonymous" || isDisposable) return mount
      const recorded = kept.volumes.find(({ Target }) => Target === target)
      return named(recorded?.Name ?? `${kept.prefix}_${pathKey(target)}`, { [namedAnonymousLabel]: target })
    }

    const recorded = kept?.volumes.find(({ Path }) => Path === path)
    if (files === undefined && recorded) return named(recorded.Name, {})
    if (files === undefined || kept === undefined)
      return { ...mount, ReadOnly: true, VolumeOptions: { ...mount.VolumeOptions, Labels: others } }
    // A volume that the image declares counts as data at once, because a program such as Redis writes to it only when
    // it stops.
    const isData = recorded !== undefined || (declared.has(target) && !mount.ReadOnly)
    const name = recorded?.Name ?? copyFor(files, path, `${nodeId} ${filesImageOf(mount)}`)
    return named(name, { [copyLabel]: nodeId, ...(isData && { [dataLabel]: "true" }) })
  })
}

export const copiesOf = (files: VolumeFiles, path: string): ReadonlyArray<string> =>
  files.list("").filter((name) => name.replace(/_[0-9a-f]{8}$/, "") === path && name !== path)

/**
 * The name of the copy that a release uses for a path. Each release has its own copy on each node, until one is
 * written. The leader may not know of that write yet.
 */
function copyFor(files: VolumeFiles, path: string, release: string): string {
  const copies = copiesOf(files, path)
  const outdated = copies.filter((name) => files.hasLeft(name) || readManifest(files, name).isMerged)
  const written = copies.find((name) => !outdated.includes(name) && readManifest(files, name).written)
  if (written !== undefined) return written

  for (let attempt = 0; ; attempt++) {
    const name = `${path}_${digestOf(`${release} ${attempt}`).slice(0, 8)}`
    if (!outdated.includes(name)) return name
  }
}

/** A container's use of a copy of a path. */
export interface CopyMount {
  readonly volume: string
  readonly image: string
  readonly service: string
  readonly isData: boolean
  readonly isFile: boolean
  /** The paths within the copy at which the container has other mounts. */
  readonly mountPoints: ReadonlyArray<string>
}

export function copyMounts(mounts: ReadonlyArray<Mount>, labels: ContainerRequest["labels"]): ReadonlyArray<CopyMount> {
  return mounts.flatMap((mount) => {
    const { Labels = {}, Subpath } = mount.VolumeOptions ?? {}
    if (Labels[copyLabel] === undefined) return []
    const folder = `${targetOf(mount)}/`
    const inner = mounts.map(targetOf).filter((target) => target.startsWith(folder))
    return {
      volume: mount.Source ?? "",
      image: filesImageOf(mount) ?? "",
      service: labels["com.docker.swarm.service.name"] ?? "",
      isData: Labels[dataLabel] !== undefined,
      isFile: Boolean(Subpath),
      mountPoints: inner.map((target) => bytesOf(target.slice(folder.length))),
    }
  })
}

/**
 * What is reported about a container's mount of the volume `Name`. The list is empty if the spec names the volume or it
 * is disposable.
 */
export function reportedVolume(mount: Mount, Name: string, files: VolumeFiles | undefined): ReadonlyArray<TaskVolume> {
  const Path = sharedPathOf(mount)
  if (Path !== undefined) {
    return [{ Name, Path, ...(files && writesOf(readManifest(files, Name))) }]
  }
  const { kind, target, isDisposable } = useOf(mount)
  const isKept = kind === "anonymous" || mount.VolumeOptions?.Labels?.[namedAnonymousLabel] !== undefined
  return isKept && !isDisposable ? [{ Name, Target: target }] : []
}

/** Whether a mount stands for a path of the project. */
export const isOfProject = (mount: Mount, kept: KeptVolumes | undefined): boolean =>
  kept !== undefined && (filesImageOf(mount) !== undefined || kept.dataFolders.includes(mount.Target ?? ""))
