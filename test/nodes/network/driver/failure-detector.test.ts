import { expect, test } from "vitest"
import { FailureDetector } from "../../../../nodes/network/driver/failure-detector.ts"
import { probedPeers } from "../../../../nodes/network/driver/probed-peers.ts"
import { NetworkView } from "../../../../nodes/network/view.ts"
import { bridgeOf, recordsOf } from "../host/host-world.ts"
import { ModelKernel } from "../host/model-kernel.ts"

const db = ["10.0.1.2", "10.0.2.2", "10.0.3.2"]
const web = ["10.0.1.3"]
const peers = new Map([
  ["db", db],
  ["web", web],
])

/** One round, in which these addresses answer. */
const probe = (detector: FailureDetector, ...there: ReadonlyArray<string>): ReadonlyArray<string> => {
  for (const one of detector.next(peers)) detector.heard(one, there.includes(one.address))
  return detector.unreachable(peers)
}

/** A detector that has heard every address. */
function settled(): FailureDetector {
  const detector = new FailureDetector()
  for (const _ of db) probe(detector, ...db, ...web)
  return detector
}

test("a node that misses two probes is lost until it answers again", () => {
  const detector = settled()
  expect(probe(detector)).toEqual([])
  expect(probe(detector)).toEqual(["db", "web"])
  expect(probe(detector, ...web, "10.0.3.2")).toEqual([])
})

test.each(db)("a node that answers only at %s is never taken for lost", (address) => {
  const detector = settled()
  for (let i = 0; i < 10; i++) expect(probe(detector, address, ...web)).toEqual([])
})

test("a node that answers gets one probe in each round, however many networks it shares", () => {
  expect(settled().next(peers)).toHaveLength(2)
})

test("a node that has never answered is not reported as lost", () => {
  const detector = new FailureDetector()
  for (let i = 0; i < 5; i++) expect(probe(detector, ...db)).toEqual([])
})

test("of many nodes, a hundred are probed at a time, each in its turn", () => {
  const detector = new FailureDetector()
  const many = new Map(Array.from({ length: 250 }, (_, i) => [`node${i}`, [`10.0.0.${i}`]]))
  const probed = [1, 2, 3].flatMap(() => detector.next(many))
  expect(probed).toHaveLength(300)
  expect(new Set(probed.map(({ nodeId }) => nodeId)).size).toBe(250)
})

test("a node is probed only where it has a running task, and where this host has a bridge", () => {
  const nodes = ["own", "second", "third"].map((nodeId, i) => ({ nodeId, host: i + 2 }))
  const members = { nodes, tasks: [{ nodeId: "second", host: 9 }] }
  const view = new NetworkView()
  const put = recordsOf({ front: members, vault: undefined, ingress: members, ports: [], dataPathAddr: "192.0.2.1" })
  view.apply({ leave: [], drop: [], put })
  const kernel = new ModelKernel()
  expect(probedPeers(view, "own", kernel.state.devices).addresses.size).toBe(0)
  kernel.addBridge(bridgeOf("front"))
  expect([...probedPeers(view, "own", kernel.state.devices).addresses]).toEqual([["second", ["10.0.1.3"]]])
})
