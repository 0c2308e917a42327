import fc from "fast-check"
import { expect, it } from "vitest"
import { joined } from "../../../client/shipping/tar-stream.ts"
import { isZstd, unzstdStream } from "../../../client/shipping/zstd.ts"

const text = "a line of a layer\n".repeat(20_000)
/** The text, from the zstd command: three blocks and a checksum. */
const frame = Buffer.from(
  "KLUv/QRY1AAAkGEgbGluZSBvZiBhIGxheWVyCgEA1v8rn2FMAAAIeQEA/P85EAJNAAAIYQEAPH45EAKXOv33",
  "base64",
)
const skippable = Buffer.from("502a4d1803000000010203", "hex")

const unpacked = async (...pieces: ReadonlyArray<Uint8Array>) => String(await joined(unzstdStream(pieces)))

it("several frames are decompressed wherever their stream is cut", async () => {
  const stream = Buffer.concat([skippable, frame, skippable, skippable, frame, skippable])
  expect([stream, frame, Buffer.from(text)].map(isZstd)).toEqual([true, true, false])
  await fc.assert(
    fc.asyncProperty(fc.array(fc.nat(stream.length)), async (cuts) => {
      const starts = [0, ...cuts.toSorted((a, b) => a - b)]
      expect(await unpacked(...starts.map((start, at) => stream.subarray(start, starts[at + 1])))).toBe(text + text)
    }),
  )
  expect(await unpacked(...Array.from(stream, (byte) => Buffer.of(byte)))).toBe(text + text)
})

it("a window may have up to 128 MiB", async () => {
  // RFC 8878, section 3.1.1.1.2.
  const withWindow = (log: number) => frame.map((byte, index) => (index === 5 ? (log - 10) << 3 : byte))
  expect(await unpacked(withWindow(27))).toBe(text)
  await expect(unpacked(withWindow(28))).rejects.toThrow("needs a window of more than 128 MiB")
})

it("a stream that is cut short or damaged anywhere is refused", async () => {
  for (let at = 1; at < frame.length; at++) {
    await expect(unpacked(frame.subarray(0, at))).rejects.toThrow("cannot decompress")
    await expect(unpacked(frame.map((byte, index) => (index === at ? ~byte : byte)))).rejects.toThrow(
      "cannot decompress",
    )
  }
})
