// Classifies mounts. The rules in scheduler/data build on this.

import { cleanPath } from "../go/path.ts"
import type { Mount } from "./container-spec.ts"
import { sharedPathOf } from "./data/kept-volumes.ts"
import { filesImageOf, pathKey } from "./data/project-files.ts"
import { modeOf, replicasOf } from "./defaults.ts"
import { labelledPolicy } from "./labels/volume-labels.ts"
import type { ServiceSpec } from "./service.ts"
import type { VolumePolicy } from "./volume.ts"

export type MountKind =
  /** A local volume with a name. An external one may have a driver all the same, which only a node knows. */
  | "named"
  /** An empty named volume that keeps the users of a host folder on one node. */
  | "anchor"
  /** A local volume that the node names. */
  | "anonymous"
  /** A volume with a driver or options, such as NFS. */
  | "driver"
  /** Shipped files that services share. They become data with the first write. */
  | "path"
  /** Shipped files of which each task has its own copy. They belong to their release. */
  | "files"
  /** A folder or file of the node. */
  | "host"
  /** A socket, a device or another path of which every node has its own. */
  | "system"
  | "tmpfs"

export interface MountUse {
  readonly mount: Mount
  readonly kind: MountKind
  /** The cleaned path in the container. */
  readonly target: string
  /**
   * The name by which services share the mount: that of a volume, a shared path or a host's path. Templates are not
   * expanded.
   */
  readonly volume: string | undefined
  /** Whether the mount is a volume, which an engine lists among its volumes. */
  readonly isVolume: boolean
  /** The source path of a bind mount, as written. */
  readonly hostPath: string | undefined
  /** The node's cleaned path, also behind a volume with `o: bind`. Undefined for sockets and system paths. */
  readonly folder: string | undefined
  readonly isWritable: boolean
  /** Whether the mount's target is for dependencies, which must come from each new image, or for temporary files. */
  readonly isDisposable: boolean
  /** Whether the mount exposes a node's disk. That includes system paths such as `/`, but no socket or device. */
  readonly isOnHostDisk: boolean
  /**
   * The volume policy that the service asks for. Undefined leaves it to the volume's other users, and to the cluster's
   * default.
   */
  readonly policy: VolumePolicy | undefined
}

export const anchorFolder = "/.drydock-host"

const disposableTarget = /\/(node_modules|vendor|\.?venv)$|^(\/var)?\/(tmp|run)$/
const pathWithoutData =
  /^\/(dev|proc|sys|run|var\/run|etc\/(localtime|timezone|machine-id)|usr\/share\/zoneinfo)(\/|$)|\.sock$/
const systemFolder = /^\/$|^\/(lib\/modules|var\/lib\/docker(?!\/volumes\/.))(\/|$)/

const isSystemPath = (path: string): boolean => pathWithoutData.test(path) || systemFolder.test(path)

/** The folder behind a local volume with these options. */
export const boundDevice = ({ o = "", device }: Readonly<Record<string, string>> = {}): string | undefined =>
  device && /(^|,)r?bind(,|$)/.test(o) ? cleanPath(device) : undefined

/** Classifies a mount. Without the spec of its service, it has no policy. */
export function useOf(mount: Mount, spec?: ServiceSpec): MountUse {
  const target = cleanPath(mount.Target ?? "")
  const kind = kindOf(mount, target)
  const hostPath = (mount.Type ?? "bind") === "bind" ? (mount.Source ?? "") : undefined
  const source = hostPath ?? boundDevice(mount.VolumeOptions?.DriverConfig?.Options)
  return {
    mount,
    kind,
    target,
    volume: mount.Source || sharedPathOf(mount),
    isVolume: mount.Type === "volume",
    hostPath,
    folder: source?.startsWith("/") && !isSystemPath(source) ? cleanPath(source) : undefined,
    isWritable: !mount.ReadOnly,
    isDisposable: disposableTarget.test(target),
    isOnHostDisk: hostPath !== undefined && !pathWithoutData.test(hostPath),
    policy: spec && policyOf(spec, kind, target),
  }
}

export const mountsOf = ({ TaskTemplate }: ServiceSpec): ReadonlyArray<Mount> =>
  TaskTemplate.ContainerSpec?.Mounts ?? []

export const usesOf = (spec: ServiceSpec): ReadonlyArray<MountUse> => mountsOf(spec).map((mount) => useOf(mount, spec))

/** The mounts of volumes that the spec names, whatever their driver. */
export const namedVolumesOf = (spec: ServiceSpec): ReadonlyArray<Mount> =>
  mountsOf(spec).filter(({ Type, Source }) => Type === "volume" && Source)

export const isDockerSocket = ({ Source = "" }: Mount): boolean => /\/(docker|drydock)\.sock$/.test(Source)

export const isClusterVolume = ({ Type }: Mount): boolean => Type === "cluster"

/** A text that changes with what is mounted and how, but not with the target. Migrations store it. */
export const outlineOf = ({ Type, Source, ReadOnly }: Mount): string => `${Type} ${Source} ${ReadOnly === true}`

/** Where the users of a host folder mount its anchor. */
export const anchorTarget = (folder: string): string => `${anchorFolder}/${pathKey(folder)}`

/** The mount that a node adds for a `VOLUME` of the image. */
export const imageVolume = (Target: string): Mount => ({ Type: "volume", Target })

function kindOf(mount: Mount, target: string): MountKind {
  const { Type = "bind", Source = "", VolumeOptions } = mount
  if (Type === "tmpfs") return "tmpfs"
  if (Type === "npipe") return "system"
  if (Type === "bind") return isSystemPath(Source) ? "system" : "host"

  if (!Source && sharedPathOf(mount) !== undefined) return "path"
  if (!Source && filesImageOf(mount) !== undefined) return "files"
  const { Name, Options = {} } = VolumeOptions?.DriverConfig ?? {}
  const isLocal = Type === "volume" && (Name || "local") === "local" && Object.keys(Options).length === 0
  if (!isLocal) return "driver"
  if (!Source) return "anonymous"
  return target.startsWith(`${anchorFolder}/`) ? "anchor" : "named"
}

function policyOf(spec: ServiceSpec, kind: MountKind, target: string): VolumePolicy | undefined {
  const labelled = labelledPolicy(spec.Labels, target)
  if (kind !== "anonymous" && kind !== "path") return labelled
  if (modeOf(spec).startsWith("global")) return "per-node"

  // A service that has to run on several nodes cannot follow one copy of a path.
  return labelled ?? (kind === "path" && isMeantToSpread(spec) ? "per-node" : "follow")
}

/** Whether a service's replicas need several nodes, because of `max_replicas_per_node` or a host port. */
export function isMeantToSpread(spec: ServiceSpec): boolean {
  const hasHostPort = spec.EndpointSpec?.Ports?.some((port) => port.PublishMode === "host" && port.PublishedPort)
  return Boolean(spec.TaskTemplate.Placement?.MaxReplicas || hasHostPort) && replicasOf(spec) > 1
}
