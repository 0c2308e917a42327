// Two servers on one data directory, and neighbours that are none.

import { describe, expect, it, onTestFinished, vi } from "vitest"
import { VolumeController } from "../../../../nodes/agent/volumes/controller.ts"
import { perform } from "../../../../sim/actions/table.ts"
import { Shop } from "../../../support/shop.ts"

const data = "/var/lib/postgresql/data"
const postgres = (mount: unknown, more = {}) => ({
  image: "postgres:16",
  restart: "always",
  environment: { POSTGRES_PASSWORD: "x" },
  volumes: [mount],
  ...more,
})
const long = { type: "bind", source: "/srv/db", target: data }
const volumes = { data: {} }
const runOld = `run -d --name old --restart always -e POSTGRES_PASSWORD=x -v /srv/db:${data} postgres:16`

const newShop = (workers = 0) => new Shop({ workers }, { servesMachines: true })

const serversOf = ({ cluster }: Shop): ReadonlyArray<string> =>
  cluster.world.hosts
    .flatMap(({ engine }) => engine.containers())
    .filter(({ State, Image, Argv }) => State.Status === "running" && /postgres|redis/.test(Image) && !Argv.length)
    .map(({ Name }) => Name.replace(/\..*/, ""))

describe("a deploy that adds a second server", () => {
  it.each([
    ["a volume", `data:${data}`, 1],
    ["a pinned folder", `/srv/db:${data}`, 1],
    ["a folder of the only node", long, 0],
  ])("is refused on %s, until --prune removes the first", async (_, mount, workers) => {
    const shop = newShop(workers)
    shop.save({ db: postgres(mount) }, { volumes })
    await shop.deploys()
    shop.save({ db: postgres(mount), copy: postgres(mount) }, { volumes })
    expect(await shop.deploys(1)).toMatch(/shop_copy and shop_db would both run a database on .* Nothing was changed/)
    shop.save({ copy: postgres(mount) }, { volumes })
    expect(await shop.deploys(1)).toContain("--prune")
    await shop.deploys(0, "--prune")
    expect(serversOf(shop)).toEqual(["shop_copy"])
  })

  it("goes ahead if the two have different directories, nodes, or the label", async () => {
    const shop = newShop(1)
    const on = (host: string) => ({ deploy: { placement: { constraints: [`node.hostname==${host}`] } } })
    const services = {
      first: postgres(`data:${data}`),
      below: postgres(`data:${data}`, { environment: { POSTGRES_PASSWORD: "x", PGDATA: `${data}/below` } }),
      labelled: postgres(`data:${data}`, { deploy: { labels: { "drydock.share": "true" } } }),
      here: postgres(long, on("manager1")),
      there: postgres(long, on("worker1")),
    }
    shop.save(services, { volumes })
    await shop.deploys()
    expect(serversOf(shop)).toHaveLength(5)
  })

  it("only warns of two of Redis, and so does why", async () => {
    const shop = newShop()
    const redis = { image: "redis:7", restart: "always", volumes: ["/srv/cache:/data"] }
    shop.save({ cache: redis, queue: redis })
    expect(await shop.deploys()).toContain("each replaces the files that the other has saved")
    shop.cluster.run("1m")
    expect(serversOf(shop)).toHaveLength(2)
    expect((await shop.run("why")).text).toContain("give each its own folder or volume")
  })
})

it("a second replica waits, and a start-first update stops the old server first", async () => {
  const shop = newShop()
  for (const TZ of ["UTC", "CET"]) {
    const environment = { POSTGRES_PASSWORD: "x", TZ }
    shop.save({ db: postgres(long, { environment, deploy: { update_config: { order: "start-first" } } }) })
    await shop.deploys()
  }
  await shop.does("service scale -d shop_db=2")
  shop.cluster.run("1m")
  expect([shop.started("db").length, serversOf(shop)]).toEqual([2, ["shop_db"]])
  expect((await shop.run("why")).text).toContain("run one replica")
})

