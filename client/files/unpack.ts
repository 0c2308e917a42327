import {
  chmodSync,
  createWriteStream,
  linkSync,
  lstatSync,
  mkdirSync,
  readlinkSync,
  realpathSync,
  rmSync,
  type Stats,
  statSync,
  symlinkSync,
  utimesSync,
} from "node:fs"
import { basename, dirname, join, posix, resolve, sep } from "node:path"
import { Readable } from "node:stream"
import { pipeline } from "node:stream/promises"
import tar from "tar-stream"
import { isWindows } from "../../core/platform/path.ts"
import { CliError } from "../errors.ts"

export interface UnpackOptions {
  /** The name of the file or folder when it is put into a folder. */
  readonly name: string
  /** Whether to unpack only the folder's contents, without the folder itself. */
  readonly isContent: boolean
}

/**
 * Unpacks an archive of one file or folder to a path, or into it if the path is a folder. The archive is not trusted:
 * nothing but that file or folder is written, whatever names and links it has. What docker would put elsewhere is
 * refused. Returns the skipped entries: devices and pipes.
 */
export async function unpackTo(
  chunks: AsyncIterable<Buffer>,
  path: string,
  options: UnpackOptions,
): Promise<ReadonlyArray<string>> {
  const target = targetOf(path, options)
  const extract = tar.extract()
  const archive = Readable.from(chunks)
  archive.on("error", (error) => extract.destroy(error))
  archive.pipe(extract)
  const leftOut: Array<string> = []
  /** The folders whose mode and time are set at the end, because files are put into them until then. */
  const folders: Array<readonly [path: string, header: tar.Headers]> = []
  let root: string | undefined
  /** An entry's path below the root of the archive. The first entry names that root. */
  const innerOf = (name: string): ReadonlyArray<string> => {
    const parts = partsOf(name)
    root ??= parts[0] ?? ""
    if (parts[0] === ".." || (root !== "" && parts[0] !== root))
      throw new CliError(`${JSON.stringify(name)} is outside of ${JSON.stringify(target.path)}`)
    return root === "" ? parts : parts.slice(1)
  }
  for await (const entry of extract) {
    const { header } = entry
    const { name, type } = header
    const linkname = header.linkname ?? ""
    const inner = innerOf(name)
    const isFolder = type === "directory"
    if (inner.length === 0 && !isFolder && target.isFolderWanted) throw new CliError("no such directory")
    if (inner.length === 0 && isFolder && target.isFile) throw new CliError("cannot copy directory")
    const to = placeIn(target.path, inner, name)
    const before = statOf(to)
    if (before?.isDirectory() && !isFolder)
      throw new CliError(`cannot overwrite directory ${JSON.stringify(to)} with non-directory`)
    if (before && !before.isDirectory() && isFolder)
      throw new CliError(`cannot overwrite non-directory ${JSON.stringify(to)} with directory`)
    if (isFolder) {
      if (!before) mkdirSync(to)
      if (!before || inner.length > 0) folders.push([to, header])
    } else if (type === "file" || type === "contiguous-file") {
      rmSync(to, { force: true })
      await pipeline(entry, createWriteStream(to, { mode: 0o600, flags: "wx" }))
      finish(to, header)
      continue
    } else if (type === "symlink") {
      // An absolute link may lead anywhere, as in docker: nothing is ever written through it.
      if (!isBelow(target.folder, join(dirname(to), linkname)))
        throw new CliError(`invalid symlink ${JSON.stringify(to)} -> ${JSON.stringify(linkname)}`)
      rmSync(to, { force: true })
      symlinkSync(linkname, to)
    } else if (type === "link") {
      const linked = placeIn(target.path, innerOf(linkname), linkname)
      if (linked !== to) {
        rmSync(to, { force: true })
        linkSync(linked, to)
      }
    } else leftOut.push(name)
    entry.resume()
  }
  for (const [to, header] of folders.reverse()) if (statOf(to)?.isDirectory()) finish(to, header)
  return leftOut
}

interface Target {
  /** The destination of the archive's file or folder. */
  readonly path: string
  /** The folder that links may lead to: the one that was named, or the one in which a new file or folder is made. */
  readonly folder: string
  readonly isFile: boolean
  /** Whether the path ends in a slash and does not exist. */
  readonly isFolderWanted: boolean
}

/** Where `docker cp` puts a file or folder. Links in the path itself are the user's, and followed. */
function targetOf(path: string, { name, isContent }: UnpackOptions): Target {
  const end = followed(resolve(path))
  if (!statOf(dirname(end)))
    throw new CliError(`invalid output path: directory ${JSON.stringify(dirname(end))} does not exist`)
  const named = join(realpathSync(dirname(end)), basename(end))
  const stat = statSync(named, { throwIfNoEntry: false })
  const isInto = stat?.isDirectory() === true
  return {
    path: isInto && !isContent ? join(named, basename(name)) : named,
    folder: isInto ? named : dirname(named),
    isFile: stat !== undefined && !isInto,
    isFolderWanted: stat === undefined && path.endsWith("/"),
  }
}

/** How many symbolic links one path may lead through, as in Linux. */
const links_max = 40

/** Resolves the links in a path, even if its target does not exist. */
function followed(path: string): string {
  let at = path
  for (let links = 0; statOf(at)?.isSymbolicLink(); links++) {
    if (links === links_max) throw new CliError(`${path}: too many levels of symbolic links`)
    at = resolve(dirname(at), readlinkSync(at))
  }
  return at
}

const statOf = (path: string): Stats | undefined => lstatSync(path, { throwIfNoEntry: false })

const partsOf = (name: string): ReadonlyArray<string> =>
  posix
    .normalize(name)
    .split("/")
    .filter((part) => part !== "" && part !== ".")

const isBelow = (folder: string, path: string): boolean =>
  path === folder || path.startsWith(folder.endsWith(sep) ? folder : folder + sep)

/**
 * Creates the folders of an entry, and returns its path. A link on the way, whether from the archive or older, is
 * followed only if it stays below the root.
 */
function placeIn(root: string, inner: ReadonlyArray<string>, name: string): string {
  const outside = () => new CliError(`${JSON.stringify(name)} is outside of ${JSON.stringify(root)}`)
  let at = root
  for (const part of inner) {
    // Windows would read these as a separator, a drive or a stream of another file.
    if (isWindows && /[\\:]/.test(part)) throw new CliError(`${JSON.stringify(name)} cannot be a file name on Windows`)
    const stat = statOf(at)
    if (stat === undefined) mkdirSync(at)
    else if (stat.isSymbolicLink()) {
      if (at === root || !statSync(at, { throwIfNoEntry: false })?.isDirectory()) throw outside()
      at = realpathSync(at)
      if (!isBelow(realpathSync(root), at)) throw outside()
    } else if (!stat.isDirectory()) throw new CliError(`open ${join(root, ...inner)}: not a directory`)
    at = join(at, part)
  }
  return at
}

function finish(path: string, { mode, mtime }: tar.Headers): void {
  if (mode !== undefined) chmodSync(path, mode & 0o7777)
  if (mtime) utimesSync(path, mtime, mtime)
}
