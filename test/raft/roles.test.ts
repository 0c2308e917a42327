// What a member does with a message or a timeout in each role. Its election timeout is always 900 ms.

import { describe, expect, it } from "vitest"
import { checksum, type Message } from "../../raft/index.ts"
import { becomeCandidate, becomeFollower, becomeLeader, becomePreCandidate } from "../../raft/roles.ts"
import { startingState } from "../../raft/start.ts"
import type { State } from "../../raft/state.ts"
import { among, Group, type GroupOptions, withLog } from "./group.ts"

/** A message to member 1 with its sender, or the end of its election timeout. */
type Event = readonly [from: number, message: Message] | "timeout"

const vote = (term: number): Message => ({ type: "vote", term, lastIndex: 9, lastTerm: 1, transfer: false })
const preVote = (term: number): Message => ({ type: "pre-vote", term, lastIndex: 9, lastTerm: 1 })
const voted = (term: number): Message => ({ type: "vote-reply", term, granted: true })
const preVoted = (term: number, granted = true): Message => ({ type: "pre-vote-reply", term, granted })
const heartbeat = (term: number): Message => ({ type: "heartbeat", term, commit: 0, round: 1 })
const timeoutNow: Message = { type: "timeout-now", term: 1 }
const data = new Uint8Array(1)

function chunk(term: number): Message {
  const { configuration } = new Group({ size: 3 }).status(1)
  const snapshot = { index: 5, term, configuration, checksum: 0 }
  return { type: "snapshot", term, snapshot, size: 2, offset: 0, data, checksum: checksum(data) }
}

/** The mail has only what the last event has caused. */
function after(events: ReadonlyArray<Event>): Group {
  const group = new Group({ size: 3, behaviour: { preVote: true, checkQuorum: true } })
  for (const event of events) {
    group.take()
    if (event === "timeout") group.wake(1)
    else group.receive(event[0], 1, event[1])
  }
  return group
}

const candidate: ReadonlyArray<Event> = ["timeout", [2, preVoted(1)]]
const preCandidate: ReadonlyArray<Event> = [[2, heartbeat(1)], "timeout"]

describe("a member's role", () => {
  it.each<readonly [string, object, ReadonlyArray<Event>]>([
    ["a snapshot shows who leads", { role: "follower", leader: 2 }, [...candidate, [2, chunk(1)]]],
    ["a candidate that loses forgets its votes", { role: "follower", votes: [] }, [...candidate, [2, heartbeat(1)]]],
    [
      "a vote that comes during the next pre-vote still wins",
      { role: "leader", term: 1 },
      [...candidate, "timeout", [2, voted(1)]],
    ],
    ["a pre-vote never counts as a vote", { role: "pre-candidate" }, [...preCandidate, "timeout", [3, voted(1)]]],
    ["a vote of a later term ends the candidacy", { role: "follower", term: 2 }, [...candidate, [2, voted(2)]]],
    [
      "a follower ignores late pre-votes",
      { role: "follower", term: 1 },
      [...preCandidate, [2, heartbeat(1)], [2, preVoted(2)], [3, preVoted(2)]],
    ],
    ["a pre-candidate that votes for another gives up", { role: "follower", vote: 3 }, [...preCandidate, [3, vote(1)]]],
    [
      "a pre-candidate that most refuse gives up",
      { role: "follower" },
      [...preCandidate, [2, preVoted(1, false)], [3, preVoted(1, false)]],
    ],
    [
      "only a member's first answer to a pre-vote counts",
      { role: "pre-candidate" },
      [...preCandidate, [2, preVoted(1, false)], [2, preVoted(2)]],
    ],
    [
      "a repeated request for its vote leaves a follower its leader",
      { leader: 2 },
      [
        [2, vote(1)],
        [2, heartbeat(1)],
        [2, vote(1)],
      ],
    ],
    [
      "a candidate that is told to take over begins no further term",
      { role: "candidate", term: 1 },
      [...candidate, [2, timeoutNow]],
    ],
    [
      "a leader ignores the reply of a stranger",
      { role: "leader" },
      [...candidate, [2, voted(1)], [9, { type: "heartbeat-reply", term: 1, round: 1 }]],
    ],
  ])("%s", (_, expected, events) => {
    expect(after(events).status(1)).toMatchObject(expected)
  })
})

