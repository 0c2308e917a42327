import { expect, it } from "vitest"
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
