import { readFileSync, rmSync, symlinkSync, utimesSync } from "node:fs"
import { join } from "node:path"
import { describe, expect, it, onTestFinished } from "vitest"
import { onWorker, Shop, server } from "../../support/shop.ts"

const checked = { ...server, healthcheck: { test: "grep -q good /app/page", interval: "2s", retries: 1 } }

class EditedShop extends Shop {
  constructor() {
    super({ seed: "written", workers: 2 })
    for (const name of ["page", "logo", "a-b", "a/b", "é/ü"]) this.edit(`app/${name}`, "good")
    this.track("app")
  }

  static async with(services: object, more: object = {}) {
    const shop = new EditedShop()
    shop.save(services, more)
    await shop.deploys()
    return shop
  }

  /** The file is older than the simulated cluster. */
  edit(name: string, text: string, time = 1_000) {
    this.write(name, text)
    utimesSync(join(this.folder, name), time, time)
  }

  /** The time on which all replicas agree. */
  timeOf(path: string, service = "web") {
    const times = new Set(this.each(service, `stat -c %Y ${path}`))
    expect(times.size).toBe(1)
    return Number([...times][0])
  }
}

describe("the times of shipped files", () => {
  it.each([
    ["a read-only", "./app:/app:ro", "true"],
    ["an unwritten", "./app:/app", "true"],
    ["a written", "./app:/app", "touch /app/log"],
  ])("in %s copy rise only where a release or a rollback changes a file", async (_, mount, write) => {
    const shop = await EditedShop.with({ web: { ...checked, volumes: [mount], deploy: { replicas: 2 } } })
    shop.each("web", write)
    shop.settle()

    // A fresh clone has other times for all files.
    for (const name of ["page", "logo", "a-b", "a/b", "é/ü"]) shop.edit(`app/${name}`, "good", 2_000)
    expect(await shop.deploys()).toContain("no changes")
    for (const name of ["page", "a/b"]) shop.edit(`app/${name}`, "good too", 2_000)

    for (const command of [["deploy"], ["stack", "rollback", "shop"], ["service", "rollback", "shop_web"]]) {
      const before = shop.cluster.now / 1_000
      expect((await shop.run(...command)).code).toBe(0)
      shop.settle()
      for (const name of ["page", "a/b"]) expect(shop.timeOf(`/app/${name}`)).toBeGreaterThan(before)
      for (const name of ["logo", "a-b", "é/ü"]) expect(shop.timeOf(`/app/${name}`)).toBe(1_000)
    }

    const changed = shop.timeOf("/app/page")
    shop.edit("app/logo", "new")
    await shop.deploys()
    await shop.run("service", "scale", "shop_web=3")
    await shop.drain("web")
    expect(shop.timeOf("/app/page")).toBe(changed)
    expect(shop.timeOf("/app/logo")).toBeGreaterThan(changed)
  })

  it("are later than a cache that the old task writes until it stops, also for a single file", async () => {
    const command = ["sh", "-c", "while :; do touch /cache/page; sleep 0.2; done"]
    const volumes = ["./app/page:/page:ro", "cache:/cache"]
    const web = { image: "alpine", restart: "always", command, volumes, stop_grace_period: "8s" }
    const shop = await EditedShop.with({ web }, { volumes: { cache: {} } })
    shop.edit("app/page", "new")
    shop.save({ web: { ...server, volumes } }, { volumes: { cache: {} } })
    await shop.deploys()
    expect(shop.timeOf("/page")).toBeGreaterThan(shop.timeOf("/cache/page"))
  })

  it("rise in the replicas that a failed release has left running, so that later ones agree with them", async () => {
    const shop = await EditedShop.with({ web: { ...checked, volumes: ["./app:/app:ro"], deploy: { replicas: 2 } } })
    const [before, tasks] = [shop.cluster.now / 1_000, shop.tasks("web").map(({ ID }) => ID)]
    shop.edit("app/page", "bad")
    await shop.deploys(4)
    shop.settle()
    expect(shop.tasks("web").map(({ ID }) => ID)).toEqual(tasks)
    await shop.run("service", "scale", "shop_web=3")
    expect(shop.timeOf("/app/page")).toBeGreaterThan(before)
    expect(shop.timeOf("/app/logo")).toBe(1_000)
  })
})

