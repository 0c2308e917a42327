// A nightly dump either takes place, or somebody is told. Runs are counted by what they have written.

import { describe, expect, it } from "vitest"
import { hours, minutes } from "../../../../core/instant.ts"
import { sleeper } from "../../../client/deploy/project.ts"
import { JobShop, job, on } from "./shop.ts"

/** It takes `start_s` to start, and keeps what it was sent. */
const cache = (start_s: number, node = "worker1") => ({
  image: "redis:7-alpine",
  command: ["sh", "-c", `sleep ${start_s}; exec redis-server`],
  restart: "always",
  healthcheck: { test: "redis-cli ping", interval: "5s", start_period: "30m" },
  deploy: { placement: { constraints: [`node.hostname==${node}`] } },
})

const needing = (triggers: object, more: object = {}, script = "redis-cli -h cache ping") => ({
  tick: {
    ...job(triggers, script),
    image: "redis:7-alpine",
    depends_on: { cache: { condition: "service_healthy", ...more } },
  },
})

const atTen = on("0 10 * * *")
const problemsOf = ({ cluster }: JobShop) => cluster.request({ op: "why", name: "shop_tick" }).Problems ?? []

describe("a scheduled run", () => {
  it.each(["crash", "stop"] as const)("that makes up for a %s of all hosts waits for its database", async (how) => {
    for (const seed of ["1", "2", "3"]) {
      const shop = new JobShop({ seed, managers: 1, workers: 1 })
      await shop.push(needing(atTen), { cache: cache(20) })
      shop.until("09:58")
      for (const host of ["manager1", "worker1"]) shop.cluster.act({ do: how, host })
      shop.cluster.run("4m")
      for (const host of ["manager1", "worker1"]) shop.cluster.act({ do: "start", host })
      shop.cluster.run("3m")
      expect([shop.lines().length, shop.lines("ends")]).toEqual([1, ["run"]])
    }
  })

  async function withoutCache(jobs: object): Promise<JobShop> {
    const shop = new JobShop({ managers: 3, workers: 2 })
    await shop.push(jobs, { cache: cache(0, "worker2") })
    shop.until("09:58")
    shop.cluster.act({ do: "crash", host: "worker2" })
    return shop
  }

  it("waits for a node that is down, through an election, and runs once after ten minutes", async () => {
    const shop = await withoutCache(needing(atTen))
    shop.until("10:05")
    expect(await shop.says("why shop_tick")).toContain("a run waits for shop_cache to be ready")
    shop.cluster.apply({ type: "transfer-leadership", host: shop.cluster.leader() ?? "" })
    shop.until("10:30")
    expect(shop.lines()).toEqual(["run 10:10"])
  })

  it.each([
    ["one", ["run"]],
    ["skip", []],
  ])("whose wait ends during a power cut follows missed_fires: %s, and waits again", async (missed_fires, ends) => {
    const shop = new JobShop({ managers: 1, workers: 1 })
    await shop.push(needing(on("0 10 * * *", { missed_fires })), { cache: cache(20) })
    shop.until("09:58")
    shop.cluster.act({ do: "stop", host: "worker1" })
    shop.cluster.run("4m")
    shop.cluster.act({ do: "stop", host: "manager1" })
    shop.cluster.run("30m")
    for (const host of ["manager1", "worker1"]) shop.cluster.act({ do: "start", host })
    shop.cluster.run("3m")
    expect([shop.lines().length, shop.lines("ends")]).toEqual([ends.length, ends])
  })

  it("drops no later run by waiting", async () => {
    const shop = await withoutCache(needing(on("*/5 10 * * *"), {}, "sleep 240"))
    shop.until("10:08")
    shop.cluster.act({ do: "start", host: "worker2" })
    shop.until("11:30")
    expect(shop.lines("ends")).toHaveLength(12)
    expect(shop.lines().at(-1)).toBe("run 10:55")
  })

  it("does not wait for an optional dependency", async () => {
    const shop = await withoutCache(needing(atTen, { required: false }))
    shop.until("10:02")
    expect(shop.lines()).toEqual(["run 10:00"])
  })

  it("neither waits for a stopped service or another job, nor starts them", async () => {
    const shop = new JobShop()
    const tick = { ...job(atTen), depends_on: ["cache", "other"] }
    await shop.push({ tick, other: job({ manual: true }, "true", "other") }, { cache: cache(0) })
    await shop.says("compose stop --yes cache")
    shop.until("10:02")
    expect([shop.lines(), shop.cluster.running("shop_cache")]).toEqual([["run 10:00"], []])
  })

  it("that hangs is a warning at the first dropped run, and another problem, a failure, at the second", async () => {
    const shop = new JobShop()
    await shop.push({ tick: job(atTen, "sleep 999d") })
    shop.skip(hours(26))
    const [warning] = problemsOf(shop)
    expect(warning?.Level).toBe("warning")
    shop.skip(hours(24))
    expect(problemsOf(shop)).toMatchObject([{ Level: "failure", Cause: expect.stringContaining("2 later runs") }])
    expect(problemsOf(shop)[0]?.ID).not.toBe(warning?.ID)
  })

  it("that drops many runs is no failure on its first day", async () => {
    const shop = new JobShop()
    await shop.push({ tick: job(on("0 * * * *"), "sleep 999d") })
    shop.skip(hours(24) + minutes(30))
    expect(problemsOf(shop)).toMatchObject([{ Level: "warning" }])
  })
})

