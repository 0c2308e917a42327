import { readFileSync } from "node:fs"
import { join } from "node:path"
import { describe, expect, it } from "vitest"
import { Checkout, sleeper } from "../../client/deploy/project.ts"
import { endOf, startOf } from "../stack/project.ts"

const onWorker = { placement: { constraints: ["node.role==worker"] } }
const db = { ...sleeper, restart: "always", environment: { NAME: "shop" }, volumes: ["data:/data"], deploy: onWorker }
const web = {
  ...sleeper,
  restart: "always",
  command: "sh -c 'echo listening; sleep 1d'",
  depends_on: ["db"],
  ports: ["8080:80"],
  deploy: { replicas: 2 },
}

async function deployed(services: object = { db, web }, volumes: object = { data: {} }) {
  const shop = new Checkout({ workers: 2 })
  shop.save(services, { volumes })
  await shop.deploys()
  shop.shell("db", "echo rows > /data/table")
  async function compose(line: string | ReadonlyArray<string>, exitCode = 0): Promise<string> {
    const { code, text } = await shop.run("compose", ...(typeof line === "string" ? line.split(" ") : line))
    expect(code, text).toBe(exitCode)
    return text
  }
  const engines = () => shop.cluster.world.hosts.map(({ engine }) => engine)
  /** "shop_web.1" for each running container of all engines. */
  const running = () =>
    engines()
      .flatMap((engine) => engine.containers())
      .flatMap(({ Name, State }) => (State.Status === "running" ? Name.replace(/\.\w+$/, "") : []))
      .sort()
  const stored = () =>
    engines()
      .flatMap((engine) => engine.volumes().map(({ Name }) => Name))
      .sort()
  return { shop, compose, running, stored }
}

