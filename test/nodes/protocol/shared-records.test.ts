import fc from "fast-check"
import { describe, expect, it } from "vitest"
import { digestOf } from "../../../nodes/network/digest.ts"
import { joined, keyOf, type NetworkRecord, type RecordChanges } from "../../../nodes/network/record.ts"
import { NetworkView } from "../../../nodes/network/view.ts"
import type { AssignmentMessage } from "../../../nodes/protocol/dispatcher.ts"
import type { Envelope } from "../../../nodes/protocol/envelope.ts"
import { combineNetworks, divide, joinShared, partsOf } from "../../../nodes/protocol/shared-records.ts"
import { decodeEnvelope, encodeEnvelope } from "../../../nodes/transport/codec/envelope.ts"
import { admitted } from "../admitted.ts"
import { addTask, Bench } from "../manager/dispatcher/bench.ts"

const service = (networkId: string, i: number, name: string): NetworkRecord => ({
  kind: "service",
  networkId,
  serviceId: `s${i}`,
  names: [name],
})

const putting = (networkId: string, count: number, name = "web"): RecordChanges => ({
  leave: [],
  drop: [],
  put: Array.from({ length: count }, (_, i) => service(networkId, i, name)),
})

describe("records that many nodes get", () => {
  it("arrive as the same JSON, however they are divided", () => {
    const sizes = fc.array(fc.constantFrom(0, 1, 39, 40, 300), { minLength: 1, maxLength: 5 })
    const property = fc.property(sizes, fc.string({ unit: "grapheme" }), fc.nat(2_000), (counts, name, removed) => {
      const networks = combineNetworks(counts.map((count, i) => putting(`net${i}`, count, name)))
      const remove = Array.from({ length: removed }, (_, i) => `task${i}`)
      const message: AssignmentMessage = {
        type: "assignments",
        session: "]}}",
        sequence: 1,
        complete: true,
        assign: [],
        remove,
      }
      const envelope: Envelope = {
        kind: "dispatch",
        message: { ...message, ...(networks && { networks }), unchanged: [name] },
      }
      expect(decodeEnvelope(encodeEnvelope(envelope), 2 ** 24)).toEqual(envelope)
    })
    fc.assert(property, { numRuns: 40 })
  })

  it("are joined once for all nodes that have missed the same changes", () => {
    const first = putting("net", 3)
    const second = { ...putting("net", 1, "db"), drop: first.put.slice(2).map(keyOf) }
    expect(joinShared([first, second])).toEqual(joined([first, second]))
    expect(joinShared([first, second])).toBe(joinShared([first, second]))
    expect(joinShared([second, first])).toEqual(joined([second, first]))
  })

  it("are encoded in small parts, which later changes leave as they are unless they remove something", () => {
    const change = fc.record({
      count: fc.constantFrom(0, 5, 1_200),
      name: fc.string(),
      drops: fc.constantFrom(0, 0, 2),
    })
    const property = fc.property(fc.array(change, { minLength: 1, maxLength: 4 }), (wanted) => {
      const changes = wanted.map(({ count, name, drops }) => ({
        ...putting("net", count, name),
        drop: putting("net", drops).put.map(keyOf),
      }))
      const divided = changes.flatMap(({ put }) => divide(put))
      const all = joinShared(changes) ?? expect.fail("no changes")
      const atOnce = new NetworkView()
      const oneByOne = new NetworkView()
      atOnce.apply(all)
      for (const one of changes) oneByOne.apply(one)
      expect(digestOf(atOnce.byNetwork().get("net") ?? [])).toBe(digestOf(oneByOne.byNetwork().get("net") ?? []))
      expect(divided.every((part) => part.length <= 500)).toBe(true)
      if (wanted.every(({ drops }) => drops === 0))
        expect(divided.every((part) => partsOf(all.put).includes(part))).toBe(true)
    })
    fc.assert(property, { numRuns: 30 })
  })

  it("are encoded once when all nodes join a network, whichever other networks they are on", () => {
    const bench = new Bench()
    const nodes = Array.from({ length: 50 }, (_, i) => `node${i}`)
    bench.cycle((tx) => {
      for (const id of nodes) tx.create("nodes", admitted(id, "worker"))
    })
    for (const id of nodes) bench.join({ id, role: "worker" })
    const messages = bench.cycle((tx) => {
      for (const [i, ID] of ["all", ...nodes].entries())
        tx.create("networks", { ID, Spec: { Name: ID, Driver: "overlay" }, Allocation: { IPAM: {}, VNI: 4097 + i } })
      for (const [i, id] of nodes.entries()) {
        const on = (NetworkID: string) => ({ NetworkID, Addresses: [`10.0.1.${i + 2}/24`] })
        const node = tx.get("nodes", id)
        if (node) tx.update("nodes", { ...node, Attachments: [on(id), on("all")] })
        addTask(tx, `task${i}`, "assigned", { NodeID: id, Slot: i, NetworksAttachments: [on("all")] })
      }
    })
    const records = messages.flatMap(({ message }) => (message.type === "assignments" && message.networks?.put) || [])
    const shared = records.filter(({ networkId }) => networkId === "all")
    expect(shared).toHaveLength(50 * 101)
    let encoded = 0
    for (const record of new Set(shared)) {
      const plain = { ...record }
      Object.assign(record, { toJSON: () => ++encoded && plain })
    }
    for (const { message } of messages) encodeEnvelope({ kind: "dispatch", message })
    expect(encoded).toBe(101)
  })
})
