import { describe, expect, it } from "vitest"
import { seconds } from "../../../core/instant.ts"
import { Cluster } from "../../../sim/index.ts"

const fresh = (seed: string, machines = 4) => new Cluster({ seed, managers: 0, workers: machines })

const defaultJoin = { listenAddr: "", advertiseAddr: "", availability: "active" } as const

const web = (replicas: number) => ({
  Name: "web",
  TaskTemplate: { ContainerSpec: { Image: "nginx:alpine", StopGracePeriod: 1e9 } },
  Mode: { Replicated: { Replicas: replicas } },
})

const rolesOf = (cluster: Cluster) =>
  cluster
    .nodes()
    .map(
      (node) =>
        `${node.Description.Hostname} ${node.Spec.Role} ${node.Status.State}${node.ManagerStatus ? " member" : ""}`,
    )
    .sort()

describe("a swarm from its first node on", () => {
  it("begins with one manager, grows by tokens, and runs services on all of them", () => {
    const cluster = fresh("grow")
    const id = cluster.init("node1")
    expect(cluster.leader()).toBe("node1")
    expect(cluster.node("node1").ID).toBe(id)
    cluster.join("node2", "manager")
    cluster.join("node3", "manager", { through: "node2" })
    cluster.join("node4", "worker", { through: "node2", availability: "pause" })
    expect(rolesOf(cluster)).toEqual([
      "node1 manager ready member",
      "node2 manager ready member",
      "node3 manager ready member",
      "node4 worker ready",
    ])
    expect(cluster.node("node4").Spec.Availability).toBe("pause")
    cluster.createService(web(6))
    cluster.converge()
    expect(new Set(cluster.running("web").map((task) => cluster.hostOf(task)))).toEqual(
      new Set(["node1", "node2", "node3"]),
    )
    cluster.crash("node1")
    cluster.converge()
    expect(cluster.leader()).not.toBe("node1")
  })

  it("creates one node for a machine, however often it retries its join", () => {
    const cluster = new Cluster({ seed: "asks again", managers: 3, workers: 0 })
    cluster.addHost("late")
    cluster.run(seconds(1))
    const leader = cluster.leader() ?? ""
    const request = {
      ...defaultJoin,
      remoteAddrs: [cluster.world.host(leader)?.addr ?? ""],
      token: cluster.token("manager"),
    }
    // Nothing can be decided: what it asks meanwhile waits at the manager that it asks.
    for (const name of ["manager1", "manager2", "manager3"]) if (name !== leader) cluster.isolate(name)
    cluster.world.host("late")?.node?.join(request, () => {})
    cluster.run(seconds(14))
    cluster.heal()
    cluster.run(seconds(20))
    expect(rolesOf(cluster)).toEqual([
      "late manager ready member",
      "manager1 manager ready member",
      "manager2 manager ready member",
      "manager3 manager ready member",
    ])
  })

  it("promotes workers and demotes managers, including the leader", () => {
    const cluster = new Cluster({ seed: "roles", managers: 3, workers: 2 })
    cluster.promote("worker1")
    cluster.runUntil(() => cluster.node("worker1").ManagerStatus !== undefined, { within: seconds(10) })
    const leader = cluster.leader() ?? ""
    cluster.demote(leader)
    cluster.runUntil(() => cluster.world.host(leader)?.manager === undefined, { within: seconds(10) })
    cluster.run(seconds(3))
    expect(cluster.world.host(leader)?.role).toBe("worker")
    expect(cluster.node(leader)).toMatchObject({ Spec: { Role: "worker" }, Status: { State: "ready" } })
    cluster.promote(leader)
    cluster.runUntil(() => cluster.node(leader).ManagerStatus !== undefined, { within: seconds(10) })
    expect(cluster.world.host(leader)?.manager?.raftId).toBe(5)
  })

  it("is found again by a worker that was cut off while all managers that it knew became workers", () => {
    const cluster = new Cluster({ seed: "replaced", managers: 3, workers: 2 })
    cluster.addHost("fresh")
    cluster.isolate("worker2")
    cluster.join("fresh", "manager")
    for (const name of ["manager1", "manager2", "manager3"]) {
      cluster.demote(name)
      const isWorker = () => cluster.world.host(name)?.role === "worker"
      cluster.runUntil(isWorker, { within: seconds(20), what: `${name} to be a worker` })
    }
    cluster.run(seconds(60))
    expect(cluster.node("worker2").Status.State).toBe("down")
    cluster.heal()
    cluster.runUntil(() => cluster.node("worker2").Status.State === "ready", { within: seconds(30) })
    cluster.run(seconds(1))
    const known = cluster.world.host("worker2")?.identity?.managers.map(({ nodeId }) => nodeId)
    expect(known).toEqual([cluster.node("fresh").ID])
  })

  it("is found again by a worker that was cut off while each manager left and came back as another node", () => {
    const cluster = new Cluster({ seed: "anew", managers: 3, workers: 1 })
    cluster.isolate("worker1")
    const names = ["manager1", "manager2", "manager3"]
    const before = names.map((name) => cluster.node(name).ID)
    for (const [i, name] of names.entries()) {
      cluster.leave(name, { force: true })
      cluster.join(name, "manager", { through: names[(i + 1) % 3] ?? "" })
    }
    for (const { nodeId } of cluster.world.managers) expect(before).not.toContain(nodeId)
    cluster.run(seconds(60))
    expect(cluster.node("worker1").Status.State).toBe("down")
    cluster.heal()
    cluster.runUntil(() => cluster.node("worker1").Status.State === "ready", { within: seconds(90) })
  })

  it("lets a worker leave at once, replaces its tasks, and lists its node until that is removed", () => {
    const cluster = new Cluster({ seed: "leave", managers: 1, workers: 3 })
    cluster.createService(web(6))
    cluster.converge()
    const before = cluster.node("worker1").ID
    cluster.leave("worker1")
    expect(cluster.node(before).Status.State).toBe("down")
    cluster.converge()
    expect(cluster.running("web")).toHaveLength(6)
    expect(cluster.world.host("worker1")?.engine.containers()).toEqual([])
    cluster.join("worker1", "worker")
    const after = cluster.node("worker1").ID
    expect(after).not.toBe(before)
    cluster.removeNode(before)
    expect(cluster.nodes().map((node) => node.ID)).not.toContain(before)
  })

  it("lets even the leader leave with force, and removes it from the Raft group", () => {
    const cluster = new Cluster({ seed: "leave", managers: 3, workers: 1 })
    const leader = cluster.leader() ?? ""
    const id = cluster.node(leader).ID
    expect(() => cluster.leave(leader)).toThrow(
      /^You are attempting to leave the swarm on a node that is participating as a manager. The only way/,
    )
    cluster.leave(leader, { force: true })
    expect(cluster.node(id)).toMatchObject({ Spec: { Role: "worker" }, Status: { State: "down" } })
    expect(cluster.node(id).ManagerStatus).toBeUndefined()
    cluster.createService(web(2))
    cluster.converge()
    const [other] = cluster.world.managers
    expect(other?.manager?.status().voters).toHaveLength(2)
  })

  it.each(["the leader", "another"])("lets a manager leave with force while %s is being demoted", (who) => {
    const cluster = new Cluster({ seed: "both", managers: 3, workers: 1 })
    const leader = cluster.leader() ?? ""
    const [other = "", third = ""] = cluster.world.managers.map(({ name }) => name).filter((name) => name !== leader)
    const [demoted, leaving] = who === "the leader" ? [leader, other] : [other, leader]
    cluster.demote(demoted)
    cluster.leave(leaving, { force: true })
    cluster.run(seconds(10))
    expect(cluster.leader()).toBe(third)
    const { voters, outgoing } = cluster.world.host(third)?.manager?.status().configuration ?? {}
    expect([voters?.length, outgoing]).toEqual([1, []])
    cluster.createService(web(2))
    cluster.converge()
    expect(cluster.node(demoted)).toMatchObject({ Spec: { Role: "worker" }, Status: { State: "ready" } })
  })

  it("removes a manager from the Raft group that left with force while it was cut off from the leader", () => {
    const cluster = new Cluster({ seed: "cut", managers: 3, workers: 1 })
    const leader = cluster.leader() ?? ""
    const leaving = cluster.world.managers.find(({ name }) => name !== leader)
    const { nodeId = "", name = "" } = leaving ?? {}
    const raftId = leaving?.manager?.raftId
    cluster.createService(web(6))
    cluster.converge()
    cluster.cut(leader, name)
    leaving?.node?.leave(true, () => {})
    cluster.run(seconds(7))
    expect(leaving?.manager?.isMember).toBe(true)
    cluster.run(1_100)
    // What runs there ends; nobody is to follow it meanwhile.
    expect([leaving?.node?.isLeaving, leaving?.manager]).toEqual([true, undefined])
    cluster.heal()
    cluster.run(seconds(5))
    expect(leaving?.node?.state).toBe("inactive")
    expect(cluster.node(nodeId)).toMatchObject({ Spec: { Role: "worker" }, Status: { State: "down" } })
    const { voters, outgoing } = cluster.world.leader()?.manager?.status().configuration ?? {}
    expect([voters?.length, voters?.includes(raftId ?? 0), outgoing]).toEqual([2, false, []])
    cluster.converge()
  })

  it("delays a manager's forced leave until another that the quorum needs is back", () => {
    const cluster = new Cluster({ seed: "back", managers: 3, workers: 1 })
    const leader = cluster.leader() ?? ""
    const [away = "", leaving = ""] = cluster.world.managers.map(({ name }) => name).filter((name) => name !== leader)
    cluster.crash(away)
    cluster.run(seconds(5))
    cluster.world.host(leaving)?.node?.leave(true, () => {})
    cluster.run(seconds(3))
    expect(cluster.world.host(leaving)?.node?.state).toBe("active")
    cluster.start(away)
    cluster.run(seconds(4))
    expect(cluster.world.host(leaving)?.node?.state).toBe("inactive")
    expect(cluster.world.leader()?.manager?.status().configuration.voters).toHaveLength(2)
  })

  it("recovers with --force-new-cluster on one manager after the others are lost", () => {
    const cluster = new Cluster({ seed: "recover", managers: 3, workers: 2 })
    cluster.createService(web(5))
    cluster.converge()
    cluster.crash("manager2")
    cluster.crash("manager3")
    cluster.run(seconds(15))
    const id = cluster.node("manager1").ID
    expect(cluster.init("manager1", { forceNewCluster: true })).toBe(id)
    cluster.converge()
    expect(cluster.running("web")).toHaveLength(5)
    expect(cluster.world.host("manager1")?.manager?.status().voters).toEqual([1])
    cluster.start("manager2")
    cluster.run(seconds(10))
    expect(cluster.world.host("manager2")?.role).toBe("worker")
    expect(cluster.node("manager2").Status.State).toBe("ready")
    cluster.promote("manager2")
    cluster.runUntil(() => cluster.node("manager2").ManagerStatus !== undefined, { within: seconds(10) })
  })

  it("a majority that returns after a forced new cluster loses its later writes, and its managers become workers", () => {
    const cluster = new Cluster({ seed: "majority", managers: 3, workers: 0 })
    cluster.isolate("manager1")
    cluster.run(seconds(5))
    cluster.request({ op: "service.create", spec: web(1) }, { at: "manager2" })
    cluster.crash("manager2")
    cluster.crash("manager3")
    cluster.heal()
    cluster.init("manager1", { forceNewCluster: true })
    cluster.run(seconds(5))
    cluster.start("manager2")
    cluster.start("manager3")
    cluster.run(seconds(60))
    expect(cluster.world.hosts.map(({ role }) => role)).toEqual(["manager", "worker", "worker"])
    expect(cluster.services()).toEqual([])
  })
})

