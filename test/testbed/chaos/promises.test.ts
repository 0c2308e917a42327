import { expect, it } from "vitest"
import { Promises } from "../../../testbed/chaos/promises.ts"

it.each([
  [{ term: 5, vote: 2, lastIndex: 90 }, undefined],
  [{ term: 6, vote: 0, lastIndex: 80 }, undefined],
  [{ term: 5, vote: 0, lastIndex: 90 }, "voted"],
  [{ term: 4, vote: 1, lastIndex: 90 }, "voted"],
  [{ term: 5, vote: 2, lastIndex: 89 }, "acknowledged"],
])("a member that promised its vote and entry 90 in term 5, and restarts with %j, has lost: %s", (restored, lost) => {
  const promises = new Promises()
  promises.voted(5, "a")
  promises.acknowledged(5, 90)
  expect(promises.restarted(restored)?.split(" ")[0]).toBe(lost)
})

it("a member may repeat its vote, but not change it", () => {
  const promises = new Promises()
  expect(["a", "a", "b"].map((candidate) => promises.voted(5, candidate))).toEqual([
    undefined,
    undefined,
    "voted twice in term 5",
  ])
})
