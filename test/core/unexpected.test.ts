import { readdir, readFile } from "node:fs/promises"
import { expect, it, onTestFinished } from "vitest"
import { jsonOr, reporting, reportUnexpectedTo, unreadable } from "../../core/unexpected.ts"

it("reports an error that was not expected, and does not repeat it", async () => {
  const lines: Array<string> = []
  const before = reportUnexpectedTo((what, reason) => lines.push(`${what}: ${reason}`))
  onTestFinished(() => void reportUnexpectedTo(before))

  for (const read of [() => readdir("no-such-folder"), () => readFile("."), () => readFile(".")])
    await read().catch(reporting("cannot read", ...unreadable))
  expect(lines).toEqual([expect.stringMatching(/^cannot read: EISDIR/)])
})

it("gives the fallback only for a text that is not JSON", () => {
  expect(["null", "[1]", "{"].map((text) => jsonOr(text, "no"))).toEqual([null, [1], "no"])
})
