import { describe, expect, it } from "vitest"
import { seconds } from "../../../core/instant.ts"
import { sentence } from "../../../nodes/protocol/history.ts"
import { Cluster } from "../../../sim/index.ts"
import { database, sidecar, withTask, withVolume } from "./volume-cluster.ts"

describe("the home of a volume", () => {
  it.each([undefined, "per-node"])(
    "is only recorded if the label (%s) or the default is per-node: the task leaves its data",
    (policy) => {
      const { cluster, runsOn, shell, volume } = database(policy, {}, policy ? undefined : "per-node")
      cluster.drain("worker1")
      runsOn("worker2")
      expect(shell("ls /data")).toBe("")
      expect(volume()).toMatchObject({ Policy: "per-node", Home: "worker2", Copies: [{ Node: "worker1" }] })
    },
  )

  it.each(["drain", "crash"] as const)(
    "is left in a %s for an earlier per-node copy, not for an idle node",
    (fault) => {
      const { cluster, runsOn, seen } = database("per-node")
      cluster.drain("worker1")
      runsOn("worker2")
      cluster.activate("worker1")
      const onWorker1 = { Placement: { Constraints: ["node.hostname==worker1"] } }
      cluster.createService(withTask(withVolume("busy", undefined, "other"), onWorker1))
      cluster.updateService("db", (spec) => withTask(spec, { Placement: {} }))
      expect(seen()).toEqual(["worker2: "])

      cluster[fault]("worker2")
      expect(seen()).toEqual(["worker1: first"])
    },
  )

  it("keeps a task waiting while it is drained, and gets it back", () => {
    const { cluster, runsOn, shell, waiting } = database("stay")
    cluster.drain("worker1")
    expect(waiting()).toBe("waiting for volume data on worker1 (drained)")
    const said = cluster.request({ op: "why", name: "db" }).Statements.map((one) => sentence(one))
    expect(said.join("\n")).toContain("waiting for volume data on worker1 (drained)")
    cluster.activate("worker1")
    runsOn("worker1")
    expect(shell("cat /data/log")).toBe("first\n")
  })

  it.each(["stay", "follow"])("keeps a task with %s waiting while it is down", (policy) => {
    const { cluster, runsOn, shell, waiting } = database(policy)
    cluster.crash("worker1")
    expect(waiting()).toBe("waiting for volume data on worker1 (down)")
    cluster.start("worker1")
    runsOn("worker1")
    expect(shell("cat /data/log")).toBe("first\n")
  })

  it("outlasts its service, and binds the next one of that name", () => {
    const { cluster, runsOn, shell } = database("stay")
    cluster.removeService("db")
    cluster.createService({ ...withVolume("busy", undefined, "other", 3) })
    cluster.run(seconds(20))
    cluster.createService(withVolume("db", "stay"))
    runsOn("worker1")
    expect(shell("cat /data/log")).toBe("first\n")
  })

  it("binds a service without the label that shares the volume", () => {
    const { cluster, runsOn, shell } = database("stay")
    cluster.createService(sidecar("backup"))
    runsOn("worker1", "backup")
    expect(shell("cat /data/log", "backup")).toBe("first\n")
  })

  it("is where the task runs when the default changes, which restarts nothing", () => {
    const { cluster, volume, waiting } = database(undefined)
    const before = cluster.running("db")[0]?.ID
    cluster.request({ op: "volume.default", policy: "stay" })
    cluster.run(seconds(10))
    expect([cluster.running("db")[0]?.ID, volume()?.Policy]).toEqual([before, "stay"])
    cluster.drain("worker1")
    expect(waiting()).toBe("waiting for volume data on worker1 (drained)")
  })

  it("is given up only by the user, and what it has is never overwritten", () => {
    const { cluster, runsOn, shell, volume, waiting, move, reaches } = database("stay")
    cluster.crash("worker1")
    waiting()
    cluster.request({ op: "volume.use", name: "data", node: "worker2", empty: true })
    runsOn("worker2")
    shell("echo second > /data/log")
    cluster.start("worker1")
    cluster.converge()
    expect(volume()?.Copies).toMatchObject([{ Node: "worker1", Kind: "diverged" }])
    move("worker1")
    reaches(undefined)
    runsOn("worker1")
    expect(shell("cat /data/log")).toBe("second\n")
    cluster.createService(withVolume("rescue", "stay", volume()?.LastMove?.SetAside))
    runsOn("worker1", "rescue")
    expect(shell("cat /data/log", "rescue")).toBe("first\n")
  })

  it("is one for each slot if the volume's name has the slot in it", () => {
    const cluster = new Cluster({ seed: "slots", managers: 1, workers: 3 })
    cluster.createService(withVolume("db", "follow", "data-{{.Task.Slot}}", 3))
    cluster.converge()
    for (const task of cluster.running("db")) cluster.exec(task, `echo ${task.Slot} > /data/slot`)
    for (const host of ["worker1", "worker2"]) {
      cluster.drain(host)
      cluster.runUntil(() => cluster.running("db").filter((task) => cluster.hostOf(task) !== host).length === 3)
    }
    for (const task of cluster.running("db"))
      expect([cluster.hostOf(task), cluster.exec(task, "cat /data/slot").stdout]).toEqual(["worker3", `${task.Slot}\n`])
  })

  it("is forgotten when the user removes the service and then the volume", () => {
    const { cluster, runsOn, shell } = database("stay")
    cluster.removeService("db")
    cluster.runUntil(() => cluster.world.host("worker1")?.engine.containers().length === 0)
    cluster.apply({ type: "engine", host: "worker1", request: { op: "remove-volume", name: "data" } })
    cluster.drain("worker1")
    cluster.createService(withVolume("db", "stay"))
    runsOn("worker2")
    expect(shell("ls /data")).toBe("")
  })

  it("is named by a task that does not fit on it", () => {
    const { cluster, waiting } = database("stay")
    const spec = withVolume("huge", "stay")
    const Resources = { Reservations: { MemoryBytes: 2 ** 50 } }
    cluster.createService({ ...spec, TaskTemplate: { ...spec.TaskTemplate, Resources } })
    expect(waiting("huge")).toBe(
      "insufficient resources on 1 node; the task must run on worker1, which has volume data",
    )
  })

  it("means nothing to Docker's swarm, where the task leaves its data", () => {
    const { cluster, runsOn, shell } = database("follow", { orchestrator: "swarm" })
    cluster.drain("worker1")
    runsOn("worker2")
    expect(shell("ls /data")).toBe("")
  })

  it("keeps a task waiting if it does not have the volume", () => {
    const { cluster, waiting } = database("stay")
    cluster.request({ op: "volume.use", name: "data", node: "worker2", empty: false })
    expect(waiting()).toMatch(/^waiting for volume data on worker2 \(missing\); diverged copy on worker1 as of /)
  })
})

describe("labels that cannot be honoured", () => {
  const cluster = new Cluster({ seed: "labels", managers: 1, workers: 0 })
  it.each([
    ["drydock.volume", "folow"],
    ["drydock.volume./nowhere", "stay"],
    ["drydock.standby", "1"],
    ["drydock.failover", "auto"],
  ])("%s=%s is refused with a sentence", (key, value) => {
    expect(() => cluster.createService({ ...withVolume("db", undefined), Labels: { [key]: value } })).toThrow(key)
  })
})