it("a rollback brings back a covered file after the service has moved to another node", async () => {
  const shop = await EditedShop.with({ web: { ...server, volumes: ["./app:/app"] } })
  shop.each("web", "echo generated >/app/key")
  shop.edit("app/key", "placeholder")
  await shop.deploys()
  await shop.drain("web")
  await shop.run("stack", "rollback", "shop")
  expect(shop.each("web", "cat /app/key")).toEqual(["generated"])
  expect((await shop.run("why", "shop_web")).text).not.toContain("two versions")
})

it("the edit that the plan and why print brings back spread replicas, failover and safe releases", async () => {
  const deploy = { ...onWorker, replicas: 2 }
  const web = { ...checked, user: "nobody", volumes: ["./app:/app"], deploy }
  const reader = { ...server, volumes: ["./app:/srv:ro"], deploy: onWorker }
  const shop = await EditedShop.with({ web, reader })
  shop.each("web", "mkdir -p /app/logs; echo line >>/app/logs/app.log")
  shop.settle()
  shop.each("web", "mkdir -p /app/a/cache; touch /app/a/cache/x")
  shop.settle()
  expect(shop.hosts("web")).toHaveLength(1)

  const plan = await shop.deploys()
  const why = (await shop.run("why", "shop_web")).text
  const steps = (text: string) => [...text.matchAll(/^\s+\d\. (.*)/gm)].map(([, step = ""]) => step).sort()
  expect(steps(why).map((step) => step.slice(0, 20))).toEqual(steps(plan).map((step) => step.slice(0, 20)))
  for (const text of [plan, why]) expect(text).toContain("./app was written (logs/, a/cache/)")

  const after = (start: string) => new RegExp(`${start}: (.*)`).exec(plan)?.[1] ?? ""
  const labelsOf = (key: string) => after(`to ${key}'s deploy.labels, add`).split(", ")
  expect(plan).toContain("set web's deploy.update_config.order to start-first")
  shop.save({
    web: {
      ...web,
      volumes: after("replace the mount at /app with").split(", "),
      deploy: { ...deploy, labels: labelsOf("web"), update_config: { order: "start-first" } },
    },
    reader: { ...reader, deploy: { ...onWorker, labels: labelsOf("reader") } },
  })
  const edited = await shop.run(...after("run").split(" ").slice(1))
  expect(edited.code, edited.text).toBe(0)
  expect(shop.each("web", "echo new >>/app/logs/app.log && touch /app/a/cache/y && echo ok")).toEqual(["ok", "ok"])
  shop.settle()
  expect(shop.hosts("web")).toHaveLength(2)
  expect(await shop.deploys()).not.toContain("written")

  const tasks = shop.tasks("web").map(({ ID }) => ID)
  shop.edit("app/page", "bad")
  await shop.deploys(4)
  shop.settle()
  expect(shop.tasks("web").map(({ ID }) => ID)).toEqual(tasks)
  expect(shop.each("web", "cat /app/page")).toEqual(["good", "good"])

  const exported = await shop.run(...after("To fetch it").split(" ").slice(1))
  expect(exported.code, exported.text).toBe(0)
  expect(readFileSync(join(shop.folder, "written.tar"), "latin1")).toContain("line\n")

  for (const host of ["worker1", "worker2"]) {
    shop.cluster.apply({ type: "crash", host })
    shop.cluster.run("2m")
    expect([shop.tasks("web").length, shop.tasks("reader").length]).toEqual([2, 1])
    shop.cluster.apply({ type: "start", host })
    shop.settle()
  }
})

