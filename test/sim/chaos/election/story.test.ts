import fc from "fast-check"
import { expect, it } from "vitest"
import { votesFor } from "../../../../sim/chaos/election/votes.ts"
import { foldRepeats } from "../../../../sim/chaos/fold-repeats.ts"
import { assertElection, type ElectionSpec } from "../../../../sim/chaos/index.ts"

/** n1 and n3 campaign in turn. No node saves its vote. */
const forgetful: ElectionSpec = {
  timeout_ms: 300,
  checks: ["term"],
  start({ id, peers, request, onMessage }) {
    let hasVoted = id !== "n2"
    let leads = false
    onMessage((_from, _message, reply) => {
      reply({ granted: !hasVoted })
      hasVoted = true
    })
    async function ask(peer: string): Promise<void> {
      if ((await request<{ granted: boolean }>(peer, "vote")).granted) leads = true
    }
    if (id !== "n2") setTimeout(() => peers.forEach(ask), id === "n1" ? 100 : 200)
    return () => ({ leads, term: 1 })
  },
}

it("the report of an unsaved vote begins with both votes, and names the node that cast them", async () => {
  const steps = [{ at_ms: 150, do: "crash", host: "n2", for_ms: 0 }] as const
  const schedule = { seed: 1, size: 3, latency_ms: 1, drift: 0, steps }
  const report = await assertElection(fc, forgetful, { schedule }).catch(({ message }) => message)
  expect(report.split("\n\n")[0].split("\n")).toEqual([
    "term: n1 and n3 both won term 1",
    '  +0.101s n2 sends n1 {"granted":true}',
    "  +0.102s n1 leads in term 1",
    "  +0.150s n2 goes down",
    '  +0.201s n2 sends n3 {"granted":true}',
    "  +0.202s n3 leads in term 1",
    "  n2 backed both n1 and n3, and restarted in between.",
  ])
})

it("votes count although their senders and IDs differ, but a refusal does not", () => {
  const inbox = Object.entries({ n1: true, n2: false, n3: true }).map(([from, granted], i) => ({
    from,
    pid: i,
    sentAt: i,
    json: JSON.stringify({ from, id: `ab-${i}f`, granted }),
  }))
  expect(votesFor({ inbox }).map(({ from }) => from)).toEqual(["n1", "n3"])
})

it.each([
  ["keeps a single repeat", "a,a,b", ["+0s a", "+1s a", "+2s b"]],
  ["folds a line", "a,a,a,b", ["+0s a", "... that line repeats 2 more times, until +2s", "+3s b"]],
  [
    "folds whole rounds",
    "a,b,a,b,a,b,a",
    ["+0s a", "+1s b", "... those 2 lines repeat 2 more times, until +5s", "+6s a"],
  ],
  [
    "counts restarts up to the next event",
    "n2 restarts,n1 restarts,n2 restarts,a,n1 restarts",
    ["+0s 3 restarts until +2s: n1, n2 (2 times)", "+3s a", "+4s n1 restarts"],
  ],
])("a story %s", (_, events, expected) => {
  expect(foldRepeats(events.split(",").map((event, i) => `+${i}s ${event}`))).toEqual(expected)
})
