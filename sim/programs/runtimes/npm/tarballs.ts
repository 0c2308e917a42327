import type { FileSystem } from "../../../docker/files/file-system.ts"
import { binary } from "../file-calls.ts"
import type { PackageSource } from "./resolver.ts"

/** Where a step of a build has the tarballs of this computer: a volume, so that no layer keeps them. */
export const offerFolder = "/dev/npm"
/** Where a container has them whose own command installs packages. */
export const cacheFolder = "/var/cache/npm"

export const offered =
  (files: FileSystem): PackageSource =>
  (name) =>
    new Map(
      [`${cacheFolder}/${name}`, `${offerFolder}/${name}`].flatMap((folder) =>
        (files.find(folder)?.type === "folder" ? files.list(folder) : []).map(
          ([version]) => [version, () => binary(files.read(`${folder}/${version}`))] as const,
        ),
      ),
    )
