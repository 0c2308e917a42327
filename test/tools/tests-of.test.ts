import { resolve } from "node:path"
import { expect, it } from "vitest"
import { listTestFiles, tierOf } from "../tiers.ts"

const { testsOf } = await import(new URL("../../tools/tests-of.mjs", import.meta.url).href)

const isUsual = (path: string) => ["quick", "slow"].includes(tierOf(path))

it.each(["./rehearsal/excuses.ts", resolve("rehearsal/excuses.ts")])(
  "the tests of a file are its mirror and those that import it, also by an absolute path (%#)",
  (path) => {
    const { chosen, folder } = testsOf(path, listTestFiles())
    expect(chosen).toEqual(expect.arrayContaining(["test/rehearsal/excuses.test.ts", "test/rehearsal/report.test.ts"]))
    expect(chosen).not.toContain("test/rehearsal/nginx-names.test.ts")
    expect(folder).toBeUndefined()
  },
)

it("a path without tests of its own gets those of the nearest folder that has some, unless that is a top folder", () => {
  const tests = ["test/core/ip.test.ts", "test/core/go/quote.test.ts", "test/core/go-more/quote.test.ts"]
  expect(testsOf("core/go/json/", tests)).toEqual({ chosen: [tests[1]], folder: "core/go", leftOut: [] })
  expect(testsOf("core/tar/", tests).chosen).toEqual([])
  expect(testsOf("web/page/", tests).chosen).toEqual([])
})

it("a file that tests only import also gets the tests of its folder", () => {
  const [importer, beside] = ["test/sim/cluster/gathered-news.test.ts", "test/sim/world/slow-link.test.ts"]
  expect(testsOf("sim/world/platform.ts", [importer, beside]).chosen).toEqual([importer, beside])
})

it("a file whose own tests are all in other tiers gets those of its folder, and the others are named", () => {
  const own = "test/nodes/engine/docker/docker-engine.docker.test.ts"
  const beside = "test/nodes/engine/docker/pulls.test.ts"
  expect(testsOf("nodes/engine/docker/docker-engine.ts", [own, beside], isUsual)).toEqual({
    chosen: [beside],
    folder: "nodes/engine/docker",
    leftOut: [own],
  })
})
