import fc from "fast-check"
import { expect, it } from "vitest"
import { type ExecFrame, ExecFrameReader, encodeExecFrame } from "../../../nodes/protocol/exec-session.ts"

const frame: fc.Arbitrary<ExecFrame> = fc.oneof(
  fc.record({ type: fc.constantFrom("stdin", "stdout", "stderr"), data: fc.uint8Array({ maxLength: 30 }) }),
  fc.record({ type: fc.constant("resize"), rows: fc.nat(999), columns: fc.nat(999) }),
  fc.record({ type: fc.constant("exit"), code: fc.nat(255) }),
  fc.record({ type: fc.constant("error"), message: fc.string() }),
)

/** Data may arrive in any pieces, so it is compared byte by byte. */
const flatten = (frames: ReadonlyArray<ExecFrame>): ReadonlyArray<object> =>
  frames.flatMap((one): Array<object> => ("data" in one ? [...one.data].map((byte) => [one.type, byte]) : [{ ...one }]))

it("frames arrive unchanged, wherever the stream is split", () => {
  fc.assert(
    fc.property(fc.array(frame), fc.integer({ min: 1, max: 40 }), (frames, size) => {
      const bytes = Buffer.concat(frames.map(encodeExecFrame))
      const reader = new ExecFrameReader()
      const read: Array<ExecFrame> = []
      for (let at = 0; at < bytes.length; at += size) read.push(...reader.push(bytes.subarray(at, at + size)))
      expect(flatten(read)).toEqual(flatten(frames))
      expect(reader.isAtBoundary).toBe(true)
    }),
  )
})

it.each([
  ["an unknown kind", Buffer.of(9, 0, 0, 0, 0, 0, 0, 0)],
  ["a message that is too large", Buffer.of(4, 0, 0, 0, 255, 0, 0, 0)],
  ["a message that is no object", Buffer.concat([Buffer.of(4, 0, 0, 0, 0, 0, 0, 4), Buffer.from("null")])],
  ["an exit code that would wrap around to 0", encodeExecFrame({ type: "exit", code: 256 })],
])("%s is an error, and nothing after it counts", (_, bytes) => {
  const reader = new ExecFrameReader()
  expect(reader.push(bytes)).toMatchObject([{ type: "error" }])
  expect(reader.push(encodeExecFrame({ type: "exit", code: 0 }))).toEqual([])
})
