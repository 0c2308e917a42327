import { expect, it } from "vitest"
import { isolationRules } from "../../../../nodes/network/driver/isolation.ts"
import { vxlanGuardOf } from "../../../../nodes/network/driver/wanted-host.ts"
import type { NetworkRecord, Peer } from "../../../../nodes/network/record.ts"
import { NetworkView } from "../../../../nodes/network/view.ts"

const network: NetworkRecord = {
  kind: "network",
  networkId: "net",
  network: { ID: "net", Version: { Index: 1 }, CreatedAt: "", UpdatedAt: "", Spec: { Name: "net", Driver: "overlay" } },
}

const peer = (nodeId: string, dataPathAddr: string, isTunnelled = false): Peer => ({
  kind: "peer",
  networkId: "net",
  nodeId,
  address: "10.0.1.2/24",
  dataPathAddr,
  isTunnelled,
})

it.each<[string, ReadonlyArray<Peer>, string | undefined]>([
  ["only private addresses in a private cluster", [peer("own", "10.1.0.1"), peer("b", "100.64.0.2")], "private"],
  [
    "only private addresses if the public nodes use the tunnel",
    [peer("own", "10.1.0.1"), peer("b", "192.0.2.2", true)],
    "private",
  ],
  ["only the tunnel on a node that uses it", [peer("own", "192.0.2.1", true), peer("b", "10.1.0.2")], "tunnel"],
  ["all if a public node sends VXLAN to it", [peer("own", "10.1.0.1"), peer("b", "192.0.2.2")], undefined],
  ["all on a public node that has chosen VXLAN", [peer("own", "192.0.2.1"), peer("b", "10.1.0.2")], undefined],
])("the VXLAN port admits %s", (_, peers, admits) => {
  const view = new NetworkView()
  view.apply({ leave: [], drop: [], put: [network, ...peers] }, true)
  expect(vxlanGuardOf(view, "own")?.admits).toBe(admits)
})

it("a private node drops the swarm's VXLAN from a public address, and to one, as the source can be forged", () => {
  const rules = isolationRules([], undefined, { port: 4789, vnis: [4097, 4096], admits: "private" })
  expect(rules).toMatch(
    /udp dport 4789 @th,96,24 \{ 4096, 4097 \} iifname != lo ip saddr != .* drop\n.* ip daddr != .* drop/,
  )
})
