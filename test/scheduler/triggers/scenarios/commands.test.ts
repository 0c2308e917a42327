import { describe, expect, it } from "vitest"
import { render } from "../../../../cli/watch/app/render.ts"
import { opening } from "../../../../cli/watch/app/state.ts"
import { plainText } from "../../../../cli/watch/text.ts"
import { sleeper } from "../../../client/deploy/project.ts"
import { backUp } from "../../volumes/volume-cluster.ts"
import { JobShop, job, on } from "./shop.ts"

const tenth = on("*/10 * * * *")
const manual = { manual: true }

describe("a job", () => {
  it("runs at its times beside its data, and keeps five runs", async () => {
    const shop = new JobShop({ workers: 3 }, { servesMachines: true })
    expect(await shop.push({ tick: job(tenth), wipe: job(manual, "true", "wipe") })).toContain(
      'a job at "*/10 * * * *" (UTC)',
    )
    expect(await shop.says("compose ps --all")).toMatch(/tick +Created; next run at 2026-01-01 09:10 UTC/)
    shop.until("10:15")
    expect(shop.lines().join()).toBe("run 09:10,run 09:20,run 09:30,run 09:40,run 09:50,run 10:00,run 10:10")
    expect(shop.started("tick")).toHaveLength(5)
    expect(await shop.says("compose ps --all")).toMatch(/Exited \(0\) .*; next run at 2026-01-01 10:20 UTC/)
    expect(await shop.says("compose ps --services")).toBe("db\n")
    const screen = render(opening({ size: { columns: 80, rows: 24 }, unicode: true, status: shop.status() }))
    for (const view of [await shop.says("why shop_tick"), screen.map(plainText).join("\n")])
      expect(view).toMatch(/succeeded.*10:20/)
  })

  it("is neither run, stopped nor awaited by deploys and rollbacks", async () => {
    const shop = new JobShop({}, { servesMachines: true })
    await shop.push({ tick: job(tenth, "sleep 400", "one") })
    shop.until("09:11")
    await shop.push({ tick: job(tenth, "sleep 400", "two") }, { web: sleeper })
    await shop.deploys(0, "--dry-run")
    await shop.says("stack wait shop")
    expect(shop.lines("ends")).toEqual([])
    shop.until("09:21")
    await shop.says("stack rollback --rerun-jobs shop")
    shop.until("09:31")
    expect([shop.lines(), shop.lines("ends")]).toEqual([
      ["one 09:10", "two 09:20", "one 09:30"],
      ["one", "two"],
    ])
  })

  it("that fails is a problem until a run succeeds, but fails no deploy and is not repeated", async () => {
    const shop = new JobShop()
    const jobs = { tick: job(tenth, "{ cat /log/mended || exit 7; }") }
    await shop.push(jobs)
    shop.until("09:11")
    await shop.push(jobs, { web: sleeper })
    expect(shop.lines()).toHaveLength(1)
    expect(await shop.says("why shop")).toContain("the job shop_tick has failed")
    expect(await shop.says("compose run tick", 7)).toContain("No such file")
    shop.shell("db", "echo well >/log/mended")
    expect(await shop.says("compose run -q tick")).toBe("well\n")
    expect(await shop.says("why shop")).not.toContain("failed")
  })

  it.each([
    ["forbid", "run 09:10,run 09:40"],
    ["queue", "run 09:10,run 09:35"],
  ])("never overlaps itself with concurrency %s, and a run can be cancelled", async (concurrency, starts) => {
    const shop = new JobShop()
    await shop.push({ tick: job(on("*/10 * * * *", { concurrency }), "sleep 1500") })
    shop.until("09:41")
    expect(shop.lines().join()).toBe(starts)
    expect(await shop.says("why shop_tick")).toContain("has missed its run at 2026-01-01 09:30 UTC")
    expect(await shop.says("compose run tick", 1)).toContain("has been running since")
    await shop.says("compose stop -y tick")
    await shop.says("compose kill tick")
    expect(shop.ticking).toBe(0)
  })

  it.each([
    ["one", "run 09:35,run 09:40"],
    ["skip", "run 09:40"],
  ])("follows missed_fires: %s after an outage", async (missed_fires, starts) => {
    const shop = new JobShop()
    await shop.push({ tick: job(on("*/10 * * * *", { missed_fires })) })
    shop.cluster.act({ do: "crash", host: "manager1" })
    shop.until("09:35")
    shop.cluster.act({ do: "start", host: "manager1" })
    shop.until("09:37")
    expect((await shop.says("why shop")).includes("has missed")).toBe(missed_fires === "skip")
    shop.until("09:41")
    expect(shop.lines().join()).toBe(starts)
    expect(await shop.says("why shop")).not.toContain("has missed")
  })

  it("starts no second run while the first one's node is cut off, until a user gives that up", async () => {
    const shop = new JobShop({ workers: 2 })
    shop.cluster.act({ do: "drain", host: "manager1" })
    await shop.push({ tick: { ...sleeper, triggers: tenth } })
    shop.until("09:11")
    shop.cluster.act({ do: "isolate", host: shop.cluster.hostOf(shop.cluster.tasks("shop_tick")[0]) ?? "" })
    shop.until("09:21")
    expect(shop.started("tick")).toHaveLength(1)
    expect(await shop.says("why shop_tick")).toContain("drydock compose kill tick")
    expect(await shop.says("compose kill tick")).toContain("Its node is down")
    shop.until("09:31")
    expect(shop.started("tick")).toHaveLength(2)
  })

  it("is not started again when its volume moves", async () => {
    const shop = new JobShop()
    await shop.push({ tick: job(tenth, "sleep 400") }, { db: { ...sleeper, volumes: ["log:/log"] } })
    shop.until("09:11")
    shop.cluster.act({ do: "drain", host: shop.cluster.hostOf(shop.cluster.running("shop_db")[0]) ?? "" })
    shop.until("09:21")
    expect(shop.lines()).toEqual(["run 09:10", "run 09:20"])
    expect(await shop.says("why shop_tick")).toContain("has failed")
  })

  it("that fits on no node runs once a deploy has fixed it", async () => {
    const shop = new JobShop()
    await shop.push({ tick: { ...job(tenth), mem_reservation: "900g" } })
    shop.until("09:12")
    expect(await shop.says("why shop_tick")).toMatch(/memory/)
    await shop.push({ tick: job(tenth) })
    shop.until("09:15")
    expect(shop.lines()).toEqual(["run 09:12"])
  })
})

