import { describe, expect, it } from "vitest"
import { Random } from "../../core/random.ts"
import { MemoryLogStorage, Raft } from "../../raft/index.ts"
import { drawBasicPlan, type RaftPlan, withWipes } from "../../sim/chaos/raft/plan.ts"
import { play } from "../../sim/chaos/raft/run.ts"
import { RaftCluster } from "../../sim/raft/cluster.ts"
import { crashPoints, type SimulatedMember } from "../../sim/raft/member.ts"
import { settle } from "../../sim/raft/settle.ts"
import { randomRuns } from "../support/runs.ts"

const group = (size: number, seed = 1): RaftCluster =>
  new RaftCluster({
    seed,
    size,
    behaviour: { recoverEmpty: true },
    limits: { snapshotInterval_entries: 3, tail_entries: 0 },
  })

/** Waits until these members, by default all, have applied a new write. Returns the leader, and then the others. */
function write(cluster: RaftCluster, ids?: ReadonlyArray<number>): (at: number) => SimulatedMember {
  expect(settle(cluster, ids, 60_000)).toMatchObject({ _tag: "Success" })
  const leader = cluster.leader()
  const order = cluster.members.toSorted((a, b) => Number(b === leader) - Number(a === leader))
  return (at) => cluster.member(order[at]?.id ?? 0)
}

function wipe(member: SimulatedMember): void {
  member.wipe()
  member.start()
}

describe("a member that has lost its storage", () => {
  it("elects no member that lacks a write, also after its own restart", () => {
    const cluster = group(3)
    const member = write(cluster)
    member(2).crash()
    write(cluster, [member(0).id, member(1).id])
    member(0).crash()
    wipe(member(1))
    member(2).start()
    cluster.runFor(10_000)
    member(1).restart()
    cluster.runFor(10_000)
    expect(cluster.leader()).toBeUndefined()
    expect(member(1).status()?.recovering).toBe(true)

    member(0).start()
    write(cluster)
    expect(member(1).status()?.recovering).toBeUndefined()
  })

  it.each([2, 3, 4, 5])("catches up under a live leader of %i members, which needs no further write", (size) => {
    const cluster = group(size)
    for (let count = 0; count < 5; count++) write(cluster)
    const member = write(cluster)
    wipe(member(1))
    cluster.runFor(3_000)
    expect(cluster.leader()).toBe(member(0))
    expect(member(1).state).toEqual(member(0).state)
    expect(member(1).disk.hardState).toMatchObject({ vote: member(0).id })
    expect(member(1).isRecovering).toBe(false)
  })

  it("does not help a deposed leader to commit", () => {
    const cluster = group(3)
    const member = write(cluster)
    cluster.network.isolate(member(0).endpoint)
    member(0).skewClock(0.0001, 0)
    write(cluster, [member(1).id, member(2).id])
    member(2).crash()
    wipe(member(1))
    cluster.network.heal()
    const commit = member(0).status()?.commit
    member(0).skewClock(1, 0)
    expect(cluster.propose(member(0))).toBeDefined()
    cluster.runFor(10_000)
    expect(member(0).status()?.commit).toBe(commit)
  })

  it("elects the other member of a group of two, which has every write", () => {
    const cluster = group(2)
    const member = write(cluster)
    wipe(member(0))
    expect(write(cluster)(0)).toBe(member(1))
  })

  it("starts no new group with another empty member once it has heard a leader", () => {
    const cluster = group(3)
    const member = write(cluster)
    wipe(member(1))
    wipe(member(2))
    cluster.runFor(20_000)
    expect(cluster.leader()).toBeUndefined()
  })

  it("needs the pre-vote, without which it could not tell a first election", () => {
    const options = { id: 1, voters: [1], random: () => 0, now: 0, restored: new MemoryLogStorage().load() }
    expect(() => new Raft({ ...options, behaviour: { recoverEmpty: true, preVote: false } })).toThrow("needs preVote")
  })
})

describe("a new group", () => {
  it("forms without one member, which counts once it has started", () => {
    const cluster = group(3)
    cluster.member(3).crash()
    const first = write(cluster, [1, 2])(0)
    cluster.member(3).start()
    write(cluster)
    first.crash()
    write(cluster, [3 - first.id, 3])
  })

  it.each([2, 3, 4, 5])(
    "of %i forms although members crash in the first election, and a minority never starts",
    (size) => {
      const quorum = Array.from({ length: Math.floor(size / 2) + 1 }, (_, at) => at + 1)
      for (let seed = 1; seed <= 60; seed++) {
        const random = new Random(seed)
        const cluster = group(size, seed)
        for (const member of cluster.members) {
          if (!quorum.includes(member.id)) member.crash()
          else if (random.chance(0.7))
            member.restartAt(random.pick(crashPoints.slice(0, 3)) ?? "save", random.range(1, 3))
        }
        cluster.runFor(5_000)
        write(cluster, quorum)
      }
    },
  )
})

describe("chaos with wiped disks", () => {
  const plans = Array.from({ length: Math.max(150, randomRuns(600)) }, (_, seed) =>
    withWipes(drawBasicPlan(seed), new Random(seed)),
  ).filter(({ behaviour }) => behaviour.recoverEmpty)

  it("finds a lost write without the rule", () => {
    const without = (plan: RaftPlan): RaftPlan => ({ ...plan, behaviour: { ...plan.behaviour, recoverEmpty: false } })
    expect(plans.some((plan) => play(without(plan)).failure?.what.includes("without entry"))).toBe(true)
  })

  it("causes no storm of appends if an acknowledgement from before the loss arrives late", () => {
    expect(play(withWipes(drawBasicPlan(2334), new Random(2334))).failure).toBeUndefined()
  })

  it("finds nothing with it", () => {
    expect(plans.map((plan) => ({ seed: plan.seed, ...play(plan).failure })).filter(({ what }) => what)).toEqual([])
  })
})
