import { expect, it } from "vitest"
import { type ClusterSpec, emptyClusterSpec } from "../../../../core/model/cluster.ts"
import { Cluster } from "../../../../sim/index.ts"

const recover = (cluster: Cluster, given: Partial<ClusterSpec>) =>
  cluster.init("manager1", { forceNewCluster: true, spec: { ...emptyClusterSpec, ...given } })

const swarmOf = ({ world }: Cluster) => world.host("manager1")?.node?.runtime.cluster ?? expect.unreachable()

const autolock = { EncryptionConfig: { AutoLockManagers: true } }

it.each([1, 2, 3, 4, 5])("a recovery with autolock locks the manager's keys (seed %i)", (seed) => {
  const cluster = new Cluster({ seed, managers: 3, workers: 2 })
  cluster.crash("manager2")
  cluster.crash("manager3")
  recover(cluster, autolock)
  const { UnlockKey = "" } = swarmOf(cluster)

  cluster.run(1_000)
  cluster.crash("manager1")
  cluster.start("manager1")
  cluster.run(5_000)
  expect(cluster.world.host("manager1")?.node?.state).toBe("locked")
  cluster.unlock("manager1", UnlockKey)
})

it("a recovery changes only the settings that it is given, and keeps the unlock key", () => {
  const cluster = new Cluster({ seed: 1, managers: 1, workers: 0 })
  const given = {
    ...autolock,
    Labels: { site: "a" },
    Orchestration: { TaskHistoryRetentionLimit: 9 },
    Raft: { KeepOldSnapshots: 3, SnapshotInterval: 777 },
    Dispatcher: { HeartbeatPeriod: 7e9 },
    CAConfig: { NodeCertExpiry: 36e13 },
  }
  recover(cluster, given)
  const { Spec, UnlockKey, JoinTokens } = swarmOf(cluster)
  expect(Spec).toMatchObject(given)

  cluster.init("manager1", { forceNewCluster: true })
  expect(swarmOf(cluster)).toMatchObject({ Spec, UnlockKey, JoinTokens })

  const Orchestration = { TaskHistoryRetentionLimit: 0 }
  recover(cluster, { Orchestration, Raft: { KeepOldSnapshots: 0 } })
  const Raft = { ...Spec.Raft, KeepOldSnapshots: 0 }
  expect(swarmOf(cluster)).toMatchObject({ Spec: { ...Spec, Orchestration, Raft }, UnlockKey, JoinTokens })
})

it("a recovery with an invalid setting is refused before it drops the other managers", () => {
  const cluster = new Cluster({ seed: 1, managers: 3, workers: 0 })
  expect(() => recover(cluster, { CAConfig: { NodeCertExpiry: 1e9 } })).toThrow("minimum certificate expiry")
  expect(cluster.world.host("manager1")?.manager?.status().voters).toHaveLength(3)
})
