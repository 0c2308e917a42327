import { expect, it } from "vitest"
import { Search } from "../../../../sim/chaos/property/search.ts"
import { StatusLine } from "../../../../sim/chaos/property/status-line.ts"

function watch(isTTY: boolean, env: Record<string, string>, columns = 80) {
  const written: Array<string> = []
  let now = 0
  const stderr = { isTTY, columns, write: (text: string) => written.push(text) }
  const search = new Search([], 100, new StatusLine({ env, stderr }, () => now))
  function showAt(...times: Array<number>): void {
    for (now of times) search.showProgress()
  }
  return { search, written, showAt }
}

const erase = "\r\x1b[K"
const line = (seconds: number) => `drydock: run 1 of 100, no failure so far (${seconds} s)`

it.each([
  [
    "redraws one line in a terminal, and erases it",
    true,
    {},
    [erase + line(3), erase + line(4), erase + line(13), erase],
  ],
  ["adds a line now and then under vitest", false, { FORCE_TTY: "true" }, [`${line(3)}\n`, `${line(13)}\n`]],
  ["sends no escapes to a dumb terminal", true, { TERM: "dumb" }, [`${line(3)}\n`, `${line(13)}\n`]],
])("a search %s", (_, isTTY, env, expected) => {
  const { search, written, showAt } = watch(isTTY, env)
  showAt(0, 2_999, 3_000, 3_001, 4_000, 13_000)
  search.end()
  expect(written).toEqual(expected)
})

it.each([
  ["in a pipe", false, {}],
  ["under CI, even with a terminal", true, { CI: "true", FORCE_TTY: "true" }],
])("a search prints a line every half minute %s", (_, isTTY, env) => {
  const { written, showAt } = watch(isTTY, env)
  showAt(3_000, 29_999, 30_000, 59_000, 60_000)
  expect(written).toEqual([`${line(30)}\n`, `${line(60)}\n`])
})

it("a search estimates the time that is left, and names a failure before it is shrunk", () => {
  const { search, written, showAt } = watch(true, {})
  search.record({ failure: undefined, reached: [] })
  showAt(3_000)
  search.record({ failure: { kind: "two\nleaders", what: "", at_ms: 0 }, reached: [] })
  search.record({ failure: undefined, reached: [] })
  showAt(9_000)
  expect(written).toEqual([
    `${erase}drydock: run 2 of 100, no failure so far (3 s, about 5 min left)`,
    `${erase}drydock: run 2 fails "two leaders"; shrinking, attempt 2 (9 s)`,
  ])
})

it("a search that would take more than a day gives no estimate, because a time limit is to end it", () => {
  const { search, written, showAt } = watch(true, {})
  search.record({ failure: undefined, reached: [] })
  showAt(900_000)
  expect(written).toEqual([`${erase}drydock: run 2, no failure so far (15 min)`])
})

it("the line does not wrap in a narrow terminal", () => {
  const { written, showAt } = watch(true, {}, 15)
  showAt(3_000)
  expect(written).toEqual([`${erase}drydock: run 1`])
})
