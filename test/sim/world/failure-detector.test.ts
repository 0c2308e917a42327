import { expect, test } from "vitest"
import type { Endpoint } from "../../../nodes/network/record.ts"
import { Cluster } from "../../../sim/index.ts"

/** The nodes to which a machine sends new connections to the service `web`. */
const targetsOf = (cluster: Cluster, name: string): ReadonlyArray<string> => {
  const view = cluster.world.host(name)?.view
  const endpoints = view?.networks.flatMap((id): ReadonlyArray<Endpoint> => {
    const service = view.services(id).find(({ names }) => names.includes("web"))
    return service ? view.activeEndpoints(id, service.serviceId) : []
  })
  return (endpoints ?? []).flatMap(({ nodeId }) => cluster.world.host(nodeId)?.name ?? []).sort()
}

const web = () => {
  const cluster = new Cluster({ seed: 3, managers: 3, workers: 2 })
  cluster.createService({
    Name: "web",
    TaskTemplate: { ContainerSpec: { Image: "nginx" } },
    Mode: { Global: {} },
    EndpointSpec: { Ports: [{ TargetPort: 80, PublishedPort: 8080 }] },
  })
  cluster.converge()
  cluster.run(1_000)
  return cluster
}
const all = ["manager1", "manager2", "manager3", "worker1", "worker2"]

test("while most managers are lost, the other nodes stop sending to the lost ones within three seconds, and send again once they are back", () => {
  const cluster = web()
  expect(targetsOf(cluster, "worker1")).toEqual(all)
  cluster.crash("manager2")
  cluster.crash("manager3")
  cluster.run(3_001)
  expect(targetsOf(cluster, "worker1")).toEqual(["manager1", "worker1", "worker2"])
  cluster.run(30_000)
  expect(targetsOf(cluster, "manager1")).toEqual(["manager1", "worker1", "worker2"])
  cluster.start("manager2")
  cluster.start("manager3")
  cluster.converge()
  cluster.run(10_000)
  expect(targetsOf(cluster, "worker1")).toEqual(all)
})

test("two nodes whose link is cut avoid each other, and nobody else does", () => {
  const cluster = web()
  cluster.world.network.cut("worker1", "worker2")
  cluster.run(3_001)
  expect(targetsOf(cluster, "worker1")).toEqual(all.slice(0, -1))
  expect(targetsOf(cluster, "worker2")).toEqual(all.filter((name) => name !== "worker1"))
  expect(targetsOf(cluster, "manager1")).toEqual(all)
  cluster.heal()
  cluster.run(3_001)
  expect(targetsOf(cluster, "worker1")).toEqual(all)
})
