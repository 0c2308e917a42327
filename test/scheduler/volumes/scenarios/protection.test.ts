// docs/concepts/data.md: only the user ends a volume's protection, and no single task starts on another copy.
// The scenarios are judged by containers and their files.

import { describe, expect, it } from "vitest"
import { Cluster } from "../../../../sim/index.ts"
import { on, placed, StackWorld } from "../../../nodes/manager/stacks/stack-world.ts"

const mounting = (mount: string, image: string, deploy: object = {}) => ({ image, volumes: [mount], deploy })

const owners = {
  "an application": mounting("data:/data", "app:1"),
  "a database": mounting("data:/var/lib/postgresql/data", "postgres:17"),
  Redis: mounting("data:/data", "redis:7"),
}
const modes = {
  single: {},
  replicas: { replicas: 3 },
  global: { mode: "global" },
  job: { mode: "replicated-job" },
  "one-shot": { restart_policy: { condition: "none" } },
  stopped: { replicas: 0 },
}
const others = Object.entries(modes).flatMap(([mode, deploy]) =>
  ["rw", "ro"].flatMap((access) =>
    [undefined, "node1", "node2"].flatMap((node) =>
      [undefined, "per-node"].map((label) => ({
        name: [mode, access, node, label].filter(Boolean).join(" "),
        other: mounting(`data:/backup:${access}`, mode === "job" || mode === "one-shot" ? "app:finishes" : "other:1", {
          ...deploy,
          ...(node && on(node)),
          ...(label && { labels: { "drydock.volume": label } }),
        }),
      })),
    ),
  ),
)

describe.each(Object.entries(owners))("%s on a volume without a label", (_, unpinned) => {
  it("waits for its lost node, whichever service is added to the volume, and after a scaling up and down", () => {
    const wrong = others.filter(({ name, other }) => {
      const isSingleWriter =
        other.volumes[0]?.endsWith(":rw") && Object.keys(other.deploy).every((key) => key === "placement")
      // A writer that cannot run on node1 gets its own copy only if the owner cannot come along.
      const owner = name === "single rw node2" ? { ...unpinned, deploy: on("node1") } : unpinned
      const world = new StackWorld(["node1"]).deployStack({ owner }).after(10).join("node2").join("node3")
      world.deployStack({ owner, other }).after(20)
      const runningOn = (name: string, slot?: number): string =>
        world
          .runningOf(name)
          .filter(({ Slot }) => slot === undefined || Slot === slot)
          .map(({ NodeID }) => NodeID)
          .join()
      const otherBefore = runningOn("other")

      world.down("node1").after(20).setReplicas("owner", 2).after(20).setReplicas("owner", 1).after(20)
      const places = world.tasks(world.named("owner").ID).filter(({ Slot, NodeID }) => Slot === 1 && NodeID)
      const hasFailedOver = places.some(({ NodeID }) => NodeID !== "node1")

      world.up("node1").after(30)
      const hasKeptItsCopy = otherBefore !== "" && runningOn("other") === otherBefore
      return hasFailedOver || runningOn("owner", 1) !== "node1" || (isSingleWriter && !hasKeptItsCopy)
    })
    expect(wrong.map(({ name }) => name)).toEqual([])
  })
})

const sleeper = { image: "alpine:3.20", command: "sleep 1d", init: true }
const onWorkers = placed("node.role==worker")

/** "app" runs on worker1, and has written "monday" to /data/day. */
function shop(more: Record<string, object> = {}, deploy: object = onWorkers, workers = 2) {
  const cluster = new Cluster({ seed: 1, managers: 1, workers })
  const app = { ...sleeper, volumes: ["data:/data"], deploy }
  const deployWith = (services: Record<string, object>, stack = "shop") => {
    const text = JSON.stringify({ services: { app, ...services }, volumes: { data: {}, own: {} } })
    const warnings = cluster.deploy({ text }, stack)
    cluster.run("1m")
    return warnings
  }
  const days = (key: string) =>
    cluster
      .running(`shop_${key}`)
      .map((task) => `${cluster.hostOf(task)}: ${cluster.exec(task, "cat /data/day").stdout.trim()}`)
      .sort()
  const write = (day: string) =>
    cluster.exec(
      cluster.running("shop_app").find(({ Slot }) => Slot === 1),
      `echo ${day} > /data/day`,
    )
  const waiting = (key: string) =>
    cluster.tasks(`shop_${key}`).find(({ Status }) => Status.State === "pending")?.Status.Err
  const patch = (host: string, meanwhile = () => {}) => {
    cluster.drain(host)
    cluster.run("2m")
    meanwhile()
    cluster.activate(host)
    cluster.run("2m")
  }

  const rest = cluster.world.hosts.map(({ name }) => name).filter((name) => name !== "worker1")
  for (const host of rest) cluster.pause(host)
  deployWith(more)
  for (const host of rest) cluster.activate(host)
  write("monday")
  return { cluster, deployWith, days, write, waiting, patch }
}

