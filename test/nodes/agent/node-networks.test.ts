import fc from "fast-check"
import { expect, it } from "vitest"
import { NodeNetworks } from "../../../nodes/agent/node-networks.ts"
import { keyOf, type NetworkRecord, noChanges } from "../../../nodes/network/record.ts"
import { RecordLog } from "../../../nodes/network/record-log.ts"
import { NetworkView } from "../../../nodes/network/view.ts"
import { joinShared } from "../../../nodes/protocol/shared-records.ts"

const networkId = fc.constantFrom("front", "back")

const endpoint = (networkId: string, n: number, isActive: boolean): NetworkRecord => ({
  kind: "endpoint",
  networkId,
  taskId: `t${n}`,
  serviceId: n % 2 ? "web" : "",
  nodeId: "node",
  address: `10.0.0.${n}`,
  names: ["alias"],
  isActive,
})

const records = fc.oneof(
  fc.tuple(networkId, fc.nat(5), fc.boolean()).map((parts) => endpoint(...parts)),
  networkId.map((networkId): NetworkRecord => ({ kind: "service", networkId, serviceId: "web", names: ["web"] })),
)

const changes = fc.record({
  leave: fc.array(networkId, { maxLength: 1 }),
  drop: fc.array(records.map(keyOf), { maxLength: 3 }),
  put: fc.array(records),
})

const messages = fc.tuple(fc.array(changes, { maxLength: 3 }), fc.nat(5)).map(([parts, kind]) => {
  const networks = joinShared(parts) ?? noChanges
  if (kind > 1) return { networks, complete: false }
  const unchanged = kind === 0 ? ["front"] : []
  return {
    complete: true,
    unchanged,
    networks: { ...noChanges, put: networks.put.filter((one) => !unchanged.includes(one.networkId)) },
  }
})

it("a node gives the same answers, whenever it has built its view", () => {
  const answersOf = (node: NodeNetworks) => ({
    digests: node.digests(),
    attached: node.attachedOn("node").toSorted(),
    records: new Map(node.view.records),
    names: ["alias", "tasks.web"].map((name) => node.view.resolve(["front", "back"], name)),
  })
  fc.assert(
    fc.property(fc.array(messages), (all) => {
      const [early, late] = [new NodeNetworks(new NetworkView()), new NodeNetworks()]
      for (const message of all) for (const node of [early, late]) node.take(message as never)
      expect(answersOf(late)).toEqual(answersOf(early))
    }),
    { seed: 1, numRuns: 300 },
  )
})

it("nodes that get the same changes share their records, also after many thousands", () => {
  const all = Array.from({ length: 5_000 }, (_, n) => ({ ...noChanges, put: [endpoint("front", 1, n % 2 === 1)] }))
  const follow = () => all.reduce((log, changes) => log.after(changes), RecordLog.empty)
  expect(follow().records).toBe(follow().records)
  expect(follow().records).toEqual([endpoint("front", 1, true)])
})