describe("a schedule", () => {
  it("pauses from stop to start, and makes nothing up", async () => {
    const shop = new JobShop()
    await shop.push({ tick: job(tenth), wipe: job(manual) })
    await shop.says("compose stop -y")
    shop.until("09:25")
    await shop.says("compose start")
    await shop.says("compose restart")
    shop.until("09:31")
    expect(shop.lines()).toEqual(["run 09:30"])
  })

  it("pauses when a full deploy has lost the job, but not for a profile or a partial deploy", async () => {
    const shop = new JobShop()
    await shop.push({ tick: job(tenth) })
    await shop.push({ tick: { ...job(tenth), profiles: ["nightly"] } })
    await shop.push({}, {}, 0, "db")
    shop.until("09:11")
    expect(await shop.push({})).toContain("job tick is not in the files, so it is paused")
    await shop.push({}, { web: sleeper })
    await shop.says("stack rollback shop")
    await shop.says("compose start")
    shop.until("09:25")
    await shop.push({ tick: job(tenth) })
    shop.until("09:31")
    expect(shop.lines()).toEqual(["run 09:10", "run 09:30"])
  })

  it.each(["a restore", "--force-new-cluster"])("waits for compose start after %s", async (how) => {
    const shop = new JobShop()
    await shop.push({ tick: job(tenth) })
    const restore = backUp(shop.cluster)
    shop.until("09:15")
    if (how === "a restore") restore()
    else shop.cluster.init("manager1", { forceNewCluster: true })
    shop.until("09:18")
    await shop.push({ tick: job(tenth, "true", "new") })
    shop.until("09:25")
    expect(await shop.says("why shop")).toContain("the schedule of shop_tick is paused")
    await shop.says("compose start")
    shop.until("09:31")
    expect(shop.lines()).toEqual(["run 09:10", "new 09:30"])
  })
})

describe("compose run", () => {
  it("runs the jobs that a job depends on first, and refuses what the file forbids", async () => {
    const shop = new JobShop()
    const sealed = job({ ...on("0 0 1 1 *"), manual: false })
    const second = { ...job(on("0 0 1 1 *"), "true", "second"), depends_on: ["db", "first"] }
    await shop.push({
      first: job(manual, "sleep 1", "first"),
      second,
      sealed,
      third: { ...job(manual), depends_on: ["sealed"] },
    })
    await shop.says("compose run second")
    for (const line of ["compose run sealed", "compose run third", "service update -d --force shop_sealed"])
      expect(await shop.says(line, 1)).toContain("cannot be run by hand")
    expect(await shop.says("compose run -e A=1 second", 1)).toContain("runs as it was deployed")
    expect(await shop.says("service scale -d shop_first=1", 1)).toContain("has no replicas")
    expect(await shop.says("compose run first cat /log/ends")).toBe("first\nsecond\n")
  })

  it("fails if the container cannot start", async () => {
    const shop = new JobShop()
    await shop.push({ wipe: { ...job(manual), user: "nobody-at-all" } })
    expect((await shop.run("compose", "run", "wipe")).code).not.toBe(0)
    expect(await shop.says("compose ps --all wipe")).not.toContain("Exited (0)")
  })
})

it("a manual job that a service waits for runs once for each release", async () => {
  const shop = new JobShop()
  const web = { ...sleeper, depends_on: { migrate: { condition: "service_completed_successfully" } } }
  await shop.push({ migrate: job(manual) }, { web })
  await shop.push({ migrate: job(manual), tick: { ...job(tenth), depends_on: ["migrate"] } }, { web })
  expect(shop.lines("ends")).toEqual(["run"])
})

it("a pre_start step gets its own entrypoint and shipped files, also if only its service is named", async () => {
  const shop = new JobShop()
  await shop.push({})
  shop.write("seed.sh", "echo $WHO $1 >>/log/ends")
  const step = { entrypoint: ["sh", "/seed.sh"], command: "seeds", volumes: ["./seed.sh:/seed.sh:ro", "log:/log"] }
  const web = {
    ...sleeper,
    environment: { WHO: "web" },
    volumes: ["log:/log:ro"],
    pre_start: [step, { command: "grep web /log/ends" }],
  }
  await shop.push({}, { web }, 0, "web")
  await shop.push({}, { web })
  expect(shop.lines("ends")).toEqual(["web seeds"])
  expect(shop.shell("web", "cat /seed.sh")).toBe("")
})
