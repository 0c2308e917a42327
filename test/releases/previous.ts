// The names that the previous release offered. README.md says how to record them.

import { readFileSync, writeFileSync } from "node:fs"

/** Reads a list in `previous/`. When a release is recorded, `today` first replaces it. */
export function previous<List>(name: string, today: List): List {
  const file = new URL(`previous/${name}.json`, import.meta.url)
  if (process.env.DRYDOCK_RECORD_RELEASE) writeFileSync(file, `${JSON.stringify(today, undefined, 2)}\n`)
  return JSON.parse(readFileSync(file, "utf8"))
}

const [, newest = ""] = readFileSync(new URL("../../CHANGELOG.md", import.meta.url), "utf8").split(/^## /m)
const removals = /^### Removed$(.*?)(^### |$(?!\n))/ms.exec(newest)?.[1] ?? ""

/** Whether the changelog lists a name among this release's removals. */
export const isListedAsRemoved = (name: string): boolean => removals.includes(`\`${name}\``)
