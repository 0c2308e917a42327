import { describe, expect, it } from "vitest"
import { seconds } from "../../../core/instant.ts"
import { sentence } from "../../../nodes/protocol/history.ts"
import { database, sidecar, withTask, withVolume } from "./volume-cluster.ts"

describe("a volume that follows", () => {
  it("is copied while its task runs on the drained node, with what is written meanwhile", () => {
    const { cluster, runsOn, shell, volume, reaches } = database("follow")
    cluster.drain("worker1")
    reaches("copying")
    shell("echo second >> /data/log")
    runsOn("worker2")
    expect(shell("cat /data/log")).toBe("first\nsecond\n")
    expect(volume()).toMatchObject({ Home: "worker2", Copies: [{ Node: "worker1", Kind: "kept" }], Status: "" })
    const said = cluster.request({ op: "why", name: "db.1" }).Statements.map((one) => sentence(one))
    expect(said.join("\n")).toContain("db.1 moved to worker2 because its volume data had to leave worker1")
  })

  it("moves with all services that share it, and back onto its kept copy", () => {
    const { cluster, runsOn, shell, volume, reaches, move } = database("follow")
    cluster.createService(sidecar("backup"))
    runsOn("worker1", "backup")
    for (const host of ["worker2", "worker1"]) {
      move(host)
      reaches(undefined)
      for (const service of ["db", "backup"]) runsOn(host, service)
      shell(`echo ${host} >> /data/log`)
    }
    expect(shell("cat /data/log", "backup")).toBe("first\nworker2\nworker1\n")
    expect(volume()?.LastMove?.SetAside).toBeUndefined()
  })

  it.each(["copying", "stopping", "finishing", "installing"])("arrives if the leader crashes while %s", (state) => {
    const { cluster, runsOn, shell, reaches } = database("follow", { managers: 3 })
    cluster.drain("worker1")
    reaches(state)
    cluster.crash(cluster.leader() ?? "")
    runsOn("worker2")
    expect(shell("cat /data/log")).toBe("first\n")
  })

  it.each([
    ["worker1", "copying"],
    ["worker1", "finishing"],
  ])("arrives once %s is back from a crash while %s", (host, state) => {
    const { cluster, runsOn, shell, reaches } = database("follow")
    cluster.drain("worker1")
    reaches(state)
    cluster.crash(host)
    cluster.run(seconds(40))
    expect(cluster.running("db")).toEqual([])
    cluster.start(host)
    runsOn("worker2")
    expect(shell("cat /data/log")).toBe("first\n")
  })

  it.each(["finishing", "installing"])(
    "stays, with its task running again, if the target crashes while %s",
    (state) => {
      const { cluster, runsOn, shell, volume, reaches } = database("follow")
      cluster.drain("worker1")
      reaches(state)
      cluster.crash("worker2")
      runsOn("worker1")
      cluster.run(seconds(60))
      shell("echo second >> /data/log")
      expect(volume()?.Status).toMatch(/^the move failed and will be retried: .*worker2/)
      cluster.start("worker2")
      runsOn("worker2")
      expect(shell("cat /data/log")).toBe("first\nsecond\n")
    },
  )

  it("is reported with what keeps it from moving now, and with its failed attempt as evidence", () => {
    const { cluster, reaches } = database("follow")
    cluster.drain("worker1")
    reaches("copying")
    cluster.drain("worker2")
    cluster.run(seconds(60))
    const { Problems } = cluster.request({ op: "why", name: "db" })
    expect(Problems?.map(({ Cause, Evidence }) => [Cause, ...Evidence])).toMatchInlineSnapshot(`
      [
        [
          "volume data cannot leave worker1: no other node can take it (worker2: drained; manager1: node.role==worker does not hold)",
          "the last attempt to move it failed: worker2 is drained",
          "keep worker1 running, because it has the data",
        ],
      ]
    `)
  })

  it("stays, with its task untouched, if the target's disk is full", () => {
    const { cluster, volume, reaches, move } = database("follow")
    const before = cluster.running("db")
    cluster.apply({ type: "disk", host: "worker2", full: true })
    move("worker2")
    reaches(undefined)
    expect(volume()?.Status).toMatch(/^the last move failed: .*no space left/)
    expect(cluster.running("db")).toEqual(before)
  })

  it("is halted and reported if its drain fails again and again, while its task runs on", () => {
    const { cluster, volume, seen, move } = database("follow")
    const before = cluster.running("db")
    cluster.apply({ type: "disk", host: "worker2", full: true })
    cluster.drain("worker1")
    cluster.run(seconds(600))
    expect(volume()?.Status).toMatch(/no space left.*not retried, because it has failed 8 times.*drydock volume move/)
    expect(cluster.running("db")).toEqual(before)

    cluster.apply({ type: "disk", host: "worker2" })
    move()
    expect(seen()).toEqual(["worker2: first"])
  })

  it("stops its task at most three times, and then waits for the user to retry", () => {
    const { cluster, reaches, volume, seen, move } = database("follow")
    cluster.drain("worker1")
    for (let attempt = 0; attempt < 3; attempt++) {
      reaches("finishing")
      cluster.apply({ type: "disk", host: "worker2", full: true })
      reaches("waiting")
      cluster.apply({ type: "disk", host: "worker2" })
    }
    cluster.run(seconds(600))
    expect(seen()).toEqual(["worker1: first"])
    expect(volume()?.Status).toMatch(/no space left.*it is not retried.*drydock volume move/)
    move()
    expect(seen()).toEqual(["worker2: first"])
  })

  it("does not return to a source that was pruned while the target was down", () => {
    const { cluster, reaches, prune, seen } = database("follow")
    cluster.drain("worker1")
    reaches("installing")
    cluster.crash("worker2")
    prune("worker1")
    expect(seen()).toEqual([])
    cluster.start("worker2")
    expect(seen()).toEqual(["worker2: first"])
  })

  it("is taken back from a lost target even if the user has chosen a copy of another volume of the move", () => {
    const { cluster, reaches, move, seen } = database("follow")
    const Mounts = ["data", "logs"].map((Source) => ({ Type: "volume", Source, Target: `/${Source}` }) as const)
    cluster.updateService("db", (spec) => withTask(spec, { ContainerSpec: { Mounts } }))
    seen()
    move("worker2")
    reaches("installing")
    cluster.crash("worker2")
    cluster.request({ op: "volume.use", name: "logs", node: "worker1", empty: false })
    expect(seen()).toEqual(["worker1: first"])
  })

  it("says so if no node can copy it", () => {
    const labels = { "drydock.volume-copy": "rsync is not installed" }
    const { cluster, move, waiting } = database("follow", { sizes: { worker2: { labels } } })
    expect(() => move("worker2")).toThrow("rsync is not installed")
    cluster.drain("worker1")
    expect(waiting()).toMatch(/^waiting for volume data on worker1 \(drained\): .*rsync is not installed/)
  })

  it.each(["copying", "finishing"])("stays if the move is cancelled while %s", (state) => {
    const { cluster, runsOn, shell, reaches, move } = database("follow")
    move()
    reaches(state)
    cluster.request({ op: "volume.cancel", name: "data" })
    cluster.run(seconds(10))
    runsOn("worker1")
    expect([shell("cat /data/log"), cluster.world.host("worker2")?.volumes.incoming.size]).toEqual(["first\n", 0])
  })

  it("goes where changed constraints send its service", () => {
    const { cluster, runsOn, shell } = database("follow")
    cluster.updateService("db", (spec) => ({
      ...spec,
      TaskTemplate: { ...spec.TaskTemplate, Placement: { Constraints: ["node.hostname==worker2"] } },
    }))
    runsOn("worker2")
    expect(shell("cat /data/log")).toBe("first\n")
  })
})

it("a drain takes two volumes that one service reads to the same node", () => {
  const { cluster, seen } = database("follow")
  cluster.pause("worker2")
  cluster.createService(withVolume("web", "follow", "uploads"))
  seen("web")
  const Mounts = ["data", "uploads"].map(
    (Source) => ({ Type: "volume", Source, Target: `/${Source}`, ReadOnly: true }) as const,
  )
  cluster.createService(withTask(withVolume("backup", undefined), { ContainerSpec: { Mounts } }))
  expect(seen("backup")).toEqual(["worker1: first"])

  cluster.activate("worker2")
  cluster.apply({ type: "create", host: "worker3", size: {} })
  cluster.join("worker3", "worker")
  cluster.drain("worker1")
  expect(seen("backup")).toEqual([expect.stringMatching(/worker[23]: first/)])
})
