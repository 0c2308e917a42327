import {
  closeSync,
  constants,
  existsSync,
  fstatSync,
  lstatSync,
  openSync,
  readdirSync,
  readlinkSync,
  readSync,
  realpathSync,
} from "node:fs"
import { basename, join } from "node:path"
import { bytesOf } from "../../../core/files/bytes.ts"
import { file, folder, symlink } from "../../../core/files/entry.ts"
import { piece_bytes } from "../../../core/files/pieces.ts"
import { type ArchiveEntry, pack } from "../../../core/tar/tar.ts"
import { defaultLimits } from "../files/file-tree.ts"

/** The limits of what is copied from one folder. The rest is left out. */
const bytes_max = 8 * 2 ** 20
const entries_max = 2_000

/**
 * Packs a local file or folder into a base64 archive, for a bind mount. Returns undefined if it is missing or
 * unreadable, and "" for a socket. Unreadable and special files inside it are skipped. `leftOut` is called for files
 * over the limit; if that is the mounted file itself, it is packed empty.
 */
export function readHostFolder(path: string, leftOut: (path: string) => void = () => {}): string | undefined {
  const entries: Array<ArchiveEntry> = []
  let bytes = 0
  const add = (from: string, name: string): void => {
    const stats = lstatSync(from)
    const given = { mode: stats.mode & 0o777, time: Math.floor(stats.mtimeMs) }
    if (entries.length >= entries_max) leftOut(from)
    else if (stats.isSymbolicLink()) entries.push([name, symlink(bytesOf(readlinkSync(from)), given)])
    else if (stats.isDirectory()) {
      // A project's node_modules is left out, because it would use up all room: see mounted-packages.ts.
      const children =
        name.endsWith("/node_modules") && existsSync(join(from, "../package.json")) ? [] : readdirSync(from).sort()
      entries.push([name, folder(given)])
      for (const child of children)
        try {
          add(join(from, child), `${name}/${bytesOf(child)}`)
        } catch {}
    } else if (stats.isFile()) {
      const data = readUpTo(from, bytes_max - bytes)
      if (data === undefined) leftOut(from)
      bytes += data?.length ?? 0
      if (data || entries.length === 0) entries.push([name, file(data?.toString("latin1") ?? "", given)])
    }
  }
  try {
    add(realpathSync(path), bytesOf(basename(path)) || ".")
    return entries.length > 0 ? pack(entries).toString("base64") : ""
  } catch {
    return undefined
  }
}

/**
 * The archives that fill the empty file which `readHostFolder` returned for a large one. Undefined if it is not a file,
 * or still too large.
 */
export function hostFilePieces(path: string): Iterable<string> | undefined {
  const { mode, mtimeMs, size } = lstatSync(realpathSync(path))
  if ((mode & constants.S_IFMT) !== constants.S_IFREG || size > defaultLimits.bytes) return undefined
  const given = { mode: mode & 0o777, time: Math.floor(mtimeMs) }
  return (function* () {
    const chunk = Buffer.allocUnsafe(piece_bytes)
    for (let at = 0; at < size; at += piece_bytes) {
      // The file is opened for each chunk, because the consumer may stop after any of them.
      const descriptor = openSync(path, constants.O_RDONLY | constants.O_NONBLOCK)
      let data: string
      try {
        data = chunk.toString("latin1", 0, readSync(descriptor, chunk, 0, piece_bytes, at))
      } finally {
        closeSync(descriptor)
      }
      yield pack([[bytesOf(basename(path)), file(data, given)]]).toString("base64")
    }
  })()
}

/** Reads a file without blocking, unless it is too long. Its reported size is not trusted: it may grow or be generated. */
function readUpTo(path: string, length_max: number): Buffer | undefined {
  const descriptor = openSync(path, constants.O_RDONLY | constants.O_NONBLOCK | constants.O_NOFOLLOW)
  try {
    const stats = fstatSync(descriptor)
    if (!stats.isFile() || stats.size > length_max) return undefined
    const chunks: Array<Buffer> = []
    let length = 0
    for (;;) {
      const chunk = Buffer.allocUnsafe(Math.min(64 * 1024, length_max - length + 1))
      const count = readSync(descriptor, chunk)
      if (count === 0) return Buffer.concat(chunks)
      length += count
      if (length > length_max) return undefined
      chunks.push(chunk.subarray(0, count))
    }
  } finally {
    closeSync(descriptor)
  }
}
