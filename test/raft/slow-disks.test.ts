import { describe, expect, it } from "vitest"
import { RaftCluster } from "../../sim/raft/cluster.ts"
import type { SimulatedMember } from "../../sim/raft/member.ts"
import { Group } from "./group.ts"

const seeds = Array.from({ length: 8 }, (_, i) => i + 1)

function slowDown(member: SimulatedMember | undefined, flush_ms: number): void {
  if (member === undefined) throw new Error("nobody leads")
  member.device.disk.conditions = { fsync_ms_min: flush_ms * 0.8, fsync_ms_max: flush_ms * 1.2, torn: 0 }
}

function settled(seed: number, size: number): RaftCluster {
  const cluster = new RaftCluster({ seed, size })
  cluster.runFor(5_000)
  return cluster
}

function writeFor(cluster: RaftCluster, span_ms: number): void {
  for (let passed = 0; passed < span_ms; passed += 500) {
    cluster.propose(cluster.leader())
    cluster.runFor(500)
  }
}

const termOf = ({ members }: RaftCluster): number => Math.max(...members.map((member) => member.status()?.term ?? 0))

describe.each([700, 3_000, 10_000])("with flushes of %i ms", (flush_ms) => {
  it("on all members, the leader stays and commits", () => {
    for (const seed of seeds) {
      const cluster = settled(seed, seed % 2 === 0 ? 3 : 5)
      const term = termOf(cluster)
      for (const member of cluster.members) slowDown(member, flush_ms)
      writeFor(cluster, 60_000)
      expect(cluster.leader()?.status()?.term).toBe(term)
      expect(cluster.leader()?.status()?.commit).toBeGreaterThan(60)
    }
  })

  it.each([3, 5])("on all of %i members, a crashed leader is replaced within a few terms", (size) => {
    for (const seed of seeds) {
      const cluster = settled(seed, size)
      const term = termOf(cluster)
      for (const member of cluster.members) slowDown(member, flush_ms)
      cluster.leader()?.crash()
      cluster.runFor(30 * flush_ms)
      expect(cluster.leader()?.status()?.term).toBeLessThanOrEqual(term + 3)
    }
  })

  it("on the only voter that is left, a candidate with a fast disk waits for its vote", () => {
    for (const seed of seeds) {
      const cluster = settled(seed, 3)
      const term = termOf(cluster)
      const leader = cluster.leader()
      slowDown(
        cluster.members.find((member) => member !== leader),
        flush_ms,
      )
      leader?.crash()
      cluster.runFor(10 * flush_ms)
      expect(cluster.leader()?.status()?.term).toBeLessThanOrEqual(term + 2)
    }
  })
})

describe.each([700, 3_000])("with flushes of %i ms under load", (flush_ms) => {
  it("on all members, a transfer takes one term", () => {
    for (const seed of seeds) {
      const cluster = settled(seed, 3)
      const term = termOf(cluster)
      const before = cluster.leader()
      for (const member of cluster.members) slowDown(member, flush_ms)
      writeFor(cluster, 3 * flush_ms)
      before?.transfer()
      writeFor(cluster, 10 * flush_ms)
      expect(cluster.leader()).not.toBe(before)
      expect(cluster.leader()?.status()?.term).toBe(term + 1)
    }
  })
})

describe("a leader whose flushes take three seconds", () => {
  it("hands over once if the others are fast", () => {
    for (const seed of seeds) {
      const cluster = settled(seed, seed % 2 === 0 ? 3 : 5)
      const term = termOf(cluster)
      const slow = cluster.leader()
      slowDown(slow, 3_000)
      writeFor(cluster, 30_000)
      expect(cluster.leader()).not.toBe(slow)
      expect(cluster.leader()?.status()?.term).toBe(term + 1)
    }
  })

  it("stays if the majority needs its disk", () => {
    const cluster = settled(1, 3)
    const term = termOf(cluster)
    const slow = cluster.leader()
    cluster.members.find((member) => member !== slow)?.crash()
    slowDown(slow, 3_000)
    writeFor(cluster, 30_000)
    expect(slow?.status()).toMatchObject({ role: "leader", term })
  })
})

it("a transfer waits for slow disks, also if two saves of one flush were confirmed a millisecond apart", () => {
  const g = new Group({ size: 3, behaviour: { checkQuorum: false } })
  g.elect(1)
  g.fastDisks = false
  g.propose(1, "a")
  g.propose(1, "b")
  const { raft, saves } = g.seat(1)
  expect(saves).toHaveLength(2)
  for (const [at, { ticket }] of saves.entries()) raft.step(g.now + 3_000 + at, { type: "saved", ticket })

  raft.transfer(g.now + 3_001, 2)
  raft.step(g.now + 9_000, { type: "wake" })
  expect(raft.isTransferring).toBe(true)
})

it("a follower's slow save of entries does not put off its election", () => {
  function campaignsAt(isSaved: boolean): number {
    const g = new Group({ size: 3 })
    g.elect(1)
    g.fastDisks = false
    g.propose(1, "a")
    g.stabilize()
    const { raft, saves } = g.seat(2)
    expect(saves).not.toHaveLength(0)
    if (isSaved) for (const { ticket } of saves) raft.step(g.now + 900, { type: "saved", ticket })
    return raft.nextWake() ?? 0
  }
  expect(campaignsAt(true)).toBe(campaignsAt(false))
})
