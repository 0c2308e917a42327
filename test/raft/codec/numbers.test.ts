import { expect, it } from "vitest"
import { decodeFrame, encodeFrame, formatVersion } from "../../../raft/codec/frame.ts"
import { Reader } from "../../../raft/codec/reader.ts"
import { Writer } from "../../../raft/codec/writer.ts"

function read(bytes: Uint8Array): number | undefined {
  const reader = new Reader()
  reader.begin(bytes, 0, bytes.length)
  const value = reader.uint()
  return reader.end() ? value : undefined
}

it.each([0, 127, 128, 2 ** 31, 2 ** 32, 2 ** 49, Number.MAX_SAFE_INTEGER])("%d is read as it was written", (value) => {
  const writer = new Writer()
  writer.begin()
  writer.uint(value)
  expect(read(writer.end())).toBe(value)
})

it.each([
  ["2^53", [128, 128, 128, 128, 128, 128, 128, 16]],
  ["a number with a needless last byte", [129, 0]],
  ["a number that is cut short", [129]],
  ["a number of nine bytes", [128, 128, 128, 128, 128, 128, 128, 128, 1]],
])("%s is refused", (_, bytes) => {
  expect(read(Uint8Array.from(bytes))).toBeUndefined()
})

it("a number in a frame of a later version is not read", () => {
  const frame = encodeFrame(7, (writer, value) => writer.uint(value))
  frame[0] = formatVersion + 1
  expect(decodeFrame(frame, (reader) => reader.uint())).toEqual({ ok: false, error: "unknown version" })
})
