import { bytesOf } from "../../../../core/files/bytes.ts"
import { cleanPath } from "../../../../core/go/path.ts"
import type { Disks } from "../../files/disks.ts"
import type { SimulatedContainer } from "../containers/container.ts"

/**
 * Why the runtime cannot mount a path of the host: a folder in the place of a file, or the other way round. A missing
 * path is created as a folder.
 */
export function bindMountError(container: SimulatedContainer, disks: Disks): string | undefined {
  const mounts = container.Request.spec.ContainerSpec?.Mounts ?? []
  for (const { Type, Source = "", Target = "" } of mounts) {
    const isNested = mounts.some(
      (outer) => Target.startsWith(`${outer.Target?.replace(/\/$/, "")}/`) && Target !== outer.Target,
    )
    if (Type !== "bind" || isNested) continue
    const source = disks.host.get(bytesOf(cleanPath(Source)))?.type ?? "folder"
    const target = disks.container(container).get(bytesOf(cleanPath(Target)))?.type
    if ((source === "folder" && target === "file") || (source === "file" && target === "folder"))
      return (
        `unable to start container process: error during container init: error mounting "${Source}" to rootfs at "${Target}": not a directory: ` +
        "Are you trying to mount a directory onto a file (or vice-versa)? Check if the specified host path exists and is the expected type"
      )
  }
  return undefined
}
