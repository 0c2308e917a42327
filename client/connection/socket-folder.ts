import { mkdtempSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { reportUnless, unreadable } from "../../core/unexpected.ts"

/** Creates a folder for Unix sockets that only this user can open. Undefined where there can be none. */
export function createSocketFolder(): string | undefined {
  if (process.platform === "win32") return undefined
  // A socket's path has at most 103 bytes on macOS, and ssh interprets characters such as % and :.
  const parent = /^\/[\w./-]{0,55}$/.test(tmpdir()) ? tmpdir() : "/tmp"
  try {
    return mkdtempSync(join(parent, "drydock-"))
  } catch (error) {
    return reportUnless("cannot create a temporary folder", error, ...unreadable, "EROFS")
  }
}
