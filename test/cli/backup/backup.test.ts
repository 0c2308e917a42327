import { readdirSync, readFileSync, statSync } from "node:fs"
import { join } from "node:path"
import { expect, it } from "vitest"
import { folder } from "../../../core/files/entry.ts"
import { onWorker, Shop, server } from "../../support/shop.ts"
import { backUp, manifestOf } from "./disaster.ts"

async function deployed(services: object, volumes: object = { data: {}, cache: {} }): Promise<Shop> {
  const shop = new Shop({ workers: 2 })
  shop.save(services, { volumes })
  await shop.does("stack deploy --compat spec -c compose.yaml shop")
  for (const name of Object.keys(services)) shop.each(name, "echo kept >/data/mark")
  return shop
}

const writing = (volumes: ReadonlyArray<string>, deploy: object = {}) => ({
  ...server,
  volumes,
  deploy: { ...onWorker, ...deploy },
})
const filesOf = (shop: Shop) => manifestOf(shop).Archives.map(({ File }) => File)

it("saves each node's copy of a global service and of replicas, in a folder that only its owner can read", async () => {
  const pair = { replicas: 2, placement: { ...onWorker.placement, max_replicas_per_node: 1 } }
  const shop = await deployed({
    proxy: writing(["cache:/data"], { mode: "global" }),
    app: writing(["/srv/store:/data"], pair),
  })
  await backUp(shop)
  expect(filesOf(shop)).toEqual([
    "shop_cache@worker1.tar",
    "shop_cache@worker2.tar",
    "srv-store@worker1.tar",
    "srv-store@worker2.tar",
  ])
  const modes = ["", ...readdirSync(join(shop.folder, "saved"))].map(
    (name) => statSync(join(shop.folder, "saved", name)).mode & 0o077,
  )
  expect(new Set(modes)).toEqual(new Set([0]))
})

it.each(["data:/data", "/srv/store:/data", "/srv/{{.Task.Slot}}:/data"])(
  "saves %s of a service with 0 replicas",
  async (mount) => {
    const shop = await deployed({
      app: writing([mount], { replicas: 2, placement: { ...onWorker.placement, max_replicas_per_node: 1 } }),
    })
    await shop.does("service scale shop_app=0")
    shop.cluster.run("1m")
    await backUp(shop)
    expect(filesOf(shop)).toHaveLength(2)
  },
)

it("leaves out the copy that a move has left behind, and a folder within a saved one", async () => {
  const shop = await deployed({
    db: writing(["data:/data"]),
    app: writing(["/srv/app:/data", "/srv/app/inner:/inner"]),
  })
  await shop.does("volume move shop_data")
  await backUp(shop)
  expect(manifestOf(shop).Archives).toMatchObject([
    { Name: "shop_data", Node: shop.hosts("db")[0] },
    { Name: "/srv/app", Mounts: [{ Target: "/data" }, { Target: "/inner" }] },
  ])
})

it("saves a folder on a share once", async () => {
  const shop = await deployed({ app: writing(["/mnt/share:/data"], { mode: "global" }) })
  for (const { engine } of shop.cluster.world.hosts)
    engine.putHostFolder("/mnt/share", engine.copyHostFolder("/mnt/share"), { Storage: "network", Inode: "7" })
  await backUp(shop)
  expect(filesOf(shop)).toEqual(["mnt-share.tar"])
})

it("saves the rest if a node is down, and names what is missing", async () => {
  const shop = await deployed({ proxy: writing(["cache:/data"], { mode: "global" }) })
  shop.lose("worker2")
  expect(await backUp(shop, 1)).toContain("volume shop_cache of worker2: worker2 is down")
  expect(manifestOf(shop)).toMatchObject({
    IsFinished: true,
    Archives: [{ Node: "worker1" }],
    Missing: [{ Node: "worker2" }],
  })
})

it("fails for a volume with a driver, until its service has the label that the message names", async () => {
  const nfs = { driver_opts: { type: "nfs", device: ":/data" } }
  const shop = await deployed({ app: writing(["data:/data", "cache:/cache"]) }, { data: {}, cache: nfs })
  const [, label] = /shop_app: (\S+)$/m.exec(await backUp(shop, 1, "first")) ?? []
  await shop.does(`service update --label-add ${label} shop_app`)
  expect(await shop.does("backup --dry-run saved")).toMatch(/^skip +shop_cache.*\nsave +shop_data/m)
  await backUp(shop)
  expect(manifestOf(shop)).toMatchObject({ Archives: [{ Name: "shop_data" }], Skipped: [{ Name: "shop_cache" }] })
})

