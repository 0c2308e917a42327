import { describe, expect, it } from "vitest"
import * as api from "../../../client/api/index.ts"
import { Shop, server } from "../../support/shop.ts"

/** Any mention of the folder, other than the note on what the simulation assumes. */
const problemWithFolder = /(?<!assumed to exist.*)\/srv\/a/

const on = (host: string) => ({ placement: { constraints: [`node.hostname==${host}`] } })
const long = (target: string) => ({ type: "bind", source: "/srv/a", target })
const volumes = { bound: { driver_opts: { type: "none", o: "bind", device: "/srv/a" } }, shared: {} }
const pgData = "/var/lib/postgresql/data"
const postgres = { image: "postgres:17", restart: "always", environment: { POSTGRES_PASSWORD: "x" } }

/** Three nodes, of which these have a file in /srv/a. */
async function shopWithFiles(...hosts: ReadonlyArray<string>): Promise<Shop> {
  const shop = new Shop({ workers: 2 }, { servesMachines: true })
  for (const host of hosts) {
    const options = `-d --name fill --constraint node.hostname==${host} --mount type=bind,src=/srv/a,dst=/a`
    await shop.does(`service create ${options} alpine sleep 1d`)
    shop.settle()
    shop.cluster.exec(shop.cluster.running("fill")[0], "echo precious >/a/row")
    await shop.does("service rm fill")
    shop.settle()
  }
  return shop
}

const commandIn = (text: string): string => /drydock (volume use \/\S+ \w+)/.exec(text)?.[1] ?? expect.unreachable(text)

describe("a service with a host folder", () => {
  it.each([
    ["the short syntax", "/srv/a:/data"],
    ["a read-only mount", "/srv/a:/data:ro"],
    ["the long syntax", long("/data")],
    ["o: bind", "bound:/data"],
  ])("starts where the files are, and stays in an update and a crash: %s", async (_, mount) => {
    const shop = await shopWithFiles("worker2")
    for (const V of [1, 2]) {
      shop.save(
        { app: { ...server, volumes: [mount], environment: { V } }, busy: { ...server, deploy: on("worker2") } },
        { volumes },
      )
      expect((await shop.deploys()).includes("/srv/a of app: has files on worker2")).toBe(V === 1)
      expect(shop.hosts("app")).toEqual(["worker2"])
    }
    const containerId = shop.started("app").at(-1)?.Id ?? ""
    shop.cluster.apply({ type: "engine", host: "worker2", request: { op: "kill", containerId, signal: "SIGKILL" } })
    shop.settle()
    expect([shop.started("app").length, ...shop.hosts("app")]).toEqual([3, "worker2"])
  })

  it.each(["worker1", "worker2"])("draws a service that starts before it, and shares a volume, to %s", async (host) => {
    const shop = await shopWithFiles(host)
    const app = { ...server, volumes: ["/srv/a:/data:ro", "shared:/s"], depends_on: ["first"] }
    shop.save({ first: { ...server, volumes: ["shared:/s"] }, app }, { volumes })
    await shop.deploys()
    expect(shop.shell("app", "cat /data/row")).toBe("precious")
  })

  it("joins another project on a folder that is still empty", async () => {
    const shop = await shopWithFiles()
    shop.save({ app: { ...server, volumes: ["/srv/a:/data"] } })
    await shop.deploys()
    await shop.deploys(0, "-p", "other")
    expect(shop.cluster.running("other_app")[0]?.NodeID).toBe(shop.tasks("app")[0]?.NodeID)
  })

  it("spreads its replicas, obeys its constraints, and stays with its volumes", async () => {
    const shop = await shopWithFiles("worker2")
    shop.save({ old: { ...server, volumes: ["shared:/s"], deploy: on("worker1") } }, { volumes })
    await shop.deploys()
    const reader = { ...server, volumes: ["/srv/a:/data:ro"] }
    const old = { ...server, volumes: ["shared:/s", ...reader.volumes] }
    shop.save(
      { old, many: { ...reader, deploy: { replicas: 3 } }, app: { ...reader, deploy: on("worker1") } },
      { volumes },
    )
    const text = await shop.deploys()
    expect(text).toContain("/srv/a of app: has files only on worker2, which the constraints exclude")
    expect(text).toContain("Warning: shop_old has started on an empty folder")
    expect([shop.hosts("many").length, ...shop.hosts("app"), ...shop.hosts("old")]).toEqual([3, "worker1", "worker1"])
  })

  it("starts although a node does not answer", async () => {
    const shop = await shopWithFiles("worker2")
    shop.cluster.apply({ type: "crash", host: "worker1" })
    shop.save({ app: { ...server, volumes: ["/srv/a:/data:ro"] } })
    await shop.deploys()
    expect(shop.hosts("app")).toEqual(["worker2"])
  })

  it("is warned of an empty folder, also after an update, until the user accepts it", async () => {
    const shop = await shopWithFiles("worker2")
    const app = { ...server, volumes: [{ ...long("/data"), read_only: true }] }
    shop.save({ app })
    await shop.deploys()
    await shop.drain("app")
    const warning = `the files of /srv/a are on worker2, not ${shop.hosts("app")}`
    shop.save({ app: { ...app, environment: { V: 2 } } })
    expect(await shop.deploys()).toContain(warning)
    expect((await shop.run("why", "shop_app")).text).toContain(warning)
    await shop.does(commandIn((await shop.run("why")).text))
    expect(await shop.deploys()).not.toContain(warning)
    expect(await shop.does("volume use /srv/a worker1", 1)).toContain("no service")
  })
})

