// Collects the files of a path that is shipped, or that seeds a volume.

import { belowInContainer, containerPath } from "../../core/container-path.ts"
import { bytesOf, textOf } from "../../core/files/bytes.ts"
import { type Entry, file, folder } from "../../core/files/entry.ts"
import type { ContainerPath } from "../../core/go/path.ts"
import { humanSize } from "../../core/go/units.ts"
import { filesFolder } from "../../core/model/data/project-files.ts"
import { statSync } from "../../core/platform/files.ts"
import { basename, dirname, resolve } from "../../core/platform/path.ts"
import { type ArchiveEntry, pack } from "../../core/tar/tar.ts"
import { kindOf, notCheckedOut, trackedIn, walk } from "./checkout.ts"
import { ignoredIn } from "./ignored.ts"
import type { Bind, DeployableProject } from "./load.ts"
import { innerMounts } from "./mounts.ts"
import { PathError, pathFlag, some, undecided } from "./path-error.ts"
import { below, type Extent, type ProjectPath } from "./paths.ts"
import { convertedMode, type Umasks } from "./umask.ts"

/** The limits of a shipped path. Each task gets its own copy, so anything larger belongs in an image. */
const pathLimits = { bytes: 50_000_000, entries: 20_000 }

/** The name of a single file within its volume. */
export const singleFile = "file"

export interface Contents {
  readonly tar: Uint8Array
  readonly files: number
  readonly bytes: number
  readonly leftOut: ReadonlyArray<string>
  readonly extent?: Extent
  /** The names that belong to root in the container, and are not world-readable. */
  readonly restricted: ReadonlyArray<string>
}

/** Whether a path has something to upload. An empty folder is left to the engine, unless it needs an owner. */
export const needsUpload = (loaded: DeployableProject, path: ProjectPath): boolean =>
  path.treatment !== "empty" || path.kind === "file" || writerOf(loaded, path) !== undefined

/** The numeric `user` of a service that writes to a path. A new volume would belong to root, or to the image's user. */
function writerOf({ project }: DeployableProject, { binds }: ProjectPath): Pick<Entry, "uid" | "gid"> | undefined {
  for (const { service, mount } of binds) {
    const [, uid, gid = 0] = /^([1-9]\d*)(?:$|:(\d+$)?)/.exec(project.services.get(service)?.user ?? "") ?? []
    if (uid && !mount.read_only) return { uid: Number(uid), gid: Number(gid) }
  }
  return undefined
}

/**
 * Packs a path as a tar archive, without .git, inner data folders, and what other mounts cover. A shipped path also
 * loses the files that git ignores, unless `withIgnored` is set. Throws PathError if the path cannot be deployed, for
 * example because it is missing or too large.
 */
export function contentsOf(
  loaded: DeployableProject,
  path: ProjectPath,
  all: ReadonlyArray<ProjectPath>,
  umasks: Umasks,
): Contents {
  if (path.treatment === "empty")
    return path.kind === "file" ? emptyFile(path) : packed(path, new Map([["", folder(writerOf(loaded, path))]]), [])
  if (path.kind === "missing") throw missingError(path)

  const isShipped = path.treatment === "ship"
  const tracked = new Set(isShipped ? trackedIn(path.source) : [])
  const ignored = new Set<string>()
  const dataFolders = new Set(
    all.flatMap(({ treatment, source }) => (treatment !== "ship" && below(path.source, source)) || []),
  )
  const points = path.binds.map((bind) => mountPointsIn(loaded, bind))
  const leftOut: Array<string> = []
  const isMountPoint = (name: string): boolean => points.every((inner) => inner.has(name))
  const isNeverShipped = (name: string): boolean =>
    isMountPoint(name) || basename(name) === ".git" || dataFolders.has(name)
  const skips = (name: string): boolean => {
    const isSkipped = isNeverShipped(name) || (ignored.has(name) && !path.withIgnored)
    if (isSkipped && !isMountPoint(name)) leftOut.push(name)
    return isSkipped
  }

  const ownerOf = shippedOwners(loaded, path)
  const entries = new Map<string, Entry>()
  let bytes = 0
  for (const { name, size, read } of walk(path.source, skips)) {
    bytes += size
    checkLimits(path, bytes, entries.size)
    const entry = read()
    if (entry === undefined) {
      leftOut.push(name)
      continue
    }

    if (isShipped && entry.type === "folder" && hasOwnIgnoreRules(path, name))
      for (const inner of ignoredBelow(loaded, path, name, isNeverShipped)) ignored.add(inner)
    if (basename(name).startsWith(".wh."))
      throw new PathError(
        `has ${name}, which cannot be copied: engines take .wh. for the mark of a deleted file`,
        "rename it",
      )
    const mode = entry.type === "symlink" ? entry.mode : convertedMode(umasks, resolve(path.source, name), entry.mode)
    if (isShipped) checkEntry(loaded, path, name, entry, tracked.has(name))
    entries.set(name, isShipped ? { ...entry, mode, ...ownerOf(entry) } : entry)
  }

  // Add the inner mount points to the archive, because the engine cannot create them in a read-only volume.
  for (const [name, entry] of points.flatMap((inner) => [...inner])) addWithFolders(entries, name, entry)
  for (const bind of path.binds)
    for (const { path: inner } of innerMounts(loaded.project.services.get(bind.service) ?? {}, bind, all))
      addWithFolders(entries, below(path.source, inner.source) ?? "", inner.kind === "file" ? file("") : folder())

  const shippedIgnored = [...ignored].filter((name) => entries.has(name) && !isMountPoint(name) && path.withIgnored)
  return { ...packed(path, entries, leftOut), ...(isShipped && { extent: extentOf(path, shippedIgnored) }) }
}

