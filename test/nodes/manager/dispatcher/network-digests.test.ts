import { createHash } from "node:crypto"
import fc from "fast-check"
import { expect, test } from "vitest"
import { digestOf } from "../../../../nodes/network/digest.ts"
import { Bench, of, register, worker } from "./bench.ts"

const network = { ID: "net", Spec: { Name: "net", Driver: "overlay" }, Allocation: { IPAM: {}, VNI: 4097 } }

test("a node that registers with a network's digest gets that network's records only if they differ", () => {
  const bench = new Bench()
  bench.cycle((tx) => {
    tx.create("networks", network)
    const node = tx.get("nodes", worker.id)
    if (node) tx.update("nodes", { ...node, Attachments: [{ NetworkID: "net", Addresses: ["10.0.1.2/24"] }] })
  })
  let attempt = 0
  const begin = (networks: Readonly<Record<string, string>>) => {
    bench.say({ ...register(`a${++attempt}`), networks })
    const { networks: changes, unchanged } = of("assignments", bench.cycle())
    return { put: changes?.put ?? [], unchanged }
  }
  const first = begin({})
  expect(first.put.map(({ kind }) => kind)).toEqual(["network", "peer"])
  const net = digestOf([...first.put].reverse())
  expect(begin({ net, other: "x" })).toEqual({ put: [], unchanged: ["net"] })
  expect(begin({ net: "wrong" })).toEqual(first)
  bench.cycle((tx) => {
    const known = tx.get("networks", "net")
    if (known) tx.update("networks", { ...known, Spec: { ...known.Spec, Labels: { a: "b" } } })
  })
  expect(begin({ net }).put).toHaveLength(2)
})

test("the digest that is computed in portions is the one of earlier releases: a hash of the sorted lines", () => {
  const property = fc.property(fc.array(fc.string({ unit: "grapheme" }), { maxLength: 200, size: "max" }), (names) => {
    const records = names.map((serviceId) => ({ kind: "service", networkId: "net", serviceId, names: [] }) as const)
    const lines = records.map((record) => `${JSON.stringify(record)}\n`).sort()
    expect(digestOf(records)).toBe(createHash("sha256").update(lines.join("")).digest("base64").slice(0, 32))
  })
  fc.assert(property, { numRuns: 40 })
})
