// Looks into a host folder in another process: on a hung NFS mount, a call would block one of Node's threads for good.

import { execFile } from "node:child_process"
import { setTimeout as pause } from "node:timers/promises"
import { type FolderState, placeholderNames } from "../../../core/model/folders.ts"

const look_ms_max = 3_000

/** By path. A folder that hangs gets no second process. */
const searches = new Map<string, Promise<FolderState>>()

/** `path` must be absolute. */
export function readFolderState(path: string): Promise<FolderState> {
  const search = searches.get(path) ?? findFirstFile(path).finally(() => searches.delete(path))
  searches.set(path, search)
  return Promise.race([search, pause(look_ms_max, "unknown" as const, { ref: false })])
}

function findFirstFile(path: string): Promise<FolderState> {
  const skipped = placeholderNames.flatMap((name) => ["-name", name, "-prune", "-o"])
  const args = ["-H", path, ...skipped, "(", "-type", "f", "-o", "-type", "l", ")", "-print", "-quit"]
  const options = { env: { ...process.env, LC_ALL: "C" }, timeout: look_ms_max, killSignal: "SIGKILL" } as const
  return new Promise((resolve) =>
    execFile("find", args, options, (error, found, complaint) => {
      if (found !== "") resolve("filled")
      else if (error === null) resolve("empty")
      else resolve(complaint.includes("No such file or directory") ? "missing" : "unknown")
    }),
  )
}
