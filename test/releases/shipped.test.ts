import { createHash } from "node:crypto"
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { gunzipSync } from "node:zlib"
import * as Effect from "effect/Effect"
import { afterEach, beforeEach, expect, it } from "vitest"
import { holdDataDir } from "../../nodes/daemon/files/data-dir.ts"
import { ChunkFolder } from "../../nodes/daemon/shipping/chunk-folder.ts"
import { ownImagesFile } from "../../nodes/daemon/shipping/own-images.ts"
import { unpack } from "./stored-cluster.ts"

let folder = ""
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "drydock-release-"))
})
afterEach(() => rmSync(folder, { recursive: true }))

const start = (dataDir: string) => Effect.runPromise(Effect.scoped(holdDataDir(dataDir)))

async function expectWhole(dataDir: string): Promise<void> {
  await start(dataDir)
  const chunks = new ChunkFolder(join(dataDir, "shipped"), {
    dataKey: () => Buffer.alloc(32, 1),
    hasAutolock: () => false,
  })
  const hashes = await chunks.list()
  expect(hashes).not.toEqual([])
  for (const hash of hashes)
    expect(
      createHash("sha256")
        .update(gunzipSync(await chunks.read(hash)))
        .digest("hex"),
    ).toBe(hash)
}

it("the shipped layers of 0.5.0 are read as format 1, and get that number with the next chunk", async () => {
  await unpack("0.5.0", folder)
  await expectWhole(join(folder, "manager1"))
  await new ChunkFolder(join(folder, "manager1/shipped")).write("a".repeat(64), Buffer.of(1))
  expect(JSON.parse(readFileSync(join(folder, "manager1/shipped/version.json"), "utf8"))).toMatchObject({ format: 1 })
})

it.each(["0.6.0", "0.7.0", "0.8.0", "0.9.0", "0.10.0", "0.11.0", "0.12.0", "0.13.0", "0.14.0", "0.15.0"])(
  "the shipped layers of every manager of %s are whole",
  async (release) => {
    await unpack(release, folder)
    for (const name of ["manager1", "manager2", "manager3"]) await expectWhole(join(folder, name))
    expect(ownImagesFile(join(folder, "worker2")).read()?.images).toContainEqual(expect.stringContaining("notes/site:"))
  },
)

it.each([
  [1, "shipped"],
  [2, "shipped-encrypted"],
])("shipped layers of format %i are read, and a daemon does not start on those of a later format", async (_, name) => {
  cpSync(`test/releases/0.6.0/${name}`, join(folder, "shipped"), { recursive: true })
  await expectWhole(folder)
  writeFileSync(join(folder, "shipped/version.json"), '{"format":3,"release":"9.1.0"}')
  await expect(start(folder)).rejects.toThrow("has format 3, written by Drydock 9.1.0")
})

it.each([
  ["0.6.0", "drydock.invalid/shop/app:918f", 1],
  ["0.7.0", "drydock.invalid/blog/web:adcbef77", 4],
  ["0.8.0", "drydock.invalid/blog/web:6f036864", 4],
  ["0.10.0", "drydock.invalid/blog/web:6b0aea15", 4],
  ["0.11.0", "drydock.invalid/blog/web:9083c632", 4],
])("a node's list of shipped images of %s is read, and written again", (release, image, count) => {
  const own = ownImagesFile(`test/releases/${release}`).read() ?? expect.unreachable()
  expect(own.images).toHaveLength(count)
  expect(own.images).toContainEqual(expect.stringContaining(image))
  ownImagesFile(folder).write(own)
  expect(ownImagesFile(folder).read()).toEqual(own)
})
