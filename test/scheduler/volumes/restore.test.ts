import { describe, expect, it } from "vitest"
import { seconds } from "../../../core/instant.ts"
import { backUp, database, unprotected, withVolume } from "./volume-cluster.ts"

describe("after a restore", () => {
  it("a task that still runs confirms the home of its volume", () => {
    const { cluster, runsOn, shell, volume } = database("follow")
    const before = cluster.running("db")[0]?.ID
    backUp(cluster)()
    expect([cluster.running("db")[0]?.ID, volume()?.Status]).toEqual([before, ""])
    cluster.drain("worker1")
    runsOn("worker2")
    expect(shell("cat /data/log")).toBe("first\n")
  })

  it.each(["stay", undefined])("a service finds the copy to which it has moved (label in the backup: %s)", (policy) => {
    const { cluster, runsOn, shell, move, seen } = database(policy)
    const restore = backUp(cluster)
    cluster.updateService("db", (spec) => ({ ...spec, Labels: { "drydock.volume": "stay" } }))
    move("worker2")
    runsOn("worker2")
    shell("echo second >> /data/log")
    restore()
    expect(seen()).toEqual(["worker2: first second"])
  })

  function withNewestCopyDown() {
    const world = database("stay")
    const restore = backUp(world.cluster)
    world.move("worker2")
    world.runsOn("worker2")
    world.shell("echo second >> /data/log")
    world.cluster.crash("worker2")
    restore()
    return world
  }

  it("a service waits while a node has not answered, and starts when it has", () => {
    const { cluster, waiting, move, seen } = withNewestCopyDown()
    expect(waiting()).toMatch(
      /worker1 has generation 1 \(moved away at .*\); no answer from worker2; start or remove .*, or choose a copy with 'drydock volume use data NODE'$/,
    )
    expect(() => move("worker2")).toThrow("is in doubt after a recovery")
    cluster.start("worker2")
    expect(seen()).toEqual(["worker2: first second"])
  })

  describe("a volume that is newer than the backup, and on a node that is down,", () => {
    function deployedAgain() {
      const world = database("stay")
      const { cluster } = world
      const restore = backUp(cluster)
      cluster.createService(withVolume("wiki", "stay", "pages"))
      world.runsOn("worker2", "wiki")
      world.shell("echo page > /data/log", "wiki")
      cluster.crash("worker2")

      restore()
      cluster.createService(withVolume("wiki", "stay", "pages"))
      expect(world.seen("wiki")).toEqual([])
      return world
    }

    it("is waited for, and used when its node returns", () => {
      const { cluster, seen } = deployedAgain()
      cluster.start("worker2")
      expect(seen("wiki")).toEqual(["worker2: page"])
    })

    it("starts empty once its node is removed", () => {
      const { cluster, seen } = deployedAgain()
      cluster.removeNode("worker2")
      expect(seen("wiki")).toEqual(["worker1: "])
    })

    it("starts empty with the command in its task's message", () => {
      const { cluster, seen, waiting } = deployedAgain()
      expect(waiting("wiki")).toMatch(/start or remove worker2, or .*'drydock volume use --empty pages worker1'$/)
      cluster.request({ op: "volume.use", name: "pages", node: "worker1", empty: true })
      expect(seen("wiki")).toEqual(["worker1: "])
    })
  })

  it("a task whose data was lost with its node names the import of a backup", () => {
    const { cluster, waiting } = database("stay")
    const restore = backUp(cluster)
    cluster.crash("worker1")
    restore()
    cluster.removeNode("worker1")
    expect(waiting()).toContain("'drydock volume import data', or start without data")
  })

  it("a new volume does not wait for a node that has answered and then failed", () => {
    const { cluster, seen } = database("stay")
    backUp(cluster)()
    cluster.crash("worker2")
    cluster.createService(withVolume("wiki", "stay", "pages"))
    expect(seen("wiki")).toEqual(["worker1: "])
  })

  it("the user can confirm the old home, and a move then does not overwrite the newer copy", () => {
    const { cluster, use, move, seen, disk } = withNewestCopyDown()
    use("worker1")
    cluster.start("worker2")
    expect(seen()).toEqual(["worker1: first"])
    move("worker2")
    expect(seen()).toEqual(["worker2: first"])
    expect(Object.values(disk("worker2"))).toContain("first\nsecond\n")
  })

  it("a task that ran on while its node was cut off does not confirm a copy that the user had given up", () => {
    const { cluster, runsOn, use, seen, waiting } = database("stay")
    const restore = backUp(cluster)
    cluster.isolate("worker1")
    use("worker2", true)
    runsOn("worker2")
    restore()
    expect(seen()).toEqual([])
    expect(waiting()).toContain("'drydock volume use data worker2'")
  })

  it("a service without protection is warned of the copy that it has used since the backup", () => {
    const { cluster, runsOn, shell, seen, volume } = unprotected()
    const restore = backUp(cluster)
    cluster.drain("worker1")
    runsOn("worker2")
    shell("echo second > /data/log")
    restore()
    expect([seen(), volume()?.WithoutData]).toMatchObject([["worker1: first"], [{ DataOn: "worker2" }]])
  })

  it("a copy that was chosen by hand since the backup has to be chosen again", () => {
    const { cluster, runsOn, use, waiting } = database("stay")
    const restore = backUp(cluster)
    use("worker2", true)
    runsOn("worker2")
    restore()
    expect(waiting()).toMatch(
      /worker2 has generation 2, worker1 has generation 1; .*'drydock volume use data worker2'$/,
    )
  })
})

it("a manager that missed a move and forces a new cluster names the newest copy, and doubts it only once", () => {
  const { cluster, runsOn, shell, move, seen, waiting, use } = database("follow", { managers: 3 })
  const managers = ["manager1", "manager2", "manager3"]
  const survivor = managers.find((name) => name !== cluster.leader()) ?? ""
  cluster.run(seconds(5))
  cluster.crash(survivor)
  move("worker2")
  runsOn("worker2")
  shell("echo second >> /data/log")
  for (const name of managers) if (name !== survivor) cluster.crash(name)
  cluster.start(survivor)
  cluster.run(seconds(10))
  cluster.init(survivor, { forceNewCluster: true })
  expect(seen()).toEqual([])
  expect(waiting()).toMatch(/no answer from manager.*'drydock volume use data worker2'$/)
  use("worker2")
  expect(seen()).toEqual(["worker2: first second"])
  for (const name of [survivor, "worker2"]) cluster.crash(name)
  for (const name of [survivor, "worker2"]) cluster.start(name)
  expect(seen()).toEqual(["worker2: first second"])
})

it("a manager that missed a new volume and forces a new cluster waits for that volume's node", () => {
  const { cluster, runsOn, shell, seen } = database("stay", { managers: 3 })
  const managers = ["manager1", "manager2", "manager3"]
  const survivor = managers.find((name) => name !== cluster.leader()) ?? ""
  cluster.run(seconds(5))
  cluster.crash(survivor)
  cluster.createService(withVolume("wiki", "stay", "pages"))
  runsOn("worker2", "wiki")
  shell("echo page > /data/log", "wiki")

  for (const name of [...managers, "worker2"]) if (name !== survivor) cluster.crash(name)
  cluster.start(survivor)
  cluster.run(seconds(10))
  cluster.init(survivor, { forceNewCluster: true })
  cluster.run(seconds(60))
  cluster.createService(withVolume("wiki", "stay", "pages"))
  expect(seen("wiki")).toEqual([])

  cluster.start("worker2")
  expect(seen("wiki")).toEqual(["worker2: page"])
})
