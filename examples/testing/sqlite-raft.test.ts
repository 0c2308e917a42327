import { assertElection, type ElectionNode } from "drydock/chaos"
import * as fc from "fast-check"
import { it } from "vitest"
import { type Message, startRaft } from "./sqlite-raft.js"

// A simulated crash loses no commit, so real flushes would only make the test slower.
const start = (node: ElectionNode<Message>) => startRaft(node, { flushes: false })

it("a Raft that saves to SQLite has one leader in each term, and survives the loss of a minority", async () => {
  // A hundred runs miss the rarer bugs of a Raft.
  await assertElection(fc, { timeout_ms: 300, checks: ["term", "recovery", "failover"], start }, { numRuns: 1_000 })
})
