import { expect, test } from "vitest"
import { publishedPortTables } from "../../../../nodes/network/driver/published-ports.ts"
import type { IngressRoute } from "../../../../nodes/network/ingress/routes.ts"

const target = (slot: number, address?: string) => ({
  nodeId: `n${slot}`,
  taskId: `t${slot}`,
  port: 80,
  ...(address !== undefined && { address }),
})

/** The rules of a host that publishes on this address, and reaches n2 over VXLAN. */
const rulesFor = (targets: IngressRoute["targets"], host = "::"): ReadonlyArray<string> =>
  publishedPortTables({
    bridge: "bridge",
    subnet: "10.0.0.0/24",
    host,
    sourcePorts: "1024-2047",
    sizes: { vxlanNodes: new Set(["n2"]), vxlanMtu: 1_230, mtu: 1_450 },
    routes: [{ protocol: "tcp", publishedPort: 5000, targets }],
  })
    .get("drydock")
    ?.split("\n") ?? []

const redirects = (...args: Parameters<typeof rulesFor>) => rulesFor(...args).filter((rule) => rule.includes("dnat to"))

test("only connections that cross VXLAN get small segments, and no segment size is raised", () => {
  const limits = rulesFor([target(1, "10.0.0.5"), target(2, "10.0.0.6")]).flatMap(
    (rule) => /saddr (.*) tcp flags .* size > (\d+) .* set \2$/.exec(rule)?.slice(1).join(": ") ?? [],
  )
  expect(new Set(limits)).toEqual(new Set(["10.0.0.0/24: 1410", "{ 10.0.0.6 }: 1190"]))
})

test("the kernel spreads a port's connections over its endpoints, for clients elsewhere and on the host", () => {
  const rules = redirects([target(1, "10.0.0.5"), target(2, "10.0.0.6")])
  expect(rules).toHaveLength(2)
  for (const rule of rules)
    expect(rule).toContain("tcp dport 5000 dnat to numgen inc mod 2 map { 0 : 10.0.0.5, 1 : 10.0.0.6 } : 80")
})

test.each([
  ["has no endpoint", [], "::"],
  ["has an endpoint that only its own node reaches", [target(1, "10.0.0.5"), target(2)], "::"],
  ["is published on an IPv6 address", [target(1, "10.0.0.5")], "2001:db8::1"],
])("a port gets no kernel redirect, and is left to the daemon, if it %s", (_, targets, host) => {
  expect(redirects(targets, host)).toEqual([])
})

test("a port that is published on one address is answered on that one", () => {
  for (const rule of redirects([target(1, "10.0.0.5")], "192.0.2.7")) expect(rule).toContain("ip daddr 192.0.2.7 ")
})

test("endpoints with different target ports get equal shares, each on its own port", () => {
  const targets = [target(1, "10.0.0.5"), { ...target(2, "10.0.0.6"), port: 8080 }, target(3, "10.0.0.7")]
  const [first, second] = redirects(targets)
  expect(first).toContain("numgen inc mod 3 < 2 dnat to numgen inc mod 2 map { 0 : 10.0.0.5, 1 : 10.0.0.7 } : 80")
  expect(second).toContain("dport 5000 dnat to numgen inc mod 1 map { 0 : 10.0.0.6 } : 8080")
})
