import { createHash } from "node:crypto"
import { gunzipSync, gzipSync } from "node:zlib"
import fc from "fast-check"
import { expect, it } from "vitest"
import {
  describeCompressedLayer,
  describeLayer,
  describePart,
  type OnChunk,
} from "../../../client/shipping/describe.ts"
import { applyPatch, planCopies, writePatch } from "../../../client/shipping/patches/patch.ts"
import { decodeIndex, encodeIndex, type Piece } from "../../../client/shipping/patches/pieces.ts"
import { indexLayers, rebuildLayer, type StoredChunks } from "../../../client/shipping/patches/rebuild.ts"
import { joined } from "../../../client/shipping/tar-stream.ts"
import { file, folder, symlink } from "../../../core/files/entry.ts"
import { type ArchiveEntry, pack } from "../../../core/tar/tar.ts"
import type { RebuildRequest } from "../../../nodes/protocol/patches.ts"
import { randomRuns } from "../../support/runs.ts"

const noise = (seed: number, outputLength: number): string =>
  createHash("shake128", { outputLength }).update(String(seed)).digest().toString("latin1")

/** A manager that has the base, and a client that has made a patch for the layer. */
async function prepare(base: Buffer, layer: Buffer, isGzip = false) {
  const disk = new Map<string, Uint8Array>()
  const written = new Map<string, Buffer>()
  const keep: OnChunk = (hash, content) => void disk.set(hash, gzipSync(content, { level: 0 }))
  const chunks: StoredChunks = {
    get: async (_, hash) => disk.get(hash),
    put: async (_, hash, packed) => written.set(hash, gunzipSync(packed)),
  }
  const Base = await (isGzip
    ? describeCompressedLayer([gzipSync(base, { level: 1 })], keep)
    : describeLayer([base], keep))
  const [index = ""] = await indexLayers({ Image: "old", Layers: [Base] }, chunks)

  const pieces: Array<Piece> = []
  const Layer = await describeLayer(
    [layer],
    () => {},
    (piece) => pieces.push(piece),
  )
  const copies = planCopies(pieces, decodeIndex(index))
  const patch = await joined(writePatch([layer], copies))
  const rebuild = async (sent = patch, more: Partial<RebuildRequest> = {}): Promise<Buffer> => {
    const Patch = (await describePart([gzipSync(sent, { level: 0 })], keep)).Chunks
    await rebuildLayer({ Image: "old", Base, Patch, Layer, Batch: "batch", Missing: Layer.Chunks, ...more }, chunks)
    return Buffer.concat(Layer.Chunks.flatMap((hash) => written.get(hash) ?? []))
  }
  return { Layer, patch, rebuild, disk, written, copied: copies.reduce((sum, { length }) => sum + length, 0) }
}

// Few names and contents, so that they repeat. The sizes lie around those of a block, a piece and a chunk.
const name = fc.constantFrom("a", "b", "c/d", ".wh.a", "é", ...["x", "y"].map((end) => "long/".repeat(60) + end))
const size = fc.oneof(
  { weight: 6, arbitrary: fc.constantFrom(0, 1, 63, 64, 511, 512, 513, 5_000) },
  { weight: 1, arbitrary: fc.constantFrom(2 ** 18, 2 ** 18 + 1, 2 ** 20 - 512, 2 ** 20 + 7) },
)
const member = fc.record({
  name,
  size,
  seed: fc.nat(2),
  type: fc.constantFrom("file", "file", "file", "zeros", "folder", "link"),
})
type Member = typeof member extends fc.Arbitrary<infer A> ? A : never

function entryOf({ name, size, seed, type }: Member, time: number): ArchiveEntry {
  if (type === "folder") return [name, folder({ time })]
  if (type === "link") return [name, symlink(name.repeat(seed + 1), { time })]
  return [name, file(type === "zeros" ? "\0".repeat(size) : noise(seed, size), { time })]
}

const archiveOf = (members: ReadonlyArray<Member>, time = 0): Buffer => pack(members.map((each) => entryOf(each, time)))

/** The second has lost, gained and perhaps reordered members. */
const versions = fc.tuple(fc.array(member), fc.array(member, { maxLength: 3 })).chain(([old, added]) => {
  const all = old.toSpliced(old.length >> 1, 0, ...added)
  return fc.tuple(fc.constant(old), fc.oneof(fc.subarray(all), fc.shuffledSubarray(all)))
})

it("a rebuilt layer has the very bytes of the client's, whatever its base and whatever follows its end", async () => {
  await fc.assert(
    fc.asyncProperty(versions, fc.boolean(), fc.uint8Array(), async ([old, next], isGzip, trailer) => {
      const layer = Buffer.concat([archiveOf(next, 5_000), trailer])
      const { rebuild, Layer } = await prepare(archiveOf(old), layer, isGzip)
      expect((await rebuild()).equals(layer)).toBe(true)
      expect(Layer).toEqual(await describeLayer([layer], () => {}))
    }),
    { numRuns: randomRuns(300) },
  )
})

it("a patch leaves out every file of 64 bytes or more that has changed only its time", async () => {
  const fates = fc.array(fc.tuple(size, fc.constantFrom("kept", "removed", "added")))
  await fc.assert(
    fc.asyncProperty(fates, async (drawn) => {
      const files = drawn.map(([size, fate], at) => ({ name: `file${at}`, type: "file" as const, seed: 0, size, fate }))
      const without = (other: string) => files.filter(({ fate }) => fate !== other)
      const { copied } = await prepare(archiveOf(without("added")), archiveOf(without("removed"), 5_000))
      const kept = files.filter(({ fate, size }) => fate === "kept" && size >= 64)
      expect(copied).toBe(kept.reduce((sum, { size }) => sum + size, 0))
    }),
    { numRuns: randomRuns(100) },
  )
})

const withPage = (page: string): Buffer =>
  pack([
    ["library", file(noise(1, 100))],
    ["page", file(page)],
  ])

it("a patch that is damaged or cut short is refused, and stores nothing", async () => {
  const { patch, rebuild, written } = await prepare(withPage("one"), withPage("two"))
  await fc.assert(
    fc.asyncProperty(fc.nat(patch.length - 1), fc.boolean(), async (at, isCut) => {
      const damaged = isCut ? patch.subarray(0, at) : Buffer.from(patch.with(at, (patch[at] ?? 0) ^ 1))
      await expect(rebuild(damaged)).rejects.toThrow(/diff ID|incomplete/)
      expect(written.size).toBe(0)
    }),
    { numRuns: randomRuns(200) },
  )
})

it("a layer with the right chunks and another diff ID is refused, and so is a lost base", async () => {
  const { patch, rebuild, Layer, disk } = await prepare(withPage("one"), withPage("two"))
  await expect(rebuild(patch, { Layer: { ...Layer, Digest: `sha256:${"0".repeat(64)}` } })).rejects.toThrow("diff ID")
  disk.clear()
  await expect(rebuild()).rejects.toThrow("lacks chunk")
})

it("an index and a patch of format 1 keep their meaning", async () => {
  const pieces: Array<Piece> = []
  await describeLayer(
    [withPage("one")],
    () => {},
    (piece) => pieces.push(piece),
  )
  expect(encodeIndex(pieces)).toMatchInlineSnapshot(`"NSlXNSyw+A0AAAAB"`)

  const patch = Buffer.from(`0000000001000000000200000000033c${"00".repeat(15)}3e`, "hex")
  expect(String(await joined(applyPatch([Buffer.from("abcdefg")], [patch])))).toBe("<cde>")
})
