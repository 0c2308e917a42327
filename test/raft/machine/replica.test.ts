import { expect, it } from "vitest"
import { encodeJson } from "../../../raft/machine/json.ts"
import { Replica } from "../../../raft/machine/replica.ts"
import { counter } from "./counter.ts"

/* Format 1 as it is stored on users' disks. Do not change these examples. */
const snapshot = {
  format: 1,
  state: 5,
  clock: 1000,
  limits: { idle_ms: 100, count_max: 2 },
  sessions: [["2-900", { usedAt: 1000, number: 1, result: { ok: true, value: 5 } }]],
}
const open = { format: 1, at: 1000, type: "open", limits: { idle_ms: 100, count_max: 2 } }
const command = { format: 1, at: 1000, type: "command", session: "2-900", number: 1, call: ["add", 5] }

function restored(): (index: number, entry: object) => unknown {
  const replica = new Replica(counter)
  replica.restore(encodeJson(snapshot))
  return (index, entry) => replica.apply(index, encodeJson(entry)).reply
}

it("reads snapshots and log entries of format 1, and refuses later formats", () => {
  const apply = restored()
  expect(apply(4, command)).toEqual({ type: "result", result: { ok: true, value: 5 } })
  expect(apply(5, { ...command, number: 2 })).toEqual({ type: "result", result: { ok: true, value: 10 } })
  expect(apply(6, open)).toEqual({ type: "opened", session: "6-1000" })
  expect(() => apply(7, { ...command, format: 2 })).toThrow("a log entry has format 2")
})

it("does not apply a command that arrives after a later one of its session", () => {
  const apply = restored()
  apply(4, { ...command, number: 3 })
  expect(apply(5, { ...command, number: 2 })).toMatchObject({ type: "undecided" })
  expect(apply(6, { ...command, number: 4 })).toMatchObject({ result: { value: 15 } })
})

it("expires a session by the time in the log, and a clock that goes back does not revive it", () => {
  const apply = restored()
  expect(apply(4, { ...command, at: 1100 })).toMatchObject({ type: "result" })
  expect(apply(5, { ...command, at: 1101 })).toEqual({ type: "expired" })
  expect(apply(6, command)).toEqual({ type: "expired" })
})
