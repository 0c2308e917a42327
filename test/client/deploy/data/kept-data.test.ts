import { chmodSync, renameSync } from "node:fs"
import { join } from "node:path"
import fc from "fast-check"
import { expect, it } from "vitest"
import { sharedPathLabel } from "../../../../core/model/data/kept-volumes.ts"
import { randomRuns } from "../../../support/runs.ts"
import { onWorker, Shop, server } from "../../../support/shop.ts"

/** Its image declares the volume /data. */
const store = { ...server, image: "redis:alpine" }
const web = { ...server, volumes: ["./site:/site"] }

class KeptShop extends Shop {
  static async with(services: object, seed = "kept") {
    const shop = new KeptShop({ seed, workers: 2 })
    shop.write("site/index.html", "one")
    shop.write("site/uploads/.gitkeep", "")
    shop.track("site")
    shop.save(services)
    await shop.deploys()
    return shop
  }

  /** The drained node is active again afterwards. */
  override async drain(service: string): Promise<string> {
    const host = await super.drain(service)
    await this.run("node", "update", "--availability", "active", host)
    return host
  }
}

it("keeps each replica's anonymous and image volumes through a deploy, a drain and a removal, and renews node_modules", async () => {
  const db = { ...store, volumes: ["/rows", "/app/node_modules"], deploy: { replicas: 2 } }
  const shop = await KeptShop.with({ db })
  expect(shop.hosts("db")).toHaveLength(2)
  shop.each("db", "for folder in /data /rows /app/node_modules; do echo $SLOT >$folder/row; done")
  shop.save({ db: { ...db, environment: ["A=1"] } })
  await shop.deploys()
  await shop.drain("db")
  await shop.run("stack", "rm", "shop")
  await shop.deploys()
  expect(shop.each("db", "cat /data/row /rows/row /app/node_modules/row")).toEqual(["1 1", "2 2"])
})

it("waits for the node with an image's volume, and fails over with the label that why names", async () => {
  const shop = await KeptShop.with({ db: { ...store, deploy: onWorker } })
  shop.lose(shop.hosts("db")[0])
  expect(shop.tasks("db")).toEqual([])
  const [label] = /drydock\.volume\S+/.exec((await shop.run("why", "shop_db")).text) ?? []
  shop.save({ db: { ...store, deploy: { ...onWorker, labels: [label] } } })
  await shop.deploys()
  expect(shop.tasks("db")).toHaveLength(1)
})

it("spreads and fails over the replicas of a writable path that nobody writes to, and leaves no copy behind", async () => {
  const shop = await KeptShop.with({ web: { ...web, deploy: { ...onWorker, replicas: 2 } } })
  expect(shop.hosts("web")).toHaveLength(2)
  const bringBack = shop.lose(shop.hosts("web")[0])
  expect(shop.each("web", "cat /site/index.html")).toEqual(["one", "one"])
  bringBack()
  await shop.run("stack", "rm", "shop")
  shop.settle()
  expect(shop.cluster.world.hosts.flatMap(({ engine }) => engine.volumes())).toEqual([])
})

it("shows every replica the files that each wrote on its own node when it started", async () => {
  const command = ["sh", "-c", "echo $$N >>/site/uploads/$$N; exec sleep 1d"]
  const shop = await KeptShop.with({
    web: { ...web, command, environment: ["N={{.Task.Slot}}"], deploy: { replicas: 3 } },
  })
  shop.settle()
  const starts = String(shop.started("web").length)
  expect(shop.each("web", "ls /site/uploads; cat /site/uploads/* | wc -l")).toEqual(Array(3).fill(`1 2 3 ${starts}`))
})

it("names a written file that a release replaces, and brings it back with a rollback", async () => {
  const shop = await KeptShop.with({ web })
  shop.each("web", "echo edited >/site/index.html")
  shop.write("site/index.html", "two")
  expect(await shop.deploys()).toContain("index.html had two versions")
  expect(shop.each("web", "cat /site/index.html")).toEqual(["two"])
  await shop.run("stack", "rollback", "shop")
  expect(shop.each("web", "cat /site/index.html")).toEqual(["edited"])
})

