import { expect, it } from "vitest"
import { Checkout, sleeper } from "./project.ts"

const server = { ...sleeper, restart: "always" }
const rotated = { Type: "json-file", Config: { "max-size": "10m", "max-file": "3" } }

async function logConfig(shop: Checkout, service: string): Promise<unknown> {
  const id = shop.cluster.running(`shop_${service}`)[0]?.Status.ContainerStatus?.ContainerID ?? ""
  return JSON.parse((await shop.run("inspect", "--format", "{{json .HostConfig.LogConfig}}", id)).text)
}

it("rotates a project's logs, unless its file says otherwise", async () => {
  const shop = new Checkout({ managers: 1, workers: 0 })
  const off = { ...server, deploy: { labels: { "drydock.rotate-logs": "false" } } }
  shop.save({ plain: server, own: { ...server, logging: { driver: "local" } }, off })
  await shop.deploys()
  expect(await logConfig(shop, "plain")).toEqual(rotated)
  expect(await logConfig(shop, "own")).toEqual({ Type: "local", Config: {} })
  expect(await logConfig(shop, "off")).toEqual({ Type: "json-file", Config: {} })
})

it("restarts nothing for the rotation, which begins with a service's next task", async () => {
  const shop = new Checkout({ managers: 1, workers: 0 })
  shop.save({ db: server })
  await shop.deploys()
  await shop.run("service", "update", "--force", "--label-rm", "drydock.rotate-logs", "shop_db")
  await shop.deploys()
  expect(shop.started("db")).toHaveLength(2)
  expect(await logConfig(shop, "db")).not.toEqual(rotated)

  await shop.run("kill", shop.cluster.running("shop_db")[0]?.Status.ContainerStatus?.ContainerID ?? "")
  shop.cluster.run("20s")
  expect(await logConfig(shop, "db")).toEqual(rotated)
})
