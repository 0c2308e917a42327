import { describe, expect, it } from "vitest"
import { Shop } from "../../support/shop.ts"

const onHost = (name: string) => ({ placement: { constraints: [`node.hostname==${name}`] } })

function stack(shop: Shop, services: object, more: object = {}): void {
  shop.write("stack.yml", JSON.stringify({ services, ...more }, undefined, 2))
}

const deploy = "stack deploy --resolve-image never -c stack.yml shop"

describe("a waiting deploy", () => {
  it("prints each cause once on standard error, before its timeout", async () => {
    const shop = new Shop({ strict: true })
    stack(shop, { db: { image: "postgres:17" }, web: { image: "nginx", deploy: onHost("absent") } })
    let errors = ""
    shop.parts = { err: (text) => (errors += text) }
    await shop.does(`${deploy} --timeout 2m`, 5)
    const [before = ""] = errors.split(/^shop_\w+: timed out/m)
    expect(before.match(/^Waiting: \S+/gm)?.sort()).toEqual(["Waiting: shop_db", "Waiting: shop_web"])
    expect(before).toMatch(/password is not specified/)
    expect(before).toMatch(/node.hostname ?== ?absent/)
  })

  it("prints no cause while a slow release goes well", async () => {
    const shop = new Shop()
    stack(shop, { web: { image: "nginx", healthcheck: { test: "true", interval: "25s" } } })
    expect(await shop.does(deploy)).not.toContain("Waiting")
  })
})

it("service scale says that it waits for a node that is down", async () => {
  const shop = new Shop()
  stack(shop, { web: { image: "nginx", deploy: onHost("worker1") } })
  await shop.does(deploy)
  shop.lose("worker1")
  const started = shop.cluster.now
  shop.parts = {
    sleep: async (ms) => {
      shop.cluster.run(ms * 10)
      if (shop.cluster.now > started + 30_000 && !shop.cluster.world.host("worker1")?.running)
        shop.cluster.apply({ type: "start", host: "worker1" })
    },
  }
  expect(await shop.does("service scale shop_web=2")).toMatch(/^Waiting: worker1 is/m)
})

it("a new project does not warn of an unknown version only because a node is down", async () => {
  const shop = new Shop({ workers: 2 })
  shop.lose("worker2")
  const db = {
    image: "postgres:17",
    environment: { POSTGRES_PASSWORD: "x" },
    volumes: ["rows:/var/lib/postgresql/data"],
  }
  shop.save({ db }, { volumes: { rows: {} } })
  expect(await shop.deploys()).not.toContain("is unknown")
})
