import { gzipSync } from "node:zlib"
import { describe, expect, it, vi } from "vitest"
import { httpEngine } from "../../../client/connection/http.ts"
import { CliError } from "../../../client/errors.ts"
import { failoverEngine } from "../../../client/managers/failover.ts"
import { Managers } from "../../../client/managers/managers.ts"
import { importImage } from "../../../client/shipping/import.ts"
import { shipImage } from "../../../client/shipping/ship.ts"
import { complete } from "../../../core/work.ts"
import { createBackup } from "../../../nodes/node/backup/create.ts"
import { batchChunks } from "../../../nodes/shipping/batch.ts"
import { filler, Shipper, webSpec } from "./shipper.ts"

const managers = ["manager1", "manager2", "manager3"]
const counts = (shop: Shipper): ReadonlyArray<number> => managers.map((name) => shop.host(name).chunks.size)

describe("an upload", () => {
  it("sends only the changed layer, and the node fetches only that", async () => {
    const shop = new Shipper()
    expect((await shop.deploy("one")).bytesSent).toBeGreaterThan(2 ** 20)
    expect(await shop.page()).toBe("one")
    // A fetch of the first image's chunks would now fail.
    for (const { chunks } of managers.map((name) => shop.host(name)))
      for (const hash of chunks.keys()) chunks.set(hash, Buffer.of())
    expect((await shop.deploy("two")).bytesSent).toBeLessThan(10_000)
    expect(await shop.page()).toBe("two")
  })

  it("returns the kept name for a build or files that differ only in times", async () => {
    const shop = new Shipper(1)
    const { image } = await shop.deploy("one")
    await shop.build("one", 5_000)
    expect(image).not.toContain(shop.host("laptop").engine.image("web")?.Id.slice(7))
    expect(await shop.ship()).toMatchObject({ image, bytesSent: 0, isUnchanged: true })
    const files = await shop.shipFiles("a")
    expect(await shop.shipFiles("a", {}, 9_000)).toMatchObject({ image: files.image, bytesSent: 0 })
    expect((await shop.shipFiles("b")).image).not.toBe(files.image)
  })

  it("does not export an image again that the cluster holds", async () => {
    const shop = new Shipper()
    const laptop = shop.client("laptop")
    const stream = vi.spyOn(laptop, "stream")
    const options = { manager: shop.client("manager1"), stack: "shop", name: "web" }
    const ship = () => shop.cluster.call(() => shipImage(laptop, "web", options))
    await shop.build("one")
    const first = await ship()
    expect(await ship()).toEqual({ ...first, bytesSent: 0, isUnchanged: true })
    expect(stream).toHaveBeenCalledTimes(1)
  })

  it("stores nothing in a dry run, whose image passes a preview but no release", async () => {
    const shop = new Shipper()
    await shop.build("one")
    const planned = await shop.ship({ dryRun: true })
    expect(counts(shop)).toEqual([0, 0, 0])
    expect(shop.release(webSpec(planned.image), { preview: "effects" }).Refusals).toEqual([])
    expect(shop.release(webSpec(planned.image)).Refusals[0]?.Message).toContain("on 0 of 3 managers")
    expect(await shop.ship()).toEqual(planned)
  })

  it("continues at the next manager when its own crashes", async () => {
    const shop = new Shipper()
    const { cluster } = shop
    const hosts = [cluster.url("manager1"), cluster.url("manager2")] as const
    const manager = failoverEngine(new Managers({ hosts, connect: (host) => httpEngine(host, "test") }))
    await shop.shipFiles(filler(9), {
      manager,
      onProgress: ({ phase }) => {
        if (phase === "upload" && shop.host("manager1").running) cluster.crash("manager1")
      },
    })
    expect(counts(shop)[0]).toBeLessThan(11)
    expect(counts(shop).slice(1)).toEqual([11, 11])
    cluster.start("manager1")
    await cluster.until(() => counts(shop)[0] === 11)
  })

  it("is copied to the other managers before it ends, in batches that a backup omits and that expire", async () => {
    const shop = new Shipper()
    const { cluster } = shop
    const client = shop.client("manager1")
    let puts = 0
    const put: typeof client.put = (path, options) =>
      ++puts > batchChunks + 1 ? Promise.reject(new CliError("interrupted")) : client.put(path, options)
    const text = filler(batchChunks + 2)
    await expect(shop.shipFiles(text, { manager: { ...client, put } })).rejects.toThrow("interrupted")
    await cluster.run("5s")
    expect(counts(shop)).toEqual([batchChunks + 1, batchChunks, batchChunks])

    const backup = complete(createBackup(shop.host("manager1").manager?.store, 0))
    expect(backup).toMatchObject({ success: { header: { Images: 1 } } })
    await cluster.run("65m")
    expect(counts(shop)).toEqual([0, 0, 0])
  })

  it("takes the place of an import that the manager does not offer", async () => {
    const shop = new Shipper(1)
    shop.release(webSpec("nginx:alpine", "manager1"))
    await shop.cluster.untilConverged()
    const options = { manager: shop.client("manager1"), stack: "shop", name: "web" }
    const { image } = await shop.cluster.call(() => importImage("nginx:alpine", options))
    expect(shop.release(webSpec(image)).Refusals).toEqual([])
  })

  it("gets a valid name of its own for any stack and name", async () => {
    const shop = new Shipper(1)
    const names = new Set<string>()
    for (const name of ["Web", "web", "./über/../x_", ""]) names.add((await shop.shipFiles("a", { name })).image)
    expect(names.size).toBe(4)
  })
})

