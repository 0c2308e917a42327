import { expect, test } from "vitest"
import { ContainerTracker } from "../../../../nodes/engine/docker/container-tracker.ts"
import type { ContainerSummary } from "../../../../nodes/engine/engine.ts"

const exited = (exitCode: number) => [{ type: "exited", containerId: "c", exitCode }]
const listed = (state: ContainerSummary["state"]): ContainerSummary => ({ containerId: "c", labels: {}, state, pid: 7 })

function running(health?: "starting"): ContainerTracker {
  const tracker = new ContainerTracker()
  tracker.created("c")
  tracker.starting("c")
  expect(tracker.started("c", health)).toEqual([])
  return tracker
}

test("an exit or health event that precedes the start's response is reported after it", () => {
  const tracker = new ContainerTracker()
  tracker.created("c")
  tracker.starting("c")
  expect(tracker.becomes("c", "healthy")).toEqual([])
  expect(tracker.died("c", 3)).toEqual([])
  expect(tracker.started("c", "starting")).toEqual([
    { type: "health", containerId: "c", health: "healthy" },
    ...exited(3),
  ])
})

test("a health status from inspecting the started container is reported once, after the response", () => {
  const tracker = new ContainerTracker()
  tracker.created("c")
  tracker.starting("c")
  expect(tracker.started("c", "healthy")).toEqual([{ type: "health", containerId: "c", health: "healthy" }])
  expect(tracker.becomes("c", "healthy")).toEqual([])
})

test("an exit is reported once, whatever its source", () => {
  const tracker = running()
  expect(tracker.died("c", 3)).toEqual(exited(3))
  expect(tracker.died("c", 3)).toEqual([])
  expect(tracker.seen(["c"], [])).toEqual([])
})

test("an exit that a stop caused is not reported, whether its event precedes the response or not", () => {
  for (const early of [true, false]) {
    const tracker = running()
    tracker.stopping("c")
    if (early) expect(tracker.died("c", 137)).toEqual([])
    tracker.stopped("c")
    if (!early) expect(tracker.died("c", 137)).toEqual([])
  }
})

test("an exit is reported if the stop failed", () => {
  const tracker = running()
  tracker.stopping("c")
  expect(tracker.died("c", 1)).toEqual([])
  expect(tracker.notStopped("c")).toEqual(exited(1))
})

test("an inspection reports missed exits, removals and health changes", () => {
  expect(running().seen(["c"], [{ containerId: "c", state: "exited", exitCode: 5 }])).toEqual(exited(5))
  expect(running().seen(["c"], [])).toEqual(exited(137))
  const checked = running("starting")
  const healthy = { containerId: "c", state: "running", health: "healthy" } as const
  expect(checked.seen(["c"], [healthy])).toEqual([{ type: "health", containerId: "c", health: "healthy" }])
  expect(checked.seen(["c"], [healthy])).toEqual([])
})

test("a container that exits during a listing is listed as exited, and not reported again", () => {
  const tracker = new ContainerTracker()
  tracker.listing()
  expect(tracker.died("c", 4)).toEqual([])
  expect(tracker.listed([listed("running")])).toEqual([{ containerId: "c", labels: {}, state: "exited", exitCode: 4 }])
  expect(tracker.died("c", 4)).toEqual([])
})

test("the exit of a container that was listed as running is reported", () => {
  const tracker = new ContainerTracker()
  tracker.listing()
  tracker.listed([listed("running")])
  expect(tracker.died("c", 2)).toEqual(exited(2))
})

test("an exit is blamed on memory only if the kernel has killed a process and the container has failed", () => {
  for (const [exitCode, more] of [
    [137, { outOfMemory: true }],
    [0, {}],
  ] as const) {
    const tracker = running()
    tracker.ranOutOfMemory("c")
    expect(tracker.died("c", exitCode)).toEqual([{ type: "exited", containerId: "c", exitCode, ...more }])
  }
})

test.each([
  ["docker kill", [9], { wasKilled: true }],
  ["a docker stop that ends in SIGKILL", [15, 9], { wasStopped: true }],
])("an exit after %s is marked as that", (_, signals, marks) => {
  const tracker = running()
  for (const signal of signals) tracker.signalled("c", signal)
  expect(tracker.died("c", 137)).toEqual([{ type: "exited", containerId: "c", exitCode: 137, ...marks }])
})

test("a clean exit after a signal from the engine is marked", () => {
  const tracker = running()
  tracker.signalled("c", 1)
  expect(tracker.died("c", 0)).toEqual([{ type: "exited", containerId: "c", exitCode: 0, wasSignalled: true }])
})

const revived = { type: "revived", containerId: "c" }

test("a start by somebody else is reported once, and so is the exit after it", () => {
  const tracker = running()
  expect(tracker.runs("c")).toEqual([])
  tracker.died("c", 1)
  expect([...tracker.runs("c"), ...tracker.runs("c")]).toEqual([revived])
  expect(tracker.died("c", 2)).toEqual(exited(2))
})

test("a restart that overlaps the agent's own stop is reported after the response", () => {
  const tracker = running()
  tracker.stopping("c")
  expect([...tracker.died("c", 0), ...tracker.runs("c")]).toEqual([])
  expect(tracker.stopped("c")).toEqual([revived])
})

test.for([
  [1_000, true],
  [3_600_000, undefined],
] as const)("an exit %i ms after a process was killed for memory is blamed on that: %s", ([after_ms, expected]) => {
  let now = 0
  const tracker = new ContainerTracker(() => now)
  tracker.started("a")
  tracker.ranOutOfMemory("a")
  now += after_ms
  expect(tracker.died("a", 1)).toEqual([{ type: "exited", containerId: "a", exitCode: 1, outOfMemory: expected }])
})

test.each([9, 15])("the signal %i is not blamed for the exit of a later run", (signal) => {
  const tracker = running()
  tracker.signalled("c", signal)
  expect(tracker.died("c", 0)).toMatchObject([{ wasSignalled: true }])
  tracker.runs("c")
  expect(tracker.died("c", 0)).toEqual(exited(0))
})
