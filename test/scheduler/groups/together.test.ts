import { describe, expect, it } from "vitest"
import { seconds } from "../../../core/instant.ts"
import type { ServiceSpec } from "../../../core/model/service.ts"
import { namespaceLabel } from "../../../core/model/stack.ts"
import { Cluster } from "../../../sim/index.ts"
import { pinnedTo, withTask, withVolume } from "../volumes/volume-cluster.ts"

const plain = (name: string, replicas = 1) =>
  withTask(withVolume(name, undefined, "", replicas), { ContainerSpec: { Mounts: [] } })

function grouped(spec: ServiceSpec, keys = ["a"], stack = "shop"): ServiceSpec {
  const labels = Object.fromEntries(keys.map((key) => [`drydock.together.${key}`, "true"]))
  return { ...spec, Labels: { ...spec.Labels, ...labels, [namespaceLabel]: stack } }
}

function running(...specs: ReadonlyArray<ServiceSpec>) {
  const cluster = new Cluster({ seed: "together", managers: 1, workers: 3 })
  for (const spec of specs) cluster.createService(spec)
  /** The hosts of all services, once things have settled. */
  function hosts(): ReadonlyArray<string> {
    cluster.run(seconds(90))
    for (const { Name, Mode } of specs)
      expect(cluster.running(Name), Name).toHaveLength(Mode?.Replicated?.Replicas ?? 1)
    return [...new Set(specs.flatMap(({ Name }) => cluster.running(Name).map((task) => cluster.hostOf(task) ?? "")))]
  }
  return { cluster, hosts }
}

describe("services with the same label drydock.together.KEY", () => {
  it("run on the node that one member's constraints allow, also if a second key connects them", () => {
    const pinned = grouped(withTask(plain("api"), pinnedTo("worker3")), ["b"])
    const { cluster, hosts } = running(grouped(plain("web", 3)), grouped(plain("proxy"), ["a", "b"]), pinned)
    expect(hosts()).toEqual(["worker3"])
    cluster.updateService("api", (spec) => withTask(spec, pinnedTo("worker1")))
    expect(hosts()).toEqual(["worker1"])
  })

  it("are independent if their stacks differ", () => {
    expect(running(grouped(plain("web")), grouped(plain("api"), ["a"], "blog")).hosts()).toHaveLength(2)
  })

  it("stay through an update, and fail over together", () => {
    const { cluster, hosts } = running(grouped(plain("proxy")), grouped(plain("web", 2)))
    const [first = ""] = hosts()
    cluster.updateService("web", (spec) => withTask(spec, { ForceUpdate: 1 }))
    expect(hosts()).toEqual([first])
    cluster.crash(first)
    expect(hosts()).toEqual([expect.not.stringMatching(first)])
  })

  it("take all their volumes to one node in a drain, and follow a volume that is moved", () => {
    const specs = [plain("proxy"), withVolume("db", "follow"), withVolume("wiki", "follow", "pages")]
    const { cluster, hosts } = running(...specs.map((spec) => grouped(spec)))
    const [first = ""] = hosts()
    cluster.exec(cluster.running("wiki")[0], "echo kept > /data/log")
    cluster.drain(first)
    expect(hosts()).toEqual([expect.not.stringMatching(first)])

    cluster.activate(first)
    cluster.request({ op: "volume.move", name: "data", node: first, verify: false })
    expect(hosts()).toEqual([first])
    expect(cluster.exec(cluster.running("wiki")[0], "cat /data/log").stdout).toBe("kept\n")
  })

  it.each(["follow", undefined])("gather at a database without restarting it (policy %s)", (policy) => {
    const { cluster, hosts } = running(withVolume("db", policy), plain("web", 4))
    expect(hosts()).toHaveLength(3)
    const before = cluster.running("db")[0]?.ID
    for (const name of ["web", "db"]) cluster.updateService(name, (spec) => grouped(spec))
    expect(hosts()).toHaveLength(1)
    expect(cluster.running("db")[0]?.ID).toBe(before)
  })
})

it.each(["/srv/data", "/", "/var/lib/docker"])(
  "a task returns to the host folder %s, but does not wait for a node that is down",
  (Source) => {
    const Mounts = [{ Type: "bind", Source, Target: "/data" }] as const
    const { cluster, hosts } = running(withTask(plain("db"), { ContainerSpec: { Mounts } }))
    const [first = ""] = hosts()
    cluster.createService(withTask(plain("busy", 3), pinnedTo(first)))
    for (const Command of [["false"], ["sleep", "1d"]]) {
      cluster.updateService("db", (spec) => withTask(spec, { ContainerSpec: { Command } }))
      cluster.run(seconds(60))
    }
    expect(hosts()).toEqual([first])
    cluster.crash(first)
    expect(hosts()).not.toContain(first)
  },
)
