import { describe, expect, it } from "vitest"
import { seconds } from "../../../core/instant.ts"
import { Cluster } from "../../../sim/index.ts"
import { database, pinnedTo, unprotected, withTask, withVolume } from "./volume-cluster.ts"

const readOnly = {
  ContainerSpec: { Mounts: [{ Type: "volume", Source: "data", Target: "/data", ReadOnly: true }] },
} as const
const agent = { ...withTask(withVolume("agent", undefined), readOnly), Mode: { Global: {} } }

describe("the protection of a volume", () => {
  it("outlasts its label", () => {
    const { cluster, seen } = database("follow")
    cluster.updateService("db", (spec) => ({ ...spec, Labels: {} }))
    cluster.drain("worker1")
    expect(seen()).toEqual(["worker2: first"])
  })

  it("outlasts the rollback of the update that brought the label", () => {
    const { cluster, seen } = database(undefined)
    cluster.updateService("db", () => ({
      ...withTask(withVolume("db", "follow"), { ContainerSpec: { Command: ["false"] } }),
      UpdateConfig: { Parallelism: 1, FailureAction: "rollback" },
    }))
    expect(seen()).toEqual(["worker1: first"])
    cluster.drain("worker1")
    expect(seen()).toEqual(["worker2: first"])
  })

  it("outlasts its service, so that a drain moves it and the next service finds it", () => {
    const { cluster, seen } = database("follow")
    cluster.removeService("db")
    cluster.pause("manager1")
    cluster.drain("worker1")
    cluster.run(seconds(30))
    cluster.crash("worker1")
    cluster.createService(withVolume("postgres", undefined))
    expect(seen("postgres")).toEqual(["worker2: first"])
  })

  it("ends with per-node, also in the middle of a drain, and the label's does not come back", () => {
    const { cluster, seen, reaches, volume } = database("follow")
    cluster.drain("worker1")
    reaches("copying")
    cluster.updateService("db", () => withVolume("db", "per-node"))
    expect(seen()).toEqual(["worker2: "])
    cluster.updateService("db", () => withVolume("db", undefined))
    expect(volume()).toMatchObject({ Home: "worker2", IsImplied: true })
  })

  it("ends if the only service that mounts it is a new one with per-node", () => {
    const { cluster, volume } = database("stay")
    cluster.removeService("db")
    cluster.createService(withVolume("cache", "per-node"))
    expect(volume()?.Policy).toBe("per-node")
  })

  it("does not end because another service says per-node", () => {
    const { cluster, seen } = database("stay")
    cluster.updateService("db", () => withVolume("db", undefined))
    cluster.createService(withVolume("cache", "per-node"))
    cluster.drain("worker1")
    expect([seen(), seen("cache")]).toEqual([[], ["worker2: "]])
  })

  it("stays with one slot when the service is scaled up, and scaling down keeps that slot", () => {
    const { cluster, seen, waiting } = database("stay")
    cluster.scale("db", 2)
    expect(seen()).toEqual(["worker1: first"])
    expect(waiting()).toMatch(/another task of the service writes to; put {{.Task.Slot}} into/)
    cluster.crash("worker1")
    expect(seen()).toEqual([])
    cluster.scale("db", 1)
    cluster.start("worker1")
    expect(seen()).toEqual(["worker1: first"])
  })

  it.each([
    [{ ...withVolume("db", undefined), Labels: { "drydock.volumes": "follow" } }, "did you mean drydock.volume?"],
    [
      withTask(withVolume("db", undefined), {
        ContainerSpec: {
          Mounts: [
            {
              Type: "volume",
              Source: "data",
              Target: "/data",
              VolumeOptions: { Labels: { "drydock.volume": "follow" } },
            },
          ],
        },
      }),
      "not of its volumes",
    ],
  ])("is not assumed from a label that has no effect (%#)", (spec, error) => {
    expect(() => new Cluster({ seed: 1, managers: 1, workers: 0 }).createService(spec)).toThrow(error)
  })
})

