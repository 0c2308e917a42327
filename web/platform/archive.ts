import dockerignore, { type Ignore } from "@balena/dockerignore"
import { CliError } from "../../client/errors.ts"
import { addedDockerfile } from "../../client/files/added-dockerfile.ts"
import { bytesOf, textOf } from "../../core/files/bytes.ts"
import { type Entry, file, partsOf } from "../../core/files/entry.ts"
import { type ArchiveEntry, pack, unpack } from "../../core/tar/tar.ts"
import { extract } from "../../sim/docker/files/extract.ts"
import { disk, entriesBelow, entryAt } from "./files.ts"
import { basename, dirname, resolve } from "./path.ts"

/** As `client/files/archive.ts` has it, for the page's own files. */
export async function packContext(
  context: string,
  { name, content }: { readonly name: string; readonly content?: string },
): Promise<Buffer> {
  const folder = entryAt(context)
  if (folder?.type !== "folder") throw new CliError(`unable to prepare context: path "${context}" not found`)
  const list = folder.entries.get(".dockerignore")
  // Its types name a default export, which it has only for bundlers.
  const make = dockerignore as unknown as (options: object) => Ignore
  const ignored = make({ ignorecase: false }).add(list?.type === "file" ? list.data : "")
  const entries = [...entriesBelow(folder)].filter(([path]) => path === name || !ignored.ignores(path))
  if (content === undefined) return pack(entries)
  const added = addedDockerfile(name, content, list?.type === "file" ? textOf(list.data) : undefined)
  return pack([...entries, ...added.map(([path, text]): ArchiveEntry => [path, file(bytesOf(text))])])
}

function existing(path: string): Entry {
  const entry = entryAt(path)
  if (entry === undefined) throw new CliError(`lstat ${path}: no such file or directory`)
  return entry
}

export const isFolder = (path: string): boolean => existing(path).type === "folder"

export const packPath = (path: string, name: string): Buffer => pack(entriesBelow(existing(path), bytesOf(name)))

/** As `client/files/unpack.ts` has it. */
export async function unpackTo(
  chunks: AsyncIterable<Buffer>,
  path: string,
  { name, isContent }: { readonly name: string; readonly isContent: boolean },
): Promise<ReadonlyArray<string>> {
  const parts: Buffer[] = []
  for await (const chunk of chunks) parts.push(chunk)
  const target = resolve(path, entryAt(path)?.type === "folder" && !isContent ? name : "")
  if (entryAt(dirname(target))?.type !== "folder")
    throw new CliError(`invalid output path: directory ${JSON.stringify(dirname(target))} does not exist`)
  const entries = unpack(Buffer.concat(parts))
  const root = partsOf(entries[0]?.[0] ?? "").length
  const renamed = entries.map(
    ([inner, entry]): ArchiveEntry => [[bytesOf(basename(target)), ...partsOf(inner).slice(root)].join("/"), entry],
  )
  extract(disk, bytesOf(dirname(target)), pack(renamed).toString("base64"))
  return []
}

const unavailable = (): never => {
  throw new CliError("this command needs Drydock on your machine")
}

export const matcher = unavailable
export const changesIn = unavailable
export const pathsBelow = unavailable
export const packFiles = unavailable
