import fc from "fast-check"
import { expect, it } from "vitest"
import { contains, overlap, parseAddress, parseCidr, withoutPrefix } from "../../../core/ip.ts"
import { dataPathAddrLabel, routesLabel } from "../../../core/model/host-addresses.ts"
import { mtuOption } from "../../../core/model/network-mtu.ts"
import { mtuOf } from "../../../nodes/network/driver/data-path.ts"
import { randomRuns } from "../../support/runs.ts"
import { replicas, World } from "../world.ts"

function allocate(world: World, id: string): string {
  world.network(id)
  return world.store.get("networks", id)?.Allocation?.IPAM.Config?.[0]?.Subnet ?? ""
}

const cidr = (text: string) => parseCidr(text) ?? expect.unreachable(`${text} is no subnet`)

it("a default subnet contains no node's address, and overlaps no route that a node reports", () => {
  const third = fc.integer({ min: 0, max: 12 })
  const address = third.map((number) => `10.0.${number}.11`)
  const route = fc.tuple(third, fc.integer({ min: 20, max: 32 })).map(([number, bits]) => `10.0.${number}.0/${bits}`)
  const host = fc.record({ addr: address, dataPath: address, routes: fc.array(route, { maxLength: 3 }) })
  fc.assert(
    fc.property(fc.array(host, { maxLength: 4 }), (hosts) => {
      const world = new World()
      for (const [i, { addr, dataPath, routes }] of hosts.entries())
        world.node(`n${i}`, { addr, engineLabels: { [dataPathAddrLabel]: dataPath, [routesLabel]: routes.join(" ") } })
      for (const subnet of ["a", "b", "c"].map((id) => cidr(allocate(world, id)))) {
        for (const { addr, dataPath, routes } of hosts) {
          for (const one of [addr, dataPath])
            expect(contains(subnet, parseAddress(one) ?? expect.unreachable())).toBe(false)
          for (const one of routes) expect(overlap(subnet, cidr(one))).toBe(false)
        }
      }
    }),
    { numRuns: randomRuns(40) },
  )
})

it.each([
  ["a route to the whole pool", "10.0.0.0/8 0.0.0.0/1"],
  ["routes that leave nothing of it", "10.0.0.0/9 10.128.0.0/9"],
  ["routes that cannot be read", "10.0.2.0 nonsense/24"],
])("only the nodes' addresses count beside %s", (_, routes) => {
  const world = new World()
  world.node("node1", { addr: "10.0.1.11", engineLabels: { [routesLabel]: routes } })
  expect(allocate(world, "front")).toBe("10.0.2.0/24")
})

it("the subnet of a node that was removed is free again", () => {
  const world = new World()
  world.node("node1", { addr: "10.0.1.11" })
  world.commit((tx) => tx.delete("nodes", "node1"))
  expect(allocate(world, "front")).toBe("10.0.1.0/24")
})

it("a network that contains the addresses of nodes gives them to nobody", () => {
  const world = new World()
  const own = ["10.9.0.2", "10.9.0.4", "10.9.0.5"]
  for (const addr of own) world.node(addr, { addr })
  world.network("lan", "10.9.0.0/24")
  const TaskTemplate = { ContainerSpec: { Image: "app:1" }, Networks: [{ Target: "lan" }] }
  const id = world.create("web", { TaskTemplate, ...replicas(3) })
  world.run(1_000)
  const given = [
    ...(world.store.get("services", id)?.Endpoint.VirtualIPs ?? []).map(({ Addr = "" }) => Addr),
    ...[...world.store.all("tasks")].flatMap((task) => task.NetworksAttachments?.[0]?.Addresses ?? []),
    ...[...world.store.all("nodes")].flatMap((node) => node.Attachments?.flatMap(({ Addresses }) => Addresses) ?? []),
  ].filter((address) => address.startsWith("10.9."))
  expect(given).toHaveLength(7)
  expect(given.map(withoutPrefix).filter((address) => own.includes(address))).toEqual([])
})

it.each([
  [{ [mtuOption]: "1400" }, false, 1350, 1400],
  [{ [mtuOption]: "1400" }, true, 1350, 1450],
  [{ [mtuOption]: "9000" }, false, 8950, 9000],
  [{ [mtuOption]: "1400", encrypted: "" }, false, 1324, 1400],
  [{ [mtuOption]: "0" }, false, 1450, 1450],
  [{}, false, 1450, 1450],
])(
  "with %j (ingress: %s) containers get an MTU of %i, and keep %i on a network of 0.3.0",
  (Options, Ingress, now, kept) => {
    const world = new World()
    world.commit((tx) => tx.create("networks", { ID: "n", Spec: { Name: "n", Driver: "overlay", Ingress, Options } }))
    const network = world.store.get("networks", "n") ?? expect.unreachable()
    const { MTU: _, ...Allocation } = network.Allocation ?? expect.unreachable()
    expect(mtuOf(network)).toBe(now)
    expect(mtuOf({ ...network, Allocation })).toBe(kept)
  },
)