describe("a machine that leaves while it joins the Raft group", () => {
  it.each([1, 3, 6, 10, 20, 40, 80])(
    "is removed from the group when it leaves %i ms after its manager has started",
    (after) => {
      const cluster = new Cluster({ seed: "mind", managers: 1, workers: 0 })
      const host = cluster.addHost("node2")
      const request = { listenAddr: "", advertiseAddr: "", remoteAddrs: [cluster.world.managers[0]?.addr ?? ""] }
      host.node?.join({ ...request, token: cluster.token("manager"), availability: "active" }, () => {})
      cluster.runUntil(() => host.manager !== undefined, { within: seconds(5) })
      cluster.run(after)
      cluster.leave("node2", { force: true })
      cluster.run(seconds(5))
      expect(cluster.world.leader()?.manager?.status().configuration).toMatchObject({ voters: [1], learners: [] })
      cluster.createService(web(1))
      cluster.converge()
    },
  )
})

describe("a manager's messages", () => {
  const create = { op: "service.create", spec: web(1) } as const
  const afterDemotion = (seed: string) => {
    const cluster = new Cluster({ seed, managers: 4, workers: 0 })
    const leader = cluster.world.leader()
    const other = cluster.world.managers.find((host) => host !== leader)
    if (!leader || !other) throw new Error("there is no manager")
    const raftId = other.manager?.raftId ?? 0
    const certificate = { id: other.nodeId, role: "manager" } as const
    return { cluster, leader, other, certificate, raftId }
  }

  it("are accepted by the leader only while its node is a manager, whatever its certificate says", () => {
    const { cluster, leader, other, certificate } = afterDemotion("former")
    leader.node?.runtime.receive(certificate, { kind: "forward", id: "while it is", request: create })
    cluster.runUntil(() => cluster.services().length === 1, { within: seconds(1) })
    cluster.removeService("web")
    // It does not hear that it is a worker.
    cluster.isolate(other.name)
    cluster.demote(other.name)
    cluster.runUntil(() => cluster.node(other.name).RaftID === undefined, { within: seconds(10) })
    expect(other.role).toBe("manager")
    leader.node?.runtime.receive(certificate, { kind: "forward", id: "when it was", request: create })
    leader.node?.runtime.receive({ ...certificate, id: "nobody" }, { kind: "forward", id: "never", request: create })
    cluster.run(seconds(2))
    expect(cluster.services()).toEqual([])
    cluster.heal()
    cluster.runUntil(() => other.role === "worker", { within: seconds(20) })
  })

  it("are accepted only for its own Raft member", () => {
    const { cluster, leader, other, certificate, raftId } = afterDemotion("impostor")
    const third = cluster.world.managers.find((host) => host !== leader && host !== other)
    const standing = leader.manager?.softState
    const message = { type: "append-reply", term: 99, accepted: true, index: 1, hintIndex: 0, hintTerm: 0 } as const
    const impostor = { ...certificate, id: third?.nodeId ?? "" }
    leader.node?.runtime.receive(impostor, { kind: "raft", member: raftId, message })
    expect(leader.manager?.softState).toEqual(standing)
    leader.node?.runtime.receive(certificate, { kind: "raft", member: raftId, message })
    expect(leader.manager?.softState.role).toBe("follower")
  })
})

