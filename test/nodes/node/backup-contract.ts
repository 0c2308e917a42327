import * as Result from "effect/Result"
import { expect, it } from "vitest"
import { complete } from "../../../core/work.ts"
import { createBackup } from "../../../nodes/node/backup/create.ts"
import { encodeHeader } from "../../../nodes/node/backup/format.ts"
import type { Restored } from "../../../nodes/node/backup/restore.ts"
import { init, type TestCluster } from "./test-cluster.ts"

const createConfig = (cluster: TestCluster, at: number, Name: string) =>
  cluster.request(at, { op: "config.create", spec: { Name, Data: "eA==" } })

async function configNames(cluster: TestCluster, at: number) {
  const configs = await cluster.request<Array<{ Spec: { Name: string } }>>(at, { op: "config.list", filters: {} })
  return configs.map(({ Spec }) => Spec.Name)
}

async function backUp(cluster: TestCluster, at: number): Promise<Uint8Array> {
  await cluster.request(at, { op: "swarm.inspect" })
  const { header, snapshot } = Result.getOrThrow(complete(createBackup(cluster.node(at).manager?.store, 0)))
  return Buffer.concat([encodeHeader(header), snapshot])
}

const restore = (cluster: TestCluster, at: number, backup: Uint8Array) =>
  cluster.ok<Restored>((reply) => cluster.node(at).restore(cluster.addresses(at), backup, reply))

