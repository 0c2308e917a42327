import { cpSync, realpathSync, renameSync, statSync, symlinkSync } from "node:fs"
import { join } from "node:path"
import { describe, expect, it } from "vitest"
import { file } from "../../../../core/files/entry.ts"
import { folderId } from "../../../../nodes/protocol/node-folder.ts"
import { defaultStart } from "../../../../sim/world/world.ts"
import { Shop, server } from "../../../support/shop.ts"

const app = { ...server, volumes: ["./data:/data"] }
const reader = { ...server, volumes: ["./data:/data:ro"] }
const onManager = { placement: { constraints: ["node.role==manager"] } }

/** worker1 reports this machine's folders as its own. Its containers still use its simulated disk. */
class OnWorker extends Shop {
  constructor(services: object = { app }, more: object = {}, start = defaultStart) {
    super({ workers: 2, start }, { servesMachines: true })
    this.save(services, more)
    const [worker] = this.cluster.world.bestStore()?.find("nodes", "name", "worker1") ?? []
    this.intercept = async (request, send) => {
      const { pathname, searchParams } = new URL(request.url)
      if (!pathname.endsWith("/folder")) return send()
      if (!pathname.includes(`/${worker?.ID}/`)) return Response.json({ ID: "a copy" })
      const path = searchParams.get("path") ?? ""
      const stats = statSync(path, { bigint: true, throwIfNoEntry: false })
      if (stats) this.disk.putHostFolder(`${path}/compose.yaml`, file(""))
      return Response.json(stats ? { ID: folderId(stats) } : { State: "missing" })
    }
  }

  get disk() {
    return this.cluster.world.host("worker1")?.engine ?? expect.unreachable()
  }

  /** Later commands run in a copy of the project. */
  enterClone(name: string): void {
    cpSync(join(this.folder, "compose.yaml"), join(this.folder, name, "compose.yaml"))
    this.parts = { cwd: join(this.folder, name) }
  }

  store(row: string): void {
    this.shell("app", `echo ${row} >/data/rows`)
    this.cluster.run("20s")
  }

  rows(): string {
    return this.shell("app", "cat /data/rows")
  }
}

