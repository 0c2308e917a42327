import { bytesOf, textOf } from "../../core/files/bytes.ts"
import { type Entry, pathsTo } from "../../core/files/entry.ts"
import { FileSystem } from "../../sim/docker/files/file-system.ts"
import { FileTree } from "../../sim/docker/files/file-tree.ts"
import { dirname, home, resolve } from "./path.ts"

/** The page's files, in memory. Its shell works on them, and commands do through the functions of `core/platform/files.ts` below. */
export const disk = new FileSystem([{ path: "/", tree: new FileTree() }], Date.now)
disk.makeFolder(home)

/** Texts by their paths below the home folder. */
export type Files = Readonly<Record<string, string>>

/** Longer files are not for the editor. */
const edited_bytes_max = 200_000

const pathOf = (path: string | URL): string => bytesOf(resolve(String(path).replace(/^file:\/\//, "")))

export const entryAt = (path: string): Entry | undefined => disk.find(pathOf(path))

/** An entry, called `name` unless that is empty, and all below it. */
export function* entriesBelow(entry: Entry, name = ""): Generator<readonly [path: string, entry: Entry]> {
  if (name !== "") yield [name, entry]
  if (entry.type !== "folder") return
  for (const [child, below] of entry.entries) yield* entriesBelow(below, name === "" ? child : `${name}/${child}`)
}

export function ownFiles(): Files {
  const folder = disk.find(home)
  return Object.fromEntries(
    (folder ? [...entriesBelow(folder)] : []).flatMap(([name, entry]) =>
      entry.type === "file" && entry.data.length <= edited_bytes_max && !entry.data.includes("\0")
        ? [[textOf(name), textOf(entry.data)]]
        : [],
    ),
  )
}

export function writeOwnFile(name: string, text: string): void {
  const path = resolve(home, name)
  mkdirSync(dirname(path))
  disk.write(bytesOf(path), bytesOf(text))
}

function existing(path: string, call: string): Entry {
  const entry = entryAt(path)
  if (entry) return entry
  throw Object.assign(new Error(`ENOENT: no such file or directory, ${call} '${path}'`), { code: "ENOENT" })
}

function contentOf(entry: Entry | undefined): Buffer {
  if (entry?.type === "folder")
    throw Object.assign(new Error("EISDIR: illegal operation on a directory, read"), { code: "EISDIR" })
  return Buffer.from(entry?.type === "file" ? entry.data : "", "latin1")
}

const statsOf = (entry: Entry | undefined) => ({
  size: entry?.type === "file" ? entry.data.length : 0,
  isFile: () => entry?.type === "file",
  isDirectory: () => entry?.type === "folder",
  isFIFO: () => false,
})

const open = new Map<number, { readonly entry: Entry; at: number }>()
let descriptors = 2

export const constants = { O_RDONLY: 0, O_NONBLOCK: 0 }
export const existsSync = (path: string): boolean => entryAt(path) !== undefined
export const realpathSync = (path: string): string => textOf(pathOf(path))
export const statSync = (path: string) => statsOf(existing(path, "stat"))
export const fstatSync = (descriptor: number) => statsOf(open.get(descriptor)?.entry)
/** A page has only one user. */
export const chmodSync = (): void => {}
export const closeSync = (descriptor: number): void => void open.delete(descriptor)

export function readdirSync(path: string): Array<string> {
  const entry = existing(path, "scandir")
  if (entry.type === "folder") return [...entry.entries.keys()].map(textOf)
  throw Object.assign(new Error(`ENOTDIR: not a directory, scandir '${path}'`), { code: "ENOTDIR" })
}

export function readFileSync(path: string, encoding?: "utf8"): Uint8Array | string {
  const content = contentOf(existing(path, "open"))
  return encoding ? content.toString(encoding) : content
}

export function writeFileSync(path: string, data: string | Uint8Array, options?: { readonly flag?: string }): void {
  if (options?.flag === "wx" && existsSync(path)) throw Object.assign(new Error("EEXIST"), { code: "EEXIST" })
  disk.write(pathOf(path), Buffer.from(data).toString("latin1"))
}

/** Always with the folders above it. */
export function mkdirSync(path: string): void {
  for (const folder of pathsTo(pathOf(path))) if (!disk.find(folder)) disk.makeFolder(folder)
}

export function openSync(path: string): number {
  open.set(++descriptors, { entry: existing(path, "open"), at: 0 })
  return descriptors
}

export function readSync(descriptor: number, buffer: Uint8Array, offset = 0, length = buffer.length): number {
  const file = open.get(descriptor)
  if (file === undefined) return 0
  const part = contentOf(file.entry).subarray(file.at, file.at + length)
  buffer.set(part, offset)
  file.at += part.length
  return part.length
}