describe("a database on a host folder", () => {
  async function database(db: object = {}, others: object = {}) {
    const shop = await shopWithFiles()
    await shop.does("node update --availability pause manager1")
    shop.save({ db: { ...postgres, volumes: [long(pgData)], ...db }, ...others }, { volumes })
    await shop.deploys()
    shop.shell("db", "psql -U postgres -c 'create table t(a int); insert into t values (7)'")
    const [home = ""] = shop.hosts("db")
    const row = () => shop.shell("db", "psql -U postgres -tAc 'select a from t'")
    return { shop, home, other: home === "worker1" ? "worker2" : "worker1", row }
  }

  it.each([
    ["alone", {}, {}],
    ["behind o: bind", { volumes: [`bound:${pgData}`] }, {}],
    ["in a group", {}, { backup: { ...server, volumes: [{ ...long("/a"), read_only: true }] } }],
  ])("waits for its lost node, and returns to its rows: %s", async (_, db, others) => {
    const { shop, home, row } = await database(db, others)
    const start = shop.lose(home)
    expect((await shop.run("why")).text).toContain(`shop_db is waiting for its data in /srv/a on ${home}`)
    start()
    expect(row()).toBe("7")
    expect((await shop.run("why")).text).not.toMatch(problemWithFolder)
  })

  it("remembers its node through a stop and a manager's restart, and starts empty only after the command that it names", async () => {
    const { shop, home, other } = await database()
    await shop.does("service scale shop_db=0")
    await shop.does(`node update --availability drain ${home}`)
    await shop.does("service scale -d shop_db=1")
    shop.cluster.apply({ type: "crash", host: "manager1" })
    shop.cluster.apply({ type: "start", host: "manager1" })
    shop.cluster.run("1m")
    expect(shop.hosts("db")).toEqual([])
    await shop.does(commandIn(await shop.does("service ps --no-trunc shop_db")))
    shop.settle()
    expect(shop.hosts("db")).toEqual([other])
    expect((await shop.run("why")).text).not.toMatch(problemWithFolder)
  })

  it.each(["returns", "is given up"])("waits after down until its lost node %s", async (outcome) => {
    const { shop, home, other, row } = await database()
    await shop.does("stack rm shop")
    shop.settle()
    const start = shop.lose(home)
    const { code, text } = await shop.run("deploy", "--timeout", "1m")
    expect(text).toContain(`waiting for its data in /srv/a on ${home}`)
    expect(code).not.toBe(0)
    if (outcome === "returns") {
      start()
      expect(row()).toBe("7")
    } else {
      await shop.does(commandIn(text))
      shop.cluster.run("1m")
      expect(shop.hosts("db")).toEqual([other])
    }
  })

  it("follows a folder that was moved after down, and waits for a container that has taken it over", async () => {
    const shop = await shopWithFiles("worker1")
    shop.save({ db: { ...server, volumes: [long(pgData)] } })
    await shop.deploys()
    shop.shell("db", `rm ${pgData}/row`)
    await shop.does(`run -d --name old -e POSTGRES_PASSWORD=x -v /srv/a:${pgData} postgres:16`)
    // The second time, it has run on that node before.
    for (let round = 0; round < 2; round++) {
      await shop.does("stack rm shop")
      shop.settle()
      await shop.does("start old")
      await shop.deploys(0, "--detach")
      shop.cluster.run("1m")
      expect((await shop.run("why")).text).toContain("docker stop old")
      await shop.does("stop old")
      shop.settle()
      expect(shop.hosts("db")).toEqual(["manager1"])
    }
  })

  it("keeps its rows when a constraint names another node", async () => {
    const short = { volumes: [`/srv/a:${pgData}`] }
    const { shop, home, other, row } = await database(short)
    shop.save({ db: { ...postgres, ...short, deploy: on(other) } })
    const { code, text } = await shop.run("deploy", "--timeout", "1m")
    expect(text).toContain(`waiting for its data in /srv/a on ${home}`)
    expect(code).not.toBe(0)
    expect(row()).toBe("7")
  })

  it("needs only one command to give up a pinned folder on a lost node", async () => {
    const { shop, home, other } = await database({ volumes: [`/srv/a:${pgData}`] })
    shop.lose(home)
    const [, command] = /'drydock (.*)'/.exec(await shop.does(`volume use /srv/a ${other}`, 1)) ?? []
    await shop.does(`${command} --force`)
    shop.cluster.run("1m")
    expect(shop.hosts("db")).toContain(other)
  })

  it("fails over without a warning if the folder is per-node", async () => {
    const { shop } = await database({ deploy: { labels: { [`drydock.volume.${pgData}`]: "per-node" } } })
    await shop.drain("db")
    expect((await shop.run("why")).text).not.toMatch(problemWithFolder)
  })

  it("has a first plan that names all nodes with files", async () => {
    const shop = await shopWithFiles("worker1", "worker2")
    shop.save({ db: { image: "redis:7", restart: "always", volumes: [long("/data")] } })
    expect(await shop.deploys()).toContain("has files on worker1, worker2, which may differ")
    expect(shop.shell("db", "cat /data/row")).toBe("precious")
    expect((await shop.run("why")).text).not.toMatch(problemWithFolder)
  })

  it("waits at its first start for another container of that database, but not for a backup program", async () => {
    const shop = await shopWithFiles()
    await shop.does(`run -d --name old -e POSTGRES_PASSWORD=x -v /srv/a:${pgData} postgres:16`)
    await shop.does(`run -d --name backup -v /srv/a:${pgData} alpine sleep 1d`)
    shop.settle()
    shop.save({ db: { ...postgres, image: "postgres:16", volumes: [`/srv/a:${pgData}`] } })
    await shop.deploys(0, "--detach")
    shop.cluster.run("1m")
    expect(shop.started("db")).toEqual([])
    expect((await shop.run("why")).text).toContain("docker stop old")
    await shop.does("stop old")
    shop.settle()
    expect(shop.hosts("db")).toEqual(["manager1"])
  })

  it("starts beside that container only after the command that its status names", async () => {
    const shop = await shopWithFiles()
    await shop.does(`run -d --name old -e POSTGRES_PASSWORD=x -v /srv/a:${pgData} postgres:16`)
    shop.settle()
    // A container's label may be meant for one of its volumes.
    shop.save({ db: { ...server, volumes: [`/srv/a:${pgData}`], labels: ["drydock.share=true"] } })
    await shop.deploys(0, "--detach")
    shop.cluster.run("1m")
    expect(shop.started("db")).toEqual([])

    const status = await shop.does("service ps --no-trunc shop_db")
    await shop.does(/run 'docker (service update .*?)'/.exec(status)?.[1] ?? expect.unreachable(status))
    shop.cluster.run("10m")
    expect(shop.hosts("db")).toEqual(["manager1"])
  })
})

