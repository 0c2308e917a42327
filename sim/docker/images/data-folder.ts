import type { ContainerSpec } from "../../../core/model/container-spec.ts"
import { chosenFolder, isWithin, rowOfFolders, rowOfImage } from "../../../core/model/data/databases.ts"
import { useOf } from "../../../core/model/mounts.ts"
import { factsOf } from "./look-up.ts"

/**
 * The folder in which a server keeps its data, if the next container of its replica will not get it. `folders` are
 * those that its image names, the main one first. A tmpfs there counts as a wish to start empty.
 */
export function unmountedFolder(spec: ContainerSpec, folders: ReadonlyArray<string>): string | undefined {
  const { Image = "", Mounts = [] } = spec
  const row = rowOfImage(Image) ?? rowOfFolders(folders)
  const chosen = row && chosenFolder(row, spec)
  const [usual = chosen] = folders
  if (usual === undefined) return undefined

  const { needsExactMount } = factsOf(Image)
  const targets = Mounts.map((mount) => useOf(mount)).flatMap(({ kind, mount, target, isWritable }) =>
    kind === "tmpfs" || (mount.Source && (isWritable || target === usual)) ? target : [],
  )
  // For some images, a mount above the data folder does not keep the data, because the image's own volume hides it.
  const isHidden = (target: string, path: string): boolean =>
    needsExactMount === true && target !== usual && isWithin(usual, target) && isWithin(path, usual)
  const isKept = (path: string): boolean => targets.some((target) => isWithin(path, target) && !isHidden(target, path))
  if (chosen !== undefined) return isKept(chosen) ? undefined : chosen

  // PostgreSQL 18 has its data in a folder for each version.
  const isPart = (target: string, folder: string): boolean =>
    needsExactMount ? /^\/\d+(\/docker)?$/.test(target.replace(folder, "")) : target.startsWith(folder)
  return folders.some((folder) => isKept(folder) || targets.some((target) => isPart(target, folder)))
    ? undefined
    : usual
}