it("skips shared data only if all its writers have the label", async () => {
  const labels = { "drydock.backup": "skip" }
  const shop = await deployed({
    app: writing(["data:/data"]),
    worker: writing(["data:/data", "cache:/cache"], { labels }),
  })
  await backUp(shop)
  expect(filesOf(shop)).toEqual(["shop_data.tar"])
})

it("never writes into an earlier backup", async () => {
  const shop = await deployed({ db: writing(["data:/data"]) })
  await backUp(shop)
  const read = () =>
    readdirSync(join(shop.folder, "saved")).map((name) => readFileSync(join(shop.folder, "saved", name)))
  const before = read()
  expect(await backUp(shop, 1)).toContain("saved is not empty")
  expect(read()).toEqual(before)
})

it("keeps no part of an archive that breaks off, and the restores refuse an interrupted backup", async () => {
  const shop = await deployed({ db: writing(["data:/data"]) })
  const interrupts: Array<() => void> = []
  shop.parts = {
    onInterrupt: (act) => {
      interrupts.push(act)
      return () => {}
    },
  }
  let isInterrupted = false
  shop.intercept = async (request, send) => {
    if (!request.url.includes("/backups/export")) return send()
    if (isInterrupted) for (const act of interrupts) act()
    return new Response((await (await send()).arrayBuffer()).slice(0, 1_000))
  }

  expect(await backUp(shop, 1, "cut")).toContain("the connection broke off")
  expect(readdirSync(join(shop.folder, "cut"))).toEqual(["manifest.json", "swarm.backup"])
  isInterrupted = true
  expect(await shop.does("backup saved", 130)).toContain("You need this passphrase")
  for (const command of ["restore saved", "swarm restore saved"])
    expect(await shop.does(command, 1)).toContain("was interrupted")
})

it("refuses data that does not fit into its folder before it copies that, and names the label", async () => {
  const shop = await deployed({ db: writing(["data:/data"]), app: writing(["/srv/films:/data"]) })
  const exported: Array<string> = []
  shop.intercept = async (request, send) => {
    if (request.url.includes("/backups/export")) exported.push(await request.clone().text())
    if (!request.url.includes("/backups/list")) return send()
    const listing = JSON.parse(await (await send()).text())
    listing.Copies.find(({ Name }: { Name: string }) => Name === "/srv/films").Bytes = 1e18
    return Response.json(listing)
  }
  expect(await backUp(shop, 1)).toMatch(/\/srv\/films of worker.: it needs 1EB.*shop_app: drydock.backup.\/data=skip/s)
  expect(exported).toEqual([expect.stringContaining("shop_data")])
})

it("fails for a volume with o: bind that exists with other options, so that its data is not in the folder", async () => {
  const shop = new Shop({ workers: 1 })
  const services = { app: writing(["data:/data"], { mode: "global" }) }
  for (const data of [{}, { driver_opts: { type: "none", o: "bind", device: "/srv/store" } }]) {
    shop.save(services, { volumes: { data } })
    await shop.does("stack deploy --compat spec -c compose.yaml shop")
    shop.each("app", "echo kept >>/data/mark")
  }
  expect(shop.each("app", "cat /data/mark")).toEqual(["kept kept"])
  expect(await backUp(shop, 1)).toContain("volume shop_data was created with other options")
})

it("does not take another node's share for the data of a volume with other options", async () => {
  const shop = new Shop({ workers: 1 })
  const bound = { driver_opts: { type: "none", o: "bind", device: "/mnt/share" } }
  for (const [data, placement] of [
    [{}, onWorker.placement],
    [bound, {}],
  ]) {
    for (const { engine } of shop.cluster.world.hosts)
      engine.putHostFolder("/mnt/share", folder(), { Storage: "network", Inode: "7" })
    shop.save({ app: writing(["data:/data"], { mode: "global", placement }) }, { volumes: { data } })
    await shop.does("stack deploy --compat spec -c compose.yaml shop")
    shop.each("app", "echo kept >/data/mark")
  }
  expect(await backUp(shop, 1)).toContain("/mnt/share of worker1: the data is not there")
})
