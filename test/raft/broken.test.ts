import { describe, expect, it } from "vitest"
import { MemoryLogStorage, Raft, type RaftOptions } from "../../raft/index.ts"
import { Group } from "./group.ts"

const data = new Uint8Array(1)

const calls: Readonly<Record<string, (raft: Raft) => unknown>> = {
  step: (raft) => raft.step(0, { type: "wake" }),
  propose: (raft) => raft.propose(0, data),
  proposeAll: (raft) => raft.proposeAll(0, [data]),
  read: (raft) => raft.read(0, "x"),
  transfer: (raft) => raft.transfer(0),
  change: (raft) => raft.change(0, [{ type: "add-learner", id: 9 }]),
}

const breaks: Readonly<Record<string, (raft: Raft) => unknown>> = {
  "an answer for a save that was never asked for": (raft) => raft.step(0, { type: "saved", ticket: 99 }),
  "a snapshot of what was never applied": (raft) => raft.step(0, { type: "snapshot", index: 99, data }),
  "a second leader in its term": (raft) =>
    raft.step(0, { type: "message", from: 2, message: { type: "heartbeat", term: 1, commit: 0, round: 1 } }),
}

/** As a caller without types may make them. */
const wrong = <A>(value: unknown) => value as A
const mistakes: Readonly<Record<string, (raft: Raft) => unknown>> = {
  "no time": (raft) => raft.step(wrong(undefined), { type: "wake" }),
  "a time that is none": (raft) => raft.propose(Number.NaN, data),
  "a text as a command": (raft) => raft.propose(0, wrong("x")),
  "a command without time": (raft) => raft.propose(wrong(data), wrong(undefined)),
  "an empty command": (raft) => raft.propose(0, new Uint8Array()),
  "no commands": (raft) => raft.proposeAll(0, []),
  "a text among commands": (raft) => raft.proposeAll(0, [data, wrong("x")]),
  "no input": (raft) => raft.step(0, wrong(undefined)),
  "an input of no type": (raft) => raft.step(0, wrong({ type: "tick" })),
  "a message of nobody": (raft) => raft.step(0, wrong({ type: "message", message: { type: "heartbeat", term: 9 } })),
  "a message that was not decoded": (raft) => raft.step(0, { type: "message", from: 2, message: wrong(data) }),
  "a save without its ticket": (raft) => raft.step(0, wrong({ type: "saved" })),
  "a text as a snapshot": (raft) => raft.step(0, { type: "snapshot", index: 1, data: wrong("{}") }),
  "no change": (raft) => raft.change(0, []),
  "a change of no type": (raft) => raft.change(0, [wrong({ type: "add", id: 4 })]),
  "a change of nobody": (raft) => raft.change(0, [{ type: "join", id: 0 }]),
  "a limit of nothing": (raft) => raft.setCompaction({ snapshotInterval_entries: 0, tail_entries: 0 }),
}

describe("a member with a broken invariant", () => {
  for (const [what, violate] of Object.entries(breaks)) {
    it.each(Object.keys(calls))(`after ${what} takes no more calls: %s`, (name) => {
      const g = new Group({ size: 3 })
      g.elect(1)
      const { raft } = g.seat(1)
      expect(() => violate(raft)).toThrow()
      for (let i = 0; i < 2; i++) expect(() => calls[name]?.(raft)).toThrow("must not continue")
      expect(raft.status().id).toBe(1)
    })
  }

  it.each(Object.entries(mistakes))("is not one that was given %s: that changes nothing", (_, mistake) => {
    const g = new Group({ size: 3 })
    g.elect(1)
    const { raft } = g.seat(1)
    const before = [raft.status(), raft.nextWake()]
    expect(() => mistake(raft)).toThrow(TypeError)
    expect([raft.status(), raft.nextWake()]).toEqual(before)
    expect(g.propose(1, "x")).toMatchObject({ accepted: true })
  })

  it("is not one that only refused a call", () => {
    const g = new Group({ size: 3 })
    const { raft } = g.seat(1)
    for (const call of Object.values(calls)) for (let i = 0; i < 2; i++) expect(() => call(raft)).not.toThrow()
  })
})

it("a member refuses to start with invalid options", () => {
  const start = (options: Partial<RaftOptions>) =>
    new Raft({ id: 1, voters: [1], random: Math.random, now: 0, restored: new MemoryLogStorage().load(), ...options })
  const bad: ReadonlyArray<Partial<RaftOptions>> = [
    ...[{ id: 0 }, { now: Number.NaN }, { random: () => 57 }, { timing: { heartbeat_ms: 5000 } }],
    ...[{ timing: { election_ms_max: 100 } }, { limits: { inflight_max: 0 } }],
  ]
  for (const options of bad) expect(() => start(options), JSON.stringify(options)).toThrow(TypeError)
  const left: Partial<RaftOptions> = { timing: wrong({ heartbeat_ms: undefined }) }
  expect(start(left).step(0, { type: "wake" })).toContainEqual(expect.objectContaining({ type: "save" }))
})
