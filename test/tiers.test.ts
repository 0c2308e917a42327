import { existsSync, readFileSync } from "node:fs"
import { expect, it } from "vitest"

it("the list of slow tests names only test files that exist", () => {
  const listed = readFileSync("test/slow.txt", "utf8").trim().split(/\s+/)
  expect(listed.filter((path) => !path.endsWith(".test.ts") || !existsSync(path))).toEqual([])
})
