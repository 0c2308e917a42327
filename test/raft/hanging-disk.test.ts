import { describe, expect, it } from "vitest"
import { RaftCluster } from "../../sim/raft/cluster.ts"
import { among, Group } from "./group.ts"

const behaviour = { preVote: true, checkQuorum: true }

/** Time passes, and everybody but those named gets what is said. */
function passTime(g: Group, span_ms: number, ids: ReadonlyArray<number>, meanwhile = () => {}): void {
  const end = g.now + span_ms
  for (;;) {
    const [next] = ids.map((id) => ({ id, at: g.seat(id).raft.nextWake() ?? end })).sort((a, b) => a.at - b.at)
    if (next === undefined || next.at >= end) break
    g.wake(next.id)
    g.stabilize(among(...ids))
    meanwhile()
  }
  g.now = end
}

/** From now on the disk of this member answers nothing; those of all others answer at once. */
function hang(g: Group, id: number): void {
  const { saves } = g.seat(id)
  saves.push = () => 0
}

describe("a leader whose disk hangs", () => {
  it("hands over to an up-to-date member while clients keep writing, and accepts no more proposals", () => {
    const g = new Group({ size: 3, behaviour })
    g.elect(1)
    hang(g, 1)
    let taken = 0
    passTime(g, 60_000, [1, 2, 3], () => {
      if (g.propose(1, "x").accepted) taken++
    })
    expect(taken).toBeLessThan(60)
    expect(g.status(1)).toMatchObject({ role: "follower", diskRefuses: true })
    const leader = g.status(1).leader
    expect(g.status(leader)).toMatchObject({ role: "leader", term: 2 })
    expect(g.propose(leader, "y")).toMatchObject({ accepted: true })
  })

  it("is not suspected just because an earlier save was confirmed after a later one", () => {
    const g = new Group({ size: 3, behaviour })
    g.elect(1)
    g.step(1, { type: "saved", ticket: 1 })
    passTime(g, 60_000, [1, 2, 3])
    expect(g.status(1)).toMatchObject({ role: "leader", term: 1 })
  })

  it("costs a group whose other disks work no more than some seconds without writes, whatever happened before", () => {
    for (let seed = 1; seed <= 40; seed++) {
      const cluster = new RaftCluster({ seed, size: 3 + (seed % 3) })
      cluster.runFor(3000 + 37 * seed)
      const hung = cluster.leader()
      if (hung === undefined) throw new Error("nobody leads")
      hung.device.disk.conditions = { fsync_ms_min: 600_000, fsync_ms_max: 600_000, torn: 0 }
      for (let passed = 0; passed < 9000; passed += 50) {
        cluster.propose(cluster.leader())
        cluster.runFor(50)
      }
      expect(cluster.leader()?.id).not.toBe(hung.id)
      const before = Math.max(...cluster.members.map(({ state }) => state?.index ?? 0))
      expect(cluster.propose(cluster.leader())).toBeDefined()
      cluster.runFor(1000)
      const applied = cluster.members.filter(({ state }) => (state?.index ?? 0) > before)
      expect(applied.length).toBe(cluster.members.length - 1)
    }
  })

  it("stays when there is nobody to hand over to, and commits when the disk answers", () => {
    const g = new Group({ size: 1, behaviour })
    g.elect(1)
    g.fastDisks = false
    g.propose(1, "x")
    passTime(g, 10_000, [1])
    expect(g.propose(1, "y")).toMatchObject({ accepted: true })
    expect(g.status(1)).toMatchObject({ role: "leader", term: 1, commit: 1, diskRefuses: true })
    g.fastDisks = true
    g.save(1)
    g.stabilize()
    expect(g.status(1)).toMatchObject({ role: "leader", term: 1, commit: 3, diskRefuses: false })
  })

  it("keeps leading while its disk is slow but still responds", () => {
    const g = new Group({ size: 1, behaviour })
    g.elect(1)
    g.fastDisks = false
    for (let i = 0; i < 20; i++) {
      g.propose(1, "x")
      passTime(g, 3000, [1])
      g.save(1)
    }
    expect(g.status(1)).toMatchObject({ role: "leader", term: 1, commit: 21 })
  })
})

describe("a follower whose disk hangs", () => {
  it("does not stand for election: nobody could get its vote, and its terms would depose others later", () => {
    const g = new Group({ size: 3, behaviour })
    g.elect(1)
    hang(g, 2)
    g.propose(1, "x")
    g.stabilize()
    passTime(g, 6000, [1, 2, 3])
    passTime(g, 20_000, [2])
    expect(g.status(2)).toMatchObject({ role: "follower", term: 1 })
    g.receive(1, 2, { type: "timeout-now", term: 1 })
    expect(g.status(2)).toMatchObject({ role: "follower", term: 1 })
  })
})
