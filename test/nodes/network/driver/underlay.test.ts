import fc from "fast-check"
import { expect, test } from "vitest"
import { contains, parseAddress, parseCidr } from "../../../../core/ip.ts"
import { findCollision, routingToManagers, underlayRouting } from "../../../../nodes/network/driver/underlay.ts"
import { type HostRoute, parseRoutes, reportedSubnets } from "../../../../nodes/network/host/routes.ts"
import { randomRuns } from "../../../support/runs.ts"
import { bridgeOf } from "../host/host-world.ts"
import { ModelKernel } from "../host/model-kernel.ts"

const defaultRoute: HostRoute = { subnet: "0.0.0.0/0", device: "eth0", gateway: "10.0.1.1", metric: 100 }
const lan: HostRoute = { subnet: "10.0.1.0/24", device: "eth0", metric: 100 }

const covers = (subnet: string, address: string): boolean =>
  contains(parseCidr(subnet) ?? expect.unreachable(), parseAddress(address) ?? expect.unreachable())

/** The device that the kernel chooses: that of the longest prefix, then of the lowest metric. */
const choose = (routes: ReadonlyArray<HostRoute>, address: string): string | undefined =>
  routes
    .filter(({ subnet }) => covers(subnet, address))
    .sort((a, b) => Number(b.subnet.split("/")[1]) - Number(a.subnet.split("/")[1]) || a.metric - b.metric)[0]?.device

test("beside any overlay, nodes take the route that they had without it, and containers the bridge", () => {
  const third = fc.integer({ min: 0, max: 3 })
  const address = fc.tuple(third, fc.integer({ min: 2, max: 6 })).map(([c, d]) => `10.0.${c}.${d}`)
  const subnet = fc.constantFrom("10.0.0.0/22", "10.0.2.0/23", "10.0.1.0/24", "10.0.2.0/24", "10.0.2.0/30")
  const more = fc.uniqueArray(fc.record({ subnet, metric: fc.nat(50) }), { selector: ({ metric }) => metric })
  fc.assert(
    fc.property(subnet, fc.array(address), fc.array(address), more, (overlay, nodeAddresses, given, others) => {
      const own = [defaultRoute, lan, ...others.map((route, i) => ({ ...route, device: `vpn${i}` }))]
      const members = given.filter((one) => covers(overlay, one) && !nodeAddresses.includes(one))
      const local = { subnet: overlay, bridge: "bridge", members: () => members }
      const { rules, routes } = underlayRouting([local], { nodeAddresses }, own)
      const table = [...routes]
        .filter((text) => text.endsWith("table 56578"))
        .map((text) => ({
          subnet: text.split(" ")[0] ?? "",
          device: / dev (\S+)/.exec(text)?.[1] ?? "",
          metric: 0,
        }))
      const main = [...own, { subnet: overlay, device: "bridge", metric: 0 }]
      const route = (to: string) => (rules.size > 0 ? choose(table, to) : undefined) ?? choose(main, to)
      for (const node of nodeAddresses) expect(route(node)).toBe(choose(own, node))
      for (const member of members) expect(route(member)).toBe("bridge")
      expect(route("10.0.1.1")).toBe(choose(own, "10.0.1.1"))
    }),
    { numRuns: randomRuns(100) },
  )
})

test("an overlay that collides with nothing needs no rule, except for a manager's answers to hosts that join", () => {
  const overlays = [{ subnet: "10.0.9.0/24", bridge: "bridge", members: () => ["10.0.9.5"] }]
  const routes = [defaultRoute, lan, { subnet: "10.0.0.0/8", device: "vpn", metric: 0 }]
  expect(findCollision("10.0.9.0/24", routes, ["10.0.1.11"])).toBeUndefined()
  expect(underlayRouting(overlays, { nodeAddresses: [] }, routes)).toEqual({ rules: new Set(), routes: new Set() })
  expect(underlayRouting(overlays, { nodeAddresses: [], joinPort: 2377 }, routes)).toEqual({
    rules: new Set(["pref 32000 iif lo ipproto 6 sport 2377 lookup 56578"]),
    routes: new Set(["10.0.9.0/24 dev vpn table 56578"]),
  })
})

test("a daemon that knows no network yet reaches a manager that a bridge hides, and removes nothing", () => {
  const kernel = new ModelKernel()
  kernel.addBridge(bridgeOf("front"), "10.0.2.4/24")
  kernel.rules.add("pref 40000 lookup 56577")
  const have = { ...kernel.state, hostRoutes: [defaultRoute, lan] }
  expect(routingToManagers({ nodeAddresses: ["10.0.2.12", "10.0.3.13"] }, have)).toEqual({
    rules: new Set(["pref 40000 lookup 56577", "pref 32000 to 10.0.2.12/32 lookup 56578"]),
    routes: new Set(["10.0.2.0/24 via 10.0.1.1 dev eth0 onlink table 56578"]),
  })
})

test("the host's routes are those of the kernel's file, without the cluster's own", () => {
  const file = `Iface	Destination	Gateway 	Flags	RefCnt	Use	Metric	Mask		MTU	Window	IRTT
eth0	00000000	0101000A	0003	0	0	100	00000000	0	0	0
eth0	0001000A	00000000	0001	0	0	100	00FFFFFF	0	0	0
dd-front0000000	0002000A	00000000	0001	0	0	0	00FFFFFF	0	0	0
*	0003000A	00000000	0001	0	0	0	00FFFFFF	0	0	0`
  expect(parseRoutes(file)).toEqual([defaultRoute, lan])
  expect(reportedSubnets(parseRoutes(file))).toEqual(["10.0.1.0/24"])
})

test("of very many routes, few are reported that cover them all", () => {
  const addresses = Array.from({ length: 1_000 }, (_, i) => `10.${i >> 8}.${i & 255}.7`)
  const reported = reportedSubnets(addresses.map((one) => ({ subnet: `${one}/32`, device: "eth0", metric: 0 })))
  expect(reported.length).toBeLessThanOrEqual(64)
  expect(reported.every((subnet) => subnet.endsWith("/20"))).toBe(true)
  for (const address of addresses.slice(-3)) expect(reported.some((subnet) => covers(subnet, address))).toBe(true)
})
