import { describe, expect, it } from "vitest"
import { Cluster } from "../../../../sim/index.ts"

const managers = ["manager1", "manager2", "manager3"]
const termOf = (cluster: Cluster) => cluster.world.leader()?.manager?.softState.term
const why = (cluster: Cluster, name: string): string => JSON.stringify(cluster.request({ op: "why", name }))

describe.each(["700ms", "3s"] as const)("a cluster whose flushes take %s", (fsync) => {
  it("keeps its leader and its nodes, and runs a new service", () => {
    const cluster = new Cluster({ seed: 1, managers: 3, workers: 2 })
    const term = termOf(cluster)
    for (const name of managers) cluster.setDisk(name, { fsync })
    cluster.createService({
      Name: "web",
      TaskTemplate: { ContainerSpec: { Image: "nginx" } },
      Mode: { Replicated: { Replicas: 5 } },
    })
    cluster.run("3m")
    expect(cluster.tasks("web").map(({ Status }) => Status.State)).toEqual(Array(5).fill("running"))
    expect(termOf(cluster)).toBe(term)
  })

  it.each([1, 2, 3, 4, 5])(
    "takes a write right after its leader has crashed, and moves no other task (seed %i)",
    (seed) => {
      const cluster = new Cluster({ seed, managers: 3, workers: 2 })
      for (const name of managers) cluster.setDisk(name, { fsync })
      cluster.run("20s")
      const crashed = cluster.world.leader()?.name ?? ""
      cluster.crash(crashed)
      cluster.createConfig("after", "x")
      cluster.run("2m")
      const down = cluster.nodes().filter(({ Status }) => Status.State !== "ready")
      expect(down.map(({ Description }) => Description.Hostname)).toEqual([crashed])
      for (const name of ["worker1", "worker2"]) expect(why(cluster, name)).not.toMatch(/down/)
    },
  )
})

describe("a node's disk", () => {
  it("is named by why for as long as it is unwell", () => {
    const cluster = new Cluster({ seed: 1, managers: 3, workers: 1 })
    cluster.setDisk("manager3", { full: true })
    cluster.setDisk("manager2", { fsync: "1.5s" })
    cluster.run("20s")
    expect(why(cluster, "manager3")).toContain("the disk of manager3 is full")
    expect(why(cluster, "manager2")).toContain("the disk of manager2 is slow: a flush takes 1.5 s")

    cluster.recover()
    cluster.run("20s")
    expect(why(cluster, "manager3") + why(cluster, "manager2")).not.toContain("disk")
  })

  it("is named in a client's error if nothing can be committed", () => {
    const cluster = new Cluster({ seed: 1, managers: 3, workers: 0 })
    const full = managers.filter((name) => name !== cluster.world.leader()?.name)
    for (const name of full) cluster.setDisk(name, { full: true })
    const causes = full.map((name) => `the disk of ${name} is full`).join("; ")
    expect(() => cluster.createConfig("never", "x")).toThrow(causes)
  })
})

describe.each([1, 2, 3])("while two managers need 5 s for a flush (seed %i)", (seed) => {
  function slowCluster(): Cluster {
    const cluster = new Cluster({ seed, managers: 2, workers: 1 })
    for (const name of ["manager1", "manager2"]) cluster.setDisk(name, { fsync: "5s" })
    cluster.run("1m")
    return cluster
  }
  const voters = (cluster: Cluster) => cluster.world.leader()?.manager?.status().configuration.voters

  it.each(["worker", "manager"] as const)("a %s joins", (role) => {
    const cluster = slowCluster()
    cluster.addHost("new")
    cluster.join("new", role)
    cluster.run("1m")
    expect(cluster.nodes().map(({ Status }) => Status.State)).toEqual(Array(4).fill("ready"))
  })

  it("a worker is promoted", () => {
    const cluster = slowCluster()
    cluster.promote("worker1")
    cluster.run("2m")
    expect(voters(cluster)).toHaveLength(3)
  })

  it.each(["manager1", "manager2"])("%s leaves, and the other keeps its quorum", (name) => {
    const cluster = slowCluster()
    cluster.leave(name, { force: true })
    cluster.run("2m")
    expect(voters(cluster)).toHaveLength(1)
  })
})
