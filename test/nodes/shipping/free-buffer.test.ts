import { expect, it } from "vitest"
import { freeBuffer } from "../../../core/platform/buffers.ts"

it("a large buffer is freed each time, but not one that shares Node's pool", async () => {
  for (let round = 0; round < 3; round++) {
    const [large, small] = [Buffer.alloc(2 ** 20), Buffer.from("small")]
    freeBuffer(large.subarray(0, 10))
    freeBuffer(small)
    expect([large.length, String(small)]).toEqual([0, "small"])
    // The port finishes closing in a later turn.
    await new Promise((resolve) => setImmediate(resolve))
  }
})
