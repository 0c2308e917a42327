import { type FileListing, listingOf } from "../../core/model/data/file-times.ts"
import { filesFolder } from "../../core/model/data/project-files.ts"
import { unpack } from "../../core/tar/tar.ts"

/** Lists the archive of a files image, with the names that its entries will have in their volume. */
export function listFiles(tar: Uint8Array): FileListing {
  const entries = unpack(tar).map(([path, entry]) => ({
    name: path.replace(/\/$/, "").slice(filesFolder.length + 1),
    entry,
  }))

  // A folder's entry names are collected, so that it counts as changed when it gains or loses an entry.
  const folders = new Map<string, string>()
  for (const name of entries.map(({ name }) => name).sort()) {
    const parent = name.replace(/\/?[^/]*$/, "")
    folders.set(parent, `${folders.get(parent) ?? ""}${name}\0`)
  }

  return listingOf(
    entries.map(({ name, entry }) => {
      const facts = { name, type: entry.type, time_ms: entry.time }
      if (entry.type === "file") return { ...facts, content: entry.data }
      return { ...facts, content: entry.type === "symlink" ? entry.target : (folders.get(name) ?? "") }
    }),
  )
}
