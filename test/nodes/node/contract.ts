import { afterEach, describe, expect, it } from "vitest"
import type { Answer } from "../../../core/errors.ts"
import { makeIntermediate, makeOwnRoot } from "../transport/own-root.ts"
import { backupContract } from "./backup-contract.ts"
import { type ContractWorld, init, noRotation, TestCluster } from "./test-cluster.ts"

export interface ContractOptions {
  readonly makeWorld: (machines: number) => Promise<ContractWorld>
  /** Tests that take 10 to 20 s of the world's time. */
  readonly patient: boolean
}

/** What every platform has to give a SwarmNode, told by what can be seen from outside: the lives of machines in a swarm. */
export function swarmNodeContract(what: string, { makeWorld, patient }: ContractOptions): void {
  describe(`a SwarmNode on ${what}`, () => {
    let world: ContractWorld | undefined
    afterEach(async () => {
      await world?.end()
      world = undefined
    })

    const make = async (machines: number) => {
      world = await makeWorld(machines)
      return new TestCluster(world)
    }

    it("is inactive at first, refuses what needs a swarm, and becomes the manager of its own", async () => {
      const cluster = await make(1)
      expect(cluster.node(0).local()).toMatchObject({ nodeId: "", swarm: "inactive", manager: false })
      expect(await cluster.refused((reply) => cluster.node(0).leave(false, reply))).toBe(
        "This node is not part of a swarm",
      )
      const id = await cluster.init(0)
      expect(cluster.node(0).local()).toMatchObject({ nodeId: id, swarm: "active", manager: true })
      expect(await cluster.refused((reply) => cluster.node(0).init(init, reply))).toMatch(
        /^This node is already part of a swarm/,
      )
      const [node] = await cluster.nodes(0)
      expect(node).toMatchObject({ ID: id, Spec: { Role: "manager" }, ManagerStatus: { Leader: true } })
      expect(node?.Description.TLSInfo?.TrustRoot).toMatch(/^-----BEGIN CERTIFICATE-----/)
    })

    it("joins as what the token says, through any manager, and each time as another node", async () => {
      const cluster = await make(3)
      await cluster.init(0)
      await cluster.join(1, "manager", 0)
      await cluster.join(2, "worker", 1)
      expect(cluster.node(1).local().manager).toBe(true)
      expect(cluster.node(2).local()).toMatchObject({ swarm: "active", manager: false })
      const first = cluster.node(2).identity?.nodeId
      await cluster.ok((reply) => cluster.node(2).leave(false, reply))
      expect(cluster.node(2).local()).toMatchObject({ swarm: "inactive", nodeId: "" })
      expect((await cluster.nodes(0)).find((node) => node.ID === first)?.Status.State).toBe("down")
      await cluster.join(2, "worker", 0)
      expect(cluster.node(2).identity?.nodeId).not.toBe(first)
      await cluster.ok((reply) =>
        cluster.node(0).control.request({ op: "node.remove", name: first ?? "", force: false }, reply),
      )
      expect(await cluster.nodes(0)).toHaveLength(3)
    })

    it("remembers over a restart who it is", async () => {
      const cluster = await make(2)
      const id = await cluster.init(0)
      await cluster.join(1, "worker", 0)
      for (const machine of cluster.world.machines) await machine.crash()
      for (const machine of cluster.world.machines) await machine.start()
      expect(cluster.node(0).local()).toMatchObject({ nodeId: id, swarm: "active" })
      await cluster.world.until(() => cluster.node(0).isLeader, 30_000)
      await cluster.untilNodes(0, (nodes) => nodes.length === 2 && nodes.every((node) => node.Status.State === "ready"))
    })

    it("follows what the managers want it to be: promoted, demoted, the leader too", async () => {
      const cluster = await make(3)
      await cluster.init(0)
      await cluster.join(1, "worker", 0)
      await cluster.join(2, "worker", 0)
      for (const at of [1, 2]) {
        await cluster.setRole(0, at, "manager")
        await cluster.world.until(() => cluster.node(at).local().manager, 30_000)
      }
      const leader = [0, 1, 2].find((at) => cluster.node(at).isLeader) ?? 0
      const other = leader === 0 ? 1 : 0
      await cluster.untilNodes(leader, (nodes) =>
        nodes.every((node) => node.ManagerStatus?.Reachability === "reachable"),
      )
      await cluster.setRole(leader, leader, "worker")
      await cluster.world.until(
        () => cluster.node(leader).identity?.role === "worker" && !cluster.node(leader).manager,
        30_000,
      )
      await cluster.untilNodes(
        other,
        (nodes) =>
          nodes.filter((node) => node.ManagerStatus).length === 2 &&
          nodes.every((node) => node.Status.State === "ready"),
      )
    })

    it("finds its way back, when all managers that it knew were replaced meanwhile, by one that is a worker now", async () => {
      const cluster = await make(3)
      const [first, away] = cluster.world.machines
      await cluster.init(0)
      await cluster.join(1, "worker", 0)
      await away?.crash()
      await cluster.join(2, "manager", 0)
      await cluster.setRole(0, 0, "worker")
      await cluster.world.until(() => cluster.node(0).identity?.role === "worker" && cluster.node(2).isLeader, 30_000)
      await first?.crash()
      await first?.start()
      await away?.start()
      const id = cluster.node(1).identity?.nodeId ?? ""
      const leader = () => cluster.node(2).identity?.nodeId
      await cluster.world.until(() => cluster.node(1).agent?.manager === leader(), 60_000)
      await cluster.untilNodes(2, (nodes) => nodes.some((node) => node.ID === id && node.Status.State === "ready"))
      expect(
        cluster
          .node(1)
          .local()
          .managers.map(({ NodeID }) => NodeID),
      ).toEqual([leader()])
    })

    it("leaves as a manager only by force, and then the others do not miss it", async () => {
      const cluster = await make(3)
      await cluster.init(0)
      for (const at of [1, 2]) await cluster.join(at, "manager", 0)
      expect(await cluster.refused((reply) => cluster.node(0).leave(false, reply))).toMatch(
        /^You are attempting to leave the swarm on a node that is participating as a manager/,
      )
      await cluster.ok((reply) => cluster.node(0).leave(true, reply))
      expect(cluster.node(0).state).toBe("inactive")
      await cluster.untilNodes(1, (nodes) => nodes.filter((node) => node.ManagerStatus).length === 2)
      await cluster.world.machines[2]?.crash()
      await cluster.world.machines[2]?.start()
      await cluster.untilNodes(1, (nodes) => nodes.filter((node) => node.Status.State === "ready").length === 2)
    })

    it("joins again as another member when what its manager stored is gone, also the one that founded the swarm", async () => {
      const cluster = await make(3)
      const founder = await cluster.init(0)
      for (const at of [1, 2]) await cluster.join(at, "manager", 0)
      const { clusterId, raftId } = cluster.node(0).identity ?? {}
      const [first] = cluster.world.machines
      await first?.crash()
      await first?.loseMember()
      await first?.start()
      expect(cluster.node(0).local().error).toMatch(/^This manager's database is missing/)
      await cluster.world.until(() => cluster.node(0).local().manager, 60_000)
      expect(cluster.node(0).local()).toMatchObject({ nodeId: founder, swarm: "active" })
      expect(cluster.node(0).local().error).toBeUndefined()
      expect(cluster.node(0).identity).toMatchObject({ clusterId })
      expect(cluster.node(0).identity?.raftId).not.toBe(raftId)
      await cluster.untilNodes(
        0,
        (nodes) => nodes.length === 3 && nodes.every((node) => node.ManagerStatus?.Reachability === "reachable"),
      )
      await cluster.world.until(() => cluster.node(1).manager?.status().configuration.voters.length === 3, 60_000)
    })

    it("founds no second swarm when it was the only manager, and what it had stored is gone", async () => {
      const cluster = await make(1)
      const id = await cluster.init(0)
      const [only] = cluster.world.machines
      await only?.crash()
      await only?.loseMember()
      await only?.start()
      expect(cluster.node(0).manager).toBeUndefined()
      expect(cluster.node(0).local()).toMatchObject({ nodeId: id, manager: false })
      expect(cluster.node(0).local().error).toMatch(/^This manager's database is missing/)
      await cluster.ok((reply) => cluster.node(0).leave(true, reply))
      expect(await cluster.init(0)).not.toBe(id)
    })

    it("goes on alone by force, with all that it knew", async () => {
      const cluster = await make(3)
      const id = await cluster.init(0)
      for (const at of [1, 2]) await cluster.join(at, "manager", 0)
      await cluster.ok((reply) =>
        cluster.node(0).control.request({ op: "config.create", spec: { Name: "kept", Data: "eA==" } }, reply),
      )
      for (const at of [1, 2]) await cluster.world.machines[at]?.crash()
      const again = { ...init, ...cluster.addresses(0), forceNewCluster: true }
      expect(await cluster.ok<string>((reply) => cluster.node(0).init(again, reply))).toBe(id)
      const configs = await cluster.ok((reply) =>
        cluster.node(0).control.request({ op: "config.list", filters: {} }, reply),
      )
      expect(configs).toMatchObject([{ Spec: { Name: "kept" } }])
      expect((await cluster.nodes(0)).filter((node) => node.ManagerStatus)).toHaveLength(1)
    })

    backupContract(make)

    it("is locked at its start once managers are, and opens with the key alone", async () => {
      const cluster = await make(1)
      await cluster.init(0, { spec: { ...init.spec, EncryptionConfig: { AutoLockManagers: true } } })
      const { UnlockKey } = await cluster.ok<{ UnlockKey: string }>((reply) =>
        cluster.node(0).control.request({ op: "swarm.unlockkey" }, reply as (answer: Answer<unknown>) => void),
      )
      const machine = cluster.world.machines[0]
      await machine?.crash()
      await machine?.start()
      expect(cluster.node(0).local()).toMatchObject({ swarm: "locked", manager: false })
      expect(await cluster.refused((reply) => cluster.node(0).leave(false, reply))).toMatch(
        /^Swarm is encrypted and locked/,
      )
      expect(await cluster.refused((reply) => cluster.node(0).unlock("nonsense", reply))).toBe("invalid key string")
      const wrong = `SWMKEY-1-${"A".repeat(43)}`
      expect(await cluster.refused((reply) => cluster.node(0).unlock(wrong, reply))).toMatch(
        /^swarm could not be unlocked/,
      )
      await cluster.ok((reply) => cluster.node(0).unlock(UnlockKey, reply))
      await cluster.untilNodes(0, (nodes) => nodes.every((node) => node.Status.State === "ready"))
    })

    it("gets another token when one is rotated, and another root certificate", async () => {
      const cluster = await make(2)
      await cluster.init(0)
      const before = await cluster.tokens(0)
      await cluster.update(0, { rotateWorkerToken: true })
      const after = await cluster.tokens(0)
      expect(after.Worker).not.toBe(before.Worker)
      expect(after.Manager).toBe(before.Manager)
      await cluster.join(1, "worker", 0)
      const root = cluster.node(1).identity?.certificate.digest
      await cluster.update(0, {}, { CAConfig: { ForceRotate: 1 } })
      await cluster.world.until(() => cluster.node(0).manager?.store !== undefined && !cluster.rotates(0), 60_000)
      expect(cluster.node(1).identity?.certificate.digest).not.toBe(root)
      // In the end nobody trusts the former one any more: whoever asked for the new one waits for that.
      const trusted = async () => {
        const { TLSInfo } = await cluster.request<{ TLSInfo: { TrustRoot: string } }>(0, { op: "swarm.inspect" })
        return TLSInfo.TrustRoot
      }
      const wanted = await trusted()
      await cluster.world.until(
        () => [0, 1].every((at) => cluster.node(at).identity?.certificate.tls.TrustRoot === wanted),
        60_000,
      )
    })

    it("has its root certificate replaced by one of somebody's own, whatever its key, and keeps no word of it in its settings", async () => {
      const cluster = await make(2)
      await cluster.init(0)
      await cluster.join(1, "worker", 0)
      for (const kind of ["P-384", "RSA", "P-256"] as const) {
        const { CACert, CAKey } = await makeOwnRoot(kind, `root of ${kind}`)
        await cluster.update(0, {}, { CAConfig: { SigningCACert: CACert, SigningCAKey: CAKey } })
        const trustsIt = (at: number) => cluster.node(at).identity?.certificate.tls.TrustRoot === CACert
        await cluster.world.until(() => !cluster.rotates(0) && trustsIt(0) && trustsIt(1), 60_000)
        const swarm = await cluster.request<{ Spec: { CAConfig: object } }>(0, { op: "swarm.inspect" })
        expect(JSON.stringify(swarm.Spec.CAConfig)).not.toContain("Signing")
      }
      await cluster.update(0, {}, { CAConfig: { ForceRotate: 1 } })
      await cluster.world.until(() => !cluster.rotates(0), 60_000)
      const spec = { ...init.spec, CAConfig: { SigningCAKey: "x" } }
      expect(
        await cluster.refused((reply) => cluster.node(0).update({ ...noRotation, version: 0, spec }, reply)),
      ).toMatch(/the signing CA cert must also be provided$/)
    })

    it("takes an intermediate CA as its root, and then admits nodes and rotates again", async () => {
      const cluster = await make(3)
      await cluster.init(0)
      await cluster.join(1, "worker", 0)
      const { CACert, CAKey } = await makeIntermediate("department")
      await cluster.update(0, {}, { CAConfig: { SigningCACert: CACert, SigningCAKey: CAKey } })
      const trustsIt = (at: number) => cluster.node(at).identity?.certificate.tls.TrustRoot === CACert
      await cluster.world.until(() => !cluster.rotates(0) && trustsIt(0) && trustsIt(1), 60_000)

      await cluster.join(2, "manager", 0)
      expect(trustsIt(2)).toBe(true)
      await cluster.update(0, {}, { CAConfig: { ForceRotate: 1 } })
      await cluster.world.until(() => !cluster.rotates(0) && ![0, 1, 2].some(trustsIt), 60_000)
    })

    it.runIf(patient)(
      "is told after ten seconds that its token is worth nothing, and after twenty that nobody is there",
      async () => {
        const cluster = await make(2)
        await cluster.init(0)
        const { Worker } = await cluster.tokens(0)
        const wrong = `${Worker.slice(0, -25)}${"0".repeat(25)}`
        expect(await cluster.refused((reply) => cluster.node(1).join(cluster.joining(1, wrong, 0), reply))).toBe(
          "rpc error: code = InvalidArgument desc = A valid join token is necessary to join this cluster",
        )
        expect(cluster.node(1).state).toBe("inactive")
        const request = cluster.joining(1, Worker, 0)
        const nobody = { ...request, remoteAddrs: request.remoteAddrs.map((at) => at.replace(/(:\d+)?$/, ":1")) }
        expect(await cluster.refused((reply) => cluster.node(1).join(nobody, reply))).toMatch(/^Timeout was reached/)
        expect(cluster.node(1).state).toBe("pending")
        await cluster.ok((reply) => cluster.node(1).leave(false, reply))
        expect(cluster.node(1).state).toBe("inactive")
      },
    )
  })
}