const reader = (deploy: object) => ({ ...sleeper, volumes: ["data:/data:ro"], deploy })

describe("a scaled-up application", () => {
  it("keeps its first replica with the data, gives the others their node's copy, and says so", () => {
    const { cluster, days, deployWith } = shop()
    const warnings = deployWith({ app: { ...sleeper, volumes: ["data:/data"], deploy: { ...onWorkers, replicas: 2 } } })
    expect(warnings.join()).toMatch(/shop_app.1 stays with volume shop_data.*drydock.volume=per-node/)
    expect(days("app")).toEqual(["worker1: monday", "worker2: "])
    cluster.crash("worker1")
    cluster.run("1m")
    expect(cluster.containers("shop_app")).toHaveLength(1)
  })

  it("takes the data along in a drain, to a node without another replica", () => {
    const { cluster, days, patch } = shop({}, onWorkers, 3)
    cluster.scale("shop_app", 2)
    cluster.run("30s")
    patch("worker1")
    expect(
      days("app")
        .map((line) => line.slice(9))
        .sort(),
    ).toEqual(["", "monday"])
    expect(days("app").join()).not.toContain("worker1")
  })

  it("stops that replica if every other copy has a writer, so that the drain ends", () => {
    const { cluster, days, waiting, patch } = shop()
    cluster.scale("shop_app", 2)
    cluster.run("30s")
    patch("worker1", () => {
      expect(days("app")).toEqual(["worker2: "])
      expect(waiting("app")).toContain("worker2: shop_app writes to the copy there")
    })
    expect(days("app")).toEqual(["worker1: monday", "worker2: "])
  })

  it("can be moved while another replica runs on the home's copy", () => {
    const { cluster, days } = shop()
    cluster.pause("worker2")
    cluster.scale("shop_app", 2)
    cluster.run("30s")
    cluster.activate("worker2")
    cluster.request({ op: "volume.move", name: "shop_data", node: "worker2", verify: false })
    cluster.run("1m")
    expect([days("app").length, days("app").includes("worker2: monday")]).toEqual([2, true])
  })
})

describe("a single task on the node that a volume has left", () => {
  const proxy = reader(on("worker1"))

  it("waits during the drain, which names it, and gets the volume back afterwards", () => {
    const { cluster, days, write, patch } = shop({ proxy })
    patch("worker1", () => {
      expect([days("app"), days("proxy")]).toEqual([["worker2: monday"], []])
      write("tuesday")
    })
    expect([days("app"), days("proxy")]).toEqual([["worker1: tuesday"], ["worker1: tuesday"]])
    expect(cluster.request({ op: "why", name: "shop_proxy" }).Problems ?? []).toEqual([])
  })

  it.each([
    ["a job", { mode: "replicated-job" }],
    ["a one-shot", { restart_policy: { condition: "none" } }],
  ])("waits with the reason if it is %s, and moves nothing", (_, deploy) => {
    const { days, deployWith, waiting, patch } = shop()
    patch("worker1")
    deployWith({ backup: { ...reader({ ...on("worker1"), ...deploy }), volumes: ["data:/data"] } })
    expect([days("app"), days("backup")]).toEqual([["worker2: monday"], []])
    expect(waiting("backup")).toMatch(
      /waiting for volume shop_data on worker2 \(excluded by constraints\).*volume move/,
    )
  })

  it("does not undo a move that the user has asked for", () => {
    const { cluster, days } = shop({ proxy })
    cluster.request({ op: "volume.move", name: "shop_data", node: "worker2", verify: false })
    cluster.run("3m")
    expect([days("app"), days("proxy")]).toEqual([["worker2: monday"], []])
  })

  it("runs on that copy if its mount is per-node", () => {
    const { days, write, patch } = shop({
      proxy: reader({ ...on("worker1"), labels: { "drydock.volume": "per-node" } }),
    })
    patch("worker1", () => write("tuesday"))
    expect([days("app"), days("proxy")]).toEqual([["worker2: tuesday"], ["worker1: monday"]])
  })

  it("gets the present data when it restarts, although replicas of its service have read that copy", () => {
    const { cluster, days, write, deployWith, patch } = shop()
    patch("worker1", () => write("tuesday"))
    deployWith({ proxy: reader({ ...on("worker1"), replicas: 2 }) })
    deployWith({ proxy })
    cluster.failTask(cluster.running("shop_proxy")[0])
    cluster.run("1m")
    expect([days("app"), days("proxy")]).toEqual([["worker1: tuesday"], ["worker1: tuesday"]])
  })

  it("waits if it is a writer that no node suits together with the owner", () => {
    const { days, deployWith, waiting, patch } = shop()
    patch("worker1")
    const writer = { ...sleeper, command: "sleep 2d", volumes: ["data:/data"] }
    deployWith({
      app: { ...sleeper, volumes: ["data:/data"], deploy: on("worker2") },
      other: { ...writer, deploy: on("worker1") },
    })
    expect(days("other")).toEqual([])
    expect(waiting("other")).toContain("the copy on worker1 is outdated")
  })

  it("does not make the volume go back and forth between two services", () => {
    const { cluster, deployWith, patch } = shop({ proxy })
    patch("worker1", () => deployWith({ proxy, second: reader(on("worker2")) }))
    const { Epoch } = cluster.request({ op: "volume.homes", name: "shop_data" }).Volumes[0] ?? {}
    cluster.run("5m")
    expect(cluster.request({ op: "volume.homes", name: "shop_data" }).Volumes[0]).toMatchObject({
      Epoch,
      Home: "worker2",
    })
  })
})

