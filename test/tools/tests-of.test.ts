import { expect, it } from "vitest"

const { testsOf } = await import(new URL("../../tools/tests-of.mjs", import.meta.url).href)

it("the tests of a file are its mirror and those that import it", () => {
  expect(testsOf("./rehearsal/excuses.ts")).toEqual(
    expect.arrayContaining(["test/rehearsal/excuses.test.ts", "test/rehearsal/report.test.ts"]),
  )
  expect(testsOf("rehearsal/excuses.ts")).not.toContain("test/rehearsal/nginx-names.test.ts")
})

it("a path without tests of its own gets those of the nearest folder that has some", () => {
  const tests = ["test/core/ip.test.ts", "test/core-more/ip.test.ts", "test/raft/log.test.ts"]
  expect(testsOf("core/go/", tests)).toEqual(["test/core/ip.test.ts"])
  expect(testsOf("web/page/", tests)).toEqual([])
})