it("shares an inner folder with the service that mounts the outer one, whose changes do not restart it", async () => {
  const shop = await KeptShop.with({ web, files: { ...server, volumes: ["./site/uploads:/up:ro", "./site/db:/db"] } })
  shop.each("web", "echo photo >/site/uploads/a")
  shop.settle()
  shop.each("files", "echo row >/db/a")
  const before = shop.tasks("files")[0]?.ID
  shop.write("site/index.html", "two")
  await shop.deploys()
  expect([...shop.each("files", "cat /up/a"), ...shop.each("web", "cat /site/db/a")]).toEqual(["photo", "row"])
  expect(shop.tasks("files")[0]?.ID).toBe(before)
})

it("starts the replicas that share a new volume with a service that waits for them", async () => {
  const volumes = ["./logs:/logs"]
  const shop = await KeptShop.with({
    app: { ...server, volumes, depends_on: ["db"] },
    db: { ...server, volumes, deploy: { replicas: 2 } },
  })
  shop.each("app", "echo line >/logs/a")
  expect(shop.each("db", "cat /logs/a")).toEqual(["line", "line"])
})

it("adds no mount to a database that runs without its data folder inside the outer one, as under 0.5.0", async () => {
  const shop = await KeptShop.with({ db: { ...server, volumes: ["./site:/init", "./site/db:/data"] } })
  await shop.run("service", "update", "--mount-rm", "/init/db", "shop_db")
  await shop.deploys()
  const mounts = shop.cluster.service("shop_db").Spec.TaskTemplate.ContainerSpec?.Mounts
  expect(mounts?.map(({ Target }) => Target).sort()).toEqual(["/data", "/init"])
})

it("asks before a new inner mount or a renamed folder takes written files away", async () => {
  const shop = await KeptShop.with({ web })
  shop.each("web", "echo photo >/site/uploads/a")
  shop.settle()
  shop.save({ web, files: { ...server, volumes: ["./site/uploads:/up:ro"] } })
  expect(await shop.deploys(1)).toContain("would hide what containers have written")
  renameSync(join(shop.folder, "site"), join(shop.folder, "www"))
  shop.track("www")
  shop.save({ web: { ...web, volumes: ["./www:/site"] } })
  expect(await shop.deploys(1)).toContain("./site=detach")
})

it("adds a first tracked file to a data folder, and keeps its rows", async () => {
  const shop = await KeptShop.with({ db: { ...server, volumes: ["./data:/data"] } })
  shop.each("db", "echo row >/data/a")
  shop.write("data/b", "tracked")
  shop.track("data")
  await shop.deploys()
  await shop.drain("db")
  expect(shop.each("db", "cat /data/a /data/b")).toEqual(["row tracked"])
})

it("lets a user read its private key, and write to its folders and files", async () => {
  const shop = await KeptShop.with({ web })
  for (const name of ["key", "state"]) shop.write(name, "x")
  chmodSync(join(shop.folder, "key"), 0o600)
  shop.track("key", "state")
  const volumes = [...web.volumes, "./key:/key:ro", "./state:/state", "./data:/data"]
  shop.save({ web: { ...web, user: "nobody", volumes } })
  await shop.deploys()
  expect(shop.each("web", "cat /key >/site/a && cat /site/a >/data/a && cat /data/a >>/state; cat /state")).toEqual([
    "xx",
  ])
})

it.each(["reader", "writer"])(
  "the user who owns the checkout reads its key beside another user, if the %s starts first",
  async (first) => {
    const shop = new KeptShop({ workers: 0 })
    shop.write("site/key", "private")
    chmodSync(join(shop.folder, "site/key"), 0o600)
    shop.track("site")
    const common = (name: string) => ({
      ...web,
      depends_on: name === first ? [] : [first],
      deploy: { labels: ["drydock.checkout-owner=1000"] },
    })
    shop.save({
      reader: { ...common("reader"), user: "1000", volumes: ["./site:/site:ro"] },
      writer: { ...common("writer"), user: "999" },
    })
    await shop.deploys()
    expect(shop.each("reader", "cat /site/key")).toEqual(["private"])
  },
)