describe("docker restart on a host folder", () => {
  const running = (shop: Shop) =>
    shop
      .started("app")
      .filter(({ State }) => State.Status === "running")
      .map(({ Name }) => Name)

  it.each([
    ["a constraint", { volumes: ["/srv/a:/data"], deploy: on("manager1") }, 0],
    ["o: bind", { volumes: ["bound:/data"], deploy: on("manager1") }, 0],
    ["a global service", { volumes: ["/srv/a:/data"], deploy: { mode: "global" } }, 0],
    ["replicas that share it", { volumes: [long("/data")], deploy: { replicas: 7 } }, 0],
    ["a reader", { volumes: ["/srv/a:/data:ro"], deploy: on("manager1") }, 1],
    ["a socket", { volumes: ["/run/a.sock:/a.sock"], deploy: on("manager1") }, 1],
  ])("retires the old container only if it writes data, and no other replica: %s", async (_, settings, surplus) => {
    const shop = await shopWithFiles()
    shop.save({ app: { ...server, ...settings } }, { volumes })
    await shop.deploys()
    const before = running(shop)
    const [name = ""] = (await shop.does("ps --format {{.Names}}")).split("\n")
    // The request waits for the successor, so the clock has to move meanwhile.
    const clock = setInterval(() => shop.cluster.run(50))
    await shop.does(`restart ${name}`).finally(() => clearInterval(clock))
    expect(await shop.does(`exec ${name} echo here`)).toBe("here\n")
    shop.cluster.run("20s")
    expect(running(shop)).toHaveLength(before.length + surplus)
    expect(running(shop)).toEqual(expect.arrayContaining(before.filter((other) => other !== name)))
  })
})

it("a client that may only read cannot ask about a host's paths", async () => {
  const shop = await shopWithFiles("worker1")
  const id = (await shop.does("node inspect --format {{.ID}} worker1")).trim()
  expect(await api.inspectNodeFolder(shop.engine(), id, "/srv/a")).toMatchObject({ State: "filled" })
  await expect(api.inspectNodeVolume(shop.engine(), id, "/srv/a")).rejects.toThrow()
})
