import fc from "fast-check"
import { describe, expect, it } from "vitest"
import { earlyChecks } from "../../../core/model/health.ts"
import { fetchFrom } from "../../../sim/ports/fetch.ts"
import { endOf, startOf } from "../../cli/stack/project.ts"
import { Checkout } from "./project.ts"

const volumes = { data: {} }
const app = {
  image: "nginx:1.27-alpine",
  ports: ["8080:80"],
  volumes: ["data:/data"],
  healthcheck: { test: "test ! -e /tmp/maintenance", interval: "10s", retries: 3 },
}

async function deployed(service: object, workers = 0): Promise<Checkout> {
  const shop = new Checkout({ workers })
  shop.save({ app: service }, { volumes })
  await shop.deploys()
  return shop
}

/** Leaves a command running in the newest container, and returns whether that container still runs. */
function exec(shop: Checkout, ...argv: ReadonlyArray<string>): () => boolean {
  const containerId = shop.started("app").at(-1)?.Id ?? ""
  const host = shop.cluster.world.hosts.find(({ engine }) => engine.containers().some(({ Id }) => Id === containerId))
  const request = { op: "exec", execId: argv.join(), containerId, argv, tty: true, stdin: true } as const
  shop.cluster.apply({ type: "engine", host: host?.name ?? "", request })
  return () => shop.started("app").some(({ Id, State }) => Id === containerId && State.Status === "running")
}

const request = (shop: Checkout) => fetchFrom(shop.cluster, "http://localhost:8080/", {})

const maintain = (shop: Checkout, script: string) => exec(shop, "sh", "-c", `touch /tmp/maintenance; ${script}`)

describe("a replica that turns unhealthy during a command", () => {
  it("finishes it, gets no requests meanwhile, and serves again", async () => {
    const shop = await deployed(app)
    const runs = maintain(shop, "sleep 300; wget -qO /data/restored http://app; rm /tmp/maintenance")
    shop.cluster.run("2m")
    expect(() => request(shop)).toThrow(/refused|reset|timed/i)
    expect((await shop.run("why", "shop_app")).text).toMatch(/unhealthy.*a command of 'exec'/s)
    expect((await shop.run("compose", "ps")).text).toContain("(unhealthy)")

    shop.cluster.run("4m")
    expect(runs()).toBe(true)
    expect(shop.shell("app", "cat /data/restored")).toContain("nginx")
    expect(request(shop).status).toBe(200)
    expect((await shop.run("why", "shop_app")).text).not.toContain("unhealthy")
  })

  it.each([
    ["the command", 100, 100],
    ["an hour", 86_400, 3_625],
  ])("gets its retries again after %s, and is then replaced", async (_, command_s, spared_s) => {
    const shop = await deployed(app)
    const runs = maintain(shop, `sleep ${command_s}`)
    shop.cluster.run((spared_s + 14) * 1_000)
    expect(runs()).toBe(true)
    shop.cluster.run("30s")
    expect(runs()).toBe(false)
  })

  it("is spared right after a restart, which does not count as a release", async () => {
    const shop = await deployed({ ...app, deploy: { update_config: { monitor: "90s" } } })
    expect((await shop.run("compose", "restart")).code).toBe(0)
    const runs = maintain(shop, "sleep 1d")
    shop.cluster.run("4m")
    expect(runs()).toBe(true)
  })

  it("is stopped if it has no data", async () => {
    const shop = await deployed({ ...app, volumes: [] })
    const runs = maintain(shop, "sleep 1d")
    shop.cluster.run("40s")
    expect(runs()).toBe(false)
  })

  it("is stopped in a stack", async () => {
    const shop = new Checkout({ workers: 0 })
    await shop.deploy(JSON.stringify({ services: { app }, volumes }), "--detach=false")
    const runs = maintain(shop, "sleep 1d")
    expect(runs()).toBe(true)
    shop.cluster.run("40s")
    expect(runs()).toBe(false)
  })

  it("is stopped if the command is an idle shell", async () => {
    const shop = await deployed(app)
    const runs = exec(shop, "sh")
    maintain(shop, "true")
    shop.cluster.run("40s")
    expect(runs()).toBe(false)
  })

  it.each(["deploy", "drain"])("does not hold up a %s", async (action) => {
    const shop = await deployed(app, 1)
    const runs = maintain(shop, "sleep 1d")
    shop.cluster.run("1m")
    expect(runs()).toBe(true)

    const before = shop.cluster.now
    shop.save({ app: { ...app, environment: ["A=1"] } }, { volumes })
    const node = shop.cluster.running("shop_app")[0]?.NodeID ?? ""
    const { code, text } = await (action === "deploy" ? shop.run("deploy") : shop.run("node", "drain", node))
    expect(code, text).toBe(0)
    expect(runs()).toBe(false)
    expect(shop.cluster.now - before).toBeLessThan(120_000)
  })

  it("still fails the release that is being judged", async () => {
    const watched = { ...app, deploy: { update_config: { monitor: "90s" } } }
    const shop = await deployed(watched)
    shop.save({ app: { ...watched, environment: ["A=1"] } }, { volumes })
    await shop.deploys(0, "--detach")
    shop.cluster.run("25s")
    maintain(shop, "sleep 1d")
    shop.cluster.run("4m")
    expect(shop.shell("app", "echo A=$A")).toBe("A=")
  })
})

