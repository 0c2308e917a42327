import { describe, expect, it } from "vitest"
import { diagnose, type ExaminedNode, type NetworkReport } from "../../../../nodes/network/doctor/diagnose.ts"

const names = ["a", "b", "c"]

/** Three nodes on a network; `received` says how large a packet got from one to the other. */
function cluster(
  received: (from: string, to: string) => number = () => 1_450,
  change: Readonly<Record<string, Partial<NetworkReport> | undefined>> = {},
): ReadonlyArray<ExaminedNode> {
  return names.map((name) => {
    const others = names.filter((other) => other !== name)
    const peers = others.map((from) => ({
      nodeId: from,
      dataPathAddr: "192.0.2.1",
      isTunnelled: false,
      received_bytes: received(from, name),
    }))
    const report = { device: { local: "192.0.2.1", port: 4789, mtu: 1_450 }, peers, conflicts: [], ...change[name] }
    return { nodeId: name, name, ...(!(name in change && change[name] === undefined) && { report }) }
  })
}

const open = "open UDP port 4789 between them, or start one of their daemons with --data-path tunnel"

describe("what is wrong with a network is said in one sentence", () => {
  it.each<readonly [string, ReadonlyArray<ExaminedNode>, ReadonlyArray<string>]>([
    ["nothing", cluster(), []],
    [
      "a firewall that forwards nothing to tasks",
      cluster(undefined, { a: { losesAllPacketsTo: ["b"] }, c: { losesAllPacketsTo: ["b"] } }),
      [
        expect.stringContaining(
          "the published ports of a, c do not reach the tasks on b: let the firewall there forward",
        ),
      ],
    ],
    [
      "a closed VXLAN port, which explains that too",
      cluster((from, to) => (from === "a" && to === "b" ? 0 : 1_450), { a: { losesAllPacketsTo: ["b"] } }),
      [`no packet from a arrives at b: ${open}`],
    ],
    [
      "a node that hears nobody",
      cluster((_, to) => (to === "b" ? 0 : 1_450)),
      [`no packet from other nodes arrives at b: ${open}`],
    ],
    [
      "a node that nobody hears",
      cluster((from) => (from === "b" ? 0 : 1_450)),
      [`no packet from b arrives at other nodes: ${open}`],
    ],
    [
      "two nodes of which one does not hear the other",
      cluster((from, to) => (from === "a" && to === "b" ? 0 : 1_450)),
      [`no packet from a arrives at b: ${open}`],
    ],
    [
      "a small MTU between two",
      cluster((from, to) => (from === "a" && to === "b" ? 1_350 : 1_450)),
      [
        "packets of more than 1350 bytes are lost from a to b: create the network with --opt com.docker.network.driver.mtu=1400",
      ],
    ],
    [
      "an address that two machines have",
      cluster(undefined, { a: { addresses: ["10.0.1.2", "10.0.1.5"] }, c: { addresses: ["10.0.1.5", "10.0.1.4"] } }),
      ["10.0.1.5 is in use 2 times, on a and c, so some requests reach the wrong container: restart the daemons there"],
    ],
    [
      "a node that does not answer",
      cluster(undefined, { c: undefined }),
      ["c does not answer: its daemon is not running, or the leader cannot reach it"],
    ],
    [
      "a node without a name server",
      cluster(undefined, { a: { hasNames: true }, c: { hasNames: false } }),
      ["service discovery fails on c: its DNS server does not respond; see its daemon's log"],
    ],
    [
      "a host that lacks something",
      cluster(undefined, { c: { missing: "nft", peers: [] } }).map((node) =>
        node.name === "c" ? { ...node, report: { missing: "nft", peers: [], conflicts: [] } } : node,
      ),
      ["overlay networks do not reach c: it lacks nft"],
    ],
    [
      "a subnet that is somewhere else too",
      cluster(undefined, { a: { conflicts: ["eth1"] } }),
      ["the network's subnet is also that of eth1 on a: create the network with another --subnet"],
    ],
    [
      "a node that was not told of another",
      cluster(undefined, { a: { peers: cluster()[0]?.report?.peers.slice(1) ?? [] } }),
      ["a does not know that b is on the network: it has not been notified yet"],
    ],
  ])("%s", (_, nodes, findings) => expect(diagnose(nodes)).toEqual(findings))
})
