import { describe, expect, it } from "vitest"
import { onWorker, Shop, server } from "../../support/shop.ts"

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

it('a service with restart: "no" is replaced if the health check of its image has stopped it', async () => {
  const shop = new Shop({ workers: 0 })
  shop.write("Dockerfile", 'FROM alpine:3.20\nHEALTHCHECK --interval=1s CMD test ! -e /stuck\nCMD ["sleep", "1d"]\n')
  shop.save({ script: { build: ".", init: true, restart: "no" } })
  await shop.deploys()
  shop.shell("script", "touch /stuck")
  shop.cluster.run("3m")
  expect([tasksOf(shop).length, shop.tasks("script").length]).toEqual([2, 1])
})

describe('a script with restart: "no"', () => {
  const script = (command: string, more: object = {}) => ({
    image: "alpine:3.20",
    restart: "no",
    command: ["sh", "-c", command],
    volumes: ["data:/data"],
    ...more,
  })
  const volumes = { volumes: { data: {} } }

  it("runs once more in each deploy until it has succeeded", async () => {
    const shop = new Shop({ workers: 0 })
    shop.save({ script: script("echo >>/data/runs; test $$(wc -l </data/runs) = 3") }, volumes)
    for (const [runs, code] of [
      [1, 2],
      [2, 2],
      [3, 0],
      [3, 0],
    ]) {
      const text = await shop.deploys(code)
      if (runs === 1) expect(text).toContain('replace restart: "no" with restart: always')
      shop.cluster.run("1m")
      expect(shop.started("script"), text).toHaveLength(runs ?? 0)
    }
  })

  it("waits for its changed dependency before it runs again", async () => {
    const shop = new Shop({ workers: 0 })
    const save = (page: string) => {
      const command = ["sh", "-c", `sleep 20; mkdir /w; touch /w/up /w/${page}; exec httpd -f -h /w`]
      const healthcheck = { test: "wget -qO- 127.0.0.1/up", interval: "2s", start_period: "1m" }
      const depends_on = { web: { condition: "service_healthy" } }
      const web = { image: "busybox", init: true, command, healthcheck }
      shop.save({ web, script: script("wget -qO- web/cart", { depends_on }) }, volumes)
    }
    save("lost")
    await shop.deploys(2)
    save("cart")
    await shop.deploys()
    expect(shop.started("script")).toHaveLength(2)
  })

  it("is not run again by a rollback", async () => {
    const shop = new Shop({ workers: 0 })
    for (const version of ["1", "2"]) {
      shop.save({ web: { ...server, labels: { version } }, script: script("mkdir /data/ran") }, volumes)
      await shop.deploys()
    }
    await shop.does("service update --detach --force shop_script")
    shop.cluster.run("1m")
    const runs = shop.started("script").length

    await shop.does("stack rollback --detach shop")

    shop.cluster.run("1m")
    expect(shop.started("script")).toHaveLength(runs)
    expect(await shop.deploys(0, "--dry-run")).toMatch(/script +runs again/)
  })
})

it("restart: on-failure holds beside a restart_policy that has only a delay", async () => {
  const shop = await deployed({ restart: "on-failure:2", deploy: { restart_policy: { delay: "1s" } } })
  const { RestartPolicy } = shop.cluster.service("shop_script").Spec.TaskTemplate
  expect(RestartPolicy).toMatchObject({ Condition: "on-failure", MaxAttempts: 2, Delay: 1e9 })
})
