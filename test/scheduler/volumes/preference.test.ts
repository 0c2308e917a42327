import { describe, expect, it } from "vitest"
import { seconds } from "../../../core/instant.ts"
import { sentence } from "../../../nodes/protocol/history.ts"
import { Cluster } from "../../../sim/index.ts"
import { database, pinnedTo, unprotected, withTask, withVolume } from "./volume-cluster.ts"

/** An unlabelled database on the busier of two workers, which Swarm's scheduler would leave. */
function crowded(options = {}) {
  const world = unprotected(options)
  world.cluster.createService(withTask(withVolume("busy", undefined, "other", 3), pinnedTo("worker1")))
  return world
}

const restart = (cluster: Cluster) =>
  cluster.updateService("db", (spec) => withTask(spec, { ForceUpdate: (spec.TaskTemplate.ForceUpdate ?? 0) + 1 }))

describe("without protection, a task returns to its data", () => {
  it("after an update, unlike in Swarm", () => {
    const results = [{}, { orchestrator: "swarm" }].flatMap((options) => {
      const { cluster, seen } = crowded(options)
      restart(cluster)
      return seen()
    })
    expect(results).toEqual(["worker1: first", "worker2: "])
  })

  it("after a crash loop", () => {
    const { cluster, seen, disk } = crowded()
    cluster.updateService("db", (spec) => withTask(spec, { ContainerSpec: { Command: ["false"] } }))
    cluster.run(seconds(90))
    cluster.updateService("db", () => withVolume("db", undefined))
    expect([seen(), disk("worker2")]).toEqual([["worker1: first"], {}])
  })

  it("after its service was removed and created again", () => {
    const { cluster, seen } = crowded()
    cluster.removeService("db")
    cluster.run(seconds(30))
    cluster.createService(withVolume("db", undefined))
    expect(seen()).toEqual(["worker1: first"])
  })

  it("under a new name, although a job has mounted the volume on another node meanwhile", () => {
    const { cluster, seen } = crowded()
    cluster.removeService("db")
    const job = withTask(withVolume("backup", undefined), {
      ...pinnedTo("worker2"),
      ContainerSpec: { Command: ["true"] },
    })
    cluster.createService({ ...job, Mode: { ReplicatedJob: {} } })
    cluster.run(seconds(30))
    cluster.createService(withVolume("postgres", undefined))
    expect(seen("postgres")).toEqual(["worker1: first"])
  })

  it("once its predecessor has freed the host port", () => {
    const { cluster, seen } = crowded()
    const Ports = [{ TargetPort: 80, PublishedPort: 80, PublishMode: "host" }] as const
    cluster.updateService("db", (spec) => ({ ...spec, EndpointSpec: { Ports } }))
    seen()
    restart(cluster)
    expect(seen()).toEqual(["worker1: first"])
  })

  it("once its node has registered with a new leader", () => {
    const { cluster, seen } = crowded({ managers: 3 })
    cluster.isolate("worker1")
    cluster.crash(cluster.leader() ?? "")
    restart(cluster)
    cluster.run(seconds(3))
    cluster.heal()
    expect(seen()).toEqual(["worker1: first"])
  })

  it("and stops first, so that the folder has one writer", () => {
    const { cluster, seen } = crowded()
    cluster.updateService("db", (spec) => ({ ...spec, UpdateConfig: { Parallelism: 1, Order: "start-first" } }))
    const [old] = cluster.running("db")
    restart(cluster)
    cluster.runUntil(() => cluster.running("db").some(({ ID }) => ID !== old?.ID))
    const containers = cluster.world.host("worker1")?.engine.containers() ?? []
    expect(
      containers.filter(({ Volumes, State }) => Volumes.includes("data") && State.Status === "running"),
    ).toHaveLength(1)
    expect(seen()).toEqual(["worker1: first"])
  })

  it.each(["data", "data-{{.Task.Slot}}"])("in each slot of %s, and the replicas still spread", (source) => {
    const cluster = new Cluster({ seed: "slots", managers: 1, workers: 5 })
    const places = () => Object.fromEntries(cluster.running("db").map((task) => [task.Slot, cluster.hostOf(task)]))
    cluster.createService(withVolume("db", undefined, source, 3))
    cluster.converge()
    const before = places()
    expect(new Set(Object.values(before)).size).toBe(3)
    cluster.createService(withTask(withVolume("busy", undefined, "other", 3), pinnedTo(before[1])))
    cluster.removeService("db")
    cluster.converge()
    cluster.createService(withVolume("db", undefined, source, 3))
    cluster.converge()
    expect(places()).toEqual(before)
  })
})

it("services that share an unprotected volume start on one node, and leave a lost one together", () => {
  const cluster = new Cluster({ seed: "shared", managers: 1, workers: 4 })
  cluster.request({ op: "volume.default", policy: "per-node" })
  const hosts = () => [
    ...new Set(["app", "worker"].flatMap((name) => cluster.running(name).map((task) => cluster.hostOf(task)))),
  ]
  for (const name of ["app", "worker"]) cluster.createService(withVolume(name, undefined))
  cluster.converge()
  expect(hosts()).toHaveLength(1)
  cluster.crash(hosts()[0] ?? "")
  cluster.converge()
  expect(hosts()).toHaveLength(1)
})