it.each([
  ["two followers", [1, 2]],
  ["a follower and the leader", [1, 0]],
])("%s of three managers can be demoted in a row", (_, order) => {
  const cluster = new Cluster({ seed: "in a row", managers: 3, workers: 0 })
  const names = [...new Set([cluster.leader() ?? "", ...cluster.world.managers.map((host) => host.name)])]
  for (const index of order) cluster.demote(names[index] ?? "")
  cluster.run(seconds(20))
  const staying = names.filter((_, index) => !order.includes(index))
  expect(cluster.world.managers.map((host) => host.name)).toEqual(staying)
  expect([cluster.leader()]).toEqual(staying)
})

describe("a manager that stays down", () => {
  it("does not count as alive under a new leader, which refuses a demotion that would lose the quorum", () => {
    const cluster = new Cluster({ seed: "gone", managers: 3, workers: 1 })
    const first = cluster.leader() ?? ""
    const [heir = "", gone = ""] = cluster.world.managers.map((host) => host.name).filter((name) => name !== first)
    cluster.crash(gone)
    cluster.run(seconds(10))
    cluster.world.host(first)?.transferLeadership()
    cluster.runUntil(() => cluster.leader() === heir, { what: "the other leader" })
    expect(() => cluster.demote(first)).toThrow("this would result in a loss of quorum")
    cluster.run(seconds(10))
    expect(cluster.leader()).toBe(heir)
    expect(cluster.ask({ op: "node.list", filters: {} })).toMatchObject({ _tag: "Success" })
  })
})
