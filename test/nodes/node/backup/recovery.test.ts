import { describe, expect, it } from "vitest"
import { seconds } from "../../../../core/instant.ts"
import type { Role } from "../../../../core/model/node.ts"
import { reconnectWaitOf } from "../../../../scheduler/volumes/recovery.ts"
import { Cluster } from "../../../../sim/index.ts"
import { backUp, database, pinnedTo, withTask, withVolume } from "../../../scheduler/volumes/volume-cluster.ts"

function addNode(cluster: Cluster, name: string, role: Role): void {
  cluster.addHost(name)
  cluster.join(name, role, { through: cluster.leader() ?? "" })
  cluster.run(seconds(5))
}

const createConfig = (cluster: Cluster, Name: string) =>
  cluster.request({ op: "config.create", spec: { Name, Data: "eA==" } })

/** manager1 is the only manager, all hosts follow it, and it has only what was written after the recovery. */
function expectOneSwarm(cluster: Cluster): void {
  const { hosts } = cluster.world
  expect(hosts.filter(({ role }) => role === "manager").map(({ name }) => name)).toEqual(["manager1"])
  expect(cluster.nodes().map(({ Status }) => Status.State)).toEqual(hosts.map(() => "ready"))
  expect(cluster.request({ op: "config.list", filters: {} }).map(({ Spec }) => Spec.Name)).toEqual(["recovered"])
}

describe("a node that joined after the backup", () => {
  function restoredWithout(role: Role) {
    const world = database("stay")
    const { cluster } = world
    const restore = backUp(cluster)
    const wiki = withVolume("wiki", "stay", "pages")
    addNode(cluster, "late", role)
    cluster.createService(withTask(wiki, pinnedTo("late")))
    world.runsOn("late", "wiki")
    world.shell("echo page > /data/log", "wiki")

    cluster.crash("late")
    restore(seconds(2))
    cluster.createService(wiki)
    return world
  }

  it.each(["worker", "manager"] as const)("as a %s returns as a paused worker, and its volume is found", (role) => {
    const { cluster, seen, waiting } = restoredWithout(role)
    cluster.run(seconds(20))
    cluster.start("late")
    expect(seen("wiki")).toEqual([])
    expect(waiting("wiki")).toBe("waiting for volume pages on late (paused)")
    expect(cluster.world.host("late")?.role).toBe("worker")

    cluster.activate("late")
    expect(seen("wiki")).toEqual(["late: page"])
  })

  it("is asked for a volume that still waits for another node", () => {
    const world = database("stay")
    const { cluster } = world
    const restore = backUp(cluster)
    const wiki = withVolume("wiki", "stay", "pages")
    addNode(cluster, "late", "worker")
    cluster.createService(withTask(wiki, pinnedTo("late")))
    world.runsOn("late", "wiki")
    for (const host of ["late", "worker2"]) cluster.crash(host)
    restore()
    cluster.createService(wiki)
    expect(world.seen("wiki")).toEqual([])

    cluster.start("late")
    cluster.run(seconds(20))
    expect(world.waiting("wiki")).toBe("waiting for volume pages on late (paused)")
  })

  it.each([1, 2, 3, 4])("finds the one of its seven managers that is restored in time (seed %i)", (seed) => {
    const cluster = new Cluster({ seed, managers: 7, workers: 0 })
    cluster.converge()
    const restore = backUp(cluster)
    addNode(cluster, "late", "worker")
    for (const { name } of cluster.world.managers.slice(1)) cluster.crash(name)
    cluster.isolate("manager1")
    cluster.run(seconds(60))
    restore(seconds(4))

    const store = cluster.world.host("manager1")?.manager?.store ?? expect.unreachable()
    cluster.runUntil(() => reconnectWaitOf(store) === undefined, { within: seconds(80) })
    expect(cluster.node("late").Status.State).toBe("ready")
  })

  it("is not waited for without end", () => {
    const { seen, waiting } = restoredWithout("worker")
    expect(waiting("wiki")).toContain("nodes have 30 s to reconnect")
    expect(seen("wiki")).toEqual(["worker2: "])
  })

  it("stays out once it is removed", () => {
    const { cluster } = restoredWithout("worker")
    cluster.start("late")
    cluster.run(seconds(10))
    cluster.crash("late")
    cluster.run(seconds(30))
    cluster.removeNode("late")
    cluster.crash("manager1")
    for (const host of ["manager1", "late"]) cluster.start(host)
    cluster.run(seconds(100))
    expect(cluster.nodes()).toHaveLength(3)
  })
})

describe.each([1, 2, 3])("former managers that still have a quorum become workers (seed %i)", (seed) => {
  const othersOf = (cluster: Cluster) => cluster.world.managers.map(({ name }) => name).slice(1)

  it.each([
    [1, 2],
    [5, 0],
    [3, 2],
  ])("after a restore of %i managers to which %i were added", (managers, added) => {
    const cluster = new Cluster({ seed, managers, workers: 1 })
    cluster.converge()
    const restore = backUp(cluster)
    for (let i = 0; i < added; i++) addNode(cluster, `late${i}`, "manager")
    createConfig(cluster, "lost")
    const others = othersOf(cluster)
    for (const host of others) cluster.crash(host)
    restore(seconds(5))
    createConfig(cluster, "recovered")

    cluster.isolate("manager1")
    for (const host of others) cluster.start(host)
    cluster.run(seconds(10))
    cluster.heal()
    cluster.run(seconds(30))
    expectOneSwarm(cluster)
  })

  it("after --force-new-cluster on a manager that has missed their joins", () => {
    const cluster = new Cluster({ seed, managers: 3, workers: 1 })
    cluster.converge()
    cluster.crash("manager1")
    cluster.run(seconds(5))
    for (const host of ["late0", "late1", "late2", "late3"]) addNode(cluster, host, "manager")
    createConfig(cluster, "lost")
    for (const host of ["manager2", "manager3"]) cluster.crash(host)
    cluster.isolate("manager1")
    cluster.start("manager1")
    cluster.run(seconds(5))

    cluster.init("manager1", { forceNewCluster: true })
    cluster.request({ op: "config.create", spec: { Name: "recovered", Data: "eA==" } }, { at: "manager1" })
    cluster.heal()
    cluster.run(seconds(10))
    for (const host of ["manager2", "manager3"]) cluster.start(host)
    cluster.run(seconds(30))
    expectOneSwarm(cluster)
  })
})

it("--force-new-cluster cancels the survivor's demotion", () => {
  const cluster = new Cluster({ seed: "demoted", managers: 3, workers: 0 })
  cluster.converge()
  const survivor = cluster.leader() ?? ""
  cluster.demote(survivor)
  for (const { name } of cluster.world.hosts) if (name !== survivor) cluster.crash(name)
  cluster.run(seconds(5))

  cluster.init(survivor, { forceNewCluster: true })
  cluster.run(seconds(5))
  expect(cluster.node(survivor).Spec.Role).toBe("manager")
})
