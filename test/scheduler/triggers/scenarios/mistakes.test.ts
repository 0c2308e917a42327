import { describe, expect, it } from "vitest"
import { sleeper } from "../../../client/deploy/project.ts"
import { JobShop, job, on } from "./shop.ts"

const tenth = on("*/10 * * * *")
const manual = { manual: true }

describe("a run", () => {
  it("has failed if it is stopped by hand, even with exit code 0", async () => {
    const shop = new JobShop()
    const command = ["sh", "-c", "trap 'exit 0' TERM; while sleep 1; do :; done"]
    await shop.push({ tick: { image: "alpine", command, triggers: tenth } })
    shop.cluster.act({ do: "pause", host: "worker1" })
    shop.until("09:11")
    await shop.says(`stop ${shop.started("tick")[0]?.Name}`)
    shop.until("09:12")
    expect(shop.started("tick")[0]?.State.ExitCode).toBe(0)
    expect(await shop.says("why shop_tick")).toContain("the job shop_tick has failed")
  })

  it("may finish when a service begins to wait for its job", async () => {
    const shop = new JobShop()
    const jobs = { migrate: job(manual, "sleep 60") }
    await shop.push(jobs)
    await shop.says("compose run -d migrate")
    shop.skip(5_000)
    const web = { ...sleeper, depends_on: { migrate: { condition: "service_completed_successfully" } } }
    await shop.push(jobs, { web })
    expect([shop.lines().length, shop.lines("ends").length]).toEqual([2, 2])
  })

  it.each(["compose stop", "a deploy without its job"])(
    "that waits for a node does not begin after %s",
    async (how) => {
      const shop = new JobShop()
      await shop.push({ tick: job(tenth) })
      shop.cluster.act({ do: "pause", host: "worker1" })
      shop.until("09:12")
      expect(await (how === "compose stop" ? shop.says("compose stop -y tick") : shop.push({}))).not.toContain(
        "left to finish",
      )
      shop.cluster.act({ do: "activate", host: "worker1" })
      shop.until("09:15")
      await shop.push({ tick: job(tenth) })
      shop.until("09:21")
      expect(shop.lines()).toEqual(["run 09:20"])
    },
  )

  it("that a reboot has ended stays a problem, also if the next one is cancelled", async () => {
    const shop = new JobShop()
    await shop.push({ tick: job(tenth, "sleep 200") })
    shop.until("09:11")
    shop.cluster.act({ do: "crash", host: "worker1" })
    shop.cluster.act({ do: "start", host: "worker1" })
    shop.until("09:21")
    await shop.says("compose kill tick")
    expect(await shop.says("why shop")).toContain("the job shop_tick has failed")
    shop.until("09:35")
    expect(await shop.says("why shop")).not.toContain("failed")
    expect(shop.lines()).toEqual(["run 09:10", "run 09:20", "run 09:30"])
  })

  it("keeps its secret and its shipped files through deploys", async () => {
    const shop = new JobShop()
    const command = "sh -c 'sleep 300; cat /run/secrets/word /word | xargs'"
    const tick = { ...sleeper, command, secrets: ["word"], volumes: ["./word:/word:ro"], triggers: tenth }
    shop.save({}, { jobs: { tick }, secrets: { word: { file: "word" } } })
    for (const word of ["one", "two", "three"]) {
      shop.write("word", `${word}\n`)
      await shop.deploys()
      if (word === "one") shop.until("09:11")
    }
    shop.until("09:26")
    expect(await shop.says("compose logs tick")).toMatch(/one one\n.*three three/)
  })
})

it("service update never says that a job is complete", async () => {
  const shop = new JobShop()
  await shop.push({ tick: job(manual, "false") })
  expect(await shop.says("service update --force shop_tick", 1)).toContain("drydock compose run")
  expect(await shop.says("service update --env-add A=1 shop_tick")).not.toContain("complete")
})

it("compose run says how to deploy a job that has a profile", async () => {
  const shop = new JobShop()
  await shop.push({ tick: { ...job(manual), profiles: ["tools"] } })
  expect(await shop.says("compose run tick", 1)).toContain("'drydock deploy tick'")
  await shop.says("deploy tick")
  await shop.says("compose run tick")
  expect(shop.lines("ends")).toEqual(["run"])
})

it.each(["worker1", "worker2"])("a job with a host folder gets to %s as the deploy advises", async (host) => {
  const shop = new JobShop({ workers: 2 })
  const db = { ...sleeper, volumes: ["log:/log"], deploy: { placement: { constraints: [`node.hostname==${host}`] } } }
  const tick = { ...job(manual), command: "true", volumes: ["/srv/dumps:/dumps", "log:/log:ro"] }
  expect(await shop.push({ tick }, { db })).toContain("mount a volume of a service there")
  await shop.says("compose run tick")
  expect(await shop.says("compose ps --all tick")).toContain(host)
})

