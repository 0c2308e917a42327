// Finds out what this host has in volumes and host folders, for the plan of a backup or restore.

import { execFile } from "node:child_process"
import fs from "node:fs"
import { dirname, join } from "node:path"
import type { CopyState } from "../../../core/model/data/backup.ts"
import { isFolderName, placeholderNames } from "../../../core/model/data/folders.ts"
import { boundDevice } from "../../../core/model/mounts.ts"
import { reportUnless } from "../../../core/unexpected.ts"
import { type EngineVolumes, plainFolder } from "../copier/engine-volumes.ts"
import { readFolderFacts } from "../copier/folder-facts.ts"
import { readFolder } from "../copier/folder-state.ts"

/** How many of a folder's entries are asked for their birth time. */
const entries_max = 1_000

export async function inspectCopies(
  engine: EngineVolumes,
  names: ReadonlyArray<string>,
  withSizes: boolean,
): Promise<ReadonlyArray<CopyState>> {
  const volumes = new Map((await engine.list()).map((volume) => [volume.Name, volume]))
  const states: Array<CopyState> = []
  for (const name of names) {
    const volume = volumes.get(name)
    const path = isFolderName(name) ? name : plainFolder(volume)
    if (path !== undefined) states.push(await inspectPath(path, withSizes))
    else if (volume === undefined) states.push({ State: "missing" })
    else states.push({ State: "driver", Facts: { RealPath: boundDevice(volume.Options ?? {}) ?? volume.Mountpoint } })
  }
  return states
}

async function inspectPath(path: string, withSizes: boolean): Promise<CopyState> {
  // This call comes first, because it is the only one that returns from a hung NFS mount.
  const { state, facts: Facts } = await readFolder(path)
  if (state === "unknown") return { State: state }
  if (state === "missing") return { State: state, Facts: await readFolderFacts(existingAbove(path)) }

  const stats = await fs.promises.stat(path)
  if (!stats.isFile() && !stats.isDirectory()) return { State: "special" }
  const bornAt = stats.isFile() ? stats.birthtimeMs : Math.min(stats.birthtimeMs, await oldestBirthIn(path))
  return {
    State: stats.isFile() && stats.size === 0 ? "empty" : state,
    IsFile: stats.isFile() || undefined,
    Age_ms: bornAt > 0 ? Date.now() - bornAt : undefined,
    Bytes: withSizes ? await diskUsageOf(path) : undefined,
    Facts,
  }
}

const existingAbove = (path: string): string => (fs.existsSync(path) ? path : existingAbove(dirname(path)))

/** The earliest birth time among a folder's entries. Files that were moved into a new folder keep theirs. */
async function oldestBirthIn(folder: string): Promise<number> {
  let oldest = Number.POSITIVE_INFINITY
  let count = 0
  for await (const { name } of await fs.promises.opendir(folder)) {
    if (++count > entries_max) break
    if (placeholderNames.includes(name)) continue
    const stats = await fs.promises
      .lstat(join(folder, name))
      .catch((error: unknown) => reportUnless("cannot read a file's birth time", error, "ENOENT"))
    if (stats) oldest = Math.min(oldest, stats.birthtimeMs)
  }
  return oldest
}

/** The disk space of a tree. The exit code of `du` is ignored, because it also fails when a file vanishes. */
const diskUsageOf = (path: string): Promise<number> =>
  new Promise((resolve) =>
    execFile("du", ["-s", "-x", "-D", "-B1", path], (_, output) => resolve(Number.parseInt(output, 10) || 0)),
  )
