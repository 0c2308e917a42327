import { describe, expect, it } from "vitest"
import { hasClone } from "../../../core/model/node.ts"
import { bootClone, bootSnapshot, takeSnapshot } from "../../../testbed/suites/volumes/snapshots.ts"
import { database } from "./volume-cluster.ts"

function started() {
  const site = database("follow")
  const home = site.cluster.world.host("worker1") ?? expect.unreachable()
  const followAdvice = () => site.use(/'drydock volume use data (\w+)'/.exec(site.waiting() ?? "")?.[1] ?? "")
  return { ...site, home, followAdvice }
}

describe("an older disk", () => {
  it("from before a restart keeps the task waiting until the right disk is back", () => {
    const { cluster, home, seen, shell, waiting } = started()
    const older = takeSnapshot(home)
    cluster.act({ do: "force-update", service: "db" })
    seen()
    shell("echo second >> /data/log")
    const newer = takeSnapshot(home)

    bootSnapshot(home, older)
    expect(seen()).toEqual([])
    expect(waiting()).toContain("the copy there is older than the one last used")
    bootSnapshot(home, newer)
    expect(seen()).toEqual(["worker1: first second"])
  })

  it("is noticed under a task that never restarted, and the printed command accepts it", () => {
    const { cluster, home, seen, followAdvice } = started()
    const older = takeSnapshot(home)
    cluster.run("11m")
    bootSnapshot(home, older)
    expect(seen()).toEqual([])
    followAdvice()
    expect(seen()).toEqual(["worker1: first"])
  })

  it("is noticed however recent it is, if the host was shut down since", () => {
    const { cluster, home, seen, shell } = started()
    const older = takeSnapshot(home)
    shell("echo second >> /data/log")
    home.shutDown(5_000)
    cluster.run("30s")
    bootSnapshot(home, older)
    expect(seen()).toEqual([])
  })

  it("is not offered if another node has a newer copy", () => {
    const { home, seen, move, shell, followAdvice } = started()
    const older = takeSnapshot(home)
    shell("echo second >> /data/log")
    for (const node of ["worker2", "worker1"]) {
      move(node)
      seen()
    }
    bootSnapshot(home, older)
    expect(seen()).toEqual([])
    followAdvice()
    expect(seen()).toEqual(["worker2: first second"])
  })

  it.each([0, 2, 10, 500])("is not suspected after a power cut %d ms after a new revision", (delay_ms) => {
    const { cluster, home, seen } = started()
    const before = home.engine.volumeMarks.get("data")
    cluster.act({ do: "force-update", service: "db" })
    cluster.runUntil(() => home.engine.volumeMarks.get("data") !== before)
    cluster.run(delay_ms)
    cluster.crash("worker1")
    cluster.start("worker1")
    expect(seen()).toEqual(["worker1: first"])
  })
})

describe("a clone of a running host", () => {
  it("is refused and reported, and does not take over when the original reboots", () => {
    const { cluster, home, seen } = started()
    const clone = bootClone(cluster.world, home)
    expect(seen()).toEqual(["worker1: first"])
    expect(cluster.node("worker1").Status.Problems).toEqual([{ Type: "cloned", Subject: clone.addr }])
    expect(clone.node?.local()).toMatchObject({ swarm: "error", error: expect.stringContaining("Another host") })

    cluster.crash("worker1")
    seen()
    cluster.start("worker1")
    expect(seen()).toEqual(["worker1: first"])
    expect(clone.engine.containers()).toEqual([])
  })

  it.each([
    ["is reported if only a follower meets it, as with a clone of the leader", "manager", true],
    ["is not reported on a worker's word", "worker", false],
  ])("%s", (_, role, isReported) => {
    const { cluster } = database("follow", { managers: 3 })
    const { hosts } = cluster.world
    const leader = hosts.find(({ node }) => node?.runtime.isLeader) ?? expect.unreachable()
    const witness = hosts.find((host) => host !== leader && host.name.startsWith(role))
    witness?.node?.runtime.cloneRefused(leader.nodeId, "10.0.0.99")
    cluster.run("15s")
    expect(hasClone(cluster.node(leader.name))).toBe(isReported)
  })

  it("has an older disk from then on", () => {
    const { cluster, home, seen, waiting } = started()
    const clone = bootClone(cluster.world, home)
    seen()
    cluster.crash("worker1")
    cluster.crash(clone.name)
    cluster.start(clone.name)
    expect(seen()).toEqual([])
    expect(waiting()).toContain("older")
  })
})

it.each([true, false])(
  "a home that has joined again is offered before the kept copy (old node removed: %s)",
  (isRemoved) => {
    const { cluster, move, seen, shell, followAdvice } = started()
    move("worker2")
    seen()
    shell("echo second >> /data/log")
    const { ID } = cluster.node("worker2")
    cluster.leave("worker2")
    cluster.join("worker2", "worker")
    if (isRemoved) cluster.removeNode(ID, { force: true })
    seen()
    followAdvice()
    expect(seen()).toEqual(["worker2: first second"])
  },
)
