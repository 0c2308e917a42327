import { existsSync, readdirSync, readFileSync } from "node:fs"
import { join } from "node:path"
import { fileURLToPath } from "node:url"

const folder = fileURLToPath(new URL(".", import.meta.url))

const compare = (a: string, b: string): number => a.localeCompare(b, "en", { numeric: true })

/** The absolute path of a file that a release has left. A release keeps no file that is the same in an earlier one. */
export function keptFile(release: string, name: string): string {
  const newestFirst = readdirSync(folder)
    .filter((other) => /^\d/.test(other) && compare(other, release) <= 0)
    .sort((a, b) => compare(b, a))
  const found = newestFirst.map((other) => join(folder, other, name)).find((path) => existsSync(path))
  if (found === undefined) throw new Error(`no release up to ${release} has kept ${name}`)
  return found
}

/** What `stack history --json` printed in a release, without a field that only its own clients read. */
export function keptHistory(release: string, stack: string): object {
  const { IsSupervised: _, ...shown } = JSON.parse(readFileSync(keptFile(release, `releases-${stack}.json`), "utf8"))
  return shown
}
