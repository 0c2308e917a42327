import { describe, expect, it } from "vitest"
import { file, folder } from "../../../../core/files/entry.ts"
import { hostNames, on, Site, server, socket } from "./site.ts"

const proxy = { ...server, network_mode: "host" }
const app = { ...server, ports: ["127.0.0.1:8080:80"] }

async function deployed(services: Parameters<Site["declare"]>[0], size: object = {}) {
  const site = new Site("ties", size)
  site.declare(services)
  return { site, text: await site.deploys() }
}

/** Services with a volume each, and one that reads them all. */
function backedUp(count: number, backup: object = {}) {
  const names = Array.from({ length: count }, (_, index) => `data${index}`)
  const apps = Object.fromEntries(names.map((name) => [name, { ...server, volumes: [`${name}:/data`] }]))
  return { apps, backup: { ...server, volumes: names.map((name) => `${name}:/${name}:ro`), ...backup } }
}

describe("a group starts on one node", () => {
  it("if a proxy's backend shares a volume with an app that starts earlier", async () => {
    const { site, text } = await deployed({
      proxy: { ...server, volumes: ["certs:/certs", socket] },
      app: { ...server, volumes: ["html:/html"], depends_on: ["proxy"] },
      web: { ...server, volumes: ["html:/html:ro"], depends_on: ["app"], environment: { VIRTUAL_HOST: "shop" } },
    })
    expect(site.hosts()).toHaveLength(1)
    expect(text).toContain("app, proxy, web: run together on one node")
    expect(await site.deploys()).not.toContain("together")
  })

  // The proxy could get one of these nodes by chance, but not both.
  it.each(["worker1", "worker2"])("if a proxy on the host's network has an app on 127.0.0.1 of %s", async (host) => {
    const { site } = await deployed({ proxy, app: { ...app, depends_on: ["proxy"], ...on(host) } })
    expect(site.hosts()).toEqual([host])
  })

  it("if two services publish ports on 127.0.0.1 for a proxy outside the project, also after each drain", async () => {
    const { site } = await deployed({
      web: { ...app, volumes: ["media:/media"] },
      streaming: { ...server, ports: ["127.0.0.1:4000:80"] },
    })
    expect(site.hosts()).toHaveLength(1)
    for (const host of hostNames) {
      expect((await site.run("node", "drain", host)).code).toBe(0)
      expect([site.hosts().length, site.containers().length]).toEqual([1, 2])
      await site.activate(host)
    }
  })

  it("if a backup reads twelve volumes, and no volume is moved for that", async () => {
    const { apps, backup } = backedUp(12, on("worker1"))
    const { site } = await deployed({ ...apps, backup })
    expect(site.hosts()).toEqual(["worker1"])
    expect(Object.keys(apps).flatMap((key) => site.started(key))).toHaveLength(12)
  })
})

describe("services still spread", () => {
  it("if they are in different groups", async () => {
    const pairs = ["a", "b", "c"].flatMap((name) =>
      [1, 2].map((number) => [name + number, { ...server, volumes: [`${name}data:/data`] }]),
    )
    const { site } = await deployed(Object.fromEntries(pairs))
    expect(site.hosts()).toEqual(hostNames)
  })

  it("if no node has capacity for a proxy and its app", async () => {
    const large = { deploy: { resources: { reservations: { cpus: "3" } } } }
    const services = { proxy: { ...proxy, ...large }, app: { ...app, ...large } }
    const { site, text } = await deployed(services, { NanoCPUs: 4e9 })
    expect(text).toContain("but no node suits them all")
    expect(site.hosts()).toHaveLength(2)
  })

  it("if their constraints say so, which the plan reports", async () => {
    const { text } = await deployed({ proxy: { ...proxy, ...on("worker1") }, app: { ...app, ...on("worker2") } })
    expect(text).toContain("shop_app, shop_proxy belong on one node, but no node suits them all")
  })
})