describe("the removal of a volume that has moved once", () => {
  function stopped() {
    const scene = shop()
    scene.patch("worker1")
    scene.cluster.scale("shop_app", 0)
    scene.cluster.run("30s")
    const remove = (host: string, isWished?: true) => {
      scene.cluster.apply({
        type: "engine",
        host,
        request: { op: "remove-volume", name: "shop_data", ...(isWished && { isWished }) },
      })
      scene.cluster.run("10s")
    }
    const restart = () => {
      scene.cluster.scale("shop_app", 1)
      scene.cluster.run("1m")
      return scene.days("app")
    }
    return { ...scene, remove, restart }
  }

  it("lets the next task start empty, if the user has removed the home's copy by name", () => {
    const { remove, restart } = stopped()
    remove("worker2", true)
    expect(restart()).toEqual(["worker2: "])
  })

  it("does so on another node if the home is drained meanwhile", () => {
    const { cluster, remove, restart } = stopped()
    remove("worker2", true)
    cluster.drain("worker2")
    expect(restart()).toEqual(["worker1: "])
  })

  it("changes nothing if it was the other copy", () => {
    const { remove, restart } = stopped()
    remove("worker1", true)
    expect(restart()).toEqual(["worker2: monday"])
  })

  it("makes the task wait, and name the way to start empty, if the home's copy has vanished otherwise", () => {
    const { remove, restart, waiting } = stopped()
    remove("worker2")
    expect([restart(), waiting("app")]).toEqual([[], expect.stringContaining("--empty")])
  })
})

it("a global writer keeps an application on its drained node, and the deploy says so", () => {
  const { days, deployWith, patch } = shop()
  const warnings = deployWith({ backup: { ...sleeper, volumes: ["data:/data"], deploy: { mode: "global" } } })
  expect(warnings.join()).toContain("a drain cannot move that with shop_app. Mount it read-only")
  patch("worker1", () => expect(days("app")).toEqual(["worker1: monday"]))
})

it("a renamed stack is told where its data is", () => {
  const { cluster, deployWith } = shop()
  expect(deployWith({}, "staging").join()).not.toContain("renamed")
  cluster.removeStack("shop")
  cluster.run("30s")
  expect(deployWith({}, "store").join()).toContain('give the volume "name: shop_data"')
})

describe.each(["copying", "stopping", "finishing", "installing"])(
  "a node that leaves the swarm while a move is %s",
  (state) => {
    it.each(["worker1", "worker2"])("strands no data if it is %s", (host) => {
      const { cluster, days, waiting } = shop()
      cluster.drain("worker1")
      cluster.runUntil(() => cluster.world.bestStore()?.get("volumes", "shop_data")?.Move?.State === state)
      if (host === "worker1" && state === "stopping") expect(() => cluster.leave(host)).toThrow("is still being moved")
      cluster.leave(host, { force: true })
      cluster.run("1m")
      cluster.removeNode(host, { force: true })
      cluster.join(host, "worker")
      if (host === "worker2") cluster.activate("worker1")
      cluster.run("2m")

      const [, node] = /volume use shop_data (\w+)'/.exec(waiting("app") ?? "") ?? []
      if (node) cluster.request({ op: "volume.use", name: "shop_data", node, empty: false })
      cluster.run("1m")
      expect([days("app").map((line) => line.slice(9)), waiting("app")]).toEqual([["monday"], undefined])
    })
  },
)