it("restart, a partial start, a partial deploy and why name a paused schedule, and resume none", async () => {
  const shop = new JobShop({}, { servesMachines: true })
  const jobs = { tick: job(atTen), wipe: job({ manual: true }) }
  await shop.push(jobs)
  await shop.says("compose stop --yes")
  for (const line of ["compose restart", "compose start db", "deploy db", "why", "why --json"]) {
    const text = await shop.says(line)
    expect(text, line).toContain("the schedule of shop_tick is paused. To resume it, run 'drydock compose start tick'")
    expect(text, line).not.toContain("shop_wipe is paused")
  }
  expect(await shop.says("compose start")).not.toContain("is paused")
  expect(await shop.says("why")).toBe("no problems found\n")
})

it("commands that need an idle job's container name volume export", async () => {
  const shop = new JobShop()
  await shop.push({ tick: job(atTen) })
  for (const line of ["compose cp tick:/log .", "compose exec tick ls", "compose run tick ls", "exec shop_tick ls"])
    expect(await shop.says(line, 1), line).toContain("drydock volume export --output FILE shop_log")
})

it("a deploy says what a zone's abbreviation stands for, and that restart: no has no effect on a server", async () => {
  const shop = new JobShop()
  const zoned = (timezone: string) => job(on("0 3 * * *", { timezone }))
  const once = { ...sleeper, restart: "no", deploy: { restart_policy: { condition: "none" } } }
  const text = await shop.push(
    { tick: zoned("BST"), utc: zoned("UTC"), paris: zoned("Europe/Paris") },
    { server: { ...sleeper, restart: "no", expose: [80] }, script: { ...sleeper, restart: "no" }, once },
  )
  expect(text.match(/\w+ runs by the time of \S+/g)).toEqual(["tick runs by the time of Asia/Dhaka,"])
  expect(text).toMatch(/warning +server: runs again after a failure.*\s+.*restart_policy.condition: none/)
})

it("converge() and stack wait accept a failed optional job, and ignore the containers of compose run", async () => {
  const shop = new JobShop({}, { servesMachines: true })
  const web = { ...sleeper, depends_on: { warm: { condition: "service_completed_successfully", required: false } } }
  await shop.push({}, { web, warm: { image: "alpine", command: "false" } })
  await shop.says("compose run -d --no-deps web false")
  await shop.says("compose run -d --no-deps web")
  shop.cluster.converge()
  await shop.says("stack wait shop")
  expect(await shop.says("why", 1)).toContain("shop_warm")
})

it("converge() lets a container of compose run finish its work", async () => {
  const shop = new JobShop({}, { servesMachines: true })
  await shop.push({})
  const script = "sleep 30; echo seed >>/log/starts"
  expect((await shop.run("compose", "run", "-d", "db", "sh", "-c", script)).code).toBe(0)
  expect(shop.cluster.converged()).toBe(false)
  shop.cluster.converge()
  expect(shop.lines()).toEqual(["seed"])
})
