import { gzipSync } from "node:zlib"
import fc from "fast-check"
import { expect, it } from "vitest"
import { openTar } from "../../../../cli/volume/archive/plain-tar.ts"
import { joined } from "../../../../client/shipping/tar-stream.ts"
import { file } from "../../../../core/files/entry.ts"
import { pack } from "../../../../core/tar/tar.ts"

const tar = Buffer.from(pack([["log", file("mine".repeat(500))]]))
const gzip = gzipSync(tar)

function* inChunks(bytes: Buffer, size: number): Generator<Buffer> {
  for (let start = 0; start < bytes.length; start += size) yield bytes.subarray(start, start + size)
}

it.each([
  ["a plain tar", tar],
  ["gzip", gzip],
  ["gzip in two members", Buffer.concat([gzipSync(tar.subarray(0, 100)), gzipSync(tar.subarray(100))])],
  ["gzip with the padding that a Mac's tar writes to a pipe", Buffer.concat([gzip], 10_240)],
])("an import reads %s, in chunks of any size", (_, bytes) =>
  fc.assert(
    fc.asyncProperty(fc.integer({ min: 1, max: 1_000 }), async (size) => {
      expect(tar.equals(await openTar(inChunks(bytes, size)).then(joined))).toBe(true)
    }),
  ),
)

it.each([
  ["text", Buffer.alloc(512, "select 1;")],
  ["zeros", Buffer.alloc(512)],
  ["compressed text", gzipSync(Buffer.alloc(4_096, "select 1;"), { level: 0 }).subarray(0, 1_024)],
])("it refuses %s without waiting for the rest", async (_, start) => {
  async function* stalled(): AsyncGenerator<Buffer> {
    yield start
    await new Promise(() => {})
  }
  await expect(openTar(stalled())).rejects.toThrow("not a tar archive")
})

it("it refuses gzip that is cut anywhere", async () => {
  for (let length = 0; length < gzip.length; length++)
    await expect(openTar([gzip.subarray(0, length)]).then(joined)).rejects.toThrow("nothing was imported")
})

it("it refuses a second gzip after the padding of the first, whose files would be lost", () =>
  fc.assert(
    fc.asyncProperty(fc.integer({ min: 1, max: 1_000 }), fc.integer({ min: 1, max: 500 }), async (size, zeros) => {
      const both = Buffer.concat([gzip, Buffer.alloc(zeros), gzip])
      await expect(openTar(inChunks(both, size)).then(joined)).rejects.toThrow("nothing was imported")
    }),
  ))