it.each<readonly [string, Message, Message]>([
  ["refuses its vote for an earlier term", vote(1), { type: "vote-reply", term: 2, granted: false }],
  ["refuses a pre-vote for its own term", preVote(2), preVoted(2, false)],
  ["tells the sender of an earlier term's snapshot its term", chunk(1), { type: "heartbeat-reply", term: 2, round: 0 }],
])("a follower %s", (_, request, message) => {
  expect(
    after([
      [2, heartbeat(2)],
      [3, request],
    ]).take(),
  ).toEqual([{ from: 1, to: 3, message }])
})

function led(options: Partial<GroupOptions> = {}): Group {
  const group = new Group({ size: 3, spares: 2, ...options })
  group.elect(1)
  return group
}

describe("a learner", () => {
  function withLearner(options: Partial<GroupOptions> = {}): Group {
    const group = led(options)
    group.change(1, { type: "add-learner", id: 4 })
    group.stabilize()
    return group
  }

  it("is not asked for its vote", () => {
    const group = withLearner()
    group.wake(2)
    expect(group.take({ type: "vote" }).map(({ to }) => to)).toEqual([1, 3])
  })

  it("is not asked to confirm a read, even if it has answered last", () => {
    const group = withLearner({ behaviour: { thriftyReads: true } })
    group.wake(1)
    group.stabilize(among(1, 4))
    group.call(1, (raft, now) => raft.read(now, 1))
    expect(group.take().map(({ to }) => to)).toEqual([2])
  })

  it("does not take over when it is told to", () => {
    const group = withLearner()
    group.receive(1, 4, timeoutNow)
    expect(group.status(4)).toMatchObject({ role: "follower", term: 1 })
  })

  it("starts no election while another change is uncommitted", () => {
    const group = withLearner()
    group.change(1, { type: "add-learner", id: 5 })
    group.stabilize(among(1, 4))
    group.wake(4)
    expect(group.status(4)).toMatchObject({ role: "follower", commit: 2, configurationIndex: 3 })
  })
})

describe("a leader", () => {
  it("drops the reads of followers once too many wait", () => {
    const group = led({ limits: { waiting_max: 2 } })
    for (const request of [1, 2, 3]) group.receive(2, 1, { type: "read-index", term: 1, request })
    expect(group.status(1).waitingReads).toBe(2)
  })

  it.each([
    ["an entry of the largest size", [4], undefined],
    ["a larger entry", [5], "entry too large"],
    ["as many entries as may be uncommitted", [1, 1, 1], undefined],
    ["more entries", [1, 1, 1, 1], "too many uncommitted entries"],
    ["entries that are too large together", [4, 3], "too many uncommitted bytes"],
  ])("with one uncommitted entry answers a batch of %s", (_, sizes, error) => {
    const group = led({ limits: { entry_bytes_max: 4, uncommitted_entries_max: 4, uncommitted_bytes_max: 10 } })
    group.propose(1, "four")
    const result = group.call(1, (raft, now) =>
      raft.proposeAll(
        now,
        sizes.map((size) => new Uint8Array(size)),
      ),
    )

    const refused = error ? sizes.length : 0
    expect(result).toMatchObject(error ? { error } : { accepted: true })
    expect(group.seat(1).raft.metrics()).toMatchObject({
      proposals: 1 + sizes.length - refused,
      proposalsRefused: refused,
    })
  })

  it("stops at an answer for entries that it never had", () => {
    const reply: Message = { type: "append-reply", term: 1, accepted: true, index: 2, hintIndex: 0, hintTerm: 0 }
    expect(() => led().receive(2, 1, reply)).toThrow("a follower answers for entries it was never sent")
  })
})

it.each<readonly [string, string, (leader: State) => void]>([
  ["a leader follows in an earlier term", "the term would go back", (leader) => becomeFollower(leader, 0, 2)],
  ["a leader asks for pre-votes", "a leader would stand for election", becomePreCandidate],
  ["a leader asks for votes", "a leader would stand for election", becomeCandidate],
  ["a leader wins again", "only a candidate can win", becomeLeader],
])("a change of role that the paper's figure 4 lacks is a broken invariant: %s", (_, message, change) => {
  const state = startingState({ id: 1, voters: [1, 2, 3], random: () => 0.5, now: 0, restored: withLog() })
  becomeCandidate(state)
  becomeLeader(state)
  expect(() => change(state)).toThrow(message)
})
