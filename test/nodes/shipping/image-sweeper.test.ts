import * as Result from "effect/Result"
import { describe, expect, it, onTestFinished, vi } from "vitest"
import { refuse } from "../../../core/errors.ts"
import { isShipped } from "../../../core/model/shipped-image.ts"
import { complete } from "../../../core/work.ts"
import { createBackup } from "../../../nodes/node/backup/create.ts"
import { encodeHeader } from "../../../nodes/node/backup/format.ts"
import type { Done, EngineImages } from "../../../nodes/shipping/host.ts"
import { ImageServer } from "../../../nodes/shipping/image-server.ts"
import { SimulatedPlatform } from "../../../sim/world/platform.ts"
import { Shipper, webSpec } from "./shipper.ts"

const shippedOn = (shop: Shipper, host = "worker1"): ReadonlyArray<string> =>
  shop
    .host(host)
    .engine.images()
    .flatMap(({ References }) => References.filter(isShipped))

/** A cluster whose worker has an image that only its recent upload keeps. */
async function withOldImage(managers = 1) {
  const shop = new Shipper(managers)
  const { image } = await shop.deploy("old")
  shop.cluster.removeStack("shop")
  await shop.cluster.run("30s")
  return { shop, image, cluster: shop.cluster, worker: shop.client("worker1") }
}

const warningsOf = (shop: Shipper): ReadonlyArray<string> => [
  ...new Set(["manager1", "worker1"].flatMap((name) => [...shop.host(name).shippingWarnings])),
]

/** Replaces operations on the images of every host. */
function replaceImages(images: Partial<EngineImages>): void {
  const { receive } = SimulatedPlatform.prototype
  // A host keeps its platform to itself. Its node receives messages before it gets any image.
  const spy = vi.spyOn(SimulatedPlatform.prototype, "receive")
  spy.mockImplementation(function (this: SimulatedPlatform, ...args) {
    Object.assign(this.shipping, { images: { ...this.shipping.images, ...images } })
    return receive.apply(this, args)
  })
  onTestFinished(() => spy.mockRestore())
}

describe("a node", () => {
  it.each([
    ["shipped", "cannot look for old images: broken"],
    ["remove", "cannot remove an old image: broken"],
  ])("logs its engine's error in '%s'", async (operation, line) => {
    const fail = (done: Done<never>): void => done(refuse(500, "broken"))
    replaceImages(operation === "shipped" ? { shipped: fail } : { remove: (_, done) => fail(done) })
    const { shop, cluster } = await withOldImage()
    await cluster.run("65m")
    expect(warningsOf(shop)).toEqual([line])
  })

  it("keeps an image that is newer than a restored backup, and still removes later ones", async () => {
    const shop = new Shipper(1)
    const { cluster } = shop
    const { header, snapshot } = Result.getOrThrow(complete(createBackup(cluster.world.bestStore(), 0)))
    const backup = Buffer.concat([encodeHeader(header), snapshot]).toString("base64")
    const { image } = await shop.deploy("after the backup")

    cluster.isolate("manager1")
    cluster.leave("manager1", { force: true })
    cluster.apply({ type: "restore", host: "manager1", request: { listenAddr: "", advertiseAddr: "" }, backup })
    cluster.heal()
    await cluster.run("5m")
    expect(shippedOn(shop)).toEqual([image])

    await shop.deploy("after the restore")
    cluster.removeStack("shop")
    cluster.crash("worker1")
    await cluster.run("65m")
    cluster.start("worker1")
    await cluster.run("3m")
    expect(shippedOn(shop)).toEqual([image])
  })

  it("keeps the images of recent uploads, and later only those that a rollback can need", async () => {
    const shop = new Shipper(1)
    const images: Array<string> = []
    for (let version = 1; version <= 14; version++) images.push((await shop.deploy(`v${version}`)).image)
    await shop.cluster.run("50m")
    expect(shippedOn(shop)).toHaveLength(14)
    await shop.cluster.run("15m")
    expect(shippedOn(shop).toSorted()).toEqual(images.slice(-10).toSorted())

    expect((await shop.deploy("v1")).bytesSent).toBeLessThan(10_000)
    expect(await shop.page()).toBe("v1")
  })

  it("removes what has expired while it was down", async () => {
    const { shop, cluster } = await withOldImage()
    cluster.crash("worker1")
    await cluster.run("65m")
    cluster.start("worker1")
    await cluster.run("3m")
    expect(shippedOn(shop)).toEqual([])
  })

  it("leaves the user's tag, and waits for the user's container", async () => {
    const { shop, cluster, image, worker } = await withOldImage()
    await cluster.call(() => worker.post(`/images/${image}/tag`, { query: { repo: "mine" } }))
    await cluster.call(() => worker.post("/containers/create", { query: { name: "debug" }, body: { Image: image } }))
    await cluster.run("65m")
    expect(shippedOn(shop)).toEqual([image])

    await cluster.call(() => worker.delete("/containers/debug"))
    await cluster.run("2m")
    expect(shippedOn(shop)).toEqual([])
    expect(shop.host("worker1").engine.image("mine")).toBeDefined()
  })

  it("adopts its cluster's images after an upgrade, but not another cluster's", async () => {
    const { shop, cluster, image, worker } = await withOldImage()
    const query = { repo: "drydock.invalid/shop/web", tag: "a".repeat(64) }
    await cluster.call(() => worker.post(`/images/${image}/tag`, { query }))
    cluster.crash("worker1")
    shop.host("worker1").ownImages = undefined
    cluster.start("worker1")
    await cluster.run("65m")
    expect(shippedOn(shop)).toEqual([`${query.repo}:${query.tag}`])
  })
})

describe("nothing is removed", () => {
  it("while the managers lack layers, and their log says so", async () => {
    const { shop, cluster, image } = await withOldImage()
    const current = await shop.deploy("new")
    shop.host("manager1").chunks.clear()
    await cluster.run("65m")
    expect(shippedOn(shop)).toContain(image)
    expect(warningsOf(shop)).toEqual([expect.stringContaining(`managers lack layers of ${current.image}`)])

    await shop.ship()
    await cluster.run("2m")
    expect(shippedOn(shop)).toEqual([current.image])
  })

  it("while the node's own manager is cut off", async () => {
    const shop = new Shipper(3, 0)
    await shop.build("one")
    shop.release(webSpec((await shop.ship()).image, "manager1"))
    await shop.cluster.untilConverged()
    shop.cluster.removeStack("shop")
    await shop.cluster.run("58m")
    await shop.cluster.until(() => shop.host("manager1").chunks.size === 0, { within: "10m" })
    shop.cluster.isolate("manager1")
    await shop.cluster.run("5m")
    expect(shippedOn(shop, "manager1")).toHaveLength(1)
  })

  it("while a manager answers without a review", async () => {
    const { shop, cluster, image } = await withOldImage()
    const { serve } = ImageServer.prototype
    const old = vi.spyOn(ImageServer.prototype, "serve").mockImplementation(function (
      this: ImageServer,
      from,
      request,
    ) {
      serve.call(this, from, { image: request.image })
    })
    onTestFinished(() => old.mockRestore())
    await cluster.run("65m")
    expect(shippedOn(shop)).toEqual([image])

    old.mockRestore()
    await cluster.run("2m")
    expect(shippedOn(shop)).toEqual([])
  })
})
