import { expect, test } from "vitest"
import { parseHostEvent } from "../../../../nodes/network/host/watch.ts"

// As iproute2 6.1 and nftables 1.0.6 print them.
test.each([
  "[LINK]Deleted 9: dv-ingress: <BROADCAST,MULTICAST> mtu 1450 qdisc noop state DOWN group default",
  "[ADDR]4: dd-front0000000    inet 10.0.1.9/24 scope global dd-front0000000",
  "[ROUTE]Deleted 10.0.0.0/24 dev dd-ingress table 56577 proto kernel scope link",
  "[ROUTE]default via 10.0.1.1 dev eth0",
  "[RULE]Deleted 30000:\tfrom all fwmark 0xdd01 lookup 56577 proto kernel",
  "[NETCONF]inet all forwarding off",
  "[NETCONF]inet dd-ingress rp_filter strict",
  "[NEIGH]10.0.0.5 dev dd-ingress FAILED",
  "[NEIGH]Deleted 192.0.2.2 dev dv-ingress lladdr 00:00:00:00:00:00 NOARP PERMANENT",
  "delete table ip drydock",
  "delete table ip drydock-standby",
  "delete rule inet drydock-isolation input handle 9",
  "delete rule ip filter DOCKER-USER handle 12",
  "delete rule ip nat POSTROUTING handle 7",
  "add chain ip filter FORWARD { type filter hook forward priority filter; policy drop; }",
  "# ERROR: We lost some netlink events!",
])("the host is checked again after the event %s", (line) => {
  expect(parseHostEvent(line)).toEqual({ type: "changed" })
})

test.each([
  "[LINK]12: veth1a2b3c@if2: <BROADCAST,MULTICAST,UP> mtu 1450 master dd-front0000000 state UP",
  "[ROUTE]default via fe80::1 dev eth0 proto ra metric 1024 expires 1799sec",
  "[NEIGH]10.0.1.1 dev eth0 lladdr 02:00:00:00:00:01 REACHABLE",
  "[NEIGH]fe80::a00:3 dev dd-ingress lladdr 02:42:0a:00:00:03 STALE",
  "[NEIGH]192.0.2.2 dev dv-ingress lladdr d6:00:00:64:00:03 REACHABLE",
  "add element inet f2b-table addr-set-sshd { 198.51.100.7 }",
  "add chain ip drydock-standby to-10-0-1-3",
  "[RULE]31998:\tfrom 10.0.1.4 to 10.0.1.0/24 iif dd-front0000000 lookup 56580 proto kernel",
  "# new generation 5 by process 20407 (nft)",
])("the host is not checked again after the event %s", (line) => {
  expect(parseHostEvent(line)).toBeUndefined()
})

test("what a VXLAN device learns is passed on, to be compared with the view", () => {
  expect(parseHostEvent("[NEIGH]192.0.2.2 dev dv-ingress lladdr 02:42:0a:00:00:03 REACHABLE")).toEqual({
    type: "learnt",
    device: "dv-ingress",
    mac: "02:42:0a:00:00:03",
    host: "192.0.2.2",
  })
})

test("a reload of firewalld is noticed", () => {
  expect(parseHostEvent("add table inet firewalld")).toEqual({ type: "firewalld" })
  expect(parseHostEvent("add element inet firewalld banned { 198.51.100.7 }")).toBeUndefined()
})
