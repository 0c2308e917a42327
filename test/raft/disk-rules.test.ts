// What a member does while its disk is slow, hangs or fails. slow-disks and hanging-disk show the effects on whole clusters.

import { describe, expect, it } from "vitest"
import type { Behaviour, Message } from "../../raft/index.ts"
import { Group } from "./group.ts"

/** Member 1 leads, and has proposed entry 2. From now on a disk saves only when it is told to. */
function proposed(behaviour: Partial<Behaviour> = {}): Group {
  const group = new Group({ size: 3, behaviour: { preVote: false, checkQuorum: false, ...behaviour } })
  group.elect(1)
  group.fastDisks = false
  group.propose(1, "x")
  group.stabilize()
  return group
}

function wakeAt(group: Group, id: number, after_ms: number): void {
  group.now += after_ms
  group.step(id, { type: "wake" })
}

const preVote = (term: number, lastTerm: number): Message => ({ type: "pre-vote", term, lastIndex: 9, lastTerm })
const vote: Message = { type: "vote", term: 2, lastIndex: 9, lastTerm: 1, transfer: false }

describe("a follower", () => {
  it.each<readonly [string, string, (group: Group) => void, number]>([
    ["whose disk is only slow", "candidate", () => {}, 5_999],
    ["whose disk hangs", "follower", () => {}, 6_000],
    ["whose save has just failed", "follower", (group) => group.refuseSaves(2), 900],
    ["whose vote is not saved yet", "follower", (group) => group.receive(3, 2, vote), 900],
    ["whose new term is not saved yet", "candidate", (group) => group.receive(3, 2, { ...vote, lastTerm: 0 }), 900],
  ])("%s is a %s after its election timeout", (_, role, story, after_ms) => {
    const group = proposed()
    story(group)
    wakeAt(group, 2, after_ms)
    expect(group.status(2).role).toBe(role)
  })

  it("whose disk hangs does not take over when it is told to", () => {
    const group = proposed()
    group.now += 6_000
    group.receive(1, 2, { type: "timeout-now", term: 1 })
    expect(group.status(2).role).toBe("follower")
  })

  it.each<readonly [string, ReadonlyArray<Message>, ReadonlyArray<string>]>([
    ["grants a pre-vote without its disk", [preVote(2, 1)], ["pre-vote-reply"]],
    ["refuses a pre-vote only once its term is saved", [vote, preVote(3, 0)], []],
    ["grants no pre-vote while its vote may still decide an election", [vote, preVote(3, 1)], []],
  ])("%s", (_, messages, expected) => {
    const group = proposed()
    for (const message of messages) group.receive(3, 2, message)
    expect(group.take().map(({ message }) => message.type)).toEqual(expected)
  })

  it("whose save has failed answers heartbeats, and leaves its disk alone for a second", () => {
    const group = proposed()
    group.refuseSaves(2)
    wakeAt(group, 2, 999)
    group.receive(1, 2, { type: "heartbeat", term: 1, commit: 1, round: 7 })
    expect(group.take()).toMatchObject([{ message: { type: "heartbeat-reply", round: 7 } }])
    expect(group.status(2).diskRefuses).toBe(true)
  })
})

it.each([
  [100, 800],
  [300, 600],
  [400, 1_700],
])("a candidate whose vote took %i ms to save gives the other disks %i ms", (save_ms, wait_ms) => {
  const group = new Group({ size: 3 })
  group.fastDisks = false
  group.wake(1)
  group.now += save_ms
  group.save(1)
  expect(group.seat(1).raft.nextWake()).toBe(group.now + wait_ms)
})

describe("a leader whose followers have saved an entry before it", () => {
  function overtaken(behaviour: Partial<Behaviour> = {}): Group {
    const group = proposed(behaviour)
    group.save(2)
    group.save(3)
    group.stabilize()
    return group
  }

  it.each([
    ["leads on for two election timeouts", [2_399], { role: "leader", transferee: 0 }],
    ["then hands over", [2_400], { role: "leader", transferee: 2 }],
    ["leads until that has worked", [2_400, 150], { role: "leader", transferee: 2 }],
    ["steps down if nobody takes over", [2_400, 1_200], { role: "follower" }],
  ])("%s", (_, waits_ms, expected) => {
    const group = overtaken()
    for (const wait_ms of waits_ms) wakeAt(group, 1, wait_ms)
    expect(group.status(1)).toMatchObject(expected)
  })

  it("waits for its own disk if it commits only after its own save", () => {
    const group = overtaken({ commitAfterOwnSave: true })
    expect(group.status(1).commit).toBe(1)
    group.save(1)
    expect(group.status(1).commit).toBe(2)
  })

  it.each([
    ["learns that its successor has committed the entry", 1, 2],
    ["does not commit it if its successor has another", 2, 1],
  ])("and whose save then fails %s", (_, prevTerm, expected) => {
    const group = overtaken({ commitAfterOwnSave: true })
    group.refuseSaves(1)
    group.receive(2, 1, { type: "append", term: 2, prevIndex: 2, prevTerm, entries: [], commit: 3 })
    expect(group.status(1).commit).toBe(expected)
  })
})
