// Scripts that were written against a release keep working. ../README.md says how to add one, and how to record a release.

import { execFileSync } from "node:child_process"
import { realpathSync } from "node:fs"
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest"
import { mustBeBuilt, main as todaysMain } from "../../support/processes.ts"
import { differences } from "./differences.ts"
import { compareReleases, readRecording, releases, saveRecording } from "./recordings.ts"
import { type Cluster, type Facts, runScript, scripts, startSharedCluster, usesPrivateRegistry } from "./run.ts"

/** The command of a built release, whose results are then saved instead of checked. */
const recordedCommand = process.env.DRYDOCK_RECORD_SCRIPTS
const main = recordedCommand ? realpathSync(recordedCommand) : todaysMain

// A script spends half of its time waiting for the cluster.
vi.setConfig({ maxConcurrency: 3 })

let cluster: Cluster
beforeAll(async () => {
  mustBeBuilt()
  cluster = await startSharedCluster(main)
  return cluster.stop
})

if (recordedCommand) {
  describe("a release", recordRelease)
} else {
  describe("today's build", checkBuild)
  describe("the recordings", checkRecordings)
}

function recordRelease(): void {
  // Up to 0.6.0, a simulated manager sent no login when it looked up a digest, which a real one does. The command decides
  // which version of a tag is deployed, so for a private registry the release's command runs against today's cluster.
  let todaysCluster: Cluster
  beforeAll(async () => {
    todaysCluster = await startSharedCluster(todaysMain)
    return todaysCluster.stop
  })

  const found: Record<string, Facts> = {}
  afterAll(() => {
    const printed = execFileSync(process.execPath, [main, "--version"], { encoding: "utf8" })
    const release = /\d+\.\d+\.\d+/.exec(printed)?.[0]
    if (release === undefined) throw new Error(`no version in: ${printed}`)
    saveRecording(release, found)
  })

  it.concurrent.for(scripts)("is recorded with %s", async (script, { signal }) => {
    const { facts, log } = await runScript(main, script, usesPrivateRegistry(script) ? todaysCluster : cluster, signal)
    found[script] = facts
    // An exit code does not tell whether a command failed for the reason that the script expects.
    console.log(`${script}:\n${log}`)
  })
}

function checkBuild(): void {
  it.concurrent.for(scripts)("gives the promised result for %s", async (script, { expect, signal }) => {
    const { holds = {}, overrules = {}, says = {} } = differences[script] ?? {}

    const { facts, outputs, log } = await runScript(main, script, cluster, signal)

    expect(facts, log).toEqual({ ...holds, ...compareReleases(script).agreed, ...overrules })
    for (const [step, text] of Object.entries(says)) expect(outputs[step], `the output of "${step}"`).toContain(text)
  })
}

function checkRecordings(): void {
  it.each(releases)("of %s have every script, and no other", (release) => {
    expect(Object.keys(readRecording(release))).toEqual(scripts)
  })

  it("differ in exactly the facts that the table of differences decides", () => {
    const disputed = scripts.flatMap((script) => compareReleases(script).disputed.map((fact) => `${script}: ${fact}`))
    const decided = Object.entries(differences).flatMap(([script, { holds = {} }]) =>
      Object.keys(holds).map((fact) => `${script}: ${fact}`),
    )
    expect(decided.sort()).toEqual(disputed.sort())
  })

  it.each(Object.entries(differences))("have each result that holds for %s", (script, { holds = {} }) => {
    const recorded = releases.map((release) => readRecording(release)[script] ?? {})
    const unrecorded = Object.entries(holds).filter(([fact, value]) => !recorded.some((facts) => facts[fact] === value))
    expect(unrecorded).toEqual([])
  })

  it.each(Object.entries(differences))("need the row for %s", (script, { holds = {}, overrules = {} }) => {
    expect({ ...holds, ...overrules }).not.toEqual({})
    const { agreed } = compareReleases(script)
    for (const [fact, value] of Object.entries(overrules)) expect([undefined, value]).not.toContain(agreed[fact])
  })
}
