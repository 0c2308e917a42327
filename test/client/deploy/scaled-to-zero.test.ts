import { expect, it } from "vitest"
import { Checkout, sleeper } from "./project.ts"

const server = { ...sleeper, restart: "always" }
const published = { ...server, ports: ["8080:80"] }
const completed = { condition: "service_completed_successfully" }

async function scaledToZero(services: object, ...keys: ReadonlyArray<string>): Promise<Checkout> {
  const shop = new Checkout({ workers: 0 })
  shop.save(services)
  await shop.deploys()
  await shop.run("service", "scale", ...keys.map((key) => `shop_${key}=0`))
  shop.cluster.run("10s")
  return shop
}

const running = (shop: Checkout, ...keys: ReadonlyArray<string>): ReadonlyArray<string> =>
  keys.filter((key) => shop.started(key).some(({ State }) => State.Status === "running"))

it("a deploy starts a service with a port, and all that it needs, and says why", async () => {
  const services = {
    web: { ...published, depends_on: { migrate: completed, cache: { condition: "service_started", required: false } } },
    migrate: { ...sleeper, command: "true", depends_on: ["db"] },
    db: server,
    cache: server,
    worker: { ...server, depends_on: ["queue"] },
    queue: server,
  }
  const keys = ["web", "db", "cache", "worker", "queue"]
  const shop = await scaledToZero(services, ...keys)

  const text = await shop.deploys()
  expect(running(shop, ...keys)).toEqual(["web", "db"])
  expect(text).toContain("web was scaled to 0, and starts because it publishes a port")
  expect(text).toContain("db was scaled to 0, and starts because migrate depends on it")
  expect(text).toContain("worker stays at 0")
})

it("a deploy starts what a running service depends on, if it is among the named services", async () => {
  const shop = await scaledToZero({ worker: { ...server, depends_on: ["db"] }, db: server }, "db")
  expect(await shop.deploys(0, "worker")).toContain("db stays at 0, although worker depends on it")
  expect(running(shop, "db")).toEqual([])
  await shop.deploys(0, "db")
  expect(running(shop, "db")).toEqual(["db"])
})

it("a service stays at 0 if its file says so, or if a migration has stopped it", async () => {
  const shop = await scaledToZero({ web: published, off: { ...server, ports: ["81:80"], scale: 0 } }, "web")
  await shop.run("service", "update", "--detach", "--label-add", "drydock.migrate.stopped=1", "shop_web")
  await shop.deploys()
  expect(running(shop, "web", "off")).toEqual([])
})

it("an automatic rollback returns a service to 0", async () => {
  const shop = await scaledToZero({ web: published }, "web")
  shop.save({ web: { ...published, command: "false" } })
  await shop.deploys(4)
  shop.cluster.run("10s")
  expect(shop.cluster.running("shop_web")).toEqual([])
  expect((await shop.run("service", "ls", "--format", "{{.Replicas}}")).text).toBe("0/0\n")
})
