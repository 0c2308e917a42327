import { Duplex } from "node:stream"
import { setImmediate as turn } from "node:timers/promises"
import { expect, it } from "vitest"
import { decodeFrame } from "../../../../nodes/transport/codec/frame.ts"
import { Streams } from "../../../../nodes/transport/connection/streams.ts"

function linked() {
  const near = new Streams({ odd: true, ready: () => {}, opened: () => {} })
  const far = new Streams({ odd: false, ready: () => {}, opened: (_, stream) => stream.resume() })
  const open = (count: number, header = {}) =>
    Array.from({ length: count }, () => near.open(header)).filter((stream) => stream instanceof Duplex)

  /** Delivers all that can be sent, and returns the bytes of data. */
  async function deliver(from: Streams, to: Streams): Promise<number> {
    let bytes = 0
    const take = () => from.nextControl() ?? from.nextData(Number.POSITIVE_INFINITY)
    for (let next = take(); next; next = take()) {
      const frame = decodeFrame(next)
      expect(frame && "stream" in frame && to.receive(frame)).toBe(true)
      if (frame?.type === "data") bytes += frame.body.length
    }
    await turn()
    return bytes
  }

  /** The MiB that the last of some round trips carries. */
  async function roundTrips(): Promise<number> {
    let bytes = 0
    for (let trip = 0; trip < 7; trip++) {
      bytes = await deliver(near, far)
      await deliver(far, near)
    }
    return bytes / 2 ** 20
  }
  return { open, roundTrips }
}

it("a link takes 256 ingress streams, and then 256 other streams", () => {
  const { open } = linked()
  expect(open(300, { type: "ingress" })).toHaveLength(256)
  expect(open(300)).toHaveLength(256)
})

it("sixteen busy streams get a larger window, and give it up when they close", async () => {
  const { open, roundTrips } = linked()
  const data = Buffer.alloc(2 ** 23)
  const streams = open(24)
  for (const stream of streams) stream.write(data)
  const carried = await roundTrips()
  expect(carried).toBeGreaterThan(14)
  expect(carried).toBeLessThanOrEqual(16 + 8 / 4)

  for (const stream of streams) stream.destroy()
  open(1)[0]?.write(data)
  expect(await roundTrips()).toBeGreaterThan(0.75)
})
