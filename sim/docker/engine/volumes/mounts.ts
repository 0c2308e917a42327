import { cleanPath } from "../../../../core/go/path.ts"
import { newHexId } from "../../../../core/id.ts"
import { type Instant, toRfc3339 } from "../../../../core/instant.ts"
import type { Mount } from "../../../../core/model/container-spec.ts"
import type { Random } from "../../../../core/random.ts"

/** A local volume, with the names of the Engine API. */
export interface LocalVolume {
  readonly Name: string
  readonly Driver: string
  readonly Mountpoint: string
  readonly CreatedAt: string
  readonly Scope: "local"
  readonly Labels: Readonly<Record<string, string>>
  readonly Options: Readonly<Record<string, string>>
}

/** Whether a path exists on the host: all do except those under /no. */
export const defaultHostPath = (path: string): boolean => path !== "/no" && !path.startsWith("/no/")

/** The engine's reason for refusing a mount. */
export function mountError(mount: Mount, exists: (path: string) => boolean): string | undefined {
  const type = mount.Type ?? "volume"
  const invalid = (reason: string): string => `invalid mount config for type "${type}": ${reason}`
  if (mount.Target === undefined || mount.Target === "") return invalid("field Target must not be empty")
  if (cleanPath(mount.Target) === "/") return invalid("invalid specification: destination can't be '/'")
  if (!mount.Target.startsWith("/")) return invalid(`invalid mount path: '${mount.Target}' mount path must be absolute`)
  if (type === "volume") return mount.Source ? volumeNameError(mount.Source) : undefined
  if (type === "tmpfs") return mount.Source ? invalid("field Source must not be specified") : undefined
  if (type !== "bind") return invalid("mount type unknown")
  if (mount.Source === undefined || mount.Source === "") return invalid("field Source must not be empty")
  if (!mount.Source.startsWith("/")) return invalid(`invalid mount path: '${mount.Source}' mount path must be absolute`)
  if (mount.BindOptions?.CreateMountpoint === true || exists(mount.Source)) return undefined
  return invalid(`bind source path does not exist: ${mount.Source}`)
}

/** Why no volume can have this name. */
export const volumeNameError = (name: string): string | undefined => {
  if (name.length === 1)
    return `create ${name}: volume name is too short, names should be at least two alphanumeric characters`
  return /^[a-zA-Z0-9][a-zA-Z0-9_.-]+$/.test(name)
    ? undefined
    : `create ${name}: "${name}" includes invalid characters for a local volume name, only "[a-zA-Z0-9][a-zA-Z0-9_.-]" are allowed. If you intended to pass a host directory, use absolute path`
}

/** The volume of a mount. One without a name gets a random one. */
export function volumeOf(mount: Mount, created: string, random: Random): LocalVolume | undefined {
  if ((mount.Type ?? "volume") !== "volume") return undefined
  const name = mount.Source === undefined || mount.Source === "" ? newHexId(random) : mount.Source
  return {
    Name: name,
    Driver: mount.VolumeOptions?.DriverConfig?.Name ?? "local",
    Mountpoint: `/var/lib/docker/volumes/${name}/_data`,
    CreatedAt: created,
    Scope: "local",
    Labels: mount.VolumeOptions?.Labels ?? {},
    Options: mount.VolumeOptions?.DriverConfig?.Options ?? {},
  }
}

export function plainVolume(Name: string, now: Instant, Labels: LocalVolume["Labels"] = {}): LocalVolume {
  const Mountpoint = `/var/lib/docker/volumes/${Name}/_data`
  return { Name, Driver: "local", Mountpoint, CreatedAt: toRfc3339(now), Scope: "local", Labels, Options: {} }
}
