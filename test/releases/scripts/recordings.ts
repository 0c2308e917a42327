// What the scripts found when each release itself ran them.

import { readdirSync, readFileSync, writeFileSync } from "node:fs"
import { basename, join } from "node:path"
import { fileURLToPath } from "node:url"
import { type Facts, scripts } from "./run.ts"

/** By the name of the script. */
type Recording = Readonly<Record<string, Facts>>

const folder = fileURLToPath(new URL("recorded", import.meta.url))

export const releases = readdirSync(folder).map((file) => basename(file, ".json"))

export const readRecording = (release: string): Recording =>
  releases.includes(release) ? JSON.parse(readFileSync(join(folder, `${release}.json`), "utf8")) : {}

/** Keeps what is recorded of other scripts, so that a new script can be recorded alone. */
export function saveRecording(release: string, found: Recording): void {
  const all = { ...readRecording(release), ...found }
  const sorted = Object.fromEntries(scripts.map((script) => [script, all[script]]))
  writeFileSync(join(folder, `${release}.json`), `${JSON.stringify(sorted, undefined, 2)}\n`)
}

/** The facts on which all releases agree, and the names of the others. */
export function compareReleases(script: string): { agreed: Facts; disputed: ReadonlyArray<string> } {
  const recorded = releases.map((release) => readRecording(release)[script] ?? {})
  const agreed: Record<string, string> = {}
  const disputed: Array<string> = []
  for (const name of new Set(recorded.flatMap(Object.keys))) {
    const [value, ...others] = new Set(recorded.map((facts) => facts[name]))
    if (value !== undefined && others.length === 0) agreed[name] = value
    else disputed.push(name)
  }
  return { agreed, disputed }
}