describe.skipIf(process.platform !== "linux")("a project in place", () => {
  it("runs its writers, readers and steps on the node with the checkout, and spreads the others", async () => {
    const pre_start = [{ command: ["touch", "/data/migrated"] }]
    const three = { deploy: { replicas: 3 } }
    const shop = new OnWorker({
      app: { ...app, pre_start },
      reader: { ...reader, ...three },
      web: { ...server, ...three },
    })
    const plan = await shop.deploys(0, "--in-place")
    expect(plan).toContain(`${realpathSync(shop.folder)} on worker1.`)
    expect(plan).toContain("After you edit a mounted file, run 'drydock compose restart'")
    expect(plan).toContain("./data: mounted from this folder. Rollbacks and drains leave these files alone")
    expect([shop.hosts("app"), shop.hosts("reader")]).toEqual([["worker1"], ["worker1"]])
    expect(shop.hosts("web")).toHaveLength(3)
    expect(shop.each("reader", "ls /data")).toEqual(["migrated", "migrated", "migrated"])
    expect(await shop.does("compose restart reader")).not.toContain("Warning")
  })

  it("changes nothing when it is deployed again without the flag, also through a link", async () => {
    const shop = new OnWorker()
    await shop.deploys(0, "--in-place")
    symlinkSync(shop.folder, join(shop.folder, "link"))
    shop.parts = { cwd: join(shop.folder, "link") }
    expect(await shop.deploys()).toContain("no changes")
  })

  it("takes a volume with a relative device, and an absolute path into the checkout, for its own", async () => {
    const shop = new OnWorker()
    const mounting = (source: string) => ({ ...server, volumes: [`${source}:/data:ro`], depends_on: ["app"] })
    const volumes = { rows: { driver_opts: { type: "none", o: "bind", device: "./data" } } }
    shop.save({ app, device: mounting("rows"), absolute: mounting(`${shop.folder}/data`) }, { volumes })
    await shop.deploys(0, "--in-place")
    shop.store("one")
    for (const service of ["device", "absolute"]) expect(shop.shell(service, "cat /data/rows")).toBe("one")
  })

  it.each(["shared", "/srv/shared"])(
    "shares %s with a service that starts first, and has no relative path",
    async (source) => {
      const mount = `${source}:/shared`
      const services = {
        app: { ...server, volumes: ["./data:/data", mount], depends_on: ["first"] },
        first: { ...server, volumes: [mount] },
      }
      const shop = new OnWorker(
        { ...services, filler: { ...reader, deploy: { replicas: 3 } } },
        { volumes: { shared: {} } },
      )
      await shop.deploys(0, "--in-place")
      shop.shell("first", "touch /shared/file")
      expect(shop.shell("app", "ls /shared")).toBe("file")
    },
  )

  it.each(["compose down --yes", "stack rm shop"])(
    "finds its data after %s, and refuses other checkouts",
    async (removal) => {
      const shop = new OnWorker()
      await shop.deploys(0, "--in-place")
      shop.store("one")
      await shop.does(removal)
      shop.settle()

      shop.enterClone("clone")
      const place = `${realpathSync(shop.folder)} on worker1`
      // Like an older client, `stack deploy` names no checkout, so the leader is the one that refuses.
      for (const line of ["deploy", "deploy --in-place", "stack deploy --compat spec shop", "compose up -d"])
        expect(await shop.does(line, 1)).toContain(place)
      shop.parts = {}
      await shop.deploys()
      expect(shop.rows()).toBe("one")
    },
  )

  it("is refused if no node sees the folder, or that node cannot run its services", async () => {
    const shop = new OnWorker({ app: { ...app, deploy: onManager } })
    expect(await shop.deploys(1, "--in-place")).toContain("on worker1, but its constraints exclude that node")
    await shop.does("node update --availability drain worker1")
    expect(await shop.deploys(1, "--in-place")).toContain("worker1, which takes no tasks")
    shop.intercept = undefined
    expect(await shop.deploys(1, "--in-place")).toMatch(/no node sees this folder.*\n.*a simulated node cannot/)
  })

  it("is not remembered after a dry run", async () => {
    const shop = new OnWorker()
    await shop.deploys(0, "--in-place", "--dry-run")
    expect(await shop.deploys()).toContain("./data: volume shop_data-")
  })

  it("follows a checkout that was moved only when the user says so", async () => {
    const shop = new OnWorker()
    shop.enterClone("old")
    await shop.deploys(0, "--in-place")
    renameSync(join(shop.folder, "old"), join(shop.folder, "new"))
    shop.enterClone("new")
    expect(await shop.deploys(1)).toContain("That folder is gone")
    expect(await shop.deploys(1, "--in-place")).toContain("--path ../old/data=detach")
    await shop.deploys(0, "--in-place", "--path", "../old/data=detach")
    expect(await shop.deploys()).toContain("no changes")
  })
})