describe("a manager that is still copying an image", () => {
  /** Releases an image for manager3, which has a slow link. Returns the hashes that the others have served since. */
  async function loadOnStraggler(shop: Shipper): Promise<ReadonlyArray<string>> {
    const others = ["manager1", "manager2"]
    for (const other of others) shop.cluster.setLink(other, "manager3", { latency: 100 })
    await shop.build(`page${filler(20)}`)
    const { image } = await shop.ship()
    const reads = others.map((other) => vi.spyOn(shop.host(other).chunks, "get"))
    shop.release(webSpec(image, "manager3"))
    await shop.cluster.untilConverged()
    expect(shop.host("manager3").engine.image(image)).toBeDefined()
    return reads.flatMap(({ mock }) => mock.calls.flat())
  }

  it("loads it without fetching a chunk twice", async () => {
    const served = await loadOnStraggler(new Shipper(3, 0))
    expect(served.length).toBeGreaterThan(10)
    expect(served).toEqual([...new Set(served)])
  })

  it("loads it from the others if it cannot read its own copy", async () => {
    const shop = new Shipper(3, 0)
    vi.spyOn(shop.host("manager3").unreadableChunks, "has").mockReturnValue(true)
    await loadOnStraggler(shop)
  })
})

describe("without the laptop", () => {
  it("a late node and a rollback after a prune get their layers, though the first manager is lost", async () => {
    const shop = new Shipper()
    const { cluster } = shop
    const first = await shop.deploy("one")
    const { image } = await shop.deploy("two")
    cluster.crash("laptop")
    cluster.crash("manager1")
    await cluster.run("10s")
    cluster.addHost("late")
    cluster.join("late", "worker")
    shop.release(webSpec(image, "late"))
    expect(await shop.page()).toBe("two")
    await cluster.call(async () => {
      await shop.client("worker1").post("/containers/prune")
      await shop.client("worker1").post("/images/prune", { filters: [["dangling", "false"]] })
    })
    expect(shop.host("worker1").engine.image(first.image)).toBeUndefined()
    cluster.request({ op: "stack.rollback", name: "shop", to: 1 })
    expect(await shop.page()).toBe("one")
  })

  it("a damaged chunk is fetched from another manager, and repaired", async () => {
    const shop = new Shipper()
    await shop.build("one")
    const { image } = await shop.ship()
    await shop.cluster.run("1s")
    const { chunks } = shop.host(shop.cluster.leader() ?? "")
    const config = image.slice(-64)
    const good = chunks.get(config)
    chunks.set(config, gzipSync("{}"))
    shop.release(webSpec(image))
    expect(await shop.page()).toBe("one")
    expect(chunks.get(config)).toEqual(good)
  })

  it("the only manager with an image cannot be demoted or leave until another has it, and deletes it an hour later", async () => {
    const shop = new Shipper(1)
    const { cluster } = shop
    await shop.shipFiles(filler(30))
    cluster.setLink("manager1", "worker1", { latency: 100 })
    cluster.promote("worker1")
    await cluster.until(() => cluster.node("worker1").ManagerStatus !== undefined)
    expect(() => cluster.demote("manager1")).toThrow("manager1 is the only manager with the layers of")
    expect(() => cluster.leave("manager1", { force: true })).toThrow("manager1 is the only manager with the layers of")
    await cluster.run("20s")
    cluster.demote("manager1")
    expect(shop.host("worker1").chunks.size).toBe(32)
    await cluster.run("61m")
    expect(shop.host("manager1").chunks.size).toBe(0)
  })

  it("a manager is not demoted while that leaves one copy of an image and its successor still copies", async () => {
    const shop = new Shipper(2)
    const { cluster } = shop
    await shop.shipFiles(filler(30))
    for (const manager of ["manager1", "manager2"]) cluster.setLink(manager, "worker1", { latency: 100 })
    cluster.promote("worker1")
    await cluster.until(() => cluster.node("worker1").ManagerStatus?.Reachability === "reachable")
    expect(() => cluster.demote("manager2")).toThrow("worker1 is still copying")
    await cluster.run("20s")
    cluster.demote("manager2")
    expect(shop.host("worker1").chunks.size).toBe(32)
  })

  it("the only manager with an image can leave a swarm that has no quorum", async () => {
    const shop = new Shipper(1)
    const { cluster } = shop
    await shop.shipFiles(filler(30))
    cluster.setLink("manager1", "worker1", { latency: 100 })
    cluster.promote("worker1")
    await cluster.until(() => cluster.node("worker1").ManagerStatus !== undefined)
    cluster.crash("worker1")
    await cluster.call(() => shop.client("manager1").post("/swarm/leave", { query: { force: 1 } }))
    expect(shop.host("manager1").chunks.size).toBe(0)
  })

  it("a former manager brings the layers back when it is promoted after a recovery", async () => {
    const shop = new Shipper()
    const { cluster } = shop
    const { image } = await shop.deploy("one")
    await cluster.run("5s")
    cluster.crash("manager2")
    cluster.crash("manager3")
    shop.host("manager1").chunks.clear()
    cluster.init("manager1", { forceNewCluster: true })
    cluster.start("manager2")
    await cluster.run("5m")
    expect(shop.host("manager2").role).toBe("worker")
    cluster.promote("manager2")
    await cluster.run("61m")
    shop.release(webSpec(image, "manager1"))
    expect(await shop.page()).toBe("one")
    expect(shop.host("manager2").chunks.size).toBe(shop.host("manager1").chunks.size)
  })

  it("layers stay while a release names them, and go with their stack", async () => {
    const shop = new Shipper(1)
    const { chunks } = shop.host("manager1")
    await shop.deploy("one")
    await shop.deploy("two")
    const released = chunks.size
    await shop.shipFiles("never released")
    await shop.cluster.run("55m")
    expect(chunks.size).toBe(released + 2)
    await shop.cluster.run("10m")
    expect(chunks.size).toBe(released)
    shop.cluster.removeStack("shop")
    await shop.cluster.run("3m")
    expect(chunks.size).toBe(0)
  })
})

