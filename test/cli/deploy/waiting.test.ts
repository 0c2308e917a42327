import { expect, it } from "vitest"
import { Checkout, sleeper } from "../../client/deploy/project.ts"

const onWorker = { placement: { constraints: ["node.role==worker"] } }
const server = { ...sleeper, restart: "always", deploy: onWorker }
/** Its image declares the volume /data. */
const cache = { ...server, image: "redis:alpine" }
const db = { ...server, volumes: ["rows:/rows"] }
const volumes = { rows: {} }

function waitingIn(text: string) {
  const [, key, data] = /^(\S+) stays on one node with (.*), and waits for that node if it is lost\./m.exec(text) ?? []
  return key ? `${key} with ${data}` : /waits for that node if it is lost: (.*)\.$/m.exec(text)?.[1]
}

it("a deploy names the services that wait for a node, when that is new", async () => {
  const shop = new Checkout({ workers: 2 })
  shop.save({ cache, web: server })
  expect(waitingIn(await shop.deploys())).toBe("cache with /data")

  shop.save({ cache: { ...cache, environment: { A: 1 } }, web: { ...server, volumes: ["/srv/a:/a"] }, db }, { volumes })
  expect(waitingIn(await shop.deploys())).toBe("db with shop_rows; web with /srv/a")
  expect(waitingIn(await shop.deploys())).toBeUndefined()
  expect(waitingIn(await shop.deploys(0, "--dry-run"))).toContain("cache with /data; db with")
})

it("the label in that line lets the services fail over, and ends the line", async () => {
  const shop = new Checkout({ workers: 2 })
  shop.save({ cache, db }, { volumes })
  const [, key = "", value] = /add "(\S+): (\S+)" to its deploy.labels/.exec(await shop.deploys()) ?? []
  const deploy = { ...onWorker, labels: { [key]: value } }
  shop.save({ cache: { ...cache, deploy }, db: { ...db, deploy } }, { volumes })
  await shop.deploys()
  expect(waitingIn(await shop.deploys(0, "--dry-run"))).toBeUndefined()

  for (const name of ["shop_cache", "shop_db"]) {
    const hosts = () => shop.cluster.running(name).map((task) => shop.cluster.hostOf(task))
    const [lost = ""] = hosts()
    shop.cluster.act({ do: "crash", host: lost })
    shop.cluster.run("1m")
    expect(hosts()).toEqual([lost === "worker1" ? "worker2" : "worker1"])
    shop.cluster.act({ do: "start", host: lost })
    shop.cluster.run("1m")
  }
})

it("the advice to back up data also saves a bind mount", async () => {
  const shop = new Checkout({ workers: 2 })
  shop.save({ web: { ...server, volumes: ["/srv/a:/a"] } })
  expect(await shop.deploys()).toContain("Back up data with 'drydock backup'.")
  expect(await shop.run("backup", "--no-encrypt", "saved")).toMatchObject({
    code: 0,
    text: expect.stringContaining("Saved /srv/a"),
  })
})

it("a plan names a volume once, although the service mounts it twice", async () => {
  const shop = new Checkout()
  shop.save({ db: { ...db, volumes: ["rows:/rows", "rows:/again"] } }, { volumes })
  expect(await shop.deploys(0, "--dry-run")).toMatch(/\+ db +[^,]+, volume shop_rows\n/)
})

it("a deploy says so if no node has pulled the image yet", async () => {
  const shop = new Checkout({ workers: 2 })
  shop.save({ cache })
  expect(waitingIn(await shop.deploys(0, "--dry-run"))).toBe("cache with any volume that its image declares")
})

it("a service that may run on only one node is not told to fail over", async () => {
  const shop = new Checkout({ workers: 1 })
  shop.save({ cache })
  expect(waitingIn(await shop.deploys())).toBeUndefined()
})

it("a service without data is named with the member of its group that has some", async () => {
  const shop = new Checkout({ workers: 2 })
  const deploy = { ...onWorker, labels: { "drydock.together.front": "true" } }
  const proxy = { ...server, deploy }
  shop.save({ proxy, db: { ...server, deploy } })
  expect(waitingIn(await shop.deploys())).toBeUndefined()

  shop.save({ proxy, db: { ...db, deploy } }, { volumes })
  expect(waitingIn(await shop.deploys())).toBe("db with shop_rows; proxy with db")
  shop.save({ proxy: { ...proxy, environment: { A: 1 } }, db: { ...db, deploy } }, { volumes })
  expect(waitingIn(await shop.deploys())).toBeUndefined()
})

it("a volume that only a failed release has had is new when it comes back", async () => {
  const shop = new Checkout({ workers: 2 })
  shop.save({ cache: server })
  await shop.deploys()
  shop.save({ cache: { ...cache, command: "false" } })
  await shop.deploys(4)
  shop.save({ cache })
  expect(waitingIn(await shop.deploys())).toBe("cache with /data")
})

it("an update that cannot get a host port beside its volume says so, and keeps the old task", async () => {
  const shop = new Checkout()
  const ports = [{ target: 80, published: 80, mode: "host" }]
  shop.save({ db, web: { ...server, ports } }, { volumes })
  await shop.deploys()
  const [old] = shop.cluster.running("shop_db")
  shop.save({ db: { ...db, ports }, web: { ...server, ports } }, { volumes })
  const { text } = await shop.run("deploy", "--timeout", "20s")
  expect(text).toContain("cannot hold the new task (host-mode port already in use on 1 node)")
  expect(shop.cluster.running("shop_db").map(({ ID }) => ID)).toEqual([old?.ID])
  expect(text).not.toContain("waiting for volume")
})
