// Decides which of a container's own files are worth a volume.

import { posix } from "node:path"
import type { WrittenFile } from "../../../client/container-nodes/written-files.ts"
import { belowInContainer } from "../../../core/container-path.ts"

/** Files in one folder that are lost with their container. */
export interface UnsavedFolder {
  readonly folder: string
  readonly files: number
  readonly size_bytes: number
  /** The path of the database's file, or else of the largest. */
  readonly example: string
  readonly database?: string
  /** Whether the image also has files in the folder, which a volume would keep from being updated. */
  readonly isShared: boolean
}

const signatures: ReadonlyArray<readonly [database: string, offset: number, bytes: string]> = [
  ["SQLite", 0, "SQLite format 3\0"],
  ["Redis", 0, "REDIS00"],
  ["Redis", 0, "*2\r\n$6\r\nSELECT\r\n"],
  ["Valkey", 0, "VALKEY0"],
  ["MongoDB", 0, "WiredTiger\nWiredTiger "],
  ["MySQL", 0, "\xfebin"],
  ["MariaDB", 0, "\xfe\xfe\x0c\x01"],
  ["LevelDB or RocksDB", 0, "MANIFEST-0"],
  ["H2", 0, "H:2,"],
  ["DuckDB", 8, "DUCK"],
  ["Bolt", 16, "\xed\xda\x0c\xed"],
  ["LMDB", 16, "\xde\xc0\xef\xbe"],
]

function databaseOf({ path, head }: WrittenFile): string | undefined {
  if (path.endsWith("/PG_VERSION") && /^[\d.]+\n$/.test(head)) return "PostgreSQL"
  return signatures.find(([, offset, bytes]) => head.startsWith(bytes, offset))?.[0]
}

/**
 * Whether a path belongs to a cache or to installed packages. These can have very many files, so they are not even
 * read.
 */
export const isCache = (path: string): boolean =>
  /\/(\.?caches?|__pycache__|\.npm|node_modules|(site|dist)-packages)\/|^\/(var\/)?lib\/(apt|dpkg|apk)\//.test(path)

/** Whether a path is a log file. A database's own log is not: it has a number for a name, as in 000003.log. */
const isLog = (path: string): boolean => /\/logs?\/|\.log([.-][\d-]+)?(\.gz)?$/.test(path) && !/\/\d+\.log$/.test(path)

const isTemporary = (path: string): boolean => /\/te?mp\/|^(\/var)?\/(run|lock)\/|\.(pid|lock|tmp|pyc)$/.test(path)

/** Whether a file is a changed setting. Entrypoints edit their image's configuration at each start. */
const isEditedSetting = ({ path, isNew }: WrittenFile): boolean => !isNew && path.startsWith("/etc/")

const isIn = (folder: string, path: string): boolean => belowInContainer(folder, path) !== undefined

/** Lists the folders above a path, the outermost first, without the root. */
function foldersAbove(path: string): ReadonlyArray<string> {
  const parent = posix.dirname(path)
  return parent === "/" ? [] : [...foldersAbove(parent), parent]
}

export const byImportance = (a: UnsavedFolder, b: UnsavedFolder): number =>
  Number(b.database !== undefined) - Number(a.database !== undefined) || b.size_bytes - a.size_bytes

/** The folders in which the image has nothing. */
function ownFolders(written: ReadonlyArray<WrittenFile>): ReadonlySet<string> {
  const newEntries = new Map<string, number>()
  for (const { path, isNew } of written) {
    const { dir, base } = posix.parse(path)
    if (isNew && !base.startsWith(".")) newEntries.set(dir, (newEntries.get(dir) ?? 0) + 1)
  }
  const isOwn = ({ path, isNew, entries }: WrittenFile): boolean =>
    entries !== undefined && (isNew || entries <= (newEntries.get(path) ?? 0))
  return new Set(written.filter(isOwn).map(({ path }) => path))
}

export function unsavedFolders(written: ReadonlyArray<WrittenFile>): ReadonlyArray<UnsavedFolder> {
  const own = ownFolders(written)
  const files = written.filter(({ entries, size_bytes, path }) => entries === undefined && size_bytes && !isCache(path))
  const homes = new Set(files.filter(databaseOf).map(({ path }) => posix.dirname(path)))

  const folderOf = (file: WrittenFile): string | undefined => {
    const { path } = file
    const above = foldersAbove(path).filter((folder) => own.has(folder))
    const home = above.find((folder) => homes.has(folder))
    // A database counts even in /tmp, which is the default of some programs.
    if (home || databaseOf(file)) return home ?? posix.dirname(path)
    if (isLog(path) || isTemporary(path) || isEditedSetting(file)) return undefined
    // Choose the outermost folder that the image has no files in: uploads/2027/01/a.jpg needs a volume at uploads.
    return above.find((folder) => ![...homes].some((other) => isIn(folder, other))) ?? posix.dirname(path)
  }

  const found = new Map<string, UnsavedFolder>()
  for (const file of files.toSorted((a, b) => b.size_bytes - a.size_bytes)) {
    const folder = folderOf(file)
    if (folder === undefined) continue
    const sum = found.get(folder) ?? { folder, files: 0, size_bytes: 0, example: file.path, isShared: !own.has(folder) }
    const database = sum.database === undefined && databaseOf(file)
    found.set(folder, {
      ...sum,
      files: sum.files + 1,
      size_bytes: sum.size_bytes + file.size_bytes,
      ...(database && { database, example: file.path }),
    })
  }
  return [...found.values()].sort(byImportance)
}
