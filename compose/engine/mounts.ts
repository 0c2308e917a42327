import type { Mount, Project, Service } from "../spec/types.ts"
import { volumeName } from "./project.ts"

/** A mount of a container that exists. */
export interface MountPoint {
  readonly Type?: string
  readonly Name?: string
  readonly Source?: string
  readonly Destination?: string
}

const clean = (path = ""): string => path.replace(/(.)\/+$/, "$1")

/**
 * Adds the old container's anonymous volumes to a service's mounts, so that its replacement keeps their data. This
 * covers those of the file and those of the image.
 */
export function withInherited(
  service: Service,
  before: ReadonlyArray<MountPoint>,
  ofImage: ReadonlyArray<string>,
): Service {
  const mounts = new Map((service.volumes ?? []).map((mount) => [clean(mount.target), mount]))
  const inMemory = (service.tmpfs ?? []).map((entry) => clean(entry.split(":")[0]))
  for (const { Type: type, Name, Source = "", Destination: target = "" } of before) {
    const own = mounts.get(target)
    const isAnonymous = own
      ? own.type === "volume" && own.source === undefined
      : ofImage.map(clean).includes(target) && !inMemory.includes(target)
    if (isAnonymous && (type === "volume" || type === "bind"))
      mounts.set(target, { ...own, type, source: Name || Source, target })
  }
  return { ...service, volumes: [...mounts.values()] }
}

/**
 * The `Binds` and `Mounts` of a HostConfig. A mount that both can express goes into `Binds`, because only that supports
 * SELinux labels.
 */
export function mountsOf(project: Project, service: Service): object {
  const all = (service.volumes ?? []).map((mount) =>
    mount.type === "volume" && mount.source !== undefined
      ? { ...mount, source: volumeName(project, mount.source) }
      : mount,
  )
  const files = [
    ...fileMounts(project.secrets, service.secrets, "/run/secrets/"),
    ...fileMounts(project.configs, service.configs, "/"),
  ].filter(({ target }) => !all.some((mount) => mount.target === target))
  const Binds = all.filter(fitsBinds).map(bindText)
  const Mounts = [...all.filter((mount) => !fitsBinds(mount)), ...files].map(mountBody)
  return { ...(Binds.length > 0 && { Binds }), ...(Mounts.length > 0 && { Mounts }) }
}

/** Whether a missing source is created. As in Compose 5, that is the default of every mount with a `bind` key. */
export const createsHostPath = ({ bind }: Pick<Mount, "bind">): boolean =>
  bind !== undefined && bind.create_host_path !== false

function fitsBinds({ type, source, target, bind, volume }: Mount): boolean {
  if (source === undefined || `${source}${target}`.includes(":")) return false
  if (type === "volume") return !volume?.labels && !volume?.subpath && !volume?.nocopy
  return type === "bind" && (bind === undefined || (createsHostPath({ bind }) && !bind.recursive))
}

const bindText = ({ source, target, read_only, bind }: Mount): string =>
  `${source}:${target}:${[read_only ? "ro" : "rw", bind?.selinux, bind?.propagation].filter(Boolean).join(",")}`

const recursion: Readonly<Record<string, object>> = {
  disabled: { NonRecursive: true },
  writable: { ReadOnlyNonRecursive: true },
  readonly: { ReadOnlyForceRecursive: true },
}

const mountBody = ({
  type = "volume",
  source,
  target,
  read_only,
  consistency,
  bind,
  volume,
  tmpfs,
  image,
}: Mount): object => ({
  Type: type,
  Source: source,
  Target: target,
  ReadOnly: read_only,
  Consistency: consistency,
  ...(type === "bind" &&
    bind && {
      BindOptions: {
        CreateMountpoint: createsHostPath({ bind }),
        Propagation: bind.propagation,
        ...recursion[bind.recursive ?? ""],
      },
    }),
  ...(type === "volume" &&
    volume && {
      VolumeOptions: {
        NoCopy: volume.nocopy,
        Subpath: volume.subpath,
        Labels: volume.labels && Object.fromEntries(volume.labels),
      },
    }),
  ...(type === "image" && image && { ImageOptions: { Subpath: image.subpath } }),
  ...(type === "tmpfs" &&
    tmpfs && { TmpfsOptions: { SizeBytes: Number(tmpfs.size) || undefined, Mode: Number(tmpfs.mode) || undefined } }),
})

/** Read-only bind mounts for the secrets or configs that are files on this host. */
const fileMounts = (
  known: Project["secrets"],
  references: Service["secrets"] = [],
  folder: string,
): ReadonlyArray<Mount> =>
  references.flatMap(({ source = "", target = source }) => {
    const { file } = known.get(source) ?? {}
    return file === undefined
      ? []
      : [{ type: "bind", source: file, target: target.startsWith("/") ? target : folder + target, read_only: true }]
  })
