import { expect, test } from "vitest"
import { LogSubscription } from "../../../../nodes/manager/log-broker/subscription.ts"

const options = { follow: true, stdout: true, stderr: true }
const member = {
  taskId: "t",
  serviceId: "s",
  nodeId: "w1",
  name: "web.1.t",
  hostname: "w1",
  reachable: true,
  isAwaited: false,
}

test("a node that sends on without waiting for the reader fills no memory, and loses nothing that it repeats", () => {
  const reading = new LogSubscription("r", { services: ["s"], tasks: [] }, options, 0)
  reading.members(0, { type: "members", id: "r", members: [member], gone: false })
  const batch = (n: number) => {
    const from = n === 1 ? {} : { from: { at: n - 1, skip: 1 } }
    const entries = [{ stream: "stdout", at: n, data: `${n}\n` }] as const
    return { batchId: `b${n}`, parts: [{ taskId: "t", ...from, to: { at: n, skip: 1 }, entries, done: false }] }
  }
  for (let n = 1; n <= 100; n++) reading.batch(0, "w1", batch(n))
  expect(reading.chunks()).toHaveLength(1)
  reading.taken("b1")
  reading.batch(0, "w1", batch(2))
  expect(reading.chunks()).toMatchObject([{ parts: [{ entries: [{ data: "2\n" }] }] }])
})

test("a removed task's log ends with an error if its node falls silent", () => {
  const reading = new LogSubscription("r", { services: ["s"], tasks: [] }, options, 0)
  reading.members(0, { type: "members", id: "r", members: [member], gone: false })
  reading.members(60_000, { type: "members", id: "r", members: [], gone: true })
  expect(reading.chunks()).toEqual([])
  reading.members(70_000, { type: "members", id: "r", members: [], gone: true })
  expect(reading.chunks().at(-1)).toEqual({ type: "end", error: expect.stringContaining("incomplete") })
})