function missingError({ name, by, earlier }: ProjectPath): PathError {
  if (by !== "flag" && earlier?.treatment === "ship")
    return undecided(name, "is missing here, and the last release shipped its files. Restore them, or replace them", [
      "empty",
    ])
  return new PathError("does not exist", `create it, or pass ${pathFlag(name, "empty")}`)
}

/** Whether a folder has ignore rules of its own: the path itself, or a submodule or another repository in it. */
const hasOwnIgnoreRules = ({ source }: ProjectPath, folderName: string): boolean =>
  folderName === "" || kindOf(resolve(source, folderName, ".git")) !== "missing"

/**
 * Returns a function that gives the owner of a shipped entry. Files of the checkout's owner become root's, because that
 * ID differs between checkouts and would restart the service. Any other owner was set for a container, and is kept if
 * the path is writable or the entry is not world-readable.
 */
function shippedOwners(
  { directory }: DeployableProject,
  { binds }: ProjectPath,
): (entry: Entry) => Pick<Entry, "uid" | "gid"> {
  const checkoutOwner = statSync(directory).uid
  const isWritable = binds.some(({ mount }) => !mount.read_only)
  return ({ uid, gid, mode }) => {
    const needsOwner = isWritable || !(mode & 0o004)
    return uid !== checkoutOwner && needsOwner ? { uid, gid } : { uid: 0, gid: 0 }
  }
}

/** Files that programs leave behind. A checkout without them is complete. */
export const litter = /(^|\/)(__pycache__|\.DS_Store|\.\w+_cache)(\/|$)|\.(log|pyc|swp)$/

/**
 * How many ignored or absent names of a shipped path are recorded in a label. A sample is enough to notice a fresh
 * clone.
 */
const remembered_names_max = 50

function extentOf({ kind, source }: ProjectPath, ignored: ReadonlyArray<string>): Extent {
  const absent = kind === "folder" ? notCheckedOut(source) : []
  const outermostFirst = ignored.toSorted().sort((a, b) => a.split("/").length - b.split("/").length)
  return {
    ignored: outermostFirst.filter((name) => !litter.test(name)).slice(0, remembered_names_max),
    absent: kind === "empty" ? ["."] : absent.slice(0, remembered_names_max),
  }
}

/**
 * The ignored names in a folder of a path. If they only match a .gitignore, and git could not confirm them, this throws
 * a question for the user, unless the user has already chosen.
 */
function ignoredBelow(
  { directory }: DeployableProject,
  path: ProjectPath,
  inner: string,
  skips: (name: string) => boolean,
): ReadonlyArray<string> {
  const prefix = inner === "" ? "" : `${inner}/`
  const found = ignoredIn(resolve(path.source, inner), directory, (name) => skips(prefix + name))
  const names = found.names.map((name) => prefix + name)
  const doubtful = names.filter((name) => !litter.test(name))
  if (found.isCertain || doubtful.length === 0 || path.by === "flag" || path.earlier?.by === "user") return names
  const reason = "git is not installed, or does not track this folder"
  throw undecided(path.name, `has ${some(doubtful)}, which a .gitignore excludes, but ${reason}`, ["ship", "all"])
}

/**
 * The contents for an empty file, which a volume cannot provide by itself. It has the local owner and mode, so that the
 * same users can write to it.
 */
