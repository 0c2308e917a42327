import { expect, it } from "vitest"
import { CpuHealth } from "../../../../nodes/daemon/health/cpu-health.ts"

interface Reading {
  readonly after_ms?: number
  readonly used_ms?: number
  readonly queued_ms?: number
}

const times = (count: number, ...readings: ReadonlyArray<Reading>) => Array(count).fill(readings).flat()

function after(readings: ReadonlyArray<Reading>): CpuHealth {
  const total = { now: 0, used: 0, queued: 0 }
  const health = new CpuHealth(
    () => total.now,
    () => ({ used_ms: total.used, waited_ms: new Map([["1", total.queued]]) }),
  )
  for (const { after_ms = 1_000, used_ms = 0, queued_ms = 0 } of readings) {
    total.now += after_ms
    total.used += used_ms
    total.queued += queued_ms
    health.read()
  }
  return health
}

const overloaded = times(30, { queued_ms: 800 })

it.each<readonly [string, boolean, number, ReadonlyArray<Reading>]>([
  ["is idle", false, 0, times(60, {})],
  ["waits for a core most of the time", true, 24_000, overloaded],
  ["waited for a core half a minute ago", false, 24_000, [...overloaded, ...times(30, {})]],
  ["waits for a core now and then", false, 18_000, times(60, { queued_ms: 300 })],
  ["is stopped again and again", true, 30_000, times(10, {}, { after_ms: 3_000 })],
  ["was suspended once", false, 600_000, [{ after_ms: 600_000 }, {}]],
  ["is busy with long steps of its own", false, 60_000, times(20, { after_ms: 3_000, used_ms: 3_000 })],
])("a daemon that %s lacks CPU: %s, and has stood still for %i ms", (_, isLacking, stalled_ms, readings) => {
  expect(after(readings)).toMatchObject({ isLacking, stalled_ms })
})