describe("an absolute path", () => {
  const sourceOf = (shop: EditedShop) =>
    shop.cluster.service("shop_web").Spec.TaskTemplate.ContainerSpec?.Mounts?.[0]?.Source
  const saveWith = (shop: EditedShop, source: string) => shop.save({ web: { ...server, volumes: [`${source}:/app`] } })

  it("with only tracked files is shipped, and still is once it has others", async () => {
    const shop = new EditedShop()
    saveWith(shop, join(shop.folder, "app"))
    await shop.deploys()
    shop.edit("app/new", "new")
    await shop.deploys()
    expect(shop.each("web", "cat /app/page /app/new")).toEqual(["goodnew"])
  })

  it("is shipped if it leads into the checkout through a link, or is a volume's device", async () => {
    const shop = new EditedShop()
    const link = `${shop.folder}-link`
    symlinkSync(shop.folder, link)
    onTestFinished(() => rmSync(link))
    const driver_opts = { type: "none", o: "bind", device: join(shop.folder, "app/a") }
    shop.save(
      { web: { ...server, volumes: [`${link}/app/page:/page`, "inner:/a"] } },
      { volumes: { inner: { driver_opts } } },
    )
    await shop.deploys()
    expect(shop.each("web", "cat /page /a/b")).toEqual(["goodgood"])
  })

  it("with another file stays the node's, also once that is tracked, and after the stack's removal", async () => {
    const shop = new EditedShop()
    shop.edit("app/rows", "local")
    saveWith(shop, join(shop.folder, "app"))
    await shop.deploys()
    shop.track("app")
    expect(await shop.deploys()).toContain("no changes")
    await shop.run("stack", "rm", "shop")
    shop.settle()
    await shop.deploys()
    expect(sourceOf(shop)).toBe(join(shop.folder, "app"))
  })
})

describe("a host name", () => {
  it.each([
    ["a named volume", { volumes: ["data:/data"] }],
    ["an image's volume", { image: "redis:alpine", deploy: { ...onWorker, replicas: 2 } }],
    ["a host folder", { volumes: ["/srv/data:/data"] }],
    ["a written path", { volumes: ["./app:/data"] }],
  ])("of a replica with %s outlasts crashes, a deploy and a stop", async (_, settings) => {
    const web = { ...server, deploy: onWorker, ...settings }
    const shop = await EditedShop.with({ web, peer: server }, { volumes: { data: {} } })
    shop.each("web", "touch /data/row")
    shop.settle()
    const names = shop.each("web", "hostname")
    expect(new Set(names).size).toBe(shop.started("web").length)

    shop.reboot(shop.hosts("web")[0])
    shop.reboot(shop.hosts("web")[0])
    shop.save({ web: { ...web, environment: ["A=1"] }, peer: server }, { volumes: { data: {} } })
    await shop.deploys()
    await shop.run("service", "scale", "shop_web=0")
    await shop.run("service", "scale", `shop_web=${names.length}`)
    expect(shop.each("web", "hostname")).toEqual(names)
    expect(shop.each("peer", `ping -c 1 ${names[0]} >/dev/null && echo found`)).toEqual(["found"])
  })

  it("that a replica had before it was noted is kept, and noting it restarts nothing", async () => {
    const web = { ...server, volumes: ["data:/data"], deploy: onWorker }
    const unnoted = { ...web, deploy: { ...onWorker, labels: ["drydock.keep=false"] } }
    const shop = await EditedShop.with({ web: unnoted }, { volumes: { data: {} } })
    const names = shop.each("web", "hostname")
    shop.save({ web }, { volumes: { data: {} } })
    await shop.deploys()
    expect(shop.started("web")).toHaveLength(1)
    shop.reboot(shop.hosts("web")[0])
    expect(shop.each("web", "hostname")).toEqual(names)
  })

  it("is new for a replica without data, and is the file's if that has one", async () => {
    const named = { ...server, hostname: "rabbit", volumes: ["/data"], deploy: onWorker }
    const shop = await EditedShop.with({ web: { ...server, deploy: onWorker }, named })
    const names = shop.each("web", "hostname")
    for (const host of ["worker1", "worker2"]) shop.reboot(host)
    expect(shop.each("web", "hostname")).not.toEqual(names)
    expect(shop.each("named", "hostname")).toEqual(["rabbit"])
  })
})
