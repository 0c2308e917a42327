import fc from "fast-check"
import { expect, it } from "vitest"
import { asDisposable, dispose } from "../../core/disposable-bytes.ts"

it("disposing of bytes changes no others, whatever their sizes", () => {
  const buffers = fc.array(fc.record({ size: fc.integer({ min: 1, max: 4 * Buffer.poolSize }), goes: fc.boolean() }))
  fc.assert(
    fc.property(buffers, (wanted) => {
      const made = wanted.map((one) => ({ ...one, bytes: asDisposable(Buffer.allocUnsafe(one.size).fill(7)) }))
      for (const { goes, bytes } of made) if (goes) dispose(bytes)
      for (const { goes, bytes, size } of made) if (!goes) expect(bytes.equals(Buffer.alloc(size, 7))).toBe(true)
    }),
  )
})

it("small bytes are not freed with their pool, even if that is larger than its nominal size, as in Node 26", () => {
  const pool = Buffer.alloc(Buffer.poolSize + 64)
  dispose(asDisposable(pool.subarray(0, Buffer.poolSize / 2)))
  expect(pool.length).toBe(Buffer.poolSize + 64)
})

it("a marked buffer is freed through any of its views, and once", () => {
  const bytes = asDisposable(Buffer.alloc(2 ** 20))
  const views = [bytes.subarray(10, 20), bytes.subarray(20)]
  for (const view of views) dispose(view)
  expect(bytes.length).toBe(0)
})

it("a buffer that nobody has marked stays", () => {
  const bytes = Buffer.alloc(2 ** 20)
  dispose(bytes)
  expect(bytes.length).toBe(2 ** 20)
})
