import { expect, it } from "vitest"
import { RollCall } from "../../../../nodes/manager/dispatcher/roll-call.ts"

function asked(Features: ReadonlyArray<string>) {
  const sent: Array<number> = []
  const node = { Features, Status: { State: "ready" } }
  const sessions = { get: () => ({ id: "session" }), send: (_: string, { at }: { at: number }) => sent.push(at) }
  const calls = new RollCall({ get: () => node } as never, sessions as never)
  expect(calls.hasConfirmed("node", 5_000)).toBe(false)
  calls.call(5_000)
  return { calls, sent, node }
}

it.for<[string, Array<string>, number | undefined, boolean, boolean]>([
  ["the answer to the call", ["roll-calls"], 5_000, false, true],
  ["a late answer to an earlier call", ["roll-calls"], 4_000, true, false],
  ["an answer from the future", ["roll-calls"], 9_000, true, false],
  ["a plain heartbeat", ["roll-calls"], undefined, true, false],
  ["an older node's heartbeat", [], undefined, true, true],
  ["an older node's heartbeat behind a report", [], undefined, false, false],
])("the leader knows whether %s confirms a node's tasks", ([, features, answer, isQuiet, expected]) => {
  const { calls } = asked(features)
  calls.heard(6_000, "node", answer, isQuiet)
  expect(calls.hasConfirmed("node", 5_000)).toBe(expected)
})

it("a call is repeated until its node is down", () => {
  const { calls, sent, node } = asked(["roll-calls"])
  calls.call(6_000)
  node.Status.State = "down"
  calls.call(7_000)
  expect(sent).toEqual([5_000, 6_000])
  expect(calls.nextWake()).toBeUndefined()
})

it("an older node gets no call", () => {
  expect(asked([]).sent).toEqual([])
})
