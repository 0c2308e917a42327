// What a real swarm did in each scenario, so that the simulation can be compared without Docker.
import { readFileSync, writeFileSync } from "node:fs"
import type { Outcome } from "./play.ts"
import type { Scenario } from "./scenario.ts"

export interface Recording extends Outcome {
  readonly scenario: Scenario
}

/** One line for each scenario. */
const path = "testbed/beside-swarm/recorded.jsonl"

export const readRecordings = (): ReadonlyArray<Recording> =>
  readFileSync(path, "utf8")
    .split("\n")
    .filter(Boolean)
    .map((line) => JSON.parse(line))

/** Replaces the recording of the same name, or adds one. */
export function saveRecording(recording: Recording): void {
  const byName = new Map([...readRecordings(), recording].map((one) => [one.scenario.name, one]))
  writeFileSync(path, [...byName.values()].map((one) => `${JSON.stringify(one)}\n`).join(""))
}
