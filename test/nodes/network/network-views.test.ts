import { expect, test } from "vitest"
import type { EndpointSpec } from "../../../core/model/endpoint.ts"
import { NetworkUpdates } from "../../../nodes/manager/dispatcher/network-updates.ts"
import { keyOf } from "../../../nodes/network/record.ts"
import { Cluster } from "../../../sim/index.ts"

/** What each node believes of its networks, beside what the managers' objects say. */
function expectViewsToAgree(cluster: Cluster): void {
  const { world } = cluster
  const store = world.hosts.find(({ name }) => name === cluster.leader())?.manager?.store
  if (!store) throw new Error("nobody leads")
  for (const host of world.hosts) {
    if (!host.running) continue
    const put = new NetworkUpdates().all(store, host.nodeId)
    const expected = Object.fromEntries(put.map((record) => [keyOf(record), record]))
    expect(Object.fromEntries(host.node?.agent?.view.records ?? []), host.name).toEqual(expected)
  }
}

test("all nodes' network views converge on the managers' after scaling, drains, partitions and crashes", () => {
  const cluster = new Cluster({ seed: 7, managers: 3, workers: 4 })
  cluster.deploy({ path: "examples/voting-app.yml" }, "shop")
  cluster.converge()
  cluster.run(1_000)
  expectViewsToAgree(cluster)
  expect(cluster.world.hosts.some((host) => (host.node?.agent?.view.networks.length ?? 0) > 1)).toBe(true)
  cluster.scale("shop_vote", 6)
  cluster.drain("worker1")
  cluster.converge()
  cluster.run(10_000)
  expectViewsToAgree(cluster)
  cluster.isolate("worker2")
  cluster.run(60_000)
  cluster.scale("shop_vote", 1)
  cluster.crash(cluster.leader() ?? "")
  cluster.run(60_000)
  cluster.heal()
  cluster.run(60_000)
  expectViewsToAgree(cluster)
  cluster.removeStack("shop")
  cluster.run(30_000)
  expectViewsToAgree(cluster)
})

test("a node learns of the other nodes on the ingress network only while a service publishes a port", () => {
  const cluster = new Cluster({ seed: 8, managers: 1, workers: 3 })
  const records = () => cluster.world.hosts.map((host) => host.node?.agent?.view.records.size)
  const become = (change: () => void): void => {
    change()
    cluster.converge()
    cluster.run(10_000)
  }
  const publish = (Ports: EndpointSpec["Ports"] = []) =>
    cluster.updateService("web", (spec) => ({ ...spec, EndpointSpec: { Ports } }))

  become(() => cluster.createService({ Name: "web", TaskTemplate: { ContainerSpec: { Image: "nginx:alpine" } } }))
  expect(records(), "the network and themselves").toEqual([2, 2, 2, 2])
  become(() => publish([{ TargetPort: 80, PublishedPort: 8080 }]))
  expect(records(), "all four, the service, its task").toEqual([7, 7, 7, 7])
  expectViewsToAgree(cluster)
  become(() => publish())
  expect(records()).toEqual([2, 2, 2, 2])
  expectViewsToAgree(cluster)
})

test("every node resolves a running task's hostname and short container ID, and never to the task that waits to replace it", () => {
  const cluster = new Cluster({ seed: 9, managers: 1, workers: 2 })
  const text = `services:
    queue: { image: "nginx:alpine", hostname: "rabbit-{{.Task.Slot}}", deploy: { restart_policy: { delay: 1m } } }
    client: { image: "nginx:alpine", deploy: { mode: global } }`
  cluster.deploy({ text }, "shop")
  cluster.converge()
  cluster.run(1_000)
  const resolve = (name: string) =>
    cluster.world.hosts.map(({ node }) => node?.agent?.view.resolve(node.agent.view.networks, name))
  const [task] = cluster.tasks("shop_queue")
  const [address] = resolve("tasks.queue")
  expect(address).toHaveLength(1)
  for (const name of [
    "rabbit-1",
    "RABBIT-1.shop_default",
    task?.Status.ContainerStatus?.ContainerID?.slice(0, 12) ?? "",
  ])
    expect(resolve(name), name).toEqual([address, address, address])
  cluster.failTask(task ?? expect.unreachable("there is no task"))
  cluster.run(20_000)
  expect(resolve("rabbit-1")).toEqual([undefined, undefined, undefined])
})

test("a service that needs a volume plugin runs on the host where the plugin is installed", () => {
  const cluster = new Cluster({ seed: 10, managers: 1, workers: 2 })
  const host = cluster.world.hosts.find(({ name }) => name === "worker2")
  const plugin = { Id: "p1", Name: "rclone:latest", Reference: "", Type: "Volume", Enabled: true, Env: [] } as const
  host?.engineRequest({ op: "plugins", plugins: [plugin] })
  const Mounts = [{ Type: "volume", Source: "data", Target: "/v", VolumeOptions: { DriverConfig: { Name: "rclone" } } }]
  cluster.createService({ Name: "web", TaskTemplate: { ContainerSpec: { Image: "nginx:alpine", Mounts } } })
  cluster.converge()
  expect(cluster.tasks("web")).toMatchObject([{ NodeID: host?.nodeId, Status: { State: "running" } }])
})
