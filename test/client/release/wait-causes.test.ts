import { describe, expect, it } from "vitest"
import { Shop, server } from "../../support/shop.ts"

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

describe.each(["stack rm shop", "compose -p shop down --yes"])("%s", (command) => {
  async function deployed(): Promise<Shop> {
    const shop = new Shop({ workers: 2 })
    const db = {
      image: "postgres:17",
      environment: { POSTGRES_PASSWORD: "x" },
      volumes: ["rows:/var/lib/postgresql/data"],
    }
    shop.save(
      { db: { ...db, deploy: onHost("worker1") }, web: { ...server, deploy: onHost("worker2") } },
      { volumes: { rows: {} } },
    )
    await shop.deploys()
    return shop
  }

  it("skips a node that is down, and does not warn if its tasks have no data", async () => {
    const shop = await deployed()
    shop.lose("worker2")
    const text = await shop.does(command)
    expect(text).toContain("worker2 is down, so its tasks stop when it is back")
    expect(text).not.toContain("Warning")
    expect(shop.objects().networks.map(({ Spec }) => Spec.Name)).not.toContain("shop_default")
  })

  it("ends once a silent node is down, warns of its database, and the next deploy still waits for that", async () => {
    const shop = await deployed()
    shop.cluster.apply({ type: "isolate", host: "worker1" })
    expect(await shop.does(command)).toContain(
      "Warning: worker1 is down, so shop_db may still run there and write data. Power that host off before you deploy again",
    )

    const db = {
      image: "postgres:17",
      environment: { POSTGRES_PASSWORD: "x" },
      volumes: ["rows:/var/lib/postgresql/data"],
    }
    shop.save({ db }, { volumes: { rows: {} } })
    expect(await shop.deploys(5, "--timeout", "1m")).toMatch(/^Waiting: worker1 is/m)
    expect(shop.cluster.running("shop_db")).toEqual([])
  })

  it("waits for a task that takes long to stop on a node that is up, and says so", async () => {
    const shop = new Shop()
    shop.save({ web: { image: "alpine", command: "sleep 1d", stop_grace_period: "1m", deploy: onHost("worker1") } })
    await shop.deploys()
    expect(await shop.does(command)).toContain("Waiting: worker1 has not reported that its tasks have stopped")
    expect(
      shop.cluster.world
        .host("worker1")
        ?.engine.containers()
        .filter(({ State }) => State.Status === "running"),
    ).toEqual([])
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
