import { expect, test } from "vitest"
import { PendingChanges } from "../../../../nodes/network/driver/pending-changes.ts"
import {
  isStaleForVirtualIp,
  PublishedUdpPorts,
  parseUdpFlows,
  type UdpFlow,
} from "../../../../nodes/network/driver/udp-flows.ts"
import { ingressRoutes } from "../../../../nodes/network/ingress/routes.ts"
import { type Endpoint, keyOf, type NetworkRecord, noChanges } from "../../../../nodes/network/record.ts"
import { NetworkView } from "../../../../nodes/network/view.ts"

const virtualIp = "10.0.0.100"

const task = (number: number, change: Partial<Endpoint> = {}): Endpoint => ({
  kind: "endpoint",
  networkId: "net",
  taskId: `task${number}`,
  serviceId: "sink",
  nodeId: `node${number}`,
  address: `10.0.0.${number}`,
  names: [],
  isActive: true,
  ...change,
})

/** One network stands for both: it has the virtual IP, and the published port 8125. */
function viewWith(...tasks: ReadonlyArray<Endpoint>): NetworkView {
  const Allocation = { VNI: 4096, IPAM: { Config: [{ Subnet: "10.0.0.0/24" }] } }
  const meta = { ID: "net", Version: { Index: 1 }, CreatedAt: "", UpdatedAt: "" }
  const ports = [{ protocol: "udp" as const, publishedPort: 8125, targetPort: 80 }]
  const put: ReadonlyArray<NetworkRecord> = [
    { kind: "network", networkId: "net", network: { ...meta, Spec: { Name: "net", Ingress: true }, Allocation } },
    { kind: "service", networkId: "net", serviceId: "sink", names: ["sink"], virtualIp, ports },
    ...[1, 2].map((n) => ({
      kind: "peer" as const,
      networkId: "net",
      nodeId: `node${n}`,
      address: "",
      dataPathAddr: "",
    })),
    ...tasks,
  ]
  const view = new NetworkView()
  view.apply({ ...noChanges, put })
  return view
}

const flow = (destination: string, receiver: string, port = 8125): UdpFlow => ({
  source: "192.0.2.9",
  sourcePort: 40_000,
  destination,
  port,
  receiver,
})

test("UDP flows are read from the kernel's file and from conntrack alike", () => {
  const entries = `ipv4     2 udp      17 29 src=192.0.2.9 dst=10.0.0.100 sport=40000 dport=8125 [UNREPLIED] src=10.0.0.1 dst=192.0.2.9 sport=80 dport=40000 mark=0 zone=0 use=2
tcp      6 59 CLOSE_WAIT src=10.7.0.1 dst=10.9.0.100 sport=10350 dport=80 src=10.8.0.1 dst=10.7.0.1 sport=80 dport=10350 [ASSURED] mark=2 use=1
udp      17 119 src=192.0.2.9 dst=10.0.0.100 sport=40000 dport=8125 packets=3 bytes=87 src=10.0.0.2 dst=192.0.2.9 sport=80 dport=40000 packets=3 bytes=99 [ASSURED] mark=0 use=1`
  expect(parseUdpFlows(entries)).toEqual([flow(virtualIp, "10.0.0.1"), flow(virtualIp, "10.0.0.2")])
})

test.each([
  ["a running task", flow(virtualIp, "10.0.0.1"), false],
  ["a task that is about to stop", flow(virtualIp, "10.0.0.2"), false],
  ["a task that has ended", flow(virtualIp, "10.0.0.9"), true],
  ["an address that another service has got", flow(virtualIp, "10.0.0.3"), true],
  ["a task on a lost node", flow(virtualIp, "10.0.0.4"), true],
  ["a task that is cut off", flow(virtualIp, "10.0.0.5"), true],
  ["the virtual IP itself, from before its rules", flow(virtualIp, virtualIp), true],
  ["anything that is no virtual IP", flow("10.0.0.9", "10.0.0.9"), false],
])("a container's flow to %s is stale or not", (_, one, isStale) => {
  const view = viewWith(
    task(1),
    task(2, { isActive: false }),
    task(3, { serviceId: "other" }),
    task(4),
    task(5, { isActive: false, isCutOff: true }),
  )
  view.setUnreachable(["node4"])
  expect(isStaleForVirtualIp(view, ["net"], one)).toBe(isStale)
})

test("flows are checked when a task exits or its node is lost, but not when it only becomes inactive", () => {
  const view = viewWith(task(1), task(2))
  const isLookedAt = (changes: ReturnType<NetworkView["apply"]>): boolean => {
    const pending = new PendingChanges()
    pending.note(view, changes)
    return pending.staleFlows.get("net")?.has(virtualIp) ?? false
  }
  expect(isLookedAt(view.apply({ ...noChanges, put: [task(1, { isActive: false })] }))).toBe(false)
  expect(isLookedAt(view.apply({ ...noChanges, drop: [keyOf(task(1))] }))).toBe(true)
  expect(isLookedAt(view.setUnreachable(["node2"]))).toBe(true)
})

test("flows to a published port stay with a task until it has ended, and those of others are left alone", () => {
  const host = "192.0.2.1"
  const view = viewWith()
  const ports = new PublishedUdpPorts(view)
  const change = (changes: Partial<typeof noChanges>) => {
    view.apply({ ...noChanges, ...changes })
    return ports.set(ingressRoutes(view))
  }
  expect(change({})).toEqual([])
  expect(ports.isStale(flow(host, host))).toBe(false)
  expect(change({ put: [task(1), task(2)] })).toEqual([8125])
  expect(ports.isStale(flow(host, host))).toBe(true)
  expect(change({ put: [task(1, { isActive: false })] })).toEqual([])
  expect(ports.isStale(flow(host, "10.0.0.1"))).toBe(false)
  expect(change({ drop: [keyOf(task(1))] })).toEqual([8125])
  const stale = ["10.0.0.1", "10.0.0.2", "172.17.0.2"].map((receiver) => ports.isStale(flow(host, receiver)))
  expect(stale).toEqual([true, false, false])
  expect(change({ drop: ["service net sink"] })).toEqual([8125])
  expect(ports.isStale(flow(host, "10.0.0.2"))).toBe(true)
})
