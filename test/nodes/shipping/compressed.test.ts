import { gzipSync } from "node:zlib"
import { describe, expect, it } from "vitest"
import type { Engine } from "../../../client/engine-client.ts"
import { CliError } from "../../../client/errors.ts"
import { ChunkSender } from "../../../client/shipping/chunk-sender.ts"
import { describeCompressedLayer } from "../../../client/shipping/describe.ts"
import { file } from "../../../core/files/entry.ts"
import { diffIdOf, isCompressed } from "../../../core/model/shipped-image.ts"
import { pack } from "../../../core/tar/tar.ts"
import { hashOf } from "../../../nodes/shipping/chunk-store.ts"
import { imageTag } from "../../../nodes/shipping/image-tag.ts"
import { filler, Shipper, webSpec } from "./shipper.ts"

/** Another gzip file of the same layer, and a large one. */
const stored = (tar: Buffer): Buffer => gzipSync(tar, { level: 0 })
const wrongBlob = gzipSync(pack([["page", file("wrong")]]))

async function built(page: string, managers = 1): Promise<Shipper> {
  const shop = new Shipper(managers)
  await shop.build(page)
  return shop
}

function run(shop: Shipper, { image }: { readonly image: string }): Promise<string> {
  expect(shop.release(webSpec(image)).Refusals).toEqual([])
  return shop.page()
}

async function interruptUpload(shop: Shipper, chunks: number): Promise<void> {
  const client = shop.client("manager1")
  let puts = 0
  const put: Engine["put"] = (path, options) =>
    ++puts > chunks ? Promise.reject(new CliError("interrupted")) : client.put(path, options)
  await expect(shop.shipCompressed({ manager: { ...client, put } }, stored)).rejects.toThrow("interrupted")
}

describe("compressed layers", () => {
  it("travel as they are, and only the changed one reaches the manager and the node", async () => {
    const shop = await built("one")
    const first = await shop.shipCompressed({}, stored)
    expect(shop.recorded(first).Layers.every(isCompressed)).toBe(true)
    expect(await run(shop, first)).toBe("one")

    // A fetch of the first image's chunks would now fail.
    const { chunks } = shop.host("manager1")
    for (const hash of chunks.keys()) chunks.set(hash, Buffer.of())
    await shop.build("two")
    const second = await shop.shipCompressed({}, stored)
    expect(second.bytesSent).toBeLessThan(10_000)
    expect(await run(shop, second)).toBe("two")
  })

  it("go on top of the plain layers that the cluster has", async () => {
    const shop = new Shipper(1)
    await shop.deploy("one")
    await shop.build("two")
    const shipped = await shop.shipCompressed({}, stored)
    expect(shipped.bytesSent).toBeLessThan(10_000)
    expect(shop.recorded(shipped).Layers.map(isCompressed).slice(-2)).toEqual([false, true])
    expect(await run(shop, shipped)).toBe("two")
  })

  it("keep their image's name for a build with other times, in either form", async () => {
    const shop = await built("one")
    const { image } = await shop.shipCompressed()
    await shop.build("one", 5_000)
    expect(await shop.shipCompressed()).toMatchObject({ image, bytesSent: 0, isUnchanged: true })
    expect(await shop.ship()).toMatchObject({ image, bytesSent: 0, isUnchanged: true })
  })

  it("resume after an interruption, and no release uses them before a majority has them", async () => {
    const shop = await built(`page${filler(5)}`, 3)
    const whole = await shop.shipCompressed({ dryRun: true }, stored)
    await interruptUpload(shop, 8)
    expect(shop.release(webSpec(whole.image)).Refusals[0]?.Message).toContain("on 0 of 3 managers")

    const rest = await shop.shipCompressed({}, stored)
    expect(rest.bytesSent).toBeLessThan(whole.bytesSent - 2 ** 20)
    expect(shop.release(webSpec(whole.image)).Refusals).toEqual([])
  })

  it.each(["ship", "shipCompressed"] as const)(
    "that are half uploaded do not stop the same image in another form: %s",
    async (ship) => {
      const shop = await built("one")
      await interruptUpload(shop, 1)
      expect(await run(shop, await shop[ship]())).toBe("one")
    },
  )
})

describe("a gzip file with other content than its image says", () => {
  it("is not shipped", async () => {
    const shop = await built("one")
    await expect(shop.shipCompressed({}, () => wrongBlob)).rejects.toThrow("build it again")
    expect(shop.host("manager1").chunks.size).toBe(0)
  })

  it("never runs if a client ships it anyway, and does not spoil the right one", async () => {
    const shop = await built("one")
    const right = shop.recorded(await shop.shipCompressed({}, stored))
    const top = right.Layers.at(-1) ?? expect.unreachable()
    const layer = { ...(await describeCompressedLayer([wrongBlob], () => {})), DiffID: diffIdOf(top) }
    const wrong = { ...right, Fingerprint: layer.Fingerprint, Layers: right.Layers.with(-1, layer) }
    const Name = `drydock.invalid/shop/other:${imageTag(wrong)}`
    const sender = new ChunkSender({ manager: shop.client("manager1") })
    await shop.cluster.call(async () => {
      await expect(sender.announce(wrong)).rejects.toThrow("the name of a shipped image")
      await sender.announce({ ...wrong, Name })
      await sender.send(Name, async (onChunk) => onChunk(hashOf(wrongBlob), wrongBlob))
    })
    await shop.cluster.run("1s")

    shop.release(webSpec(Name))
    await shop.cluster.run("20s")
    expect(shop.host("worker1").engine.containers()).toEqual([])
    expect(JSON.stringify(shop.cluster.request({ op: "why", name: "shop_web" }))).toContain("invalid diffID")
    expect(await run(shop, await shop.shipCompressed({ name: "other" }))).toBe("one")
  })
})
