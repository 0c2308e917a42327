import { execFile } from "node:child_process"
import { createHash } from "node:crypto"
import { mkdir, readdir, rm, rmdir, stat, symlink } from "node:fs/promises"
import { dirname, join, resolve } from "node:path"
import { promisify } from "node:util"
import { reporting } from "../../../core/unexpected.ts"

const run = promisify(execFile)

/** Where releases up to 0.3.0 kept the files. */
const folderInDataDir = (dataDir: string): string => resolve(dataDir, "files")

/**
 * Where a daemon keeps the secrets and configs of its tasks. For root it is in /run, so that no backup of the data
 * directory contains them. Other users cannot write there, so their folder is in the data directory.
 */
export function taskFilesFolder(dataDir: string): string {
  if (process.getuid?.() !== 0) return folderInDataDir(dataDir)
  return join("/run/drydock/files", createHash("sha256").update(resolve(dataDir)).digest("hex").slice(0, 16))
}

async function isMountPoint(folder: string): Promise<boolean> {
  const [own, parent] = await Promise.all([stat(folder), stat(dirname(folder))])
  return own.dev !== parent.dev
}

/**
 * Mounts a tmpfs on the folder, unless there is one. The folder needs its own even inside another tmpfs: containers
 * inherit the mount's flags, and /run is usually `noexec`, which would break entrypoints and health checks in configs.
 */
export async function mountTmpfs(folder: string): Promise<void> {
  await mkdir(folder, { recursive: true, mode: 0o700 })
  if (!(await isMountPoint(folder))) await run("mount", ["-t", "tmpfs", "-o", "mode=0700", "tmpfs", folder])
}

/** Removes the folder with its tmpfs and all files. Running containers keep the files that they have mounted. */
export async function removeFolder(folder: string): Promise<void> {
  while (await isMountPoint(folder).catch(reporting("cannot find the folder of secrets and configs", "ENOENT")))
    await run("umount", ["-l", folder])
  await rm(folder, { recursive: true, force: true })
}

/**
 * Moves the files that an earlier release, or a restored backup of one, left in the data directory. Containers still
 * name the old paths, which the engine needs for `docker cp` and `docker restart`, so symbolic links stay there.
 */
export async function moveFilesOutOfDataDir(dataDir: string): Promise<void> {
  const from = folderInDataDir(dataDir)
  const to = taskFilesFolder(dataDir)
  const entries = await readdir(from, { withFileTypes: true }).catch(
    reporting("cannot list secrets and configs", "ENOENT"),
  )
  if (from === to || entries === undefined) return
  const folders = entries.filter((entry) => entry.isDirectory()).map(({ name }) => join(from, name))
  if (folders.length > 0) {
    await mountTmpfs(to)
    // Unlike Node's cp, this keeps owners and SELinux labels.
    await run("cp", ["-a", ...folders, to])
  }
  // This also deletes what a restore has put on the disk beneath the tmpfs.
  await removeFolder(from)
  const moved = new Set(await readdir(to).catch(reporting("cannot list secrets and configs", "ENOENT")))
  const linked = entries.filter(({ name }) => moved.has(name))
  if (linked.length > 0) await mkdir(from, { mode: 0o700 })
  for (const { name } of linked) await symlink(join(to, name), join(from, name))
}

/** Frees the tmpfs, unless containers still have files there. */
export async function releaseIfEmpty(folder: string): Promise<void> {
  const names = await readdir(folder).catch(reporting("cannot list secrets and configs", "ENOENT"))
  if (names?.length !== 0) return
  await run("umount", [folder]).catch(
    reporting("cannot unmount the folder of secrets and configs", /not mounted|superuser/),
  )
  await rmdir(folder).catch(reporting("cannot remove the folder of secrets and configs", "ENOENT", "ENOTEMPTY"))
}
