import * as Result from "effect/Result"
import { describe, expect, it } from "vitest"
import { limits } from "../../../core/limits.ts"
import type { ManagerOutput } from "../../../nodes/manager/io.ts"
import { RequestForwarder } from "../../../nodes/manager/request-forwarder.ts"
import { clientRequest } from "../../../nodes/manager/requests.ts"

const config_bytes = 1024 * 1024

const config = (number: number, bytes = config_bytes) =>
  clientRequest(0, "process", {
    number,
    request: { op: "config.create", spec: { Name: `c${number}`, Labels: {}, Data: "A".repeat(bytes) } },
  })

const sent = (outputs: ReadonlyArray<ManagerOutput>): ReadonlyArray<string> =>
  outputs.flatMap((output) =>
    output.type === "send" && output.envelope.kind === "forward" ? [output.envelope.id] : [],
  )

/** A forwarder with so many large requests, sent to a leader. */
function busy(count: number): { readonly forwarder: RequestForwarder; readonly onTheWay: ReadonlyArray<string> } {
  const forwarder = new RequestForwarder(0)
  for (let number = 1; number <= count; number++) expect(forwarder.forward(0, number, config(number))).toEqual([])
  return { forwarder, onTheWay: sent(forwarder.setLeader(0, "leader")) }
}

it("a queue that is full of writes still takes a read", () => {
  const { forwarder } = busy(0)
  const write = (number: number) => forwarder.forward(0, number, config(number, 4))
  for (let number = 1; number <= limits.queuedRequests; number++) write(number)
  expect(write(20_000)).toMatchObject([{ answer: { failure: { status: 503 } } }])

  const read = clientRequest(0, "process", { number: 20_001, request: { op: "node.list", filters: {} } })
  expect(sent(forwarder.forward(0, 20_001, read))).toEqual(["process.20001"])
})

describe("large requests of a manager that does not lead", () => {
  it("are sent up to the limit of bytes in flight, and each response releases the next ones", () => {
    const { forwarder, onTheWay } = busy(20)
    expect(onTheWay.length * config_bytes).toBeLessThanOrEqual(limits.forwardedBytes)
    const seen = new Set<string>()
    let next = onTheWay
    while (next.length > 0) {
      const [id = "", ...others] = next
      seen.add(id)
      const answered = { type: "answered", answer: Result.succeed({ ID: id }) } as const
      next = [...others, ...sent(forwarder.receive(10, "leader", id, answered))]
    }
    expect([...seen]).toEqual(Array.from({ length: 20 }, (_, i) => `process.${i + 1}`))
    expect(forwarder.nextWake()).toBeUndefined()
  })

  it("are resent, after a timeout or to a new leader, only if they were in flight", () => {
    const { forwarder, onTheWay } = busy(20)
    expect(sent(forwarder.wake(forwarder.nextWake() ?? 0))).toEqual(onTheWay)
    expect(sent(forwarder.setLeader(5000, "other"))).toEqual(onTheWay)
  })

  it("are not sent ten times a second to a leader whose queue is full", () => {
    const { forwarder } = busy(1)
    forwarder.receive(0, "leader", "process.1", { type: "undone" })
    expect(sent(forwarder.wake(1_000))).toEqual([])
    expect(sent(forwarder.wake(2_000))).toEqual(["process.1"])
  })

  it("do not hold up a read", () => {
    const read = clientRequest(0, "process", { number: 99, request: { op: "node.list", filters: {} } })
    expect(sent(busy(20).forwarder.forward(0, 99, read))).toEqual(["process.99"])
  })

  it("are refused once too many bytes wait, and taken again after answers", () => {
    const { forwarder } = busy(Math.floor(limits.queuedRequestBytes / (config_bytes + 100)))
    const [refused] = forwarder.forward(0, 9999, config(9999))
    expect(refused).toMatchObject({ type: "reply", number: 9999, answer: { failure: { status: 503 } } })
    forwarder.receive(0, "leader", "process.1", { type: "answered", answer: Result.succeed({}) })
    expect(forwarder.forward(0, 9999, config(9999))).toEqual([])
  })
})