it("compose run starts a client beside the database, and no second server", async () => {
  const shop = newShop()
  shop.save({ db: postgres(`/srv/db:${data}`) })
  await shop.deploys()
  await shop.does("compose run -T db ls /")
  await shop.does("compose run -d -e TZ=UTC db")
  shop.cluster.run("1m")
  expect(serversOf(shop)).toEqual(["shop_db"])
  expect(shop.cluster.tasks().map(({ Status }) => Status.Err)).toContainEqual(
    expect.stringContaining("compose stop db"),
  )
})

it("two servers whose directory is unknown are not refused, and one waits", async () => {
  const shop = newShop()
  const db = postgres("/srv/db:/var/lib/postgresql", { image: "postgres:18" })
  shop.save({ db, copy: db })
  await shop.deploys(0, "--detach")
  shop.cluster.run("1m")
  expect(serversOf(shop)).toHaveLength(1)
})

it.each([
  ["a volume", `data:${data}`, `shop_data:${data}`, {}],
  ["an unprotected volume", `data:${data}`, `shop_data:${data}`, { labels: { "drydock.volume": "per-node" } }],
  ["a pinned folder", `/srv/db:${data}`, `/srv/db:${data}`, {}],
  ["a folder", long, `/srv/db:${data}`, {}],
  ["a folder, as a global service", long, `/srv/db:${data}`, { mode: "global" }],
])("a database on %s returns beside crond, and why finds no problem", async (_, mount, theirs, deploy) => {
  const shop = newShop()
  shop.save({ db: postgres(mount, { deploy }) }, { volumes })
  await shop.deploys()
  await shop.does(`run -d --name cron --restart always -v ${theirs} alpine crond -f`)
  shop.cluster.run("1m")
  expect((await shop.run("why")).text).not.toContain("cron")
  await shop.does("service update --force shop_db")
  shop.reboot("manager1")
  shop.cluster.run("1m")
  expect(serversOf(shop)).toEqual(["shop_db"])
})

it.each([
  [`data:${data}`, `shop_data:${data}`],
  [`/srv/db:${data}`, `/srv/db:${data}`],
])("a database's first start on %s waits for an unknown image at its mount point", async (mount, theirs) => {
  const shop = newShop()
  await shop.does(`run -d --name old --restart always -v ${theirs} example/db`)
  shop.save({ db: postgres(mount) }, { volumes })
  await shop.deploys(0, "--detach")
  shop.cluster.run("1m")
  expect(serversOf(shop)).toEqual([])
})

it.each([
  [`data:${data}`, `shop_data:${data}`],
  [`/srv/db:${data}`, `/srv/db:${data}`],
])("a database that moves to another directory of %s waits there as at a first start", async (mount, theirs) => {
  const shop = newShop()
  const save = (name: string) =>
    shop.save(
      { db: postgres(mount, { environment: { POSTGRES_PASSWORD: "x", PGDATA: `${data}/${name}` } }) },
      { volumes },
    )
  save("new")
  await shop.deploys()
  await shop.does(`run -d --name old --restart always -e PGDATA=${data}/old -v ${theirs} example/db`)
  save("old")
  await shop.deploys(0, "--detach")
  shop.cluster.run("1m")
  expect(serversOf(shop)).toEqual([])
  await shop.does("stop old")
  shop.cluster.run("1m")
  expect(serversOf(shop)).toEqual(["shop_db"])
})

describe.each([
  ["a volume", `data:${data}`, `shop_data:${data}`, {}],
  ["a folder", `/srv/db:${data}`, `/srv/db:${data}`, {}],
  ["a volume, as a global service", `data:${data}`, `shop_data:${data}`, { mode: "global" }],
])("a database's first start on %s", (_, mount, theirs, deploy) => {
  const retries: Readonly<Record<string, (shop: Shop) => unknown>> = {
    "a restart of the daemon": ({ cluster }) => {
      perform(cluster, { do: "kill-daemon", host: "manager1" })
      cluster.run("2s")
      perform(cluster, { do: "thaw", host: "manager1" })
    },
    "a reboot": ({ cluster }) => {
      cluster.apply({ type: "crash", host: "manager1" })
      cluster.run("1m")
      cluster.apply({ type: "start", host: "manager1" })
    },
    "an update": (shop) => shop.does("service update --detach --force shop_db"),
    "a removal and another deploy": async (shop) => {
      await shop.does("stack rm shop")
      shop.cluster.run("1m")
      await shop.deploys(0, "--detach")
    },
  }
  it.each(Object.entries(retries))("still waits after %s", async (_, retry) => {
    const shop = newShop()
    await shop.does(`run -d --name old --restart always -v ${theirs} example/db`)
    shop.save({ db: postgres(mount, { deploy }) }, { volumes })
    await shop.deploys(0, "--detach")
    shop.cluster.run("30s")
    await retry(shop)
    shop.cluster.run("1m")
    expect(serversOf(shop)).toEqual([])
    await shop.does("stop old")
    shop.cluster.run("1m")
    expect(serversOf(shop)).toEqual(["shop_db"])
  })
})