it("adopts the anonymous volume of a database that 0.5.0 has deployed, without a restart", async () => {
  const db = { ...server, volumes: ["/rows", "./site:/init"] }
  // What that release made of the same file.
  const shop = await KeptShop.with({
    db: { ...db, volumes: ["/rows", "./site:/init:ro"], deploy: { labels: ["drydock.keep=false"] } },
  })
  shop.each("db", "echo row >/rows/a")
  shop.save({ db })
  await shop.deploys()
  expect(shop.started("db")).toHaveLength(1)

  await shop.run("stack", "rm", "shop")
  shop.settle()
  await shop.deploys()
  await shop.drain("db")
  expect(shop.each("db", "cat /rows/a")).toEqual(["row"])
})

it("does not restart a database of 0.5.0 in the deploy after a compose restart", async () => {
  const shop = await KeptShop.with({ db: { ...store, volumes: ["./site:/init:ro"] } })
  await shop.run("service", "update", "--label-rm", "drydock.keep", "--label-rm", "drydock.early-names", "shop_db")
  await shop.run("compose", "restart")
  shop.save({ db: { ...store, volumes: ["./site:/init"] } })
  await shop.deploys()
  expect(shop.started("db")).toHaveLength(2)
})

it.each([[[]], [["renamed:/data"]]])("asks before a named volume's mount becomes %j", async (mounts) => {
  const shop = await KeptShop.with({ web })
  const volumes = { data: {}, renamed: {} }
  shop.save({ db: { ...store, volumes: ["data:/data"] } }, { volumes })
  await shop.deploys()
  shop.save({ db: { ...store, ...(mounts.length > 0 && { volumes: mounts }) } }, { volumes })
  expect(await shop.deploys(1)).toContain("--path shop_data=detach")
  await shop.deploys(0, "--path", "shop_data=detach")
  await shop.deploys()
})

it("asks before a named volume covers an image's volume, and its advice keeps the rows", async () => {
  const shop = await KeptShop.with({ db: store })
  shop.each("db", "echo row >/data/a")
  const db = { ...store, volumes: ["data:/data"] }
  shop.save({ db }, { volumes: { data: {} } })
  const [, name] = /'name: (\S+)'/.exec(await shop.deploys(1)) ?? []
  shop.save({ db }, { volumes: { data: { name } } })
  await shop.deploys()
  await shop.drain("db")
  expect(shop.each("db", "cat /data/a")).toEqual(["row"])
})

it("keeps all replicas with a host port running after they have written to a path", async () => {
  const ports = [{ target: 80, published: 80, mode: "host" }]
  const shop = await KeptShop.with({ web: { ...web, ports, deploy: { replicas: 2 } } })
  shop.each("web", "touch /site/uploads/$SLOT")
  shop.cluster.run("1m")
  expect(shop.each("web", "ls /site/uploads")).toEqual(["1", "2"])
})

it("refuses to update services that share written files and have no node in common", async () => {
  const on = (host: string, labels: string[] = []) => ({
    ...web,
    deploy: { labels, placement: { constraints: [`node.hostname==${host}`] } },
  })
  const shop = await KeptShop.with({ a: on("worker1"), b: on("worker2") })
  shop.each("a", "touch /site/uploads/a")
  shop.settle()
  shop.write("site/index.html", "two")
  expect(await shop.deploys(1)).toContain("share the written files")
  shop.save({ a: on("worker1"), b: on("worker2", ["drydock.volume./site=per-node"]) })
  await shop.deploys()
  expect([...shop.each("a", "ls /site/uploads"), ...shop.each("b", "cat /site/index.html")]).toEqual(["a", "two"])
})

it("refuses a group whose data is on two nodes, until the move that it names", async () => {
  const shop = await KeptShop.with({ a: store, b: store })
  const member = { ...store, deploy: { labels: ["drydock.together.front=true"] } }
  shop.save({ a: member, b: member })
  const [, command = ""] = /'drydock (volume move .*)'/.exec(await shop.deploys(1)) ?? []
  await shop.run(...command.split(" "))
  await shop.deploys()
  expect(shop.hosts("a")).toEqual(shop.hosts("b"))
})