describe.skipIf(process.platform !== "linux")("a switch", () => {
  it.each(["runs", "is down"])("asks in both directions while the project %s", async (state) => {
    const shop = new OnWorker()
    await shop.deploys()
    shop.store("volume")
    if (state === "is down") await shop.does("compose down --yes")
    expect(await shop.deploys(1, "--in-place")).toContain("./data has its data in the volume shop_data-")
    await shop.deploys(0, "--in-place", "--path", "./data=detach")
    expect(shop.rows()).toBe("")

    if (state === "is down") await shop.does("compose down --yes")
    expect(await shop.deploys(1, "--in-place=false")).toMatch(/data on worker1, which .* would get the older data/)
    await shop.deploys(0, "--in-place=false", "--path", "./data=empty")
    expect(shop.rows()).toBe("volume")
    shop.enterClone("clone")
    expect(await shop.deploys()).toContain("no changes")
  })

  it("can seed a volume from the checkout", async () => {
    const shop = new OnWorker()
    await shop.deploys(0, "--in-place")
    shop.write("data/rows", "checkout")
    expect(await shop.deploys(1, "--in-place=false")).toContain("--path ./data=seed")
    await shop.deploys(0, "--in-place=false", "--path", "./data=seed")
    expect(shop.rows()).toBe("checkout")
  })

  it("takes a named volume along from another node, and is refused for an absolute path there", async () => {
    const volumes = ["rows:/data", "/srv/files:/files"]
    const shop = new OnWorker({ app: { ...server, volumes, deploy: onManager } }, { volumes: { rows: {} } })
    await shop.deploys()
    shop.store("one")
    shop.save({ app: { ...server, volumes: [...volumes, "./logs:/logs"] } }, { volumes: { rows: {} } })
    expect(await shop.deploys(1, "--in-place")).toContain("its data in /srv/files stays on manager1")
    shop.save({ app: { ...server, volumes: ["rows:/data", "./logs:/logs"] } }, { volumes: { rows: {} } })
    await shop.deploys(0, "--in-place")
    expect([shop.hosts("app"), shop.rows()]).toEqual([["worker1"], "one"])
  })

  it("is refused for only some of the services that mount the project's files", async () => {
    const shop = new OnWorker({ app, reader })
    await shop.deploys()
    expect(await shop.deploys(1, "--in-place", "--path", "./data=detach", "app")).toContain(
      "reader mounts the project's files too",
    )
  })

  it("is not rolled back automatically, and by hand only with consent", async () => {
    const shop = new OnWorker()
    await shop.deploys()
    shop.store("volume")
    shop.save({ app: { ...app, command: "false" } })
    expect(await shop.deploys(2, "--in-place", "--path", "./data=detach")).toContain("leave behind what was written to")
    shop.cluster.run("1m")
    expect(await shop.does("service inspect --format {{.Spec.TaskTemplate.ContainerSpec.Mounts}} shop_app")).toContain(
      "bind",
    )

    expect(await shop.does("stack rollback --to 1 shop", 1)).toContain("--change-volumes")
    await shop.does("stack rollback --to 1 --change-volumes shop")
    shop.save({ app })
    expect(await shop.deploys()).toContain("no changes")
    expect(shop.rows()).toBe("volume")
  })

  it("is not undone by the rollback of one service, in either direction", async () => {
    const shop = new OnWorker()
    await shop.deploys(0, "--in-place")
    expect(await shop.deploys(1, "--in-place=false")).toContain("drydock compose stop")
    await shop.deploys(0, "--in-place=false", "--path", "./data=empty")
    for (const flags of ["-d", "-d --to 1"])
      expect(await shop.does(`service rollback ${flags} shop_app`, 1)).toContain("drydock stack rollback shop")

    await shop.deploys(0, "--in-place", "--path", "./data=detach")
    expect(await shop.does("service rollback -d shop_app", 1)).toContain("drydock stack rollback shop")
    await shop.does("service update -d --env-add V=2 shop_app")
    await shop.does("service rollback -d shop_app")
  })

  it("does not keep later releases from being rolled back", async () => {
    const shop = new OnWorker()
    await shop.deploys(0, "--in-place")
    shop.store("one")
    shop.save({ app: { ...app, command: "false" } })
    await shop.deploys(4)
    shop.save({ app })
    expect(await shop.deploys()).toContain("no changes")
    expect(shop.rows()).toBe("one")
  })
})

describe("a project that is not in place", () => {
  it("is told once that backups of its checkout lack its data", async () => {
    const shop = new OnWorker()
    expect(await shop.deploys()).toMatch(/\.\/data: backups of this checkout will not .*\n.*compose cp.*--in-place/)
    expect(await shop.deploys()).not.toContain("backups")
    expect(await shop.does("compose run -v ./out:/out app true", 1)).toMatch(/compose cp.*--in-place/)
  })

  it("is told of an ignored .env that has appeared in a shipped folder", async () => {
    const shop = new OnWorker({ app: { ...server, volumes: ["./src:/src:ro"] } })
    shop.write("src/.gitignore", ".env\n")
    shop.write("src/index.php", "")
    shop.track("src")
    expect(await shop.deploys()).not.toContain(".env")
    shop.write("src/.env", "KEY=1")
    expect(await shop.deploys()).toContain("./src/.env: not shipped, because git ignores it")

    shop.save({ app: { ...server, volumes: ["./src:/src:ro", "./src/.env:/src/.env:ro"] } })
    expect(await shop.deploys()).not.toContain("not shipped")
    expect(shop.shell("app", "cat /src/.env")).toBe("KEY=1")
  })
})

