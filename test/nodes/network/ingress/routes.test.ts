import { expect, test } from "vitest"
import type { PortConfig } from "../../../../core/model/endpoint.ts"
import { networkRecords } from "../../../../nodes/manager/dispatcher/network-records.ts"
import { ingressRoutes, shifted } from "../../../../nodes/network/ingress/routes.ts"
import { NetworkView } from "../../../../nodes/network/view.ts"
import { replicas, World } from "../../../scheduler/world.ts"

const port = (PublishedPort: number, TargetPort: number, Protocol: "tcp" | "udp" = "tcp"): PortConfig => ({
  Protocol,
  PublishedPort,
  TargetPort,
})

/** The target ports of each published port, while one of two tasks has been updated. */
function halfUpdated(before: ReadonlyArray<PortConfig>, after: ReadonlyArray<PortConfig>) {
  const world = new World()
  world.node("node1")
  const UpdateConfig = { Parallelism: 1, Delay: 3_600e9 }
  const id = world.create("web", { ...replicas(2), UpdateConfig, EndpointSpec: { Ports: before } })
  world.run(10_000)
  world.update(id, (spec) => ({ ...spec, EndpointSpec: { Ports: after } }))
  world.run(60_000)
  const view = new NetworkView()
  view.apply({ leave: [], drop: [], put: networkRecords(world.store, "ingress") })
  const routes = ingressRoutes(view).map(({ protocol, publishedPort, targets, shift }) => [
    `${publishedPort}/${protocol}`,
    shifted(targets, shift)
      .map((target) => target.port)
      .sort((a, b) => a - b),
  ])
  return Object.fromEntries(routes)
}

test.each([
  ["another target port", [port(7000, 80)], [port(7000, 8080)], { "7000/tcp": [80, 8080] }],
  ["another published port", [port(7000, 80)], [port(7001, 80)], { "7001/tcp": [80, 80] }],
  ["one more port", [port(7000, 80)], [port(7000, 80), port(7001, 81)], { "7000/tcp": [80, 80], "7001/tcp": [81] }],
  ["another protocol", [port(7000, 80)], [port(7000, 80, "udp")], { "7000/udp": [80] }],
  [
    "swapped ports",
    [port(7000, 80), port(7001, 81)],
    [port(7000, 81), port(7001, 80)],
    { "7000/tcp": [80, 81], "7001/tcp": [80, 81] },
  ],
  [
    "a port beside one that the cluster chose",
    [port(0, 80)],
    [port(0, 80), port(7001, 81)],
    { "30000/tcp": [80, 80], "7001/tcp": [81] },
  ],
])("in an update to %s, each task is asked on the port of its own version", (_, before, after, expected) => {
  expect(halfUpdated(before, after)).toEqual(expected)
})