describe("a replica that starts again", () => {
  const recovering = {
    ...app,
    command: [
      "sh",
      "-c",
      "trap 'exit 0' QUIT; sleep $$(cat /data/recovery || echo 0) & wait; touch /ready; sleep 9d & wait",
    ],
    healthcheck: { test: "test -e /ready", interval: "2s", retries: 3 },
  }
  const crash = (shop: Checkout) => shop.run("kill", shop.started("app").at(-1)?.Id ?? "")

  it("serves long before its check's interval is over", async () => {
    const shop = await deployed({ ...app, healthcheck: { test: "wget -qO- 127.0.0.1", interval: "60s" } })
    await crash(shop)
    shop.cluster.run("8s")
    expect(shop.started("app")).toHaveLength(2)
    expect(request(shop).status).toBe(200)
  })

  it("gets twice the time in each attempt, beyond the history of tasks, until it has been healthy", async () => {
    const shop = await deployed(recovering)
    shop.shell("app", "echo 600 >/data/recovery")
    await crash(shop)
    shop.cluster.run("23m")
    expect(shop.cluster.running("shop_app")).toHaveLength(1)

    await crash(shop)
    shop.cluster.run("30s")
    const attempt = shop.started("app").at(-2)
    expect(endOf(attempt) - startOf(attempt)).toBeLessThan(15_000)
  })

  it("gets no more time in a version that has never worked", async () => {
    const shop = new Checkout({ workers: 0 })
    shop.save({ app: { ...recovering, command: "sh -c 'sleep 30; touch /ready; sleep 1d'" } }, { volumes })
    await shop.deploys(2)
    shop.cluster.run("5m")
    expect(shop.cluster.running("shop_app")).toEqual([])
  })

  it("has at least the time that its file gives it, and no doubling exceeds an hour", () => {
    const span = fc.integer({ min: 1, max: 5_000 }).map((seconds) => seconds * 1e9)
    const check = fc.record({ Interval: span, StartPeriod: span, Retries: fc.integer({ min: 1, max: 9 }) })
    const law = fc.property(check, fc.nat(2_000), (given, doublings) => {
      const { StartPeriod: first = 0 } = earlyChecks(given, 0)
      const { StartPeriod: later = 0 } = earlyChecks(given, doublings)
      expect(first).toBeGreaterThanOrEqual(given.StartPeriod + given.Interval * given.Retries)
      expect(later).toBeGreaterThanOrEqual(first)
      expect(later).toBeLessThanOrEqual(Math.max(first, 3_600e9))
    })
    fc.assert(law, { seed: 1 })
  })
})
