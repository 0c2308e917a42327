import { expect, it } from "vitest"
import type { Release, ReleaseOutcome } from "../../../../core/model/stack.ts"
import { outcomeError } from "../../../../nodes/manager/stacks/invariants.ts"
import { recordRelease, setOutcome } from "../../../../nodes/manager/stacks/records.ts"
import { StackWorld } from "./stack-world.ts"

const Failures = [{ Name: "shop_web", Verdict: "failed", Reason: "it crashes" }] as const
const failed: ReleaseOutcome = { State: "failed", Failures }
const deploying: ReleaseOutcome = { State: "deploying" }
const good: ReleaseOutcome = { State: "good" }

it.each<[string, ReleaseOutcome | undefined, ReleaseOutcome, "last" | "earlier"]>([
  ["goes from good to failed", good, failed, "last"],
  ["goes from good to deploying", good, deploying, "last"],
  ["goes from deploying to failed later", deploying, { State: "failed later", Failures }, "last"],
  ["becomes deploying, but is not the last", failed, deploying, "earlier"],
  ["is good, but has failures", deploying, { State: "good", Failures }, "last"],
  ["is failed, but names no service", undefined, { State: "failed" }, "last"],
  ["is good, but has an automatic rollback", failed, { State: "good", Undo: { State: "pending" } }, "last"],
  ["changes after it was undone", { ...failed, Undo: { State: "committed", Release: 3 } }, good, "earlier"],
])("it is an error if a release %s", (error, before, after, place) => {
  expect(outcomeError(before, after, place === "last")).toBe(error)
})

it("an outcome that an earlier version has stored without failures may be kept", () => {
  const Undo = { State: "refused", Reason: "there is no good release" } as const
  expect(outcomeError({ State: "failed", Undo: { State: "pending" } }, { State: "failed", Undo }, true)).toBeUndefined()
})

it("a wrong outcome is not stored", () => {
  const world = new StackWorld().deploy({ web: { image: "app:1" } }).after(60)
  const fail = () => world.commit((tx) => world.releases.map((record) => setOutcome(tx, record, failed)))
  expect(fail).toThrow("release 1 of shop goes from good to failed")
})

it.each<[string, number, Partial<Release>]>([
  ["follows one that is not decided", 0, {}],
  ["restores no earlier release", 60, { Restores: 2 }],
  ["and the one before it disagree about an automatic rollback", 60, { Undoes: 1 }],
])("no release is recorded that %s", (error, after_s, fields) => {
  const world = new StackWorld().deploy({ web: { image: "app:1" } }).after(after_s)
  const next = { Action: "deploy", Created: [], Updated: [], Removed: [], ...fields } as const
  expect(() => world.commit((tx) => recordRelease(tx, "shop", next, { Trial: { Unproven: [] } }))).toThrow(
    `release 2 of shop ${error}`,
  )
})
