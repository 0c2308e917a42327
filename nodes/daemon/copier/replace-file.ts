import fs from "node:fs"
import { reportUnless } from "../../../core/unexpected.ts"
import { flushPath } from "../files/flush.ts"

/** The latest version of each file that is being flushed. */
const flushing = new Map<string, symbol>()

/**
 * Renames `draft` to `path`, and keeps the old version at `former` until the new one is durable. See
 * `VolumeFiles.replace`.
 */
export function replaceFile(draft: string, path: string, former: string): void {
  if (!fs.existsSync(former)) {
    if (fs.existsSync(path)) fs.linkSync(path, former)
    else fs.writeFileSync(former, "", { mode: 0o600 })
  }
  fs.renameSync(draft, path)
  // ENOENT means that the volume was removed meanwhile. After any other failure, the former version stays.
  dropOnceFlushed(path, former).catch((error: unknown) => reportUnless(`cannot flush ${path}`, error, "ENOENT"))
}

async function dropOnceFlushed(path: string, former: string): Promise<void> {
  const version = Symbol(path)
  flushing.set(path, version)
  try {
    await flushPath(path)
    if (flushing.get(path) === version) fs.rmSync(former, { force: true })
  } finally {
    if (flushing.get(path) === version) flushing.delete(path)
  }
}
