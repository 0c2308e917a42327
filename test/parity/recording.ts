import { readFileSync, writeFileSync } from "node:fs"
import type { Observations } from "./case.ts"
import { differences } from "./differences.ts"

/** What Docker's swarm showed of each case. */
export interface Recording {
  readonly engineVersion: string
  readonly cases: Readonly<Record<string, Observations>>
}

const path = new URL("fixtures/docker.json", import.meta.url)

export const readRecording = (): Recording => JSON.parse(readFileSync(path, "utf8"))

export const writeRecording = (recording: Recording): void =>
  writeFileSync(path, `${JSON.stringify(recording, null, 2)}\n`)

/** Docker's observations of a case, with Drydock's where it is known to differ. */
export function expectedOfDrydock(recording: Recording, name: string): Observations {
  const known = differences.flatMap(({ drydock }) => Object.entries(drydock[name] ?? {}))
  const merged = new Map([...Object.entries(recording.cases[name] ?? {}), ...known])
  return Object.fromEntries([...merged].flatMap(([key, value]) => (value === undefined ? [] : [[key, value]])))
}
