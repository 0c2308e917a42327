// Classifies the mounts of a task by the data that they hold.

import type { Mount } from "../../core/model/container-spec.ts"
import { keepLabel } from "../../core/model/data/kept-volumes.ts"
import { isJobMode, modeOf } from "../../core/model/defaults.ts"
import { volumeLabel } from "../../core/model/labels/volume-labels.ts"
import { type MountUse, useOf, usesOf } from "../../core/model/mounts.ts"
import type { ServiceSpec } from "../../core/model/service.ts"
import type { Task } from "../../core/model/task.ts"
import type { TaskSpec } from "../../core/model/task-spec.ts"
import { type Reader, specOf } from "../../core/store/reader.ts"
import { type Claim, claimsOfTask } from "../volumes/claims.ts"

/** Where the files behind a mount are. An "unnamed" volume is on its node too, but only that node knows its name. */
export type Store = "volume" | "unnamed" | "folder" | "remote"

/** Where a mount's files are, or undefined if it holds no data. */
export function storeOf({ mount, kind, isVolume, isDisposable, isOnHostDisk }: MountUse): Store | undefined {
  switch (kind) {
    case "named":
    case "anchor":
      return "volume"
    case "anonymous":
      return isDisposable ? undefined : "unnamed"
    case "path":
      return "unnamed"
    case "driver":
      if (!isVolume || isRemote(mount)) return "remote"
      return mount.Source ? "volume" : "unnamed"
    case "host":
    case "system":
      return isOnHostDisk ? "folder" : undefined
    case "files":
    case "tmpfs":
      return undefined
  }
}

/** Whether a volume is on a file server or belongs to a plugin, which may keep it anywhere. */
export function isRemote({ VolumeOptions }: Mount): boolean {
  const { Name, Options } = VolumeOptions?.DriverConfig ?? {}
  return (Name || "local") !== "local" || /^(nfs|cifs|smb|ceph|gluster)/.test(Options?.type ?? "")
}

const usesIn = (spec: TaskSpec | undefined): ReadonlyArray<MountUse> =>
  spec?.ContainerSpec?.Mounts?.map((mount) => useOf(mount)) ?? []

/**
 * The names of a spec's local volumes, of which each node has a separate copy. Read-only ones count: a reader needs
 * them too.
 */
export const localVolumes = (spec: TaskSpec | undefined): ReadonlyArray<string> =>
  usesIn(spec).flatMap((use) => (storeOf(use) === "volume" && use.volume) || [])

/** The local volumes of a task, under the names that they have in its slot. */
export function volumesOfTask(reader: Reader, task: Task): ReadonlyArray<string> {
  const claims = claimsOfTask(reader, task)
  return localVolumes(specOf(reader, task)).map(
    (source) => claims.find(({ mount }) => mount.Source === source)?.name ?? source,
  )
}

/** The folders of its node that a task writes to, without system paths such as `/`. */
export const writtenFolders = (spec: TaskSpec | undefined): ReadonlyArray<string> =>
  usesIn(spec).flatMap(({ kind, isWritable, volume }) => (kind === "host" && isWritable && volume) || [])

/** The host folders in which these mounts keep data: those that are writable and not disposable. */
export const dataFoldersIn = (mounts: ReadonlyArray<Mount> = []): ReadonlyArray<string> =>
  mounts
    .map((mount) => useOf(mount))
    .flatMap(({ folder, isWritable, isDisposable }) => (isWritable && !isDisposable && folder) || [])

/** The paths of its node that a task writes to. Unlike `writtenFolders`, it includes system paths such as `/`. */
export const writtenHostPaths = (spec: TaskSpec | undefined): ReadonlyArray<string> =>
  usesIn(spec).flatMap((use) => (use.isWritable && storeOf(use) === "folder" ? (use.hostPath ?? []) : []))

export const writesToHost = (spec: TaskSpec | undefined): boolean => writtenHostPaths(spec).length > 0

const isWrittenData = (use: MountUse): boolean => use.isWritable && !use.isDisposable && storeOf(use) !== undefined

/** Whether a container writes data to any of its mounts, which include the volumes of its image. */
export const mountsData = (mounts: ReadonlyArray<Mount>): boolean => mounts.some((mount) => isWrittenData(useOf(mount)))

/** Whether a service writes data, as far as its spec shows. The volumes of its image are known only from its tasks. */
export const writesData = (spec: ServiceSpec): boolean => usesOf(spec).some(isWrittenData)

/**
 * Whether a service may have data that a newer image would meet. Any writable mount on the host counts, even a socket.
 * `hasStarted` says whether one of its tasks has had a container.
 */
export function mayHaveData(
  spec: ServiceSpec,
  hasStarted: boolean,
  volumes: ReadonlyArray<{ readonly Services: ReadonlyArray<string> }>,
): boolean {
  const writes = usesOf(spec).some(({ kind, isWritable }) => isWritable && !["tmpfs", "files", "path"].includes(kind))
  if (writes || isJobMode(modeOf(spec))) return writes

  // Only the nodes know which volumes an image declares. So the lack of a record shows that there is no data only if
  // the nodes had to report such volumes for this service.
  const isOptedOut = Object.keys(spec.Labels ?? {}).some((key) => key.startsWith(volumeLabel))
  const areReported = hasStarted && spec.Labels?.[keepLabel] === "true" && !isOptedOut && modeOf(spec) === "replicated"
  return !areReported || volumes.some(({ Services }) => Services.includes(spec.Name))
}

/** Whether a claim is for writable data that is not per-node, so that another node's copy cannot replace it. */
export const isOwnData = ({ isWritable, label }: Claim): boolean => isWritable && label !== "per-node"

/** Whether a mount is a volume or path that a migration has to find again on each host. */
export function isNamedData(mount: Mount): boolean {
  const { isVolume } = useOf(mount)
  return isVolume ? Boolean(mount.Source) : needsOneWriter(mount)
}

/**
 * The system paths that any number of programs can use at once. A serial port or a program's own folder in /run is not
 * one of them.
 */
const openToAll = [
  /\.sock(et)?$/,
  /^\/(proc|sys|lib\/modules|usr\/share\/zoneinfo|var\/lib\/docker\/containers)(\/|$)/,
  /^\/etc\/(localtime|timezone|machine-id)$/,
  /^\/dev\/(null|zero|u?random|log|shm|fuse|kvm|net\/tun|dri(\/.*)?)\/?$/,
  /^(\/var)?\/run(\/(dbus|udev|systemd|log|docker|containerd|podman)(\/.*)?)?\/?$/,
]

/** Whether a mount is a system path that any number of programs can use at once, even if it is mounted writable. */
export const isOpenToAll = ({ kind, volume = "" }: MountUse): boolean =>
  kind === "system" && openToAll.some((path) => path.test(volume))

/** Whether a task and its replacement must not use this mount at the same time, because both would write to it. */
export function needsOneWriter(mount: Mount): boolean {
  const use = useOf(mount)
  return use.isWritable && Boolean(mount.Source) && use.kind !== "tmpfs" && !isOpenToAll(use)
}