it.each(["worker1", "worker2"])("a stack's other services do not take the capacity beside the data on %s", (home) => {
  const cluster = new Cluster({ seed: 1, managers: 1, workers: 2 })
  cluster.pause("manager1")
  cluster.createService(withTask(withVolume("s_db", undefined, "s_data"), pinnedTo(home)))
  cluster.converge()
  cluster.removeService("s_db")
  cluster.converge()
  const memory = cluster.request({ op: "node.inspect", name: home }).Description.Resources.MemoryBytes
  const common = `image: nginx, deploy: {resources: {reservations: {memory: "${memory}"}}}`
  cluster.deploy(
    { text: `services: {app: {${common}}, db: {${common}, volumes: ["data:/data"]}}\nvolumes: {data: {}}` },
    "s",
  )
  cluster.converge()
  expect(cluster.running("s_db").map((task) => cluster.hostOf(task))).toEqual([home])
})

it.each([1, 2, 3])("a release leaves capacity for a protected service while its volume is checked: seed %d", (seed) => {
  const cluster = new Cluster({ seed, managers: 1, workers: 2 })
  const large = "resources: {reservations: {memory: 5G}}"
  const app = `{image: nginx, deploy: {replicas: 2, ${large}}}`
  const deploy = `{labels: [drydock.volume=follow], placement: {constraints: [node.hostname==worker1]}, ${large}}`
  const text = `services: {app: ${app}, db: {image: redis, volumes: ["data:/data"], deploy: ${deploy}}}\nvolumes: {data: {}}`
  for (const _ of ["without a home", "with one"]) {
    cluster.deploy({ text }, "s")
    cluster.run("20s")
    expect([cluster.containers("s_db").length, cluster.containers("s_app").length]).toEqual([1, 2])
    cluster.removeStack("s")
    cluster.converge()
  }
})

it("a task has not left an external volume that is on a file server", () => {
  const { cluster, seen, volume } = database(undefined)
  const Options = { type: "nfs", device: ":/files" }
  const nfs = {
    Name: "files",
    Driver: "local",
    Mountpoint: "",
    CreatedAt: "",
    Scope: "local",
    Labels: {},
    Options,
  } as const
  for (const host of ["worker1", "worker2"])
    cluster.apply({ type: "engine", host, request: { op: "create-volume", volume: nfs } })
  cluster.createService(withVolume("app", undefined, "files"))
  expect(seen("app")).toEqual(["worker2: "])
  cluster.drain("worker2")
  expect(seen("app")).toEqual(["worker1: "])
  expect(volume("files")?.WithoutData).toBeUndefined()
  expect(JSON.stringify(cluster.request({ op: "history" }))).not.toContain("without its data")
})

describe("a task that had to start without its data", () => {
  function left() {
    const world = unprotected()
    world.cluster.crash("worker1")
    expect(world.seen()).toEqual(["worker2: "])
    return world
  }

  it("is reported by why and the history, with the commands that resolve it", () => {
    const { cluster } = left()
    const reports = [
      cluster.request({ op: "why", name: "db" }).Statements,
      cluster.request({ op: "why", name: "db.1" }).Statements,
      cluster.request({ op: "history" }).Events,
    ]
    for (const statements of reports)
      expect(statements.map((one) => sentence(one)).join("\n")).toMatch(
        /without its data.* volume data is on worker1.*drydock volume use data worker1.*drydock volume use data worker2/s,
      )
  })

  it("goes back when the user chooses the old copy, and the new one is kept", () => {
    const { cluster, use, seen, shell, volume, disk } = left()
    shell("echo meanwhile > /data/log")
    expect(() => use("worker1")).toThrow("worker1 is down")
    cluster.start("worker1")
    restart(cluster)
    expect(seen()).toEqual(["worker2: meanwhile"])
    use("worker1")
    expect([seen(), volume()?.WithoutData, disk("worker2")]).toEqual([
      ["worker1: first"],
      undefined,
      { data: "meanwhile\n" },
    ])
  })

  it("is still reported under a new name", () => {
    const { cluster, seen, volume } = left()
    cluster.removeService("db")
    cluster.createService(withVolume("postgres", undefined))
    seen("postgres")
    expect(volume()?.WithoutData).toMatchObject([{ Service: "postgres", DataOn: "worker1" }])
  })

  it("is reported again if a drain sends it back to the old copy", () => {
    const { cluster, seen, volume } = left()
    cluster.start("worker1")
    cluster.drain("worker2")
    expect([seen(), volume()?.WithoutData]).toMatchObject([["worker1: first"], [{ DataOn: "worker2" }]])
  })

  it("is reported if it is the replica that scaling down has left", () => {
    const { cluster, seen, volume } = unprotected()
    cluster.scale("db", 2)
    cluster.drain("worker1")
    seen()
    cluster.scale("db", 1)
    expect([seen(), volume()?.WithoutData]).toMatchObject([["worker2: "], [{ DataOn: "worker1" }]])
  })

  it("is not moved over its earlier data", () => {
    const { cluster, seen, move } = left()
    cluster.start("worker1")
    cluster.updateService("db", () => withVolume("db", "follow"))
    seen()
    expect(() => move("worker1")).toThrow("worker1: has the earlier data of data")
  })

  it("keeps running when the user dismisses the warning", () => {
    const { cluster, use, seen, volume } = left()
    const before = cluster.running("db")
    expect(volume()?.WithoutData).toMatchObject([{ Service: "db", Node: "worker2", DataOn: "worker1" }])
    use("worker2")
    seen()
    expect([cluster.running("db"), volume()?.WithoutData]).toEqual([before, undefined])
  })
})
