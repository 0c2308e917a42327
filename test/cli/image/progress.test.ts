import { expect, test } from "vitest"
import { progressBar } from "../../../cli/image/progress.ts"

test.each([
  [{}, ""],
  [{ current: 1_500_000 }, "   1.5MB"],
  [{ current: 0, total: 100 }, `[>${" ".repeat(50)}]       0B/100B`],
  [{ current: 50, total: 100 }, `[${"=".repeat(25)}>${" ".repeat(25)}]      50B/100B`],
  [{ current: 100, total: 100 }, `[${"=".repeat(50)}>]     100B/100B`],
  [{ current: 101, total: 100 }, "    101B"],
])("%j is drawn as docker does", (detail, bar) => {
  expect(progressBar(detail)).toBe(bar)
})
