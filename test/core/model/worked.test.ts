import { expect, it } from "vitest"
import type { ReleaseOutcome } from "../../../core/model/stack.ts"
import { verdictOn } from "../../../core/model/worked.ts"

const failedFor = (Name: string): ReleaseOutcome => ({
  State: "failed",
  Failures: [{ Name, Verdict: "failed", Reason: "" }],
})

it.each<readonly [string, boolean | undefined, ReadonlyArray<ReleaseOutcome>]>([
  ["no release", undefined, []],
  ["a good release, and then a failed one", true, [{ State: "good" }, failedFor("web")]],
  ["a release that it has made fail", false, [failedFor("web")]],
  ["a release whose check has failed", false, [failedFor("smoke")]],
  ["a release that another service has made fail", undefined, [failedFor("db")]],
])("a version that was in %s has worked: %s", (_, expected, outcomes) => {
  const releases = outcomes.map((Outcome) => ({
    Release: { Number: 1, Action: "deploy" as const, Outcome, Created: [], Updated: [], Removed: [] },
  }))
  expect(verdictOn("web", releases, ["smoke"])).toBe(expected)
})
