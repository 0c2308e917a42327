import { type Folder, folder } from "../../../core/files/entry.ts"
import { placeOf, unpack } from "../../../core/tar/tar.ts"
import { merge } from "./layer.ts"

/** The tree of a tar archive. Its entry "." gives the root its owner and mode. */
export function filesOfArchive(archive: Uint8Array): Folder {
  const entries = new Map(unpack(archive).map(([path, entry]) => [placeOf(path) ?? "/", entry]))
  const root = entries.get("/")
  entries.delete("/")
  return merge([entries], root?.type === "folder" ? root : folder())
}