describe("a deploy warns", () => {
  it("that a job's first run will move a service's data", async () => {
    const shop = new JobShop()
    const services = { db: { ...sleeper, volumes: ["rows:/rows"] }, web: { ...sleeper, volumes: ["files:/files"] } }
    const volumes = { rows: {}, files: {} }
    shop.save(services, { volumes })
    await shop.deploys()
    const tick = { ...sleeper, volumes: ["rows:/rows:ro", "files:/files:ro"], triggers: tenth }
    shop.save(services, { volumes, jobs: { tick } })
    expect(await shop.deploys()).toContain("the next run of shop_tick may move the data")
  })

  it("that a pre_start step with further keys prepares only one node's volume", async () => {
    const deploy = { mode: "global", labels: { "drydock.volume": "per-node" } }
    const db = { ...sleeper, volumes: ["log:/log"], deploy, pre_start: [{ command: "true", init: true }] }
    expect(await new JobShop().push({}, { db })).toContain("runs pre_start on one node")
  })
})

describe("stack deploy --compat spec", () => {
  const file = JSON.stringify({ jobs: { tick: { ...sleeper, triggers: tenth } } })

  it("refuses a job that the managers would never run", async () => {
    const shop = new JobShop()
    shop.intercept = async (request, send) => {
      const response = await send()
      if (!new URL(request.url).pathname.endsWith("/nodes")) return response
      return new Response((await response.text()).replaceAll("jobs", "none"), response)
    }
    expect((await shop.deploy(file)).text).toContain("the cluster would never run it")
    expect(shop.objects().services).toEqual([])
  })

  it("beside an older manager, deploys a job whose triggers are unchanged, and refuses other triggers", async () => {
    const shop = new JobShop()
    await shop.deploy(file)
    shop.intercept = async (request, send) => {
      const response = await send()
      if (!new URL(request.url).pathname.endsWith("/nodes")) return response
      return new Response((await response.text()).replaceAll("jobs", "none"), response)
    }
    const withWeb = (triggers: object) =>
      JSON.stringify({ services: { web: sleeper }, jobs: { tick: { ...sleeper, triggers } } })
    const nightly = { schedule: [{ cron: "0 3 * * *" }] }
    expect((await shop.deploy(withWeb(nightly))).text).toContain("the cluster would never run it")
    expect(await shop.deploy(withWeb(tenth))).toMatchObject({ code: 0 })
    expect(shop.objects().services).toHaveLength(2)
  })

  it("says that a job of another file keeps its schedule", async () => {
    const shop = new JobShop()
    await shop.deploy(file)
    expect((await shop.deploy(JSON.stringify({ services: { web: sleeper } }))).text).toContain("keeps its schedule")
    shop.until("09:11")
    expect(shop.ticking).toBe(1)
  })
})

it("rehearse gives the line of a job's mistake, and does not expect the job to start with its database", async () => {
  const shop = new JobShop()
  const file = `services:
  db: { image: "mongo:7", restart: always }
jobs:
  dump:
    image: shop/dump:1
    environment: { DB_URL: "mongodb://db:27018" }
    triggers: { manual: true }
`
  shop.write("compose.yaml", file)
  const { text } = await shop.run("rehearse", "--offline", `${shop.folder}/compose.yaml`)
  expect(text).toContain("(line 6) [wrong-port]")
  expect(text).not.toMatch(/starts-too-early|dump +starts/)
})

describe("a service that becomes a job", () => {
  it("is asked about the data in its anonymous volume, which no run would see", async () => {
    const shop = new JobShop()
    const tick = { ...sleeper, volumes: ["/data"] }
    await shop.push({}, { tick })
    shop.shell("tick", "echo kept >/data/file")

    const jobs = { tick: { ...tick, triggers: manual } }
    const refusal = await shop.push(jobs, {}, 1)
    expect(refusal).toContain("tick would lose its data in /data")

    const name = /mount a volume with 'name: (\S+)' there/.exec(refusal)?.[1]
    const advised = { ...jobs.tick, command: "cat /data/file", volumes: ["data:/data"] }
    shop.save({}, { jobs: { tick: advised }, volumes: { data: { name } } })
    await shop.deploys()
    expect(await shop.says("compose run tick")).toContain("kept")
  })

  it("is not asked about a volume of its image that it has never written to", async () => {
    const shop = new JobShop()
    const tick = { ...sleeper, image: "postgres:17" }
    await shop.push({}, { tick })
    expect(await shop.push({ tick: { ...tick, triggers: manual } })).toContain("release 2")
  })
})
