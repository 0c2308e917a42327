// Compares the simulation of Docker's swarm with recordings of a real one. test/README.md says how to record more.
import { expect, it } from "vitest"
import type { differences } from "../../core/model/differences.ts"
import { describeVerdict, judge } from "../../testbed/beside-swarm/judge.ts"
import { readRecordings } from "../../testbed/beside-swarm/recordings.ts"
import { drawScenario, lateCrashes } from "../../testbed/beside-swarm/scenario.ts"

/** The recordings that none of the seeds explains, with the row of the table of differences that says why. */
const remaining: Readonly<Record<string, keyof typeof differences>> = {
  // Three ties in a row, two of which went to the less likely node.
  "1.9": "breaksTiesInTurn",
  "2.3": "leavesNoSurplus",
  "2.7": "leavesNoSurplus",
  "2.30": "leavesNoSurplus",
}

const recordings = readRecordings()
const named = (name: string) => recordings.find(({ scenario }) => scenario.name === name) ?? expect.unreachable()
const explained = recordings.map(({ scenario }) => scenario.name).filter((name) => !(name in remaining))

it.each(explained)("what Docker did in scenario %s happens in the simulation with one of a few seeds", async (name) => {
  const verdict = await judge(named(name))
  expect(verdict.differences, describeVerdict(named(name), verdict)).toEqual([])
})

it("the recorded scenarios are those that the generator draws", () => {
  for (const { scenario } of recordings) expect(scenario).toEqual(drawScenario(scenario.name))
})

it("the comparison tells Drydock from Docker, which ran two containers on one volume", async () => {
  const { differences } = await judge(named("1.15"), { orchestrator: "drydock" })
  expect(differences).toContain("step 1, sharing of db: 2 on Docker, 1 in the simulation")
})

it.each(lateCrashes)("Drydock ends the update of scenario $name as Docker did", async ({ name }) => {
  const { differences } = await judge(named(name), { orchestrator: "drydock" })
  expect(differences.filter((difference) => difference.includes("update of"))).toEqual([])
})