describe("a new deploy repairs", () => {
  it("chunks that were deleted on every manager", async () => {
    const shop = new Shipper()
    const { image } = await shop.deploy("one")
    const before = counts(shop)
    for (const name of managers) shop.host(name).chunks.clear()
    expect(await shop.ship()).toMatchObject({ image, isUnchanged: true })
    await shop.cluster.run("5s")
    expect(counts(shop)).toEqual(before)
  })

  it("a new cluster that was forced on a manager without the layers, whose tasks say what they lack", async () => {
    const shop = new Shipper()
    const { cluster } = shop
    const { image } = await shop.deploy("one")
    cluster.crash("manager2")
    cluster.crash("manager3")
    shop.host("manager1").chunks.clear()
    cluster.init("manager1", { forceNewCluster: true })
    shop.release(webSpec(image, "manager1"))
    await cluster.run("90s")
    expect(JSON.stringify(cluster.request({ op: "why", name: "shop_web" }))).toContain(
      "upload them with 'drydock deploy'",
    )
    // This build has other times, so it cannot supply the kept image.
    await shop.build("one", 5_000)
    const again = await shop.ship()
    expect(again.isUnchanged).toBe(false)
    shop.release(webSpec(again.image, "manager1"))
    expect(await shop.page()).toBe("one")
  })
})

it("a node stops loading the image of a removed service, and loads it for a later one", async () => {
  const shop = new Shipper(1)
  const { cluster } = shop
  cluster.setLink("manager1", "worker1", { latency: 500 })
  await shop.build(`page${filler(30)}`)
  const { image } = await shop.ship()
  const reads = vi.spyOn(shop.host("manager1").chunks, "get")
  shop.release(webSpec(image))
  await cluster.until(() => reads.mock.calls.length > 0)
  cluster.request({ op: "service.remove", name: "shop_web" })
  await cluster.run("1m")
  expect(reads.mock.calls.length).toBeLessThan(30)
  expect(shop.host("worker1").engine.image(image)).toBeUndefined()
  shop.release(webSpec(image))
  await cluster.untilConverged()
  expect(cluster.running("shop_web")).toHaveLength(1)
})

it("a small service fails over while its new node still loads a large image", async () => {
  const shop = new Shipper(1, 2)
  const { cluster } = shop
  await shop.build("small")
  const { image: smallImage } = await shop.ship()
  const small = webSpec(smallImage)
  const onWorkers = { ...small.TaskTemplate, Placement: { Constraints: ["node.role==worker"] } }
  shop.release({ ...small, TaskTemplate: onWorkers })
  await cluster.untilConverged()
  const hasSmall = shop.host("worker1").engine.image(smallImage) !== undefined
  const [from, to] = hasSmall ? (["worker1", "worker2"] as const) : (["worker2", "worker1"] as const)
  await shop.build(`large${filler(30)}`)
  const { image } = await shop.ship({ stack: "other" })
  cluster.setLink("manager1", to, { latency: 2_000 })
  cluster.request({ op: "service.create", spec: { ...webSpec(image, to), Name: "other_web", Labels: {} } })
  await cluster.run("10s")
  const [first] = cluster.running("shop_web")

  cluster.drain(from)
  await cluster.until(() => cluster.running("shop_web").some(({ ID }) => ID !== first?.ID))

  expect(shop.host(to).engine.image(image)).toBeUndefined()
})
