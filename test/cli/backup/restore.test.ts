import { readFileSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { expect, it } from "vitest"
import { onWorker, Shop, server } from "../../support/shop.ts"
import { backUp, manifestOf, onFreshHosts } from "./disaster.ts"

const writing = (volumes: ReadonlyArray<string>, deploy: object = {}) => ({
  ...server,
  volumes,
  deploy: { ...onWorker, ...deploy },
})
const volumes = { data: {}, cache: {}, slot: { name: "member-{{.Task.Slot}}" } }

/** Each container has "saved" in /data/mark in the backup, and "later" afterwards. */
async function backedUp(services: object, workers = 2): Promise<Shop> {
  const shop = new Shop({ workers })
  shop.save(services, { volumes })
  await shop.does("stack deploy --compat spec -c compose.yaml shop")
  const mark = (text: string) => Object.keys(services).flatMap((name) => shop.each(name, `echo ${text} >/data/mark`))
  mark("saved")
  await backUp(shop)
  mark("later")
  return shop
}

const marks = (shop: Shop, ...services: ReadonlyArray<string>) =>
  services.flatMap((name) => shop.each(name, "cat /data/mark"))
const savedBy = (shop: Shop): string => join(shop.folder, "saved")
const three = {
  db: writing(["data:/data"]),
  app: writing(["/srv/uploads:/data"]),
  proxy: writing(["cache:/data"], { mode: "global" }),
}

it("keeps data that is not missing, and sets it aside with --replace", async () => {
  const shop = await backedUp(three, 1)
  expect(await shop.does("restore saved", 1)).toContain("add --replace")
  expect(marks(shop, "db", "app", "proxy")).toEqual(["later", "later", "later"])

  const asides = (await shop.does("restore --replace saved")).match(/\S+\.aside-\w+/g) ?? []
  expect(marks(shop, "db", "app", "proxy")).toEqual(["saved", "saved", "saved"])
  const engine = shop.cluster.world.host("worker1")?.engine
  const files = asides.map((name) =>
    name.startsWith("/") ? engine?.hostEntry(`${name}/mark`) : engine?.volumeFiles(name).entries.get("mark"),
  )
  expect(files).toMatchObject([{ data: "later\n" }, { data: "later\n" }, { data: "later\n" }])

  shop.each("db", "echo again >/data/mark")
  await shop.does("restore --replace saved shop_data")
  expect(marks(shop, "db")).toEqual(["saved"])
})

it("restores a folder that was emptied, and restarts no other service", async () => {
  const shop = await backedUp(three, 1)
  const others = () => ["db", "proxy"].flatMap((name) => shop.tasks(name).map(({ ID }) => ID))
  const before = others()
  shop.each("app", "rm /data/mark")
  await shop.does("restore saved /srv/uploads/")
  expect(marks(shop, "app")).toEqual(["saved"])
  expect(others()).toEqual(before)
})

it("waits for a node that is down, unless the user follows the advice of why", async () => {
  const shop = await backedUp({ db: three.db })
  shop.lose(shop.hosts("db")[0])
  expect(await shop.does("restore saved", 1)).toContain("may come back with newer data")
  const [command = ""] = /(?<=drydock )restore FOLDER.*/.exec(await shop.does("why shop_db")) ?? []
  await shop.does(command.replace("FOLDER", "saved"))
  expect(marks(shop, "db")).toEqual(["saved"])
})

it("keeps what a replica has written on another node since it failed over", async () => {
  const shop = await backedUp({ app: three.app })
  const [lost] = shop.hosts("app")
  shop.lose(lost)
  await shop.does(`node rm --force ${lost}`)
  shop.each("app", "echo elsewhere >/data/mark")
  await shop.does("restore saved", 1)
  expect(marks(shop, "app")).toEqual(["elsewhere"])
})

it("replaces the copies that global services have begun on fresh hosts, on the nodes that it suggests", async () => {
  const old = await backedUp({ proxy: three.proxy }, 3)
  const shop = await onFreshHosts(old, ["worker2", "worker4"])
  shop.each("proxy", "echo new >/data/mark")
  const text = await shop.does(`restore ${savedBy(old)}`, 1)
  expect(text).toMatch(/--node worker1=worker4.*--exclude shop_cache@worker3.tar/s)

  expect(await shop.does(`restore --node worker1=worker4 --exclude shop_cache@worker3.tar ${savedBy(old)}`)).toContain(
    "Restored 1 archive",
  )
  expect(marks(shop, "proxy")).toEqual(["saved", "saved"])
})

it("changes nothing for a service with a damaged archive, and goes on with the same command", async () => {
  const old = await backedUp({ ...three, db: writing(["data:/data", "/srv/log:/log"]) }, 1)
  const path = join(savedBy(old), "shop_data.tar")
  const whole = readFileSync(path)
  writeFileSync(path, whole.toString("latin1").replace("saved", "wrong"), "latin1")
  const shop = await onFreshHosts(old, ["worker1"])

  expect(await shop.does(`restore ${savedBy(old)}`, 1)).toContain("shop_data.tar is damaged")
  expect(shop.tasks("db")).toEqual([])
  const engine = shop.cluster.world.host("worker1")?.engine
  expect(engine?.volumes().map(({ Name }) => Name)).toEqual(["shop_cache"])
  expect(engine?.hostEntry("/srv/log")).toBeUndefined()

  shop.each("app", "echo since >/data/mark")
  writeFileSync(path, whole)
  expect(await shop.does(`restore ${savedBy(old)}`)).toContain("Restored 2 archives")
  expect(marks(shop, "db", "app", "proxy")).toEqual(["saved", "since", "saved"])
})

it.each([
  ["a path that no service mounts", { Name: "/etc" }],
  ["the folder above a mounted one", { Name: "/srv" }],
  ["a path that leaves the mounted one", { Name: "/srv/uploads/../../etc" }],
  [
    "a folder that is only read",
    { Name: "/srv/config", Mounts: [{ Service: "shop_app", Slot: 1, Target: "/config" }] },
  ],
  ["a volume that no service mounts", { Name: "other", Scope: "cluster" }],
])("does not write to %s", async (_, change) => {
  const shop = await backedUp({ app: writing(["/srv/uploads:/data", "/srv/config:/config:ro"]) })
  const manifest = manifestOf(shop)
  shop.write(
    "saved/manifest.json",
    JSON.stringify({ ...manifest, Archives: manifest.Archives.map((one) => ({ ...one, ...change })) }),
  )
  expect(await shop.does("restore --replace saved", 1)).toContain("no service of this cluster writes to it")
  expect(marks(shop, "app")).toEqual(["later"])
})

it("refuses a manifest that names a file outside its folder, a later format, and names that the backup lacks", async () => {
  const shop = await backedUp({ db: three.db })
  expect(await shop.does("restore saved shop_dat", 1)).toContain(
    'no data of a stack, service, volume or folder "shop_dat"',
  )
  expect(await shop.does("restore --node old=worker1 saved", 1)).toContain('no data of a node "old"')
  const text = JSON.stringify(manifestOf(shop))
  shop.write("saved/manifest.json", text.replace("shop_data.tar", "../shop_data.tar"))
  expect(await shop.does("restore saved", 1)).toContain("is not a valid manifest")
  shop.write("saved/manifest.json", text.replace('"Format":1', '"Format":2'))
  expect(await shop.does("restore saved", 1)).toContain("a later release")
})

it("names the command that starts a service without the volume that was skipped", async () => {
  const old = await backedUp({
    db: writing(["data:/data", "cache:/cache"], { labels: { "drydock.backup./cache": "skip" } }),
  })
  const shop = await onFreshHosts(old, ["worker3", "worker4"])
  const [command = ""] = /volume use --empty [^']+/.exec(await shop.does(`restore ${savedBy(old)}`, 1)) ?? []
  await shop.does(`${command} --force`)
  await shop.does(`restore ${savedBy(old)}`)
  expect(marks(shop, "db")).toEqual(["saved"])
})

it("exits with 1 if a service does not run on its data", async () => {
  const old = await backedUp({
    app: { ...three.app, command: ["sh", "-c", "! grep -q saved /data/mark && exec sleep 1d"] },
  })
  expect(await old.does("restore --replace --timeout 30s saved", 1)).toContain("shop_app does not run on its data")
})

it.each(["restore", "import"])(
  "finds nodes for a database and three members that only just fit on two: %s",
  async (command) => {
    const memory = new Shop().cluster.nodes()[0]?.Description.Resources.MemoryBytes ?? 0
    const reserving = (percent: number) => ({
      resources: { reservations: { memory: String(Math.floor((memory * percent) / 100)) } },
    })
    const old = await backedUp(
      {
        db: writing(["data:/data"], reserving(90)),
        member: writing(["slot:/data"], { ...reserving(30), replicas: 3 }),
      },
      4,
    )
    const shop = await onFreshHosts(old, ["worker5", "worker6"])

    if (command === "restore") await shop.does(`restore ${savedBy(old)}`)
    else
      for (const { Name, File } of manifestOf(old).Archives)
        await shop.does(`volume import -i ${join(savedBy(old), File)} ${Name}`)
    shop.settle()
    expect(marks(shop, "db", "member")).toEqual(["saved", "saved", "saved", "saved"])
  },
)

it("spreads the replicas of a set", async () => {
  const old = await backedUp({ member: writing(["slot:/data"], { replicas: 3 }) }, 3)
  const shop = await onFreshHosts(old, ["worker4", "worker5", "worker6"])
  await shop.does(`restore ${savedBy(old)}`)
  expect(shop.hosts("member").toSorted()).toEqual(["worker4", "worker5", "worker6"])
})

it.each([
  ["constraints exclude the first node", { constraints: ["node.hostname==worker2"] }],
  ["replica may run on any worker", onWorker.placement],
])("restores a share on the node of its writer, whose %s", async (_, placement) => {
  const shop = await backedUp({ app: writing(["/mnt/share:/data"], { placement }) })
  const [host = ""] = shop.hosts("app")
  const files = shop.cluster.world.host(host)?.engine.copyHostFolder("/mnt/share")
  for (const { engine } of shop.cluster.world.hosts)
    engine.putHostFolder("/mnt/share", files, { Storage: "network", Inode: "7" })
  await backUp(shop, 0, "shared")
  expect(await shop.does("restore --replace shared")).toContain(`Restored /mnt/share on ${host}.`)
})

it("accepts a task on any node that has the restored share", async () => {
  const shop = await backedUp({ app: writing(["/mnt/share:/data"]) }, 1)
  const files = shop.cluster.world.host("worker1")?.engine.copyHostFolder("/mnt/share")
  for (const { engine } of shop.cluster.world.hosts)
    engine.putHostFolder("/mnt/share", files, { Storage: "network", Inode: "7" })
  await backUp(shop, 0, "shared")
  expect(await shop.does("restore --replace --node worker1=manager1 shared")).toContain("/mnt/share on manager1.")
  expect(shop.hosts("app")).toEqual(["worker1"])
})

it("restores a folder that was behind a link only after the folder with that link", async () => {
  const old = await backedUp({ app: writing(["/srv/app:/app", "/srv/app/linked:/data"]) }, 1)
  const engine = old.cluster.world.host("worker1")?.engine
  const facts = { RealPath: "/mnt/disk", Storage: "local", Inode: "7" } as const
  engine?.putHostFolder("/srv/app/linked", engine.copyHostFolder("/srv/app/linked"), facts)
  await backUp(old, 0, "linked")
  expect(await old.does("restore --replace linked")).toContain("Restored 2 archives")

  const saved = join(old.folder, "linked")
  const shop = await onFreshHosts(old, ["worker1"], saved)
  expect(await shop.does(`restore ${saved}`, 1)).toContain("it was behind a link within /srv/app")
  expect(await shop.does(`restore --replace ${saved} /srv/app/linked`)).toContain("Restored 1 archive")
})
