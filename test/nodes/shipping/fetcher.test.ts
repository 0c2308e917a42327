import { randomBytes } from "node:crypto"
import { gzipSync } from "node:zlib"
import * as Result from "effect/Result"
import { expect, it } from "vitest"
import { asDisposable, dispose } from "../../../core/disposable-bytes.ts"
import { hashOf } from "../../../nodes/shipping/chunk-store.ts"
import { Fetcher } from "../../../nodes/shipping/fetcher.ts"
import type { ShippingContext } from "../../../nodes/shipping/host.ts"
import { Routines } from "../../../nodes/shipping/routine.ts"

it("each request for the same chunk gets all of it, although the others dispose of theirs", () => {
  const content = randomBytes(2 ** 20)
  const chunk = hashOf(content)
  const context = { now: () => 0, alarm: () => () => {}, send: () => {} } as unknown as ShippingContext
  const routines = new Routines(context)
  const [loader, replica] = [new Fetcher(context, routines), new Fetcher(context, routines)]
  const hashes: Array<string> = []
  for (const fetcher of [loader, loader, replica]) {
    routines.run(fetcher.fetch({ image: "a", chunk }, { managers: () => ["m1"], retry_ms: 0 }), (answer) => {
      const fetched = Result.getOrThrow(answer)
      hashes.push(hashOf(Buffer.concat(fetched.content)))
      dispose(fetched.packed)
    })
  }

  const data = asDisposable(gzipSync(content, { level: 0 }))
  Fetcher.deliver([loader, replica], "m1", { key: chunk, outcome: "found", data })
  expect(hashes).toEqual([chunk, chunk, chunk])
})
