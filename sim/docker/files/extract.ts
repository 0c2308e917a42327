import { type Entry, folder, pathsTo } from "../../../core/files/entry.ts"
import { appended } from "../../../core/files/large-file.ts"
import { placeOf, unpack } from "../../../core/tar/tar.ts"
import { SystemError } from "./error.ts"
import type { FileSystem } from "./file-system.ts"

/**
 * Unpacks a base64 archive into a folder, never outside it, and skips files that cannot be written. With `appends`, it
 * appends to existing files. Returns the first name that did not fit.
 */
export function extract(files: FileSystem, path: string, archive: string, appends = false): string | undefined {
  let lost: string | undefined
  attempt(() => {
    const target = files.below(path)
    for (const [name, entry] of unpack(Buffer.from(archive, "base64")))
      if (attempt(() => add(target, placeOf(name), entry, appends))?.code === "ENOSPC") lost ??= name
  })
  return lost
}

function add(files: FileSystem, path: string | undefined, entry: Entry, appends: boolean): void {
  if (path === undefined) return
  const before = files.find(path, false)
  const above = pathsTo(path).slice(0, -1)
  if (files.find(above.at(-1) ?? "/") === undefined)
    for (const one of above) if (files.find(one) === undefined) files.put(one, folder())
  if (entry.type === "folder" && before?.type === "folder") files.change(path, { mode: entry.mode })
  else if (!appends) files.put(path, entry)
  else if (entry.type === "file" && before?.type === "file") files.put(path, appended(before, entry))
}

function attempt(act: () => void): SystemError | undefined {
  try {
    act()
    return undefined
  } catch (error) {
    if (error instanceof SystemError) return error
    throw error
  }
}
