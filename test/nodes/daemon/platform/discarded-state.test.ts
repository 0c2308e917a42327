import { mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { basename, join } from "node:path"
import { gzipSync } from "node:zlib"
import { describe, expect, it, onTestFinished } from "vitest"
import type { Cli } from "../../../../cli/cli.ts"
import { partsOf } from "../../../../cli/swarm/backup/contents.ts"
import { openBackup } from "../../../../cli/swarm/backup/file.ts"
import { chunksOf } from "../../../../core/model/shipped-image.ts"
import { saveDiscardedState } from "../../../../nodes/daemon/platform/discarded-state.ts"
import { ChunkFolder } from "../../../../nodes/daemon/shipping/chunk-folder.ts"
import { Checkout } from "../../../client/deploy/project.ts"
import { Shipper } from "../../shipping/shipper.ts"

/** A manager's store with one shipped image, and a data directory with its chunks. */
async function replacedManager() {
  const shop = new Shipper(1, 0)
  const { image } = await shop.shipFiles("page")
  const store = shop.cluster.world.bestStore() ?? expect.unreachable()
  const folder = mkdtempSync(join(tmpdir(), "drydock-discarded-"))
  onTestFinished(() => rmSync(folder, { recursive: true }))

  const chunks = new ChunkFolder(join(folder, "shipped"))
  const hashes = [...store.all("images")].flatMap(({ Image }) => chunksOf(Image))
  for (const hash of hashes) await chunks.write(hash, gzipSync(hash))

  const saveAndRead = async () => {
    const file = await saveDiscardedState(store, folder, chunks, 0)
    expect(readdirSync(folder)).toEqual([basename(file), "shipped"])
    const read = await openBackup({ cwd: folder } as Cli, file, async () => "")
    const parts = []
    for await (const part of partsOf(file, read())) parts.push(part)
    return parts
  }
  return { image, folder, hashes, saveAndRead }
}

describe("the state that a replaced manager saves", () => {
  it("has the layers of its shipped images", async () => {
    const { image, hashes, saveAndRead } = await replacedManager()
    expect(await saveAndRead()).toMatchObject([
      { type: "state", header: { Images: 1 } },
      ...hashes.map((Hash) => ({ type: "chunk", header: { Hash, Images: [image] }, packed: gzipSync(Hash) })),
      { type: "end", header: { Lacking: [] } },
    ])
  })

  it("lets a host that has never had a built image run it after a restore", async () => {
    const shop = new Checkout({ workers: 0 })
    shop.write("Dockerfile", "FROM nginx:alpine\nRUN echo built >/page\n")
    shop.save({ web: { build: "." } })
    await shop.deploys()

    const { world } = shop.cluster
    const chunks = new ChunkFolder(join(shop.folder, "shipped"))
    for (const [hash, packed] of world.host("manager1")?.chunks ?? []) await chunks.write(hash, packed)
    const file = await saveDiscardedState(world.bestStore() ?? expect.unreachable(), shop.folder, chunks, 0)

    const other = new Checkout({ seed: "other", workers: 0 })
    await other.run("swarm", "leave", "--force")
    expect(await other.run("swarm", "restore", file)).toMatchObject({ code: 0 })
    other.cluster.run(90_000)
    expect(other.shell("web", "cat /page")).toBe("built")
  })

  it.each([
    ["missing", (path: string) => rmSync(path)],
    ["damaged", (path: string) => writeFileSync(path, "noise")],
  ])("names an image whose chunk is %s, and can still be read", async (_, spoil) => {
    const { image, folder, hashes, saveAndRead } = await replacedManager()
    spoil(join(folder, "shipped", hashes[0] ?? ""))
    expect((await saveAndRead()).at(-1)).toEqual({ type: "end", header: { Lacking: [image] } })
  })
})