describe("other users of a protected volume", () => {
  it("a backup that is pinned to the home does not block a move, and then waits", () => {
    const { cluster, move, seen, waiting } = database("follow")
    cluster.createService(withTask(withVolume("backup", undefined), { ...readOnly, ...pinnedTo("worker1") }))
    expect(seen("backup")).toEqual(["worker1: first"])
    move("worker2")
    expect([seen(), seen("backup")]).toEqual([["worker2: first"], []])
    expect(waiting("backup")).toBe("waiting for volume data on worker2 (excluded by constraints)")
  })

  it("a global agent runs only at the home, and follows it", () => {
    const { cluster, move, seen } = database("follow")
    cluster.createService(agent)
    cluster.converge()
    expect(seen("agent")).toEqual(["worker1: first"])
    move("worker2")
    expect([seen(), seen("agent")]).toEqual([["worker2: first"], ["worker2: first"]])
    cluster.converge()
  })

  it("a global agent that was there first does not keep the volume from getting a home", () => {
    const cluster = new Cluster({ seed: 1, managers: 1, workers: 3 })
    cluster.createService(agent)
    cluster.converge()
    cluster.createService(withVolume("db", "follow"))
    cluster.converge()
    expect(cluster.running("agent").map(({ NodeID }) => NodeID)).toEqual([cluster.running("db")[0]?.NodeID])
  })

  it("a read-only agent on every node blocks no move, and sees the data when it arrives", () => {
    const { cluster, move, seen } = database("follow")
    cluster.createService({ ...agent, Labels: { "drydock.volume": "per-node" } })
    expect(seen("agent")).toEqual(["worker1: first", "worker2: "])
    move("worker2")
    expect([seen(), seen("agent")]).toEqual([["worker2: first"], ["worker1: first", "worker2: first"]])
  })

  it("a second service with the same command gets a warning", () => {
    const { cluster } = database("follow")
    const created = cluster.request({ op: "service.create", spec: withVolume("postgres", undefined) })
    expect(created).toMatchObject({
      Warnings: [expect.stringContaining("postgres and db would both write to volume data")],
    })
  })

  it("replicas that share it all get the data", () => {
    const { cluster, seen } = database("follow")
    cluster.createService(withVolume("web", undefined, "data", 2))
    expect(seen("web")).toEqual(["worker1: first", "worker1: first"])
    cluster.drain("worker1")
    expect(seen("web")).toEqual(["worker2: first", "worker2: first"])
  })
})

it.each(["follow", undefined])("a renamed service starts when its former self has exited (label: %s)", (policy) => {
  const { cluster, seen } = database(policy)
  const writer = (name: string) =>
    withTask(withVolume(name, policy), {
      ContainerSpec: {
        Command: ["sh", "-c", `trap '' TERM; while true; do echo ${name} >>/data/log; sleep 1; done`],
        StopGracePeriod: 20e9,
      },
    })
  cluster.updateService("db", () => writer("db"))
  seen()
  cluster.removeService("db")
  cluster.createService(writer("postgres"))
  expect(seen("postgres")[0]).toMatch(/^worker1: first( db)+( postgres)+$/)
})

it.each([
  ["worker2", "worker3", "up"],
  ["worker3", "worker2", "up"],
  ["worker2", "worker3", "down"],
])("a volume that gets its label after use on %s and %s is offered on the last, which is %s", (second, last, state) => {
  const { cluster, runsOn, shell, waiting } = unprotected()
  cluster.addHost("worker3")
  cluster.join("worker3", "worker")
  for (const host of [second, last]) {
    cluster.updateService("db", (spec) => withTask(spec, pinnedTo(host)))
    runsOn(host)
    shell("echo later > /data/log")
  }
  cluster.scale("db", 0)
  cluster.run(seconds(20))
  if (state === "down") cluster.crash(last)
  cluster.run(seconds(30))

  cluster.updateService("db", () => withVolume("db", "stay"))
  expect(waiting()).toContain(`${last}, ${second}, worker1; choose a copy with 'drydock volume use data ${last}'`)
})
