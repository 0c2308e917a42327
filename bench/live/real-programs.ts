import { copyFileSync, lstatSync, mkdirSync, readdirSync } from "node:fs"
import { dirname, join } from "node:path"

const sources = ["/usr/bin", "/usr/sbin", "/usr/lib", "/usr/local", "/usr/share"]

function* filesIn(folders: ReadonlyArray<string>): Generator<string> {
  for (const folder of folders) {
    for (const entry of readdirSync(folder, { withFileTypes: true })) {
      if (entry.isDirectory()) yield* filesIn([join(folder, entry.name)])
      else if (entry.isFile()) yield join(folder, entry.name)
    }
  }
}

/** Copies this host's programs and libraries into the folders 0, 1, ... of `target`, in equal parts and each file once. */
export function copyPrograms(target: string, bytes: number, parts: number): void {
  const inodes = new Set<number>()
  let copied = 0
  for (const path of filesIn(sources)) {
    const { size, ino } = lstatSync(path)
    if (inodes.has(ino) || size > Math.min(bytes / parts, bytes - copied)) continue
    inodes.add(ino)

    const copy = join(target, String(Math.floor((parts * copied) / bytes)), path)
    mkdirSync(dirname(copy), { recursive: true })
    copyFileSync(path, copy)
    copied += size
    if (copied >= 0.999 * bytes) return
  }
  throw new Error(`this host has only ${Math.floor(copied / 1e6)} MB of programs: lower --megabytes`)
}
