// Reads the facts that distinguish a host folder from its copies. Nothing is written into the folder.

import { readFile, realpath, stat } from "node:fs/promises"
import { isWithin } from "../../../core/model/data/databases.ts"
import type { FolderFacts } from "../../../core/model/data/folders.ts"
import { isNetworkFileSystem } from "../../../core/model/data/network-data.ts"
import { reportUnless, unreadable } from "../../../core/unexpected.ts"

/** The kinds of storage, by the type of the file system. Other types, such as most of FUSE's, count as unknown. */
const storages = [
  ["local", /^(ext[234]|xfs|btrfs|zfs|f2fs|bcachefs|jfs|reiserfs|nilfs2|overlay|ntfs3?|vfat|exfat|fuseblk)$/],
  ["memory", /^(tmpfs|ramfs)$/],
] as const

/** The mount points and their types in the text of /proc/self/mounts. */
export const mountsIn = (mounts: string): ReadonlyArray<{ readonly point: string; readonly type: string }> =>
  mounts.split("\n").map((line) => {
    const [, point = "", type = ""] = line.split(" ")
    return { type, point: point.replace(/\\([0-7]{3})/g, (_, code) => String.fromCharCode(Number.parseInt(code, 8))) }
  })

/**
 * The kind of storage that a path is on. `mounts` is the text of /proc/self/mounts, in which a later mount covers an
 * earlier one.
 */
export function storageOf(realPath: string, mounts: string): FolderFacts["Storage"] {
  const rows = mountsIn(mounts)
  const mount =
    rows.findLast(({ point }) => point.length > 1 && isWithin(realPath, point)) ??
    rows.findLast(({ point }) => point === "/")
  const type = mount?.type ?? ""
  return isNetworkFileSystem(type) ? "network" : storages.find(([, types]) => types.test(type))?.[0]
}

/**
 * Reads a folder's facts. Only call it for a folder that has just responded: unlike `statfs`, these calls then need no
 * NFS server.
 */
export async function readFolderFacts(path: string): Promise<FolderFacts | undefined> {
  try {
    const RealPath = await realpath(path)
    const { ino, birthtimeNs } = await stat(RealPath, { bigint: true })
    const Storage = storageOf(RealPath, await readFile("/proc/self/mounts", "utf8"))
    return {
      RealPath,
      Inode: String(ino),
      ...(birthtimeNs > 0n && { Birth: String(birthtimeNs) }),
      ...(Storage && { Storage }),
    }
  } catch (error) {
    reportUnless("cannot read the facts of a host folder", error, ...unreadable, "ENOENT", "ESTALE")
    return undefined
  }
}