describe("a proxy without data follows the loopback port of its app", () => {
  const services = { proxy, app: { ...app, volumes: ["data:/data"] } }

  it("when the app's volume is moved, and in a drain", async () => {
    const { site } = await deployed(services)
    const [, target = ""] = hostNames.filter((host) => !site.hosts().includes(host))
    await site.follow(`'drydock volume move shop_data ${target}'`)
    expect([site.hosts(), site.containers().length]).toEqual([[target], 2])

    expect((await site.run("node", "drain", target)).code).toBe(0)
    expect([site.hosts().length, site.containers().length]).toEqual([1, 2])
  })

  it("twice in a row, although its update still waits out its delay", async () => {
    const { site } = await deployed({ ...services, proxy: { ...proxy, deploy: { update_config: { delay: "2m" } } } })
    await site.follow(`'drydock volume move shop_data worker1'`)
    await site.follow(`'drydock volume move shop_data worker2'`)
    site.cluster.run("3m")
    expect([site.hosts(), site.containers().length]).toEqual([["worker2"], 2])
  })

  it("back to a node that was down", async () => {
    const { site } = await deployed(services)
    await site.follow(`'drydock volume move shop_data worker1'`)
    site.cluster.apply({ type: "crash", host: "worker1" })
    site.cluster.run("1m")
    site.cluster.apply({ type: "start", host: "worker1" })
    site.cluster.run("1m")
    expect([site.hosts(), site.containers().length]).toEqual([["worker1"], 2])
  })
})

it("the readers of a host folder are beside its writer again after a drain that it could not follow", async () => {
  const reader = { ...server, volumes: ["/srv/media/films:/films:ro"] }
  const { site } = await deployed({
    writer: { ...server, volumes: ["/srv/media:/media"] },
    reader,
    indexer: { ...reader, volumes: [...reader.volumes, "index:/index"] },
  })
  const [host = ""] = site.hosts()
  expect((await site.run("node", "drain", host)).code).toBe(8)
  await site.activate(host)
  site.cluster.run("1m")
  expect([site.hosts(), site.containers().length]).toEqual([[host], 3])
})

describe("a new tie between running services", () => {
  it.each([
    ["no data", [], "'drydock service update --force shop_proxy'"],
    ["a volume", ["certs:/certs"], "'drydock volume move shop_"],
  ])("moves no proxy with %s, and the plan and why name the command that does", async (_, volumes, command) => {
    const { site } = await deployed({ proxy: { ...proxy, volumes }, app: { ...server, volumes: ["data:/data"] } })
    site.shell("app", "echo row >/data/a")
    site.declare({ proxy: { ...proxy, volumes }, app: { ...app, volumes: ["data:/data"] } })
    expect(await site.deploys()).toContain(command)
    site.cluster.run("2m")
    expect([site.hosts().length, site.started("proxy").length]).toEqual([2, 1])
    expect(await site.deploys()).toContain(command)
    expect((await site.run("why", "shop_proxy")).text).toContain(command)

    const { text } = await site.run("why", "shop")
    expect(text.split(command)).toHaveLength(2)
    await site.follow(text)
    expect([site.hosts().length, site.shell("app", "cat /data/a")]).toEqual([1, "row"])
    expect(await site.deploys()).toMatch(/^Plan for shop on 3 nodes: no changes\nstack/)
  })

  it("offers no move that would leave a host folder behind", async () => {
    const services = (ports: ReadonlyArray<string>) => ({
      proxy: { ...proxy, volumes: ["/srv/certs:/certs"] },
      app: { ...server, ports, volumes: ["/srv/data:/data"] },
    })
    const { site } = await deployed(services([]))
    site.declare(services(app.ports))
    expect(await site.deploys()).toContain("that no move takes along")
    expect((await site.run("why", "shop")).text).not.toContain("volume move")
  })
})