function emptyFile(path: ProjectPath): Contents {
  const { mode, uid, gid } = statSync(path.source)
  return packed(path, new Map([["", file("", { mode: mode & 0o777, uid, gid })]]), [])
}

export function checkLimits({ name }: Pick<ProjectPath, "name">, bytes: number, entries: number): void {
  if (bytes <= pathLimits.bytes && entries <= pathLimits.entries) return
  const limit = bytes > pathLimits.bytes ? humanSize(pathLimits.bytes) : `${pathLimits.entries} files`
  throw new PathError(
    `has more than ${limit}`,
    `copy it into an image with a Dockerfile. If it is data, pass ${pathFlag(name, "empty")}, and restore a dump there`,
  )
}

/** Files that only the data folders of Postgres, MySQL, MariaDB, MongoDB and Redis have. */
const databaseFile = /^(PG_VERSION|ibdata1|aria_log_control|WiredTiger|dump\.rdb|appendonly\.aof.*)$/

function checkEntry(
  loaded: DeployableProject,
  path: ProjectPath,
  name: string,
  entry: Entry,
  isTracked: boolean,
): void {
  const place = resolve(path.source, name)
  const isAsked = path.by !== "rule"
  const anyway = `To upload it, pass ${pathFlag(path.name, "ship")}`
  if (
    entry.type === "symlink" &&
    !isAsked &&
    below(loaded.directory, resolve(dirname(place), textOf(entry.target))) === undefined
  )
    throw new PathError(`has the link ${name}, which leaves the project`, `its target is not copied. ${anyway}`)
  if (entry.type !== "file" || !(databaseFile.test(basename(place)) || entry.data.startsWith("SQLite format 3\0")))
    return
  // An earlier answer about a folder does not cover a database that has appeared in it since.
  const isDeliberate = isTracked || name === ""
  if (isDeliberate && isAsked) return
  const asData = `if it is data, pass ${pathFlag(path.name, "empty")} or ${pathFlag(path.name, "seed")}`
  throw new PathError(
    name === "" ? "is a database" : `has the database file ${name}`,
    `${asData}. ${isDeliberate ? anyway : "Otherwise move it away, or make git ignore it"}`,
  )
}

/** What the same service mounts within a bind mount. */
function mountPointsIn({ project }: DeployableProject, { service, mount }: Bind): ReadonlyMap<string, Entry> {
  const { volumes = [], tmpfs = [], configs = [], secrets = [] } = project.services.get(service) ?? {}
  const points = new Map<string, Entry>()
  const add = (target: ContainerPath, isFile: boolean): void => {
    const name = belowInContainer(mount.target ?? "", target)
    if (name) points.set(name, isFile ? file("") : folder())
  }
  for (const { type, source = "", target = "/" } of volumes)
    add(target, type === "bind" && ["file", "special"].includes(kindOf(source)))
  for (const mount of tmpfs) add(mount.replace(/:.*/, ""), false)
  for (const { source = "", target = source } of configs) add(containerPath("/", target), true)
  for (const { source = "", target = source } of secrets) add(containerPath("/run/secrets", target), true)
  return points
}

/**
 * Adds an entry with the folders above it. Returns whether the name is a folder afterwards. Nothing is added below a
 * link or a file.
 */
function addWithFolders(entries: Map<string, Entry>, name: string, entry: Entry): boolean {
  if (!entries.has(name) && addWithFolders(entries, name.replace(/\/?[^/]*$/, ""), folder())) entries.set(name, entry)
  return entries.get(name)?.type === "folder"
}

function packed(path: ProjectPath, entries: ReadonlyMap<string, Entry>, leftOut: ReadonlyArray<string>): Contents {
  const sorted = [...entries].sort(([a], [b]) => (a < b ? -1 : 1))
  const root = path.kind === "file" ? `${filesFolder}/${singleFile}` : filesFolder
  const archive = sorted.map(([name, entry]): ArchiveEntry => [name ? `${root}/${bytesOf(name)}` : root, entry])
  const sizes = sorted.flatMap(([, entry]) => (entry.type === "file" ? entry.data.length : []))
  return {
    tar: pack(path.kind === "file" ? [[filesFolder, folder()], ...archive] : archive),
    files: sizes.length,
    bytes: sizes.reduce((sum, size) => sum + size, 0),
    leftOut,
    restricted: sorted.flatMap(([name, { uid, mode }]) => (uid === 0 && !(mode & 0o004) ? name || path.name : [])),
  }
}
