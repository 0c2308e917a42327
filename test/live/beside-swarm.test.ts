// DRYDOCK_SCENARIOS=3.1-60 records those scenarios on Docker's swarm, and compares each with the simulation.
import { describe, expect, it, vi } from "vitest"
import { describeVerdict, judge } from "../../testbed/beside-swarm/judge.ts"
import { playOnDocker } from "../../testbed/beside-swarm/real.ts"
import { saveRecording } from "../../testbed/beside-swarm/recordings.ts"
import { drawScenario, type Scenario, type Service } from "../../testbed/beside-swarm/scenario.ts"
import { missingDockerd } from "../../testbed/dockerd.ts"

/** Of a list such as "1.7,3.1-60". */
const names = (process.env.DRYDOCK_SCENARIOS?.split(",") ?? []).flatMap((range) => {
  const [seed, first = 1, last = first] = range.split(/[.-]/).map(Number)
  return Array.from({ length: last - first + 1 }, (_, index) => `${seed}.${first + index}`)
})

// A swarm mostly waits.
vi.setConfig({ maxConcurrency: 5, testTimeout: 1_800_000 })

const pinned: Service = {
  replicas: 1,
  needs: "disk",
  order: "stop-first",
  parallelism: 1,
  delay_s: 0,
  onFailure: "pause",
  hasHealthCheck: false,
  stopsSlowly: false,
}

/** It has no tie and no race. */
const scaledBack: Scenario = {
  name: "scaled back",
  managers: 1,
  services: { web: pinned, db: pinned },
  steps: [[{ do: "scale", service: "db", replicas: 0 }], [{ do: "deploy", releases: { db: "good" } }]],
}

describe.skipIf(missingDockerd() !== undefined)("a real swarm of Docker's", () => {
  it.skipIf(names.length > 0)("is observed as the simulation is", async () => {
    const recording = { scenario: scaledBack, ...(await playOnDocker(scaledBack)) }
    expect(recording.steps.map(({ db }) => db?.versions)).toEqual(["", "2"])
    const verdict = await judge(recording)
    expect(verdict.differences, describeVerdict(recording, verdict)).toEqual([])
  })

  it.concurrent.for(names)("does in scenario %s what the simulation does", async (name, { expect }) => {
    const scenario = drawScenario(name)
    const recording = { scenario, ...(await playOnDocker(scenario)) }
    saveRecording(recording)
    const verdict = await judge(recording)
    expect(verdict.differences, describeVerdict(recording, verdict)).toEqual([])
  })
})