describe.skipIf(process.platform !== "linux")("a database in place", () => {
  async function database(): Promise<OnWorker> {
    const shop = new OnWorker({ app, db: { ...server, volumes: ["./pg:/var/lib/postgresql/data"] } })
    shop.enterClone("old")
    shop.write("old/pg/rows", "1")
    await shop.deploys(0, "--in-place")
    shop.shell("db", "touch /var/lib/postgresql/data/rows")
    shop.cluster.run("10s")
    return shop
  }

  it("seeds a volume only once it is stopped", async () => {
    const shop = await database()
    const flags = ["--in-place=false", "--path", "./pg=seed", "--path", "./data=empty"]
    expect(await shop.deploys(1, ...flags)).toContain("has the data of shop_db, which is running")
    await shop.does("compose stop --yes")
    await shop.deploys(0, ...flags)
    expect(shop.shell("db", "cat /var/lib/postgresql/data/rows")).toBe("1")
  })

  it("does not create a moved checkout again, and takes only one that has its data", async () => {
    const shop = await database()
    const [old = "", moved = ""] = ["old", "moved"].map((name) => join(realpathSync(shop.folder), name))
    renameSync(old, moved)
    shop.lose("worker1")
    shop.cluster.apply({ type: "start", host: "worker1" })
    shop.disk.putHostFolder(moved, shop.disk.copyHostFolder(old))
    shop.disk.putHostFolder(old, undefined)
    shop.cluster.run("1m")
    expect([shop.hosts("app"), shop.hosts("db"), shop.disk.hostEntry(old)]).toEqual([[], [], undefined])

    shop.enterClone("clone")
    expect((await shop.run("why")).text).toContain("waiting for its checkout")
    const flags = ["--in-place", "--path", "../old/pg=detach", "--path", "../old/data=detach"]
    expect(await shop.deploys(1, ...flags)).toContain("Put the data there")
    shop.parts = { cwd: moved }
    await shop.deploys(0, ...flags)
    expect(shop.shell("db", "ls /var/lib/postgresql/data")).toContain("rows")
  })
})

describe.skipIf(process.platform !== "linux")("a migration in place", () => {
  const migrate = {
    image: "alpine",
    command: ["sh", "-c", "echo run >>/data/runs; test ! -e /data/broken"],
    volumes: ["./migrations:/migrations:ro", "./data:/data"],
    deploy: { labels: { "drydock.rollback": "rerun" } },
  }
  const depends_on = { migrate: { condition: "service_completed_successfully", restart: true } }
  const services = { migrate, app: { ...server, volumes: ["./src:/src", "./data:/data"], depends_on } }
  const runs = (shop: Shop): number => Number(shop.shell("app", "wc -l </data/runs"))

  async function migrated(): Promise<OnWorker> {
    const shop = new OnWorker(services)
    for (const name of ["migrations/1.sql", "src/main.js", "README"]) shop.write(name, "1")
    shop.write(".gitignore", "*.tmp")
    shop.track(".")
    await shop.deploys(0, "--in-place")
    return shop
  }

  it.each([
    ["migrations/2.sql", 2],
    ["src/main.js", 2],
    ["migrations/2.tmp", 1],
    ["src/upload.png", 1],
    ["data/dump.sql", 1],
    ["README", 1],
  ])("after a write to %s, has run %i times, and restarts nothing", async (name, count) => {
    const shop = await migrated()
    shop.write(name, "2")
    const text = await shop.deploys()
    expect(text.includes("job shop_migrate does not run again. To run it: --rerun-jobs"), text).toBe(count === 1)
    expect([runs(shop), shop.started("app").length]).toEqual([count, 1])
  })

  it.each([
    ["during its run is its output", 2100, 1],
    ["after its run is a change", 2001, 2],
  ])("where only it can write, a file that appears %s", async (_, year, count) => {
    // The files have this machine's times, so the cluster's clock decides what came first.
    const writing = { ...migrate, volumes: ["./migrations:/migrations", "./data:/data"] }
    const shop = new OnWorker({ ...services, migrate: writing }, {}, Date.UTC(year))
    shop.write("migrations/1.sql", "1")
    shop.track(".")
    await shop.deploys(0, "--in-place")
    shop.write("migrations/new.sql", "2")
    await shop.deploys()
    expect(runs(shop)).toBe(count)
  })

  it("runs a new file although git cannot read the repository", async () => {
    const shop = await migrated()
    shop.write(".git/index", "damaged")
    await shop.deploys()
    expect(runs(shop)).toBe(1)
    shop.write("migrations/2.sql", "2")
    await shop.deploys()
    expect(runs(shop)).toBe(2)
  })

  it("only records its files if an earlier release has deployed it", async () => {
    const shop = await migrated()
    await shop.does("service update -d --label-rm drydock.sources shop_migrate")
    for (const count of [1, 2]) {
      shop.write("migrations/2.sql", String(count))
      await shop.deploys()
      expect(runs(shop)).toBe(count)
    }
  })

  it("does not run in the rollback of its failure, but in the next deploy", async () => {
    const shop = await migrated()
    shop.shell("app", "touch /data/broken")
    shop.write("migrations/2.sql", "2")
    expect((await shop.run("deploy")).code).not.toBe(0)
    expect(runs(shop)).toBe(2)
    shop.shell("app", "rm /data/broken")
    await shop.deploys()
    expect([runs(shop), shop.started("app").length]).toEqual([3, 1])
  })
})
