import { expect, test } from "vitest"
import { outdatedMacs } from "../../../../nodes/network/driver/learnt-macs.ts"
import type { Endpoint, NetworkRecord, Peer } from "../../../../nodes/network/record.ts"
import { NetworkView } from "../../../../nodes/network/view.ts"

const networkId = "front"
const peer = (number: number): Peer => ({
  kind: "peer",
  networkId,
  nodeId: `node${number}`,
  address: `10.0.1.${number}/24`,
  dataPathAddr: `192.168.0.${number}`,
})
const task = (address: string, nodeId: string): Endpoint => ({
  kind: "endpoint",
  networkId,
  taskId: address,
  serviceId: "web",
  names: [],
  isActive: true,
  nodeId,
  address,
})
const network: NetworkRecord = {
  kind: "network",
  networkId,
  network: { ID: networkId, Version: { Index: 1 }, CreatedAt: "", UpdatedAt: "", Spec: { Name: "front" } },
}

test("a host forgets where tasks are that have ended or moved, and nothing else", () => {
  const view = new NetworkView()
  const put = [network, peer(1), peer(2), peer(3), task("10.0.1.20", "node2"), task("10.0.1.10", "node1")]
  view.apply({ leave: [], drop: [], put })
  const hosts = new Map([
    ["node2", "192.168.0.2"],
    ["node3", "192.168.0.3"],
  ])
  const outdated = (mac: string, host: number) =>
    outdatedMacs(view, peer(1), hosts, new Map([[mac, `192.168.0.${host}`]])).length > 0
  const ofTask = "02:42:0a:00:01:14"
  expect(outdated(ofTask, 2)).toBe(false)
  expect(outdated(ofTask, 3), "it is on node2").toBe(true)
  expect(outdated("02:42:0a:00:01:03", 3), "a node's own").toBe(false)
  expect(outdated("02:42:0a:00:01:03", 2), "a node's own, at another").toBe(true)
  expect(outdated("02:42:0a:00:01:0a", 2), "it is here").toBe(true)
  expect(outdated("02:42:0a:00:01:63", 2), "nobody has it").toBe(true)
  expect(outdated("d6:00:05:aa:01:02", 3), "no endpoint's").toBe(false)
})
