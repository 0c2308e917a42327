import { bytesOf, textOf } from "../../../../core/files/bytes.ts"
import { type Entry, type Folder, folder, partsOf, pathsTo } from "../../../../core/files/entry.ts"
import { withAttributes } from "../../../../core/files/large-file.ts"
import { each, type Work } from "../../../../core/work.ts"
import { sha256 } from "../../engine/images/image.ts"
import { FileSystem, walk } from "../../files/file-system.ts"
import { FileTree } from "../../files/file-tree.ts"
import type { Layer } from "../../files/layer.ts"
import { archivePieces, digestOf } from "../../files/layer-archive.ts"
import { join } from "../../files/paths.ts"
import { userOf } from "../../files/users.ts"

/** Something that is copied into an image. */
export interface Source {
  readonly name: string
  readonly entry: Entry
}

export interface CopyRequest {
  readonly sources: ReadonlyArray<Source>
  readonly destination: string
  /** The folder that a relative destination is relative to. */
  readonly directory: string
  /** The files of the image that receives the copy. */
  readonly target: Folder
  /** The value of `--chown`: "user:group", as names or numbers. */
  readonly owner?: string | undefined
  /** The value of `--chmod`, in octal. */
  readonly mode?: string | undefined
  /** Whether files keep their owners, as when they are copied from another image. */
  readonly keepsOwner: boolean
  /** `--parents`: the names of sources are paths, and folders keep theirs. */
  readonly parents: boolean
}

/** What a COPY adds to an image, and the digest of what is copied. */
export interface Copied {
  readonly layer: Layer
  /** The digest of the sources, such as "file:5b1c..." or "dir:...". */
  readonly digest: string
}

/** A file system over a folder, which follows its links. */
export const filesIn = (root: Folder): FileSystem => new FileSystem([{ path: "/", tree: new FileTree(root) }], () => 0)

/**
 * Finds sources by their paths in a folder; `*`, `?` and `[a-z]` stand for parts of a name. With `parents`, their names
 * are whole paths.
 */
export function findSources(root: Folder, path: string, parents = false): ReadonlyArray<Source> {
  const parts = partsOf(bytesOf(path)).filter((part) => part !== "..")
  if (parts.length === 0) return [{ name: "", entry: root }]
  if (!/[*?[]/.test(path)) {
    const entry = filesIn(root).find(`/${parts.join("/")}`)
    return entry ? [{ name: (parents ? parts.join("/") : parts.at(-1)) ?? "", entry }] : []
  }
  let found: ReadonlyArray<Source> = [{ name: "", entry: root }]
  for (const part of parts) {
    const pattern = patternOf(part)
    found = found.flatMap(({ name: above, entry }) =>
      entry.type === "folder"
        ? [...entry.entries]
            .filter(([name]) => pattern.test(name))
            .map(([name, one]) => ({ name: parents && above !== "" ? `${above}/${name}` : name, entry: one }))
        : [],
    )
  }
  return found.toSorted((a, b) => (a.name < b.name ? -1 : 1))
}

/** The folders on the way to a path that an image lacks. */
export function missingFolders(root: Folder, path: string, user?: string): Layer {
  const tree = new FileTree(root)
  const { uid = 0, gid = 0 } = (user && userOf(filesIn(root), user)) || {}
  const missing = pathsTo(bytesOf(path)).filter((one) => tree.get(one) === undefined)
  return new Map(missing.map((one) => [one, folder({ uid, gid })]))
}

function patternOf(part: string): RegExp {
  const text = part
    .replace(/[.+^${}()|\\]/g, "\\$&")
    .replaceAll("*", ".*")
    .replaceAll("?", ".")
  try {
    return new RegExp(`^${text}$`)
  } catch {
    return /$^/
  }
}

/**
 * Copies sources into an image as COPY does: the content of folders, and files under their own or a new name. A string
 * is Docker's error.
 */
export function* copyInto({ sources, target, ...request }: CopyRequest): Work<Copied | string> {
  const files = filesIn(target)
  const [destination, directory] = [bytesOf(request.destination), bytesOf(request.directory)]
  const asked = destination.startsWith("/") ? destination : `${directory}/${destination}`
  const path = `/${partsOf(resolved(files, asked)).join("/")}`
  const isFolder = /(^|\/)\.?$/.test(destination) || files.find(path)?.type === "folder"
  const owner = ownerOf(files, request.owner)
  if (typeof owner === "string") return owner
  const mode = request.mode === undefined ? undefined : Number.parseInt(request.mode, 8)
  const own = (entry: Entry): Entry =>
    withAttributes(entry, {
      ...(owner ?? (request.keepsOwner ? {} : { uid: 0, gid: 0 })),
      ...(mode !== undefined && entry.type !== "symlink" && { mode }),
    })
  const layer = new Map<string, Entry>()
  const put = (at: string, entry: Entry): void => {
    for (const above of pathsTo(at).slice(0, -1))
      if (!layer.has(above) && files.find(above) === undefined) layer.set(above, folder(owner ?? {}))
    if (entry.type === "folder" && files.find(at)?.type === "folder") return
    layer.set(at, entry.type === "folder" ? { ...own(entry), type: "folder", entries: new Map() } : own(entry))
  }
  for (const { name, entry } of sources) {
    if (entry.type === "folder") {
      const into = request.parents ? join(path, name) : path
      if (files.find(into)?.type === "file") return `cannot copy to non-directory: ${textOf(into)}`
      if (into !== "/") put(into, entry)
      yield* each(walk(entry, into === "/" ? "" : into), ([inner, one]) => put(inner, one))
    } else put(isFolder ? join(path, name) : path, entry)
    yield
  }
  return { layer, digest: yield* digestOfSources(sources) }
}

/** A path with its links resolved, as far as it exists. */
function resolved(files: FileSystem, path: string): string {
  let there = "/"
  const parts = partsOf(path)
  for (const [at, part] of parts.entries()) {
    const next = join(there, part)
    if (files.find(next) === undefined) return join(there, parts.slice(at).join("/"))
    there = files.realPath(next)
  }
  return there
}

function ownerOf(files: FileSystem, text: string | undefined): { uid: number; gid: number } | string | undefined {
  if (text === undefined) return undefined
  const account = userOf(files, text)
  if (account === undefined)
    return `unable to convert uid/gid chown string to host mapping: can't find uid for user ${text.split(":")[0]}: no such user: ${text.split(":")[0]}`
  return { uid: account.uid, gid: account.gid }
}

function* timeless({ name, entry }: Source): Generator<readonly [string, Entry]> {
  for (const [path, one] of entry.type === "folder" ? walk(entry) : [[`/${name}`, entry] as const])
    yield [path, withAttributes(one, { time: 0 })]
}

/** The digest of sources. It covers names, modes and content, but not times. */
function* digestOfSources(sources: ReadonlyArray<Source>): Work<string> {
  const digests: Array<string> = []
  for (const source of sources) {
    const digest = yield* digestOf(archivePieces(timeless(source)))
    digests.push(digest.replace("sha256", source.entry.type === "folder" ? "dir" : "file"))
  }
  const [only = "", ...more] = digests
  return more.length === 0 ? only : `multi:${sha256(digests.join(",")).slice(7)}`
}
