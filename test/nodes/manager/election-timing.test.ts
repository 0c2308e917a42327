import { describe, expect, it } from "vitest"
import { seconds } from "../../../core/instant.ts"
import { configuredTiming, ElectionTiming } from "../../../nodes/manager/election-timing.ts"
import { Cluster } from "../../../sim/cluster/cluster.ts"

const threeManagers = (seed: string): Cluster => new Cluster({ seed, managers: 3, workers: 0 })

const leaderOf = (cluster: Cluster): string => cluster.leader() ?? expect.fail("no manager leads")

const timeouts = ({ world }: Cluster): ReadonlyArray<number | undefined> =>
  world.managers.map(({ manager }) => manager?.electionTimeout_ms)

/** The leader does nothing for three seconds. Returns whether it lost its leadership by that. */
function stallLeader(cluster: Cluster): boolean {
  cluster.runUntil(() => cluster.leader() !== undefined, { within: seconds(30) })
  const leader = leaderOf(cluster)
  const term = cluster.world.leader()?.manager?.softState.term
  cluster.freeze(leader)
  cluster.run(seconds(3))
  cluster.thaw(leader)
  cluster.run(seconds(2))
  return cluster.world.leader()?.manager?.softState.term !== term
}

function timeToReplaceLeader(cluster: Cluster): number {
  cluster.crash(leaderOf(cluster))
  return cluster.runUntil(() => cluster.leader() !== undefined, { within: seconds(200) })
}

function setRaft(cluster: Cluster, Raft: { readonly ElectionTick: number; readonly HeartbeatTick?: number }): void {
  const { Spec, Version } = cluster.request({ op: "swarm.inspect" })
  const rotations = { rotateWorkerToken: false, rotateManagerToken: false, rotateUnlockKey: false }
  const update = { ...rotations, version: Version.Index, spec: { ...Spec, Raft: { ...Spec.Raft, ...Raft } } }
  cluster.apply({ type: "update", host: leaderOf(cluster), update })
  cluster.run(seconds(1))
}

describe("the election timeout", () => {
  it("of the daemon's flag holds without a leader, whatever the swarm's settings say", () => {
    const timing = new ElectionTiming({}, seconds(5))
    timing.configure({ ElectionTick: 600, HeartbeatTick: 1 })
    expect(timing.takeChange(0)).toMatchObject({ heartbeat_ms: 150, election_ms_min: 5_000, election_ms_max: 10_000 })
  })

  it.each(["a", "b", "c"])(
    "grows until a leader outlasts its stalls, and shrinks again when they stop (seed %s)",
    (seed) => {
      const cluster = threeManagers(seed)
      const lost = Array.from({ length: 12 }, () => stallLeader(cluster))
      expect(lost[0]).toBe(true)
      expect(lost.filter(Boolean).length).toBeLessThanOrEqual(5)
      expect(Math.min(...timeouts(cluster).map(Number))).toBeGreaterThan(2_000)
      cluster.run(seconds(400))
      expect(timeouts(cluster)).toEqual([600, 600, 600])
      expect(timeToReplaceLeader(cluster)).toBeLessThan(seconds(3))
    },
  )

  it("stays as it is after leaders that lasted, and after handovers", () => {
    const cluster = threeManagers("lasting")
    for (let i = 0; i < 4; i++) {
      cluster.run(seconds(15))
      stallLeader(cluster)
    }
    for (let i = 0; i < 4; i++) {
      cluster.apply({ type: "transfer-leadership", host: leaderOf(cluster) })
      cluster.run(seconds(1))
    }
    expect(timeouts(cluster)).toEqual([600, 600, 600])
  })

  it.each(["restarts", "loses its links"])("is the usual one, however it has grown, for a leader that %s", (how) => {
    const cluster = threeManagers("gone")
    for (let i = 0; i < 6; i++) stallLeader(cluster)
    expect(Math.min(...timeouts(cluster).map(Number))).toBeGreaterThan(2_000)
    const { name, nodeId } = cluster.world.leader() ?? expect.fail("no manager leads")
    cluster.crash(name)
    if (how === "restarts") cluster.start(name)
    else for (const host of cluster.world.managers) host.node?.runtime.linkDown(nodeId)
    expect(cluster.runUntil(() => cluster.leader() !== undefined)).toBeLessThan(2_000)
  })

  it("is ElectionTick seconds to twice as many once a user sets that, also after a restart", () => {
    const cluster = threeManagers("ticks")
    setRaft(cluster, { ElectionTick: 5 })
    expect(stallLeader(cluster)).toBe(false)
    for (const { name } of cluster.world.managers) cluster.crash(name)
    for (const { name } of cluster.world.managers) cluster.start(name)
    cluster.runUntil(() => cluster.leader() !== undefined, { within: seconds(60) })
    cluster.run(seconds(2))
    expect(timeouts(cluster)).toEqual([5_000, 5_000, 5_000])
    setRaft(cluster, { ElectionTick: 10 })
    expect(timeouts(cluster)).toEqual([600, 600, 600])
    setRaft(cluster, { ElectionTick: 30 })
    expect(timeToReplaceLeader(cluster)).toBeGreaterThan(seconds(28))
  })

  it("does not delay the only manager, whatever ElectionTick is", () => {
    const cluster = new Cluster({ seed: "alone", managers: 1, workers: 0 })
    setRaft(cluster, { ElectionTick: 100 })
    cluster.crash("manager1")
    cluster.start("manager1")
    expect(cluster.runUntil(() => cluster.leader() !== undefined)).toBeLessThan(seconds(1))
  })

  it("leaves managers reachable between heartbeats that a user has made rare", () => {
    const cluster = threeManagers("rare")
    setRaft(cluster, { ElectionTick: 30, HeartbeatTick: 5 })
    cluster.run(seconds(3))
    const nodes = cluster.nodes()
    expect(nodes.map(({ ManagerStatus }) => ManagerStatus?.Reachability)).toEqual(Array(3).fill("reachable"))
  })

  it.each([
    [{}, undefined],
    [{ ElectionTick: 0, HeartbeatTick: 0 }, undefined],
    [{ ElectionTick: -3 }, undefined],
    [{ ElectionTick: 10, HeartbeatTick: 1 }, undefined],
    [{ ElectionTick: 20 }, [1_000, 20_000, 40_000]],
    [{ ElectionTick: 10, HeartbeatTick: 2 }, [2_000, 10_000, 20_000]],
    [{ ElectionTick: 3, HeartbeatTick: 10 }, [750, 3_000, 6_000]],
    [{ ElectionTick: 1e12 }, [1_000, 600_000, 1_200_000]],
  ])("of the settings %j is %j, with the heartbeat first", (settings, expected) => {
    const timing = configuredTiming(settings)
    expect(timing && [timing.heartbeat_ms, timing.election_ms_min, timing.election_ms_max]).toEqual(expected)
  })
})
