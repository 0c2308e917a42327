import { describe, expect, it } from "vitest"
import { onWorker, Shop } from "../../support/shop.ts"

async function deployed(keys: object, command = "sleep 30; exit 1"): Promise<Shop> {
  const shop = new Shop({ workers: 2 })
  const script = { image: "alpine:3.20", init: true, command: ["sh", "-c", command], deploy: onWorker, ...keys }
  shop.save({ script })
  await shop.deploys()
  return shop
}

const tasksOf = ({ cluster }: Shop) => {
  const { ID } = cluster.service("shop_script")
  return cluster.world.bestStore()?.find("tasks", "service", ID) ?? []
}

describe("a service that fails", () => {
  it.each<[string, object, boolean]>([
    ['restart: "no"', { restart: "no" }, false],
    ['restart: "no" and only a delay', { restart: "no", deploy: { restart_policy: { delay: "1s" } } }, false],
    ['restart: "no" and a port', { restart: "no", expose: [80] }, true],
    ['restart: "no" and a health check', { restart: "no", healthcheck: { test: "true", interval: "1s" } }, true],
    ["no restart key", {}, true],
  ])("with %s (%j) runs again: %s", async (_, keys, runsAgain) => {
    const shop = await deployed(keys)
    shop.cluster.run("2m")
    expect(tasksOf(shop).length > 1).toBe(runsAgain)
  })
})

it.each<[string, (shop: Shop, host: string) => unknown]>([
  ["a drain", (shop) => shop.drain("script")],
  ["the loss of its node", (shop, host) => shop.lose(host)],
  ["a reboot", (shop, host) => shop.reboot(host)],
])('a running task with restart: "no" is replaced after %s', async (_, disturb) => {
  const shop = await deployed({ restart: "no" }, "sleep 1d")
  const [first] = shop.tasks("script")
  await disturb(shop, shop.hosts("script")[0] ?? "")
  shop.cluster.run("2m")
  expect(shop.tasks("script").filter(({ ID }) => ID !== first?.ID)).toHaveLength(1)
})

it("restart: on-failure holds beside a restart_policy that has only a delay", async () => {
  const shop = await deployed({ restart: "on-failure:2", deploy: { restart_policy: { delay: "1s" } } })
  const { RestartPolicy } = shop.cluster.service("shop_script").Spec.TaskTemplate
  expect(RestartPolicy).toMatchObject({ Condition: "on-failure", MaxAttempts: 2, Delay: 1e9 })
})
