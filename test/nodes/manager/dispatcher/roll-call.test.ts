import { expect, it } from "vitest"
import { RollCall } from "../../../../nodes/manager/dispatcher/roll-call.ts"

function asked() {
  const sent: Array<number> = []
  const node = { Status: { State: "ready" } }
  const sessions = { get: () => ({ id: "session" }), send: (_: string, { at }: { at: number }) => sent.push(at) }
  const calls = new RollCall({ get: () => node } as never, sessions as never)
  expect(calls.hasConfirmed("node", 5_000)).toBe(false)
  calls.call(5_000)
  return { calls, sent, node }
}

it.for<[string, number | undefined, boolean]>([
  ["the answer to the call", 5_000, true],
  ["a late answer to an earlier call", 4_000, false],
  ["an answer from the future", 9_000, false],
  ["a plain heartbeat", undefined, false],
])("the leader knows whether %s confirms a node's tasks", ([, answer, expected]) => {
  const { calls } = asked()
  calls.heard(6_000, "node", answer)
  expect(calls.hasConfirmed("node", 5_000)).toBe(expected)
})

it("a call is repeated until its node is down", () => {
  const { calls, sent, node } = asked()
  calls.call(6_000)
  node.Status.State = "down"
  calls.call(7_000)
  expect(sent).toEqual([5_000, 6_000])
  expect(calls.nextWake()).toBeUndefined()
})