it("shows all containers every write and the newest files, whatever happens between the writes", async () => {
  const steps = fc.array(fc.constantFrom("write", "write", "edit", "drain", "reboot", "rollback"), {
    minLength: 3,
    maxLength: 6,
  })
  const property = fc.asyncProperty(
    fc.nat(),
    fc.constantFrom(1, 2),
    fc.boolean(),
    steps,
    async (seed, replicas, hasVolume, steps) => {
      const app = {
        ...web,
        ...(hasVolume && store),
        healthcheck: { test: "true", interval: "5s" },
        deploy: { replicas },
      }
      const shop = await KeptShop.with({ app, worker: { ...web, ...store } }, String(seed))
      const pages = ["one"]
      const uploads: string[] = []
      shop.each("worker", "echo row >/data/a")

      for (const [i, step] of steps.entries()) {
        if (step === "write") {
          for (const service of ["app", "worker"])
            uploads.push(...shop.each(service, `touch /site/uploads/${service}${i}$SLOT && echo ${service}${i}$SLOT`))
        } else if (step === "edit") {
          pages.push(`page${i}`)
          shop.write("site/index.html", `page${i}`)
          await shop.deploys()
        } else if (step === "rollback" && steps[i - 1] === "edit") {
          pages.pop()
          await shop.run("stack", "rollback", "shop")
        } else if (step === "drain") await shop.drain("app")
        else if (step === "reboot") shop.lose(shop.hosts("worker")[0])()
      }

      shop.settle()
      const seen = ["app", "worker"].flatMap((service) => shop.each(service, "ls /site/uploads; cat /site/index.html"))
      expect(seen).toEqual(Array(replicas + 1).fill([...uploads.filter(Boolean).sort(), pages.at(-1)].join(" ")))
      expect(shop.each("worker", "cat /data/a")).toEqual(["row"])
    },
  )
  await fc.assert(property, { numRuns: randomRuns(15), endOnFailure: true })
}, 900_000)

it("asks before the first deploy after an upgrade covers an anonymous volume, and its advice keeps the rows", async () => {
  const shop = await KeptShop.with({ db: { ...store, volumes: ["/data"], deploy: { labels: ["drydock.keep=false"] } } })
  shop.each("db", "echo row >/data/a")
  const db = { ...store, volumes: ["data:/data"] }
  shop.save({ db }, { volumes: { data: {} } })
  expect(await shop.deploys(1)).toContain("first deploy once without the new mount")
  shop.save({ db: { ...store, volumes: ["/data"] } })
  await shop.deploys()

  shop.save({ db }, { volumes: { data: {} } })
  const [, name] = /'name: (\S+)'/.exec(await shop.deploys(1)) ?? []
  shop.save({ db }, { volumes: { data: { name } } })
  await shop.deploys()
  expect(shop.each("db", "cat /data/a")).toEqual(["row"])
})

it("starts afresh after down -v, although the node with the data was removed", async () => {
  const shop = await KeptShop.with({ db: { ...store, deploy: onWorker } })
  const [host = ""] = shop.hosts("db")
  shop.lose(host)
  await shop.run("node", "rm", "--force", host)
  expect((await shop.run("compose", "down", "-v", "--yes")).text).toContain("Forgetting volume")
  await shop.deploys()
  expect(shop.tasks("db")).toHaveLength(1)
})

it("still shows written files after a rollback to a release that mounted their path read-only", async () => {
  const shop = await KeptShop.with({ web: { ...web, volumes: ["./site:/site:ro"] } })
  shop.write("site/index.html", "two")
  shop.save({ web })
  await shop.deploys()
  shop.each("web", "echo photo >/site/uploads/a")
  shop.settle()

  await shop.run("stack", "rollback", "shop")
  shop.settle()
  expect(shop.each("web", "cat /site/uploads/a /site/index.html")).toEqual(["photo one"])
})

it("still shows written files after a deploy by a client that knows nothing of them", async () => {
  const shop = await KeptShop.with({ web })
  shop.each("web", "echo photo >/site/uploads/a")
  shop.settle()

  shop.intercept = async (request, send) => {
    if (request.method !== "POST" || !request.url.includes("/releases")) return send()
    const isNew = (key: string): boolean => key === "drydock.keep" || key === sharedPathLabel
    const body = JSON.stringify(await request.json(), (key, value) => (isNew(key) ? undefined : value))
    const headers = { "content-type": "application/json", "content-length": String(body.length) }
    return send(new Request(request.url, { method: "POST", headers, body }))
  }
  shop.write("site/index.html", "two")
  await shop.deploys()
  shop.settle()
  expect(shop.each("web", "cat /site/uploads/a /site/index.html")).toEqual(["photo two"])
})
