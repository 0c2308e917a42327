import { describe, expect, it } from "vitest"
import { seconds } from "../../../../core/instant.ts"
import type { ContainerSpec } from "../../../../core/model/container-spec.ts"
import { Cluster } from "../../../../sim/index.ts"
import { backUp } from "../../../scheduler/volumes/volume-cluster.ts"

const withMount: ContainerSpec = { Image: "nginx:1", Mounts: [{ Type: "volume", Target: "/data" }] }
/** A simulated engine reports an image's volumes only for a task that has a mount. */
const withImageVolume: ContainerSpec = { Image: "redis:7", Mounts: [{ Type: "tmpfs", Target: "/run" }] }

/** Three replicas, each with its slot's number in an anonymous volume. `recover` returns to before their creation. */
function notes(ContainerSpec = withMount, Constraints = ["node.role==worker"]) {
  const cluster = new Cluster({ seed: "undone", managers: 1, workers: 2, strict: true })
  cluster.converge()
  const recover = backUp(cluster)
  const TaskTemplate = { ContainerSpec, Placement: { Constraints } }
  cluster.createService({ Name: "notes", Mode: { Replicated: { Replicas: 3 } }, TaskTemplate })
  cluster.converge()
  for (const task of cluster.running("notes")) cluster.exec(task, `echo ${task.Slot} >/data/slot`)

  const read = () =>
    cluster
      .running("notes")
      .toSorted((a, b) => Number(a.Slot) - Number(b.Slot))
      .map((task) => cluster.exec(task, "cat /data/slot").stdout.trim())
  return { cluster, recover, undo: backUp(cluster), read }
}

const containersOf = ({ world }: Cluster) => world.hosts.flatMap(({ engine }) => engine.containers())

describe("undoing a recovery brings back the anonymous volumes", () => {
  it.each([
    ["a mount", withMount],
    ["an image", withImageVolume],
  ])("that %s has given to forgotten tasks, also a second time", (_, container) => {
    const { cluster, recover, read } = notes(container)
    for (const _round of [1, 2]) {
      const undo = backUp(cluster)
      recover()
      expect(containersOf(cluster)).toEqual([])
      undo()
      expect(read()).toEqual(["1", "2", "3"])
    }
  })

  it("of a host that was down during the recovery, and reboots after it", () => {
    const { cluster, recover, undo, read } = notes()
    cluster.crash("worker1")
    recover()
    cluster.start("worker1")
    cluster.run(seconds(30))
    cluster.crash("worker1")
    cluster.start("worker1")
    undo()
    expect(read()).toEqual(["1", "2", "3"])
  })

  it("of the recovered manager, which leaves for that", () => {
    const { cluster, undo, read } = notes(withMount, [])
    cluster.init("manager1", { forceNewCluster: true })
    cluster.run(seconds(30))
    undo()
    expect(read()).toEqual(["1", "2", "3"])
  })

  it("of the recovered manager, if it leaves after a restart and before it has a leader", () => {
    const { cluster, undo, read } = notes(withMount, [])
    cluster.init("manager1", { forceNewCluster: true })
    cluster.run(seconds(30))
    cluster.crash("manager1")
    cluster.start("manager1")
    undo()
    expect(read()).toEqual(["1", "2", "3"])
  })

  it("of tasks that the recovered manager has replaced", () => {
    const { cluster, undo, read } = notes()
    cluster.init("manager1", { forceNewCluster: true })
    cluster.run(seconds(30))
    cluster.drain("worker1")
    cluster.converge()
    undo()
    expect(read()).toEqual(["1", "2", "3"])
  })
})

describe("a recovered cluster treats other anonymous volumes as Docker does:", () => {
  it("a task that has crashed gets a new one", () => {
    const { cluster, undo, read } = notes()
    undo()
    for (const host of ["worker1", "worker2"]) cluster.crash(host)
    for (const host of ["worker1", "worker2"]) cluster.start(host)
    cluster.run(seconds(60))
    expect(read()).toEqual(["", "", ""])
  })

  it("they go with their service, also on a node that is cut off then", () => {
    const { cluster, undo } = notes()
    undo()
    cluster.isolate("worker1")
    cluster.removeService("notes")
    cluster.run(seconds(60))
    cluster.heal()
    cluster.run(seconds(60))
    expect(cluster.world.hosts.flatMap(({ engine }) => engine.volumes())).toEqual([])
  })
})
