import fs from "node:fs"
import { isWithin } from "../../../core/model/data/databases.ts"
import { isFolderName } from "../../../core/model/data/folders.ts"
import { mountsIn } from "../copier/folder-facts.ts"

/** A volume or host folder, and where its files are on this host. */
export interface Source {
  readonly name: string
  /** The volume's folder, or the host folder's path with its symbolic links resolved. */
  readonly path: string
  readonly isFile: boolean
}

/** The names under which containers may mount a source. */
export const namesOf = ({ name, path }: Pick<Source, "name" | "path">): ReadonlyArray<string> =>
  isFolderName(name) ? [name, path] : [name]

/**
 * Resolves the symbolic links in a host folder's path. Throws if another file system is mounted within the folder,
 * because an archive would lack its files, and they could not be set aside.
 */
export async function realPathWithoutMounts(folder: string): Promise<string> {
  const path = await fs.promises.realpath(folder)
  const mounts = mountsIn(await fs.promises.readFile("/proc/self/mounts", "utf8"))
  const inner = mounts.find(({ point }) => point !== path && isWithin(point, path))
  if (inner) throw new Error(`another file system is mounted within ${folder}, at ${inner.point}`)
  return path
}