describe("on a deployed project, compose", () => {
  it("lists the containers of all nodes, prints their logs and runs commands in them", async () => {
    const { compose } = await deployed()
    expect(await compose("ps")).toMatch(/shop_db\.1 +db +worker\d +Up .*\nshop_web\.1 .*8080->80.*\nshop_web\.2/)
    expect(await compose("-p shop ps --services")).toBe("db\nweb\n")
    expect(await compose("logs --no-log-prefix web")).toBe("listening\nlistening\n")
    expect(await compose("logs --index 2 web")).toMatch(/^shop_web\.2@\w+ +\| listening\n$/)
    expect(await compose("exec db cat /data/table")).toBe("rows\n")
    await compose(["exec", "--index", "2", "web", "sh", "-c", "exit 3"], 3)
    expect(await compose("exec cache ls", 1)).toContain("service cache is not deployed")
  })

  it("copies a file out of one replica, and a folder into all", async () => {
    const { shop, compose } = await deployed()
    await compose("cp db:/data/table dump")
    expect(readFileSync(join(shop.folder, "dump"), "utf8")).toBe("rows\n")
    shop.write("site/page", "hello")
    await compose("cp site web:/tmp/new")
    for (const index of [1, 2]) expect(await compose(`exec --index ${index} web cat /tmp/new/page`)).toBe("hello")
    expect(await compose("cp db:/missing .", 1)).toContain("Could not find the file")
  })

  it("runs a command with the service's data, variables and input, even while it is stopped", async () => {
    const { shop, compose } = await deployed()
    await compose("stop --yes")
    shop.input = { text: "typed\n" }
    const script = "cat /data/table; echo $NAME $MORE; cat; exit 7"
    expect(await compose(["run", "--rm", "-e", "MORE={{1}}", "db", "sh", "-c", script], 7)).toBe(
      "rows\nshop {{1}}\ntyped\n",
    )
    expect(await compose("run db /missing", 1)).toContain("did not start")
    expect(shop.objects().services).toHaveLength(2)
  })

  it("stops and starts in the order of depends_on, and keeps the logs", async () => {
    const { shop, compose, running } = await deployed({ db, web, agent: { ...sleeper, deploy: { mode: "global" } } })
    const before = running()
    await compose("stop --yes")
    shop.cluster.run(60_000)
    expect(running()).toEqual([])
    expect(endOf(shop.started("web")[0])).toBeLessThan(endOf(shop.started("db")[0]))
    expect(await compose("ps --quiet")).toBe("")
    expect(await compose("ps --all db")).toContain("Exited (137)")
    expect(await compose("logs web")).toContain("listening")

    await compose("start")
    expect(running()).toEqual(before)
    expect(startOf(shop.started("db")[1])).toBeLessThan(startOf(shop.started("web")[2]))
    expect(shop.shell("db", "cat /data/table")).toBe("rows")
  })

  it("keeps the numbers of replicas that have a gap, also if the manager restarts while they are stopped", async () => {
    const { shop, compose, running } = await deployed({ db, web: { ...web, deploy: { replicas: 3 } } })
    const first = shop.cluster.running("shop_web").find(({ Slot }) => Slot === 1) ?? expect.unreachable()
    await shop.run("node", "update", "--availability", "drain", first.NodeID ?? "")
    await shop.run("service", "scale", "shop_web=2")
    shop.cluster.run(60_000)
    const before = running()
    expect(before).toContain("shop_web.3")

    await compose("stop --yes")
    for (const type of ["crash", "start"] as const) shop.cluster.apply({ type, host: "manager1" })
    shop.cluster.run(60_000)
    expect(running()).toEqual([])
    await compose("start")
    await compose("restart")
    expect(running()).toEqual(before)
  })

  it.each([["restart"], ["stop --yes", "start"]])(
    "keeps anonymous volumes that were not protected before: %s",
    async (...lines) => {
      const shop = new Checkout({ workers: 2 })
      await shop.deploy(JSON.stringify({ name: "shop", services: { db: { ...db, volumes: ["/data"] } } }))
      shop.shell("db", "echo rows > /data/table")
      for (const line of lines) expect(await shop.run("compose", ...line.split(" "))).toMatchObject({ code: 0 })
      expect([shop.started("db").length, shop.shell("db", "cat /data/table")]).toEqual([2, "rows"])
    },
  )

  it("shares a written project folder with run, and deletes it and anonymous volumes with -v --keep-folders=false", async () => {
    const { shop, compose, stored } = await deployed({ db: { ...db, volumes: ["/data"] } }, {})
    shop.write("site/page", "shipped")
    shop.track("site")
    shop.save({ db: { ...db, volumes: ["/data", "./site:/site"] } })
    await shop.deploys()
    await compose(["run", "db", "sh", "-c", "echo made > /site/new"])
    shop.cluster.run(60_000)
    expect(shop.shell("db", "cat /site/new /data/table")).toBe("made\nrows")

    await compose("down --yes")
    expect(await compose("-p shop down -v --yes --keep-folders=false")).not.toContain("still list")
    expect(stored()).toEqual([])
  })

  it("leaves a stopped project to the next deploy, which starts only the new version", async () => {
    const { shop, compose, running } = await deployed()
    for (const version of [web, { ...web, environment: { VERSION: "2" } }]) {
      await compose("stop --yes")
      const starts = shop.started("web").length
      shop.save({ db, web: version }, { volumes: { data: {} } })
      await shop.deploys()
      expect(running()).toEqual(["shop_db.1", "shop_web.1", "shop_web.2"])
      expect(shop.started("web")).toHaveLength(starts + 2)
    }
  })

  it("restarts only the named service, and the next deploy does not restart it again", async () => {
    const { shop, compose } = await deployed()
    await compose("restart db")
    expect(shop.shell("db", "cat /data/table")).toBe("rows")
    await shop.deploys()
    expect([shop.started("db").length, shop.started("web").length]).toEqual([2, 2])
  })

  it("changes nothing without a yes, and says which commands do not apply", async () => {
    const { shop, compose, running } = await deployed()
    const before = running()
    for (const line of ["stop", "down", "down -v"]) expect(await compose(line, 1)).toContain("--yes")
    for (const line of ["stop", "restart", "down -v", "run db ls"]) await compose(`--dry-run ${line}`)
    for (const line of ["up -d", "create", "scale web=3"]) expect(await compose(line, 1)).toContain("second copy")
    for (const line of ["kill", "pause", "rm -f", "images", "volumes"])
      expect(await compose(line, 1)).toContain("is deployed on the cluster")
    shop.input = { text: "n\n", isTerminal: true }
    expect(await compose("down -v", 1)).toContain("delete the data in shop_data")
    expect(running()).toEqual(before)

    shop.input = { text: "y\n", isTerminal: true }
    await compose("down web")
    expect(running()).toEqual(["shop_db.1"])
  })

  it("takes down only a project on the engine itself, and fails", async () => {
    const shop = new Checkout()
    shop.save({ db: { ...sleeper, network_mode: "none" } })
    await shop.run("compose", "create")
    await shop.deploys()
    expect(await shop.run("compose", "down")).toMatchObject({ code: 1, text: expect.stringContaining("shop-db-1") })
    expect(shop.cluster.running("shop_db")).toHaveLength(1)
  })

  it("keeps the data after down, and deletes all its copies with -v, but no external or shared volume", async () => {
    const other = { ...db, volumes: ["outside:/a", "common:/b"] }
    const { shop, compose, stored } = await deployed(
      { db, other },
      { data: {}, common: {}, outside: { external: true } },
    )
    await shop.run("volume", "move", "shop_data")
    await shop.run(..."service create -d --name backup --replicas 0 --mount src=shop_common,dst=/b alpine".split(" "))
    await compose("down --yes")
    expect(stored()).toEqual(["outside", "shop_common", "shop_data", "shop_data"])

    expect(await compose("down -v --yes")).not.toContain("still list")
    expect(stored()).toEqual(["outside", "shop_common"])
    await shop.deploys()
    expect(shop.shell("db", "ls /data")).toBe("")
  })

  it("names a node whose volumes it could not remove, and removes them when it is run again", async () => {
    const { shop, compose, stored } = await deployed({ db })
    const home = shop.cluster.hostOf(shop.cluster.running("shop_db")[0] ?? expect.unreachable()) ?? ""
    shop.cluster.apply({ type: "crash", host: home })
    shop.cluster.run(60_000)
    const before = shop.cluster.now
    expect(await compose("down -v --yes", 1)).toContain(`${home} is unreachable`)
    expect(shop.cluster.now - before).toBeLessThan(120_000)
    shop.cluster.apply({ type: "start", host: home })
    shop.cluster.run(30_000)
    await compose("down -v --yes")
    expect(stored()).toEqual([])
  })
})
