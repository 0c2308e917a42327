import { mkdirSync, mkdtempSync } from "node:fs"
import { tmpdir } from "node:os"
import { dirname, join, resolve } from "node:path"
import { writePrivately } from "../../client/files/private.ts"

let temporary: string | undefined

/** Whether failures save their recordings. DRYDOCK_RECORDINGS=off says no; any other value names their folder. */
export const savesFailures = (): boolean => process.env.DRYDOCK_RECORDINGS !== "off"

function defaultFolder(): string {
  const chosen = process.env.DRYDOCK_RECORDINGS
  if (chosen && savesFailures()) return chosen
  temporary ??= mkdtempSync(join(tmpdir(), "drydock-recordings-"))
  return temporary
}

/** Writes a file that only its owner can read, since recordings contain secrets. Returns its absolute path. */
export function saveFile(text: string, name: string, path: string = join(defaultFolder(), name)): string {
  mkdirSync(dirname(path), { recursive: true })
  writePrivately(path, text)
  return resolve(path)
}
