import { bytesOf } from "../../core/files/bytes.ts"
import { pack } from "../../core/tar/tar.ts"
import { entriesBelow, entryAt } from "./files.ts"
import { basename } from "./path.ts"

/** As `sim/docker/api/host-folders.ts` has it, for the page's own files. */
export function readHostFolder(path: string): string | undefined {
  const entry = entryAt(path)
  return entry && pack(entriesBelow(entry, bytesOf(basename(path)) || ".")).toString("base64")
}

/** Never asked for: nothing of them is left out. */
export const hostFilePieces = (): undefined => undefined