it("a database returns beside crond after its project was removed", async () => {
  const shop = newShop()
  shop.save({ db: postgres(`data:${data}`) }, { volumes })
  await shop.deploys()
  await shop.does(`run -d --name cron --restart always -v shop_data:${data} alpine crond -f`)
  await shop.does("stack rm shop")
  shop.cluster.run("1m")
  await shop.deploys(0, "--detach")
  shop.cluster.run("1m")
  expect(serversOf(shop)).toEqual(["shop_db"])
})

it("why only warns of a container that may be a server", async () => {
  const shop = newShop()
  shop.save({ db: postgres(`/srv/db:${data}`) })
  await shop.deploys()
  await shop.does(`${runOld} sleep 1d`)
  shop.cluster.run("1m")
  const { Problems } = shop.cluster.request({ op: "why", name: "shop_db" })
  expect(Problems).toMatchObject([{ Level: "warning", Cause: expect.stringContaining("may be two database servers") }])
  expect(JSON.stringify(Problems)).not.toContain("destroy")
})

it("a job that upgrades the files runs once its database is stopped, as advised", async () => {
  const shop = newShop()
  const upgrade = { image: "postgres:16", command: ["sh", "-c", "true || pg_ctl start"], volumes: [`data:${data}`] }
  const depends_on = { upgrade: { condition: "service_completed_successfully" } }
  const save = (TZ: string) =>
    shop.save(
      { upgrade, db: postgres(`data:${data}`, { depends_on, environment: { POSTGRES_PASSWORD: "x", TZ } }) },
      { volumes },
    )
  save("UTC")
  await shop.deploys()
  save("CET")
  await shop.deploys(0, "--detach")
  shop.cluster.run("1m")
  const { text } = await shop.run("why")
  expect(text.replace(/\s+/g, " ")).toContain("'drydock compose stop db'")
  expect(text).not.toMatch(/remove|drydock\.share/)

  await shop.does("compose stop --yes db")
  shop.cluster.run("1m")
  await shop.does("compose start db")
  expect(shop.shell("db", "echo $TZ")).toContain("CET")
})

it("a step waits with its database, and both start once the old server has stopped", async () => {
  const shop = newShop()
  await shop.does(runOld)
  const pre_start = [{ image: "alpine", command: `touch ${data}/upgraded` }]
  shop.save({ db: postgres(`/srv/db:${data}`, { pre_start }) })
  await shop.deploys(0, "--detach")
  shop.cluster.run("1m")
  expect(await shop.does(`exec old ls ${data}`)).not.toContain("upgraded")

  expect((await shop.run("why")).text).toContain("'docker update --restart=no old && docker stop old'")
  await shop.does("stop old")
  shop.cluster.run("1m")
  expect(shop.shell("db", `ls ${data}`)).toContain("upgraded")
  expect(serversOf(shop)).toEqual(["shop_db"])
})

it("a job starts beside its database, although another node's has the same path", async () => {
  const shop = newShop(1)
  const on = (host: string) => ({ placement: { constraints: [`node.hostname==${host}`] } })
  shop.save({
    here: postgres(long, { deploy: on("manager1") }),
    there: postgres(long, { deploy: on("worker1") }),
    job: {
      image: "alpine",
      command: "true",
      volumes: [long],
      depends_on: ["here"],
      deploy: { ...on("manager1"), mode: "replicated-job" },
    },
  })
  await shop.deploys(0, "--timeout", "1m")
})