/** The part of a SwarmNode's contract that is about backups. */
export function backupContract(make: (machines: number) => Promise<TestCluster>): void {
  it("restores a follower's backup at a manager's address, and the other nodes return as workers", async () => {
    const cluster = await make(3)
    const id = await cluster.init(0)
    await cluster.join(1, "manager", 0)
    await cluster.join(2, "worker", 0)
    await createConfig(cluster, 0, "kept")
    const backup = await backUp(cluster, 1)
    await createConfig(cluster, 0, "later")
    // The worker must not hear that the first manager leaves.
    for (const at of [2, 1]) await cluster.world.machines[at]?.crash()
    await cluster.ok((reply) => cluster.node(0).leave(true, reply))
    expect(await restore(cluster, 0, backup)).toMatchObject({ NodeID: id, OtherNodes: 2 })
    for (const at of [1, 2]) await cluster.world.machines[at]?.start()
    await cluster.world.until(() => cluster.node(1).identity?.role === "worker", 120_000)
    await cluster.untilNodes(0, (nodes) => nodes.every(({ Status }) => Status.State === "ready"))
    await cluster.setRole(0, 2, "manager")
    await cluster.world.until(() => cluster.node(2).local().manager, 30_000)
    expect(await configNames(cluster, 2)).toEqual(["kept"])
  })

  it("refuses a restore at a manager's address until the other managers have lost their quorum", async () => {
    const cluster = await make(3)
    await cluster.init(0)
    for (const at of [1, 2]) await cluster.join(at, "manager", 0)
    await cluster.untilNodes(0, (nodes) => nodes.every(({ ManagerStatus }) => ManagerStatus))
    const backup = await backUp(cluster, 0)
    await cluster.ok((reply) => cluster.node(2).leave(true, reply))
    await createConfig(cluster, 0, "later")

    const refusal = await cluster.refused((reply) => cluster.node(2).restore(cluster.addresses(2), backup, reply))
    expect(refusal).toContain("the swarm still has a quorum")
    expect(await configNames(cluster, 0)).toEqual(["later"])

    await cluster.world.machines[0]?.crash()
    await restore(cluster, 2, backup)
    expect(await configNames(cluster, 2)).toEqual([])
  })

  it("refuses a restore in place of a manager that a running one has removed", async () => {
    const cluster = await make(2)
    await cluster.init(0)
    await cluster.join(1, "manager", 0)
    await cluster.untilNodes(0, (nodes) => nodes.every(({ ManagerStatus }) => ManagerStatus))
    const backup = await backUp(cluster, 0)

    const name = cluster.node(1).identity?.nodeId ?? ""
    await cluster.ok((reply) => cluster.node(1).leave(true, reply))
    await cluster.untilNodes(0, (nodes) => nodes.some(({ ManagerStatus }) => !ManagerStatus))
    await cluster.ok((reply) => cluster.node(0).control.request({ op: "node.remove", name, force: true }, reply))

    const refusal = await cluster.refused((reply) => cluster.node(1).restore(cluster.addresses(1), backup, reply))
    expect(refusal).toContain("would start a second swarm")
  })

  it("takes managers that joined after the backup in as paused workers, although they have a quorum", async () => {
    const cluster = await make(3)
    await cluster.init(0)
    await createConfig(cluster, 0, "kept")
    const backup = await backUp(cluster, 0)
    for (const at of [1, 2]) await cluster.join(at, "manager", 0)
    await createConfig(cluster, 0, "later")
    for (const at of [1, 2]) await cluster.world.machines[at]?.crash()
    await cluster.ok((reply) => cluster.node(0).leave(true, reply))
    await restore(cluster, 0, backup)

    for (const at of [1, 2]) await cluster.world.machines[at]?.start()
    await cluster.world.until(() => [1, 2].every((at) => cluster.node(at).identity?.role === "worker"), 120_000)
    await cluster.untilNodes(0, (nodes) => nodes.every(({ Status }) => Status.State === "ready"))
    expect((await cluster.nodes(0)).map(({ Spec }) => Spec.Availability).sort()).toEqual(["active", "pause", "pause"])
    expect(await configNames(cluster, 0)).toEqual(["kept"])
  })

  it("restores a backup on a new host as a new node, locked with the same key, and keeps it over a restart", async () => {
    const cluster = await make(3)
    const id = await cluster.init(0, { spec: { ...init.spec, EncryptionConfig: { AutoLockManagers: true } } })
    const { UnlockKey } = await cluster.request<{ UnlockKey: string }>(0, { op: "swarm.unlockkey" })
    const tokens = await cluster.tokens(0)
    await createConfig(cluster, 0, "kept")
    const backup = await backUp(cluster, 0)
    await cluster.world.machines[0]?.crash()
    const restored = await restore(cluster, 1, backup)
    expect([restored.NodeID === id, restored.Replaces, restored.AutoLock]).toEqual([false, undefined, true])
    await cluster.world.machines[1]?.crash()
    await cluster.world.machines[1]?.start()
    await cluster.ok((reply) => cluster.node(1).unlock(UnlockKey, reply))
    expect(await configNames(cluster, 1)).toEqual(["kept"])
    await cluster.ok((reply) => cluster.node(2).join(cluster.joining(2, tokens.Worker, 1), reply))
    const managers = (await cluster.nodes(1)).filter(({ Spec }) => Spec.Role === "manager")
    expect(managers.map(({ ID }) => ID)).toEqual([restored.NodeID])
  })

  it("refuses to restore within a swarm, or from a damaged backup, and changes nothing", async () => {
    const cluster = await make(2)
    await cluster.init(0)
    const backup = Buffer.from(await backUp(cluster, 0))
    const refusal = (at: number, bytes: Uint8Array) =>
      cluster.refused((reply) => cluster.node(at).restore(cluster.addresses(at), bytes, reply))
    const changed = (from: string, to: string) => Buffer.from(backup.toString("latin1").replace(from, to), "latin1")
    expect(await refusal(0, backup)).toMatch(/^This node is already part of a swarm/)
    expect(await refusal(1, new Uint8Array())).toBe("this is not a backup of a Drydock swarm")
    expect(await refusal(1, backup.subarray(0, -1))).toBe("the backup is incomplete or damaged")
    expect(await refusal(1, changed('"op":', '"op";'))).toBe("the backup is damaged")
    expect(await refusal(1, changed('"Format":1', '"Format":3'))).toMatch(/^the backup was made by Drydock /)
    expect(cluster.node(1).state).toBe("inactive")
  })
}
