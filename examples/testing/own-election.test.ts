import { assertElection, type ElectionNode, sometimes } from "drydock/chaos"
import * as fc from "fast-check"
import { expect, it } from "vitest"
import { lease, store } from "./lease.js"
import { type Message, vote } from "./vote.js"

it("the vote has one winner per term, and survives the loss of a minority", async () => {
  await assertElection(fc, {
    timeout_ms: 300,
    checks: ["term", "recovery", "failover", sometimes("a third election", (run) => run.elections.length > 2)],
    faults: ["default", "stop"],
    start: vote,
  })
})

it("the lease never has two holders", async () => {
  await assertElection(fc, {
    timeout_ms: 3_000,
    checks: ["term", "overlap", "recovery", "failover", "stability"],
    faults: ["default", "stop"],
    transport: "stream",
    store,
    start: lease,
  })
})

it("finds a planted bug: votes that are not saved", async () => {
  const start = (node: ElectionNode<Message>) => vote({ ...node, disk: { ...node.disk, set: async () => {} } })
  await expect(assertElection(fc, { timeout_ms: 300, checks: ["term"], start }, { seed: 1 })).rejects.toThrow(
    /both won term/,
  )
})
