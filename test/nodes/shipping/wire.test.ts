import fc from "fast-check"
import { expect, it } from "vitest"
import type { Envelope } from "../../../nodes/protocol/envelope.ts"
import { fetchOutcomes } from "../../../nodes/protocol/shipping.ts"
import { decodeEnvelope, encodeEnvelope } from "../../../nodes/transport/codec/envelope.ts"
import { Outbox } from "../../../nodes/transport/connection/outbox.ts"

const decoded = (envelope: Envelope) => decodeEnvelope(encodeEnvelope(envelope), 2 ** 21)

it("a chunk arrives as it was sent", () => {
  const data = fc.uint8Array().map((bytes) => Buffer.from(bytes))
  const answers = fc.record({ key: fc.string(), outcome: fc.constantFrom(...fetchOutcomes), data })
  fc.assert(
    fc.property(answers, (answer) => {
      expect(decoded({ kind: "fetched", answer })).toEqual({ kind: "fetched", answer })
    }),
  )
})

it("a request names a chunk by its hash, or is invalid", () => {
  const good: Envelope = { kind: "fetch", request: { image: "a", chunk: "0".repeat(64), verify: true } }
  expect(decoded(good)).toEqual(good)
  expect(decoded({ kind: "fetch", request: { image: "a", chunk: "../other" } })).toBeUndefined()
})

it("a request for a review has a limited number of names", () => {
  const asking = (count: number): Envelope => ({
    kind: "fetch",
    request: { image: "key", review: Array(count).fill("a") },
  })
  expect(decoded(asking(100))).toEqual(asking(100))
  expect(decoded(asking(101))).toBeUndefined()
})

it("a heartbeat does not wait for the chunks before it", () => {
  const outbox = new Outbox<Uint8Array>(() => 0)
  const chunk: Envelope = { kind: "fetched", answer: { key: "a", outcome: "found", data: Buffer.alloc(2 ** 20) } }
  const heartbeat: Envelope = { kind: "agent", message: { type: "heartbeat", session: "s" } }
  for (const envelope of [chunk, chunk, heartbeat]) outbox.push(envelope, encodeEnvelope(envelope))
  expect(outbox.nextUrgent()?.body).toEqual(encodeEnvelope(heartbeat))
})
