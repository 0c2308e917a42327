import { expect, test } from "vitest"
import { LogSkips } from "../../../../nodes/engine/docker/log-skips.ts"

const rotated = { "max-size": "10m" }

test.each([
  ["is distrusted if the reader was behind", rotated, 0, 5_000, 0],
  ["is trusted if the reader had to wait", rotated, 0, 1_001, 1],
  ["is trusted in what was written before the start", rotated, 3_000, 5_000, 1],
  ["is trusted if the log is never rotated", {}, 0, 5_000, 1],
])("a pause between two lines %s", (_, Config, openedAt, readAt, count) => {
  const skips = new LogSkips({ Type: "json-file", Config }, openedAt)
  const line = (at: number) => ({ stream: "stdout", at, data: "\n" }) as const
  expect(skips.beforeSkip([line(999), line(1_000)], readAt)).toHaveLength(2)
  expect(skips.beforeSkip([line(2_000)], 5_000)).toHaveLength(count)
})
