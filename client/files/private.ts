import { chmodSync, existsSync, statSync, writeFileSync } from "../../core/platform/files.ts"

/** Writes a file that only its owner can read, also if it replaces one that others could. */
export function writePrivately(path: string, text: string): void {
  if (existsSync(path) && statSync(path).isFile()) chmodSync(path, 0o600)
  writeFileSync(path, text, { mode: 0o600 })
}