describe("a service that writes to a host folder", () => {
  const photos = { ...server, volumes: ["/srv/pictures:/originals", "storage:/storage"] }
  const indexer = { ...server, volumes: ["storage:/storage", "index:/index"] }

  it.each(["shop_storage", "shop_index"])("is not taken from it by a move of %s", async (volume) => {
    const { site } = await deployed({ photos, indexer })
    site.shell("photos", "echo photo >/originals/a; echo row >/storage/a")
    const [target = ""] = hostNames.filter((host) => !site.hosts().includes(host))
    const { code, text } = await site.run("volume", "move", volume, target)
    site.cluster.run("30s")
    expect([code, site.shell("photos", "cat /originals/a")]).toEqual([1, "photo"])
    expect(text).toContain("/srv/pictures")

    const copy = folder({}, new Map([["a", file("photo")]]))
    site.cluster.world.host(target)?.engine.putHostFolder("/srv/pictures", copy)
    await site.follow(text)
    expect([site.hosts(), site.shell("photos", "cat /storage/a")]).toEqual([[target], "row"])
  })

  it("waits in a drain, which names the folder and the command that lets it leave", async () => {
    const { site } = await deployed({ photos, indexer })
    const [home = ""] = site.hosts()
    const [target = ""] = hostNames.filter((host) => host !== home)
    const { code, text } = await site.run("node", "drain", home)
    expect(code).toBe(8)
    const reason = /shop_indexer.1 is pending: .*\/srv\/pictures.*/.exec(text)?.[0] ?? ""
    await site.follow(reason.replace("NODE", target))
    expect([site.hosts(), site.containers().length]).toEqual([[target], 2])
  })
})

describe("a service that reads the volumes of others", () => {
  it("gets them on one node when it is added, with one move for each that is elsewhere", async () => {
    const { apps, backup } = backedUp(6)
    const { site } = await deployed(apps)
    expect(site.hosts()).toEqual(hostNames)
    for (const key of Object.keys(apps)) site.shell(key, "echo row >/data/a")

    site.declare({ ...apps, backup })
    await site.deploys()
    expect(site.hosts()).toHaveLength(1)
    expect(site.shell("backup", "cat /data*/a | wc -l")).toBe("6")
    expect(Object.keys(apps).flatMap((key) => site.started(key))).toHaveLength(6 + 4)
  })

  it("moves none of them if they cannot all be on one node", async () => {
    const { apps, backup } = backedUp(3)
    const reserved = { deploy: { resources: { reservations: { cpus: "1.5" } } } }
    const large = Object.fromEntries(Object.entries(apps).map(([key, service]) => [key, { ...service, ...reserved }]))
    const { site } = await deployed(large, { NanoCPUs: 4e9 })
    site.declare({ ...large, backup })
    await site.deploys(0, "--detach")
    site.cluster.run("10m")
    expect(Object.keys(apps).flatMap((key) => site.started(key))).toHaveLength(3)
    expect((await site.run("node", "drain", "--dry-run", "worker1")).text).not.toContain("within a day")
  })

  it("does not bring back a volume that the user has moved: the others follow", async () => {
    const { apps, backup } = backedUp(3)
    const { site } = await deployed({ ...apps, backup })
    const [target] = hostNames.filter((host) => !site.hosts().includes(host))
    await site.follow(`'drydock volume move shop_data1 ${target}'`)
    site.cluster.run("2m")
    expect([site.hosts(), site.containers().length]).toEqual([[target], 4])
  })

  it("keeps no volume on a drained node, although another that it reads has to stay", async () => {
    const { apps, backup } = backedUp(2)
    const staying = { ...apps.data0, deploy: { labels: { "drydock.volume": "stay" } } }
    const { site } = await deployed({ ...apps, data0: staying, backup })
    const [host = ""] = site.hosts()
    await site.run("node", "drain", host)
    site.cluster.run("1m")
    expect(site.hosts("data1")).toEqual([expect.not.stringMatching(host)])
  })
})

it("a node with a proxy, its companion, a backend and their shared volumes can be drained", async () => {
  const { site } = await deployed({
    proxy: { ...server, volumes: ["certs:/certs:ro", "challenges:/challenges", socket] },
    companion: { ...server, volumes: ["certs:/certs", "account:/account", "challenges:/challenges", socket] },
    app: { ...server, volumes: ["html:/html"] },
    web: { ...server, volumes: ["html:/html:ro"], environment: { VIRTUAL_HOST: "shop" } },
  })
  site.shell("app", "echo page >/html/a")
  const [host = ""] = site.hosts()
  const { code, text } = await site.run("node", "drain", host)
  expect([code, text.match(/has moved to/g)?.length], text).toEqual([0, 4])
  expect([site.hosts(), site.shell("web", "cat /html/a")]).toEqual([[expect.not.stringMatching(host)], "page"])
})
