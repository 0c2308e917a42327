import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { expect, it, onTestFinished } from "vitest"
import { ChunkFolder } from "../../../../nodes/daemon/shipping/chunk-folder.ts"

const hash = "a".repeat(64)

function emptyFolder(): string {
  const path = mkdtempSync(join(tmpdir(), "drydock-chunks-"))
  onTestFinished(() => rmSync(path, { recursive: true }))
  return path
}

it("the next process finds whole chunks, and deletes what a crash left", async () => {
  const path = emptyFolder()
  await new ChunkFolder(path).write(hash, Buffer.of(1))
  writeFileSync(join(path, "partial-1"), "")
  expect(await new ChunkFolder(path).list()).toEqual([hash])
  expect(readdirSync(path)).toEqual([hash, "version.json"])
})

it("a wipe also deletes a chunk that was being written", async () => {
  const path = emptyFolder()
  const folder = new ChunkFolder(path)
  await Promise.all([folder.write(hash, Buffer.of(1)), folder.wipe()])
  expect(readdirSync(path)).toEqual([])
})

it("a chunk that would reach into the reserve is refused before it is written", async () => {
  const path = emptyFolder()
  const huge = Object.defineProperty(Buffer.of(1), "length", { value: Number.MAX_SAFE_INTEGER })
  await expect(new ChunkFolder(path).write(hash, huge)).rejects.toThrow("reserved for the Raft log")
  expect(readdirSync(path)).toEqual([])
})

it("autolock encrypts earlier and later chunks, which stay readable without it, but not with another key", async () => {
  const path = emptyFolder()
  const [later, content] = ["b".repeat(64), Buffer.from("the content of a project's private file")]
  let hasAutolock = false
  const withKey = (byte: number) =>
    new ChunkFolder(path, { dataKey: () => Buffer.alloc(32, byte), hasAutolock: () => hasAutolock })
  const inClear = () => readdirSync(path).filter((name) => readFileSync(join(path, name)).includes(content))

  const folder = withKey(1)
  await folder.write(hash, content)
  await folder.encryptRest()
  expect(inClear()).toEqual([hash])

  hasAutolock = true
  await Promise.all([folder.write(later, content), folder.encryptRest()])
  expect(inClear()).toEqual([])

  hasAutolock = false
  expect([await withKey(1).read(hash), await withKey(1).read(later)]).toEqual([content, content])
  await expect(withKey(2).read(hash)).rejects.toThrow("encrypted by another node")
  await withKey(1).write("c".repeat(64), content)
  expect(readFileSync(join(path, "version.json"), "utf8")).toContain('"format":2')
})

it("chunks that a lost key has encrypted do not count as present, so that a restore writes them again", async () => {
  const path = emptyFolder()
  const [own, content] = ["b".repeat(64), Buffer.from("a layer")]
  const withKey = (key?: Uint8Array) => new ChunkFolder(path, { dataKey: () => key, hasAutolock: () => true })
  await withKey(Buffer.alloc(32, 1)).write(hash, content)
  expect(await withKey().list()).toEqual([hash])

  const restored = withKey(Buffer.alloc(32, 2))
  await restored.write(own, content)
  expect(await restored.list()).toEqual([own])
})
