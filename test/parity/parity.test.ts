import { setTimeout as pause } from "node:timers/promises"
import { isDeepStrictEqual } from "node:util"
import { afterAll, beforeAll, describe, expect, it } from "vitest"
import { missingDockerd } from "../../testbed/dockerd.ts"
import { eventually, hang_ms } from "../../testbed/eventually.ts"
import type { Observations } from "./case.ts"
import { cases } from "./cases/all.ts"
import { Deployment } from "./observe.ts"
import { expectedOfDrydock, readRecording, writeRecording } from "./recording.ts"
import { ParitySwarm } from "./swarm.ts"

const isRecording = process.env.DRYDOCK_PARITY_RECORD === "1"
const cannot = missingDockerd()

/** How long a difference may last before it counts. A shorter time reports real ones sooner. */
const timeout_ms = Number(process.env.DRYDOCK_PARITY_TIMEOUT_MS ?? hang_ms)

async function deploy(swarm: ParitySwarm): Promise<Deployment> {
  const deployment = new Deployment(swarm)
  await deployment.deploy(cases)
  await eventually("all tasks have settled", () => deployment.isSettled(), { every_ms: 500 })
  return deployment
}

describe.runIf(cannot === undefined && isRecording)("Docker's swarm", () => {
  it("gives the same answers twice, and they are recorded", async () => {
    const swarm = await ParitySwarm.start("swarm")
    try {
      const deployment = await deploy(swarm)
      let before: ReadonlyMap<string, Observations> | undefined
      const observed = await eventually("the answers stay the same", async () => {
        // Docker's nodes learn names by gossip.
        await pause(5_000)
        const now = await deployment.observe(cases)
        const isSame = isDeepStrictEqual(now, before)
        before = now
        return isSame && now
      })
      // Docker 28.5 now and then fails to start a task with secrets: "unable to remount dir as readonly".
      expect(JSON.stringify([...observed]), "Docker failed by accident: record again").not.toContain("resource busy")
      const engineVersion = await swarm.engineOf("manager1").docker("version", "--format", "{{.Server.Version}}")
      writeRecording({ engineVersion, cases: Object.fromEntries(observed) })
    } finally {
      await swarm.fleet.end()
    }
  })
})

describe.runIf(cannot === undefined && !isRecording)("a program sees on Drydock what it sees on Docker's swarm", () => {
  const observed = new Map<string, Observations>()
  const expected = (name: string): Observations => expectedOfDrydock(readRecording(), name)
  let swarm: ParitySwarm | undefined

  beforeAll(async () => {
    swarm = await ParitySwarm.start("drydock")
    const deployment = await deploy(swarm)
    // What differs is observed again: tasks may still be starting or stopping.
    const deadline = performance.now() + timeout_ms
    let differing = cases
    for (;;) {
      for (const [name, observations] of await deployment.observe(differing)) observed.set(name, observations)
      differing = differing.filter(({ spec }) => !isDeepStrictEqual(observed.get(spec.Name), expected(spec.Name)))
      if (differing.length === 0 || performance.now() > deadline) break
      await pause(500)
    }
  })

  afterAll(() => swarm?.fleet.end())

  it.each(cases.map(({ spec }) => spec.Name))("in the service %s", (name) => {
    expect(observed.get(name)).toEqual(expected(name))
  })
})
