import { expect, it } from "vitest"
import { latestEvents } from "../../../cli/watch/latest-events.ts"
import { statusOf } from "../../../sim/cluster/status.ts"
import { Cluster } from "../../../sim/index.ts"

const stack = `services:
  web: { image: nginx }
  big: { image: nginx, deploy: { resources: { reservations: { memory: 900G } } } }`

function troubled() {
  const cluster = new Cluster({ seed: 1, managers: 1, workers: 2 })
  cluster.deploy({ text: stack }, "s")
  cluster.run("20s")
  cluster.crash("worker1")
  cluster.isolate("worker2")
  cluster.run("60s")
  const { world, journal } = cluster
  return { cluster, status: statusOf(world, journal, world.mostUpToDateManager(), { speed: 1, hostOf: () => "" }) }
}

it("the wording of events decides neither which are shown nor which are bad news", () => {
  const { status } = troubled()
  const events = status.events.map((event) => ({ ...event, text: "something failed" }))
  for (const one of [status, { ...status, history: [] }]) {
    const expected = latestEvents(one).map(({ at, level }) => ({ at, level }))
    expect(latestEvents({ ...one, events })).toMatchObject(expected)
  }
})

it("the library's events have no facts, so that tests which compare them whole keep passing", () => {
  expect(troubled().cluster.events).toContainEqual({ at: expect.any(Number), kind: "machine", text: "worker1 crashed" })
})
