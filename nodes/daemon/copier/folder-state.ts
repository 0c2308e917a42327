// Looks into a host folder in another process: on a hung NFS mount, a call would block one of Node's threads for good.

import { execFile } from "node:child_process"
import { createHash } from "node:crypto"
import { access } from "node:fs"
import { setTimeout as pause } from "node:timers/promises"
import { type FolderState, placeholderNames } from "../../../core/model/data/folders.ts"
import type { FoundFolder } from "../../engine/folders.ts"
import { readFolderFacts } from "./folder-facts.ts"

const look_ms_max = 3_000

/**
 * Wraps `read` so that it returns `fallback` if a path hangs. No second read of that path starts while the first lasts.
 */
function bounded<A>(read: (path: string) => Promise<A>, fallback: A): (path: string) => Promise<A> {
  const attempts = new Map<string, Promise<A>>()
  return (path) => {
    const attempt = attempts.get(path) ?? read(path).finally(() => attempts.delete(path))
    attempts.set(path, attempt)
    return Promise.race([attempt, pause(look_ms_max, fallback, { ref: false })])
  }
}

/**
 * A program's output. Undefined if it is empty or cut short. The exit code is ignored, because `ls` also fails when a
 * file is renamed while it runs, and then continues.
 */
const outputOf = (program: string, ...args: ReadonlyArray<string>): Promise<string | undefined> =>
  new Promise((resolve) =>
    execFile(program, args, optionsNow(), (error, output) => resolve((!error?.killed && output) || undefined)),
  )

const optionsNow = () =>
  ({ env: { ...process.env, LC_ALL: "C" }, timeout: look_ms_max, killSignal: "SIGKILL", maxBuffer: 2 ** 25 }) as const

/** Reads the state and facts of a folder. The path must be absolute. */
export const readFolder = bounded<FoundFolder>(
  async (path) => {
    const state = await findFirstFile(path)
    return { state, facts: state === "filled" || state === "empty" ? await readFolderFacts(path) : undefined }
  },
  { state: "unknown" },
)

export const readRealPath = bounded(async (path) => (await outputOf("readlink", "-f", path))?.slice(0, -1), undefined)

/** A digest of a folder's listing. It changes while files are being copied into the folder. */
export const readListing = bounded(async (path) => {
  const listing = await outputOf("ls", "-AlnR", `${path}/`)
  return listing && createHash("sha256").update(listing).digest("hex")
}, undefined)

function findFirstFile(path: string): Promise<FolderState> {
  const skipped = placeholderNames.flatMap((name) => ["-name", name, "-prune", "-o"])
  const args = ["-H", path, ...skipped, "(", "-type", "f", "-o", "-type", "l", ")", "-print", "-quit"]
  return new Promise((resolve) =>
    execFile("find", args, optionsNow(), (error, found, complaint) => {
      // The path itself is a file, or a link that leads nowhere, as to a disk that is not mounted.
      if (found === `${path}\n`) access(path, (failure) => resolve(failure?.code === "ENOENT" ? "missing" : "filled"))
      else if (found !== "") resolve("filled")
      else if (error === null) resolve("empty")
      else resolve(complaint.includes("No such file or directory") ? "missing" : "unknown")
    }),
  )
}
