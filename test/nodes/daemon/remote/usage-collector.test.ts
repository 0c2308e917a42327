import * as Effect from "effect/Effect"
import * as ManagedRuntime from "effect/ManagedRuntime"
import * as TestClock from "effect/testing/TestClock"
import { expect, it } from "vitest"
import { apiError } from "../../../../core/errors.ts"
import { HostUsage } from "../../../../nodes/daemon/remote/host-usage.ts"
import { UsageCollector, type UsageCollectorOptions } from "../../../../nodes/daemon/remote/usage-collector.ts"
import { notMeasuredYet } from "../../../../nodes/protocol/usage.ts"

async function collecting(count: number, askLeader: UsageCollectorOptions["askLeader"] = () => undefined) {
  const runtime = ManagedRuntime.make(TestClock.layer())
  await runtime.runPromise(Effect.void)
  const asked: Array<string> = []
  let now = 0
  const collector = new UsageCollector({
    nodeIds: () => Array.from({ length: count }, (_, index) => `n${index}`),
    askNode: (id) => {
      asked.push(id)
      const answer = id === "n1" ? Effect.fail(apiError(503, "no answer")) : Effect.succeed({ MemoryBytes: 5 })
      return Effect.delay(answer, 1)
    },
    askLeader,
    fork: runtime.runFork,
    now: () => now,
  })
  const pass = (span_ms: number) => {
    now += span_ms
    return runtime.runPromise(TestClock.adjust(span_ms))
  }
  return { collector, asked, pass }
}

it("no node is asked while nobody reads, and old values are not shown", async () => {
  const { collector, asked, pass } = await collecting(2)
  await pass(60_000)
  expect(asked).toEqual([])
  collector.read()
  await pass(1_000)
  expect(collector.read()).toEqual({ n0: { MemoryBytes: 5 }, n1: { Unknown: "no answer" } })
  await pass(60_000)
  expect(asked).toEqual(["n0", "n1"])
  expect(collector.read()).toEqual({ n0: notMeasuredYet, n1: notMeasuredYet })
})

it("1,000 nodes are asked at 100 a second, however often somebody reads", async () => {
  const { collector, asked, pass } = await collecting(1_000)
  for (let second = 1; second <= 10; second++) {
    for (let reads = 0; reads < 5; reads++) collector.read()
    await pass(1_000)
    expect(asked.length).toBeLessThanOrEqual(100 * second + 20)
  }
  expect(Object.values(collector.read())).not.toContain(notMeasuredYet)
})

it("a follower copies the leader's values, and asks the nodes itself only if that fails", async () => {
  const copying = await collecting(1, () => Effect.succeed({ n0: { MemoryBytes: 7 } }))
  const alone = await collecting(1, () => Effect.fail(apiError(503, "no answer")))
  for (const { collector, pass } of [copying, alone]) {
    collector.read()
    await pass(1_000)
  }
  expect([copying.collector.read(), copying.asked]).toEqual([{ n0: { MemoryBytes: 7 } }, []])
  expect(alone.collector.read()).toEqual({ n0: { MemoryBytes: 5 } })
})

it("a host's use leaves out idle time, waiting for disks, and caches", async () => {
  const stats = ["100 0 100 1000 50 0 0 0 40 0", "130 0 120 1100 100 0 0 0 70 0"]
  const read = (path: string): string =>
    path === "/proc/stat"
      ? `cpu  ${stats.shift()}\ncpu0 1\ncpu1 1\nintr 5\n`
      : "MemTotal:        8000 kB\nMemFree:         1000 kB\nMemAvailable:    5000 kB\n"
  expect(await Effect.runPromise(new HostUsage(read).measure)).toEqual({ NanoCPUs: 0.5e9, MemoryBytes: 3000 * 1024 })
})

it("a host without /proc reports nothing, not zero", async () => {
  expect(await Effect.runPromise(new HostUsage(() => "").measure)).toEqual({})
})
