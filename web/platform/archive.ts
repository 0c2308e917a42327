import dockerignore, { type Ignore } from "@balena/dockerignore"
import { CliError } from "../../cli/errors.ts"
import { bytesOf } from "../../sim/machine/files/bytes.ts"
import { file } from "../../sim/machine/files/entry.ts"
import { pack } from "../../sim/machine/files/tar.ts"
import { entriesBelow, entryAt } from "./files.ts"

/** As `cli/container/archive.ts` has it, for the page's own files. */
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
  return pack(content === undefined ? entries : [...entries, [name, file(bytesOf(content))]])
}

const unavailable = (): never => {
  throw new CliError("this command needs Drydock on your machine")
}

export const packPath = unavailable
export const unpackTo = unavailable
export const matcher = unavailable
export const isFolder = unavailable
export const changesIn = unavailable
export const pathsBelow = unavailable
export const packFiles = unavailable
