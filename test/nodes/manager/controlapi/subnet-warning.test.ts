import { expect, test } from "vitest"
import { routesLabel } from "../../../../core/model/host-addresses.ts"
import type { NetworkCreate } from "../../../../core/model/network.ts"
import { mtuOption } from "../../../../core/model/network-mtu.ts"
import { networkSpecError } from "../../../../nodes/manager/controlapi/validate-network.ts"
import { node, World } from "./world.ts"

function warningFor(Subnet: string, Driver = "overlay"): string {
  const world = new World()
  const { Description = expect.unreachable() } = node("far", "worker")
  const Labels = { [routesLabel]: "10.0.0.0/8 10.0.7.0/24 172.16.0.0/12" }
  world.addNode("far", "worker", {
    Status: { State: "ready", Addr: "10.0.2.12" },
    Description: { ...Description, Hostname: "far", Engine: { ...Description.Engine, Labels } },
  })
  const spec: NetworkCreate = { Name: "n", Driver, IPAM: { Config: [{ Subnet }] } }
  return world.get<{ Warning: string }>({ op: "network.create", spec }).Warning
}

test.each([
  ["10.0.2.0/24", "subnet 10.0.2.0/24 contains 10.0.2.12, the address of node far. "],
  ["10.0.4.0/22", "subnet 10.0.4.0/22 overlaps the route to 10.0.7.0/24 on node far. "],
  ["172.20.1.0/24", "subnet 172.20.1.0/24 overlaps the route to 172.16.0.0/12 on node far. "],
])("an overlay network in %s is created with a warning", (subnet, warning) => {
  expect(warningFor(subnet)).toContain(warning)
})

test("there is no warning for a subnet that only a catch-all route covers, or for a network of another driver", () => {
  expect(warningFor("10.50.0.0/24")).toBe("")
  expect(warningFor("10.0.2.0/24", "macvlan")).toBe("")
})

test.each(["", "big", "-1", "1400.5", "100", "70000"])("an MTU of %j is refused", (value) => {
  const spec = { Name: "n", Driver: "overlay", Options: { [mtuOption]: value } }
  expect(networkSpecError(new World().store, spec)).toMatchObject({ status: 400, message: /^invalid com.docker/ })
})
