import { expect, it } from "vitest"
import { networkRecords } from "../../../../nodes/manager/dispatcher/network-records.ts"
import { dataPathOf } from "../../../../nodes/network/driver/data-path.ts"
import { dataPathAddrLabel, dataPathLabel } from "../../../../nodes/network/record.ts"
import type { FrameTunnel } from "../../../../nodes/network/tunnel/frame-tunnel.ts"
import { NetworkView } from "../../../../nodes/network/view.ts"
import { node, World } from "../../manager/controlapi/world.ts"

/** Where node "a" sends the frames of a network that it shares with "b" and "c", whose engines have these labels. */
async function pathOf(
  isEncrypted: boolean,
  labels: Readonly<Record<string, Readonly<Record<string, string>>>> = {},
  DataPathPort = 4789,
  common: Readonly<Record<string, string>> = { [dataPathLabel]: "vxlan" },
): Promise<{ readonly local: string; readonly port: number; readonly peers: ReadonlyArray<string> }> {
  const world = new World()
  world.change((tx) => {
    const cluster = tx.get("clusters", "cluster")
    if (cluster) tx.update("clusters", { ...cluster, DataPathPort })
    tx.create("networks", {
      ID: "net",
      Spec: { Name: "net", Driver: "overlay", Labels: {}, Options: isEncrypted ? { encrypted: "" } : {} },
      Allocation: { VNI: 4097, IPAM: { Driver: "default", Config: [{ Subnet: "10.0.1.0/24" }] } },
    })
  })
  for (const [index, id] of ["a", "b", "c"].entries()) {
    const { Description } = node(id, "worker")
    if (Description === undefined) continue
    world.addNode(id, "worker", {
      Status: { State: "ready", Addr: `192.0.2.${index + 1}` },
      Attachments: [{ NetworkID: "net", Addresses: [`10.0.1.${index + 2}/24`] }],
      Description: { ...Description, Engine: { ...Description.Engine, Labels: { ...common, ...labels[id] } } },
    })
  }
  const view = new NetworkView()
  view.apply({ leave: [], drop: [], put: networkRecords(world.store, "net") }, true)
  const network = view.network("net")
  const own = view.peer("net", "a")
  if (network === undefined || own === undefined) return expect.unreachable()
  const tunnel: FrameTunnel = {
    join: ({ nodes }) => nodes.map(({ nodeId }) => `tunnel to ${nodeId}`),
    leave: () => undefined,
    parts: () => ({ devices: new Map() }),
    take: () => undefined,
  }
  const { hosts, ...path } = dataPathOf(tunnel, network, own, view.peers("net"))
  return { ...path, peers: [...hosts.values()] }
}

it("frames go by VXLAN from host to host", async () => {
  expect(await pathOf(false)).toEqual({ local: "192.0.2.1", port: 4789, peers: ["192.0.2.2", "192.0.2.3"] })
})

it("frames go to a node's data path address, and to the swarm's data path port", async () => {
  const labels = { a: { [dataPathAddrLabel]: "198.51.100.1" }, b: { [dataPathAddrLabel]: "198.51.100.2" } }
  expect(await pathOf(false, labels, 7789)).toEqual({
    local: "198.51.100.1",
    port: 7789,
    peers: ["198.51.100.2", "192.0.2.3"],
  })
})

it.each([
  "192.0.2.9\nfdb append 00:00:00:00:00:00 dev dv-other dst 192.0.2.9",
  ...["192.0.2.9 vni 7", "evil.example", "", "0.0.0.0", "127.0.0.1", "224.0.0.1", "240.221.0.1", "255.255.255.255"],
])("no frames go to a node that reports the invalid data path address %j", async (address) => {
  expect((await pathOf(false, { b: { [dataPathAddrLabel]: address } })).peers).toEqual(["192.0.2.3"])
})

it("frames to and from a node with the data path tunnel go through the tunnel", async () => {
  const tunnelled = { [dataPathLabel]: "tunnel" }
  const toB = await pathOf(false, { b: tunnelled })
  expect(toB).toEqual({ local: "192.0.2.1", port: 4789, peers: ["192.0.2.3", "tunnel to b"] })
  expect((await pathOf(false, { a: tunnelled })).peers).toEqual(["tunnel to b", "tunnel to c"])
})

const at = (address: string): Readonly<Record<string, string>> => ({ [dataPathAddrLabel]: address })
const vxlan = { [dataPathLabel]: "vxlan" }

it.each<[string, Parameters<typeof pathOf>[1], ReadonlyArray<string>]>([
  ["public addresses use the tunnel", {}, ["tunnel to b", "tunnel to c"]],
  [
    "private data path addresses use VXLAN",
    { a: at("10.1.0.1"), b: at("172.16.0.2"), c: at("100.64.0.3") },
    ["172.16.0.2", "100.64.0.3"],
  ],
  [
    "a private node uses the tunnel only to a public one",
    { a: at("10.1.0.1"), b: at("10.1.0.2") },
    ["10.1.0.2", "tunnel to c"],
  ],
  ["two nodes that have chosen VXLAN keep it", { a: vxlan, b: vxlan }, ["192.0.2.2", "tunnel to c"]],
])("by default, %s", async (_, labels, peers) => {
  expect((await pathOf(false, labels, 4789, {})).peers).toEqual(peers)
})

it("frames of an encrypted network go only through the tunnel, and have a port of their own", async () => {
  const path = await pathOf(true)
  expect(path).toEqual({ local: "240.221.0.1", port: 4790, peers: ["tunnel to b", "tunnel to c"] })
})
