import { randomBytes } from "node:crypto"
import { gzipSync } from "node:zlib"
import fc from "fast-check"
import { expect, it, onTestFinished, vi } from "vitest"
import { describeCompressedLayer, describeLayer } from "../../../client/shipping/describe.ts"
import { readImage } from "../../../client/shipping/local-image.ts"
import { filesImage } from "../../../client/shipping/source.ts"
import { Spool } from "../../../client/shipping/spool.ts"
import { prepended } from "../../../client/shipping/tar-stream.ts"
import { isZstd } from "../../../client/shipping/zstd.ts"
import { file, symlink } from "../../../core/files/entry.ts"
import { fileHeader, filePieces, pack } from "../../../core/tar/tar.ts"
import { hashOf } from "../../../nodes/shipping/chunk-store.ts"

const layerOf = (...pieces: ReadonlyArray<Uint8Array>) => describeLayer(pieces, () => {})
const plain = pack([["a", file("x")]])

function withPax(records: string): Buffer {
  const archive = Buffer.concat([...filePieces("pax", [Buffer.from(records)]), plain])
  archive.write("x", 156)
  return archive
}

it("a layer's description does not depend on where its stream is cut", async () => {
  const whole = await layerOf(plain)
  await fc.assert(
    fc.asyncProperty(fc.nat(plain.length), async (at) => {
      expect(await layerOf(plain.subarray(0, at), plain.subarray(at))).toEqual(whole)
    }),
  )
})

it.each([
  ["the time", true, pack([["a", file("x", { time: 9_000 })]])],
  ["a time in a PAX header", true, withPax("13 mtime=1.5\n")],
  ["an extended attribute", false, withPax("25 SCHILY.xattr.user.a=b\n")],
  ["the name", false, pack([["b", file("x")]])],
  ["the content", false, pack([["a", file("y")]])],
  ["the mode", false, pack([["a", file("x", { mode: 0o755 })]])],
  ["the owner", false, pack([["a", file("x", { uid: 1 })]])],
  ["the type", false, pack([["a", symlink("x")]])],
])("a change of %s keeps the fingerprint: %s", async (_, isKept, changed) => {
  expect((await layerOf(changed)).Fingerprint === (await layerOf(plain)).Fingerprint).toBe(isKept)
})

it.each(["1", "2", "5", "\0"])("an entry of type %j has no content, even if it states a size", async (type) => {
  const header = fileHeader("folder/", 4_096)
  header.write(type, 156)
  const withTime = pack([["a", file("x", { time: 9_000 })]])
  expect((await layerOf(header, withTime)).Fingerprint).toBe((await layerOf(header, plain)).Fingerprint)
})

it("an image that was saved without a layer, or cut short, is refused", async () => {
  const parts = filesImage(plain, { OS: "linux", Architecture: "amd64" })
  await expect(readImage(() => parts.slice(1), "a", [])).rejects.toThrow("without all its layers")
  await expect(layerOf(plain.subarray(0, 512))).rejects.toThrow("incomplete")
})

it.each([
  ["once", false, 1],
  ["again for the chunks that its spool has lost", true, 2],
])("a large image is read %s", async (_, isLost, reads) => {
  const layer = Buffer.concat(filePieces("large", [randomBytes(10 * 2 ** 20)]))
  const source = vi.fn(() => filesImage(layer, { OS: "linux", Architecture: "amd64" }))
  const spool = new Spool()
  onTestFinished(() => spool.close())
  const { image, read } = await readImage(source, "a", [], { spool })
  if (isLost) spool.close()

  const wanted = image.Layers.flatMap(({ Chunks }) => Chunks)
  const got: Array<string> = []
  await read(wanted, (_, content) => void got.push(hashOf(content)))
  expect(got.sort()).toEqual(wanted.sort())
  expect(source).toHaveBeenCalledTimes(reads)
})

const blob = gzipSync(plain)

function savedWith(bytes: Buffer, named: Buffer = blob) {
  const savedAs = `blobs/sha256/${hashOf(named)}`
  const layer = { type: "compressed", content: prepended(bytes, []), savedAs, isZstd: isZstd(bytes) } as const
  return () => filesImage(plain, { OS: "linux", Architecture: "amd64" }).with(0, layer)
}

it.each([
  ["as it is", [], blob],
  ["unpacked to a cluster that takes no compressed layers", undefined, plain],
])("a gzip file is shipped %s", async (_, compressed, shipped) => {
  const { image } = await readImage(savedWith(blob), "a", [], { compressed })
  expect(image.Layers).toMatchObject([{ Chunks: [hashOf(shipped)], Fingerprint: (await layerOf(plain)).Fingerprint }])
})

it("the cluster's gzip file stands in for a layer that the engine has saved no file of", async () => {
  const { image } = await readImage(savedWith(blob), "a", [], { compressed: [] })
  const withoutLayer = () => savedWith(blob)().slice(1)
  expect((await readImage(withoutLayer, "a", [], { compressed: image.Layers })).image).toEqual(image)
})

it("a zstd file is shipped as it is only to a cluster that takes zstd", async () => {
  // A frame with one raw block (RFC 8878, section 3.1.1).
  const header = Buffer.from("28b52ffd0058000000", "hex")
  header.writeUIntLE((plain.length << 3) | 1, 6, 3)
  const frame = Buffer.concat([header, plain])
  const { image: packed } = await readImage(savedWith(frame, frame), "a", [], { compressed: [], keepsZstd: true })
  expect(packed.Layers).toMatchObject([{ Chunks: [hashOf(frame)], IsZstd: true }])

  const { image } = await readImage(savedWith(frame, frame), "a", [], { compressed: [] })
  expect(image.Layers).toMatchObject([{ Chunks: [hashOf(plain)] }])
})

it("a gzip file that does not match its digest is refused", async () => {
  const source = savedWith(gzipSync(plain, { level: 0 }))
  await expect(readImage(source, "a", [], { compressed: [] })).rejects.toThrow("does not match its digest")
})

it("a large gzip file is read no faster than its chunks are taken", async () => {
  const member = gzipSync(Buffer.concat(filePieces("part", [randomBytes(2 ** 20)])), { level: 0 })
  let waiting_bytes = 0
  function* members(): Generator<Buffer> {
    for (let count = 0; count < 12; count++) {
      expect(waiting_bytes).toBeLessThan(3 * 2 ** 20)
      waiting_bytes += member.length
      yield member
    }
  }
  const { Size } = await describeCompressedLayer(members(), async (_, content) => {
    await new Promise(setImmediate)
    waiting_bytes -= content.length
  })
  expect(Size).toBe(12 * member.length)
})
