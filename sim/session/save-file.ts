import { mkdirSync, mkdtempSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { dirname, join, resolve } from "node:path"

let temporary: string | undefined

/** Whether failures save their recordings. DRYDOCK_RECORDINGS=off says no; any other value names their folder. */
export const savesFailures = (): boolean => process.env.DRYDOCK_RECORDINGS !== "off"

function defaultFolder(): string {
  const chosen = process.env.DRYDOCK_RECORDINGS
  if (chosen && savesFailures()) return chosen
  temporary ??= mkdtempSync(join(tmpdir(), "drydock-recordings-"))
  return temporary
}

/**
 * Writes a file. A new one can be read only by its owner, since recordings contain secrets. Returns its absolute path.
 */
export function saveFile(text: string, name: string, path: string = join(defaultFolder(), name)): string {
  mkdirSync(dirname(path), { recursive: true })
  writeFileSync(path, text, { mode: 0o600 })
  return resolve(path)
}
