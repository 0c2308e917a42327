import { createReadStream, existsSync, lstatSync, readdirSync, readFileSync, readlinkSync } from "node:fs"
import { join } from "node:path"
import { Readable } from "node:stream"
import { pipeline } from "node:stream/promises"
import dockerignore, { type Ignore } from "@balena/dockerignore"
import tar from "tar-stream"
import { withSlashes } from "../../core/client-path.ts"
import { isWindows } from "../../core/platform/path.ts"
import { CliError } from "../errors.ts"
import { addedDockerfile } from "./added-dockerfile.ts"

/** A file of this machine, and its path in an archive. */
interface Packed {
  readonly path: string
  readonly name: string
}

/** The files that an image is built from, and the patterns of the .dockerignore that leaves out the others. */
export function contextFiles(
  context: string,
  dockerfile: { readonly name: string },
  isPrivate: (path: string) => boolean = () => false,
): { readonly files: ReadonlyArray<Packed>; readonly patterns: string | undefined } {
  const lists = [`${dockerfile.name}.dockerignore`, ".dockerignore"].map((name) => join(context, name))
  const list = lists.find(existsSync)
  const patterns = list === undefined ? "" : readFileSync(list, "utf8")
  const isLeftIn = patterns === "" ? () => true : matcher(patterns)
  // Below an excluded folder, only exceptions (`!pattern`) and the Dockerfile can be included.
  const isEntered = (name: string): boolean =>
    isLeftIn(name) || /^\s*!/m.test(patterns) || dockerfile.name.startsWith(`${name}/`)
  const files = [...filesBelow(context, "", (name) => isEntered(name) && !isPrivate(join(context, name)))].filter(
    ({ path, name }) => (isLeftIn(name) || name === dockerfile.name) && !isPrivate(path),
  )
  return { files, patterns: list === undefined ? undefined : patterns }
}

/** Packs a build context, without what its .dockerignore excludes. `dockerfile` may be outside the context. */
export async function packContext(
  context: string,
  dockerfile: { readonly name: string; readonly content?: string },
  isPrivate?: (path: string) => boolean,
): Promise<Readable> {
  const { files, patterns } = contextFiles(context, dockerfile, isPrivate)
  const { content } = dockerfile
  if (content === undefined) return packFiles(files, [])
  return packFiles(files, addedDockerfile(dockerfile.name, content, patterns))
}

/** Returns a test for whether a path is included, given the patterns of a .dockerignore. */
export function matcher(patterns: string): (name: string) => boolean {
  // The package's types declare a default export, which exists only for bundlers.
  const make = dockerignore as unknown as (options: object) => Ignore
  const ignored = make({ ignorecase: false }).add(patterns)
  return (name) => name === "" || !ignored.ignores(name)
}

function* filesBelow(
  path: string,
  name: string,
  isEntered: (folder: string) => boolean = () => true,
): Generator<Packed> {
  if (name !== "") yield { path, name }
  if (!lstatSync(path).isDirectory() || !isEntered(name)) return
  for (const entry of readdirSync(path).sort())
    yield* filesBelow(join(path, entry), name === "" ? entry : `${name}/${entry}`, isEntered)
}

/** Whether a path is a folder. Throws CliError if it does not exist. */
export function isFolder(path: string): boolean {
  if (!existsSync(path)) throw new CliError(`lstat ${path}: no such file or directory`)
  return lstatSync(path).isDirectory()
}

/** Packs a file, or a folder with its contents, as `name`. With "" as the name, only a folder's contents are packed. */
export const packPath = (path: string, name: string, keepOwners = false): Readable =>
  packFiles([...filesBelow(path, name)], [], keepOwners)

export function packFiles(
  files: ReadonlyArray<Packed>,
  texts: ReadonlyArray<readonly [name: string, text: string]>,
  keepOwners = false,
): Readable {
  const archive = tar.pack()
  const write = async (): Promise<void> => {
    for (const file of files) await add(archive, file, keepOwners)
    for (const [name, text] of texts) archive.entry({ name }, text)
    archive.finalize()
  }
  write().catch((error: Error) => archive.destroy(error))
  return Readable.from(archive)
}

async function add(archive: tar.Pack, { path, name }: Packed, keepOwners: boolean): Promise<void> {
  const stat = lstatSync(path)
  const owner = keepOwners ? { uid: stat.uid, gid: stat.gid } : { uid: 0, gid: 0 }
  // Windows has no permission to execute. Docker grants it for everything, and lets only the owner write.
  const mode = isWindows ? (stat.mode & 0o755) | 0o111 : stat.mode & 0o7777
  const header = { name, mode, mtime: stat.mtime, ...owner }
  if (stat.isDirectory()) archive.entry({ ...header, type: "directory" })
  else if (stat.isSymbolicLink())
    archive.entry({ ...header, type: "symlink", linkname: withSlashes(readlinkSync(path)) })
  else if (stat.isFile()) {
    const { size } = stat
    if (size === 0) archive.entry({ ...header, size }, "")
    // Of a file that grows meanwhile, only the original length is read.
    else await pipeline(createReadStream(path, { end: size - 1 }), archive.entry({ ...header, size }))
  }
}