it("of two projects whose steps and servers are about to start together, one waits", async () => {
  const shop = newShop()
  await shop.does(runOld)
  const pre_start = [{ image: "alpine", command: "sleep 5", per_replica: true }]
  shop.save({ db: postgres(long, { pre_start, deploy: { replicas: 0 } }) })
  for (const name of ["one", "two"]) await shop.deploys(0, "-p", name)
  await shop.does("service scale -d one_db=1 two_db=1")
  shop.cluster.run("1m")
  perform(shop.cluster, { do: "slow-engine", host: "manager1", factor: 20 })
  await shop.does("stop old")
  let most = 0
  shop.cluster.world.listen(({ engine }) => {
    most = Math.max(most, engine.containers().filter(({ State }) => State.Status === "running").length)
  })
  shop.cluster.run("2m")
  expect([most, serversOf(shop).length]).toEqual([1, 1])
})

it("an old server that was only stopped returns at a boot, and the database waits again", async () => {
  const shop = newShop()
  await shop.does(runOld)
  await shop.does("stop old")
  shop.save({ db: postgres(`/srv/db:${data}`) })
  await shop.deploys()
  for (const type of ["crash", "start"] as const) shop.cluster.apply({ type, host: "manager1" })
  shop.cluster.run("1m")
  expect(serversOf(shop)).toEqual(["old"])
})

it("why names a server that somebody starts later as a failure, until it stops", async () => {
  const shop = newShop()
  shop.save({ db: postgres(`/srv/db:${data}`) })
  await shop.deploys()
  await shop.does(runOld)
  shop.cluster.run("1m")
  expect(shop.cluster.request({ op: "why", name: "shop_db" }).Problems).toMatchObject([
    { Level: "failure", Cause: expect.stringContaining("the container old on manager1 run on one data directory") },
  ])
  await shop.does("stop old")
  shop.cluster.run("1m")
  expect((await shop.run("why")).text).not.toContain("old on manager1")
})

it("a database says that its engine cannot list the containers, and starts once it can", async () => {
  const { handle } = VolumeController.prototype
  const fault = vi.spyOn(VolumeController.prototype, "handle")
  onTestFinished(() => fault.mockRestore())
  fault.mockImplementation(function (this: VolumeController, now, event) {
    handle.call(this, now, event.type === "writers" ? { ...event, type: "failed", error: "timed out" } : event)
  })
  const shop = newShop()
  shop.save({
    db: postgres(`/srv/db:${data}`),
    web: { image: "nginx", restart: "always", volumes: [{ ...long, source: "/srv/web", target: "/site" }] },
  })
  await shop.deploys(0, "--detach")
  shop.cluster.run("1m")
  expect([serversOf(shop), shop.tasks("web").length]).toEqual([[], 1])
  expect((await shop.run("why")).text.replace(/\s+/g, " ")).toMatch(/its data: timed out.* once the engine answers/)
  fault.mockRestore()
  shop.cluster.run("10s")
  expect(serversOf(shop)).toEqual(["shop_db"])
})

it("a database restarts beside a backup container that it has run beside", async () => {
  const shop = newShop()
  shop.save({ db: postgres(`data:${data}`) }, { volumes })
  await shop.deploys()
  await shop.does("run -d --name backup -v shop_data:/source alpine sleep 1d")
  shop.cluster.run("2m")
  await shop.does("service update -d --force shop_db")
  shop.cluster.run("1m")
  expect([shop.started("db").length, serversOf(shop)]).toEqual([2, ["shop_db"]])
})

it("two projects share a volume although their different programs have one name", async () => {
  const shop = newShop()
  for (const image of ["nginx", "httpd"]) {
    shop.save(
      { app: { image, restart: "always", volumes: ["media:/data"] } },
      { volumes: { media: { name: "media" } } },
    )
    await shop.deploys(0, "-p", image)
  }
  expect(["nginx_app", "httpd_app"].map((name) => shop.cluster.running(name).length)).toEqual([1, 1])
})
