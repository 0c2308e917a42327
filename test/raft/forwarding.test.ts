import { describe, expect, it } from "vitest"
import { Group, type GroupOptions } from "./group.ts"

const behaviour = { preVote: false, checkQuorum: false, forwardProposals: true }
const group = (more: Partial<GroupOptions> = {}) => new Group({ size: 3, behaviour, ...more })
const forward = (g: Group, id: number, text: string) =>
  g.call(id, (raft, now) => raft.forward(now, new TextEncoder().encode(text)))
const texts = (g: Group, id: number) => g.seat(id).committed.map(({ data }) => new TextDecoder().decode(data))

describe("forwarded proposals", () => {
  it("are appended by the leader, and the follower is told where", () => {
    const g = group()
    g.elect(1)
    const sent = forward(g, 2, "a")
    g.stabilize()
    expect(texts(g, 2)).toEqual(["", "a"])
    const request = sent.accepted ? sent.request : 0
    expect(g.heard(2, "forwarded")).toEqual([
      { type: "forwarded", request, result: { outcome: "appended", index: 2, term: 1 } },
    ])
  })

  it("that the network repeats are appended once", () => {
    const g = group()
    g.elect(1)
    forward(g, 2, "a")
    const [letter] = g.take({ type: "propose" })
    if (letter === undefined) throw new Error("not sent")
    for (let i = 0; i < 3; i++) g.receive(2, 1, letter.message)
    g.stabilize()
    expect(texts(g, 1)).toEqual(["", "a"])
    expect(g.heard(2, "forwarded")).toHaveLength(1)
  })

  it("that the leader refuses have no effect, also when they come again", () => {
    const g = group({ limits: { uncommitted_entries_max: 1 } })
    g.elect(1)
    g.propose(1, "x")
    forward(g, 2, "a")
    const [letter] = g.take({ type: "propose" })
    if (letter === undefined) throw new Error("not sent")
    g.receive(2, 1, letter.message)
    g.stabilize()
    g.receive(2, 1, letter.message)
    g.stabilize()
    expect(g.heard(2, "forwarded")).toMatchObject([{ result: { outcome: "refused" } }])
    expect(texts(g, 1)).toEqual(["", "x"])
  })

  it("that are unanswered when the leader changes are unknown, and a late reply is ignored", () => {
    const g = group()
    g.elect(1)
    forward(g, 2, "a")
    const [letter] = g.take({ type: "propose" })
    g.elect(3)
    expect(g.heard(2, "forwarded")).toMatchObject([{ result: { outcome: "unknown" } }])
    if (letter !== undefined) g.receive(2, 3, letter.message)
    g.stabilize()
    expect(texts(g, 3)).not.toContain("a")
  })

  it("are refused with a reason: the option is off, no leader, it leads itself, too large, too many, stopped", () => {
    const off = new Group({ size: 3 })
    off.elect(1)
    expect(forward(off, 2, "a")).toEqual({ accepted: false, error: "not allowed", leader: 1 })
    const g = group({ limits: { entry_bytes_max: 3, waiting_max: 1 } })
    expect(forward(g, 2, "a")).toMatchObject({ error: "no leader" })
    g.elect(1)
    expect(forward(g, 1, "a")).toMatchObject({ error: "leader" })
    expect(forward(g, 2, "four")).toMatchObject({ error: "entry too large" })
    expect(forward(g, 2, "a")).toMatchObject({ accepted: true })
    expect(forward(g, 2, "b")).toMatchObject({ error: "too many waiting" })
    g.change(1, { type: "remove", id: 3 })
    g.stabilize()
    expect(forward(g, 3, "a")).toMatchObject({ error: "stopped" })
  })
})
