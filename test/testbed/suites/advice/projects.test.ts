// Advice that needs a project and its commands is tested by following it through the command line.

import { expect, it } from "vitest"
import type { Action } from "../../../../sim/actions/table.ts"
import { actInSequence } from "../../../../sim/cluster/act.ts"
import { isAdvice } from "../../../../testbed/suites/advice/operator.ts"
import { flawOf } from "../../../../testbed/suites/advice/wording.ts"
import { JobShop, job } from "../../../scheduler/triggers/scenarios/shop.ts"
import { onWorker, Shop, server } from "../../../support/shop.ts"

const data = "/var/lib/postgresql/data"
const volumes = { data: {} }
const postgres = (more: object = {}) => ({
  image: "postgres:17",
  restart: "always",
  environment: { POSTGRES_PASSWORD: "example" },
  volumes: [`data:${data}`],
  ...more,
})

const open = (workers = 0) => new Shop({ workers }, { servesMachines: true })
const act = ({ cluster }: Shop, action: Action): void => actInSequence(cluster, () => action)

async function deployed(services: object, workers = 0): Promise<Shop> {
  const shop = open(workers)
  shop.save(services, { volumes })
  await shop.deploys()
  return shop
}

/** The lines of advice that `why` prints for a service, which must be well formed. */
async function adviceFor(shop: Pick<Shop, "run">, service: string): Promise<ReadonlyArray<string>> {
  const lines = (await shop.run("why", `shop_${service}`)).text.split("\n").filter(isAdvice)
  expect(lines.filter(flawOf)).toEqual([])
  return lines.map((line) => line.trim())
}

async function expectNoProblem(shop: Pick<Shop, "run" | "cluster">): Promise<void> {
  shop.cluster.run("1m")
  expect((await shop.run("why")).text).toContain("no problems found")
}

it.each([
  ["service update", "service update --detach --no-resolve-image --image nginx:1.28 shop_web"],
  ["deploy", "deploy"],
])("a %s that was rolled back for an unreachable registry does not blame the service", async (_, line) => {
  const shop = await deployed({ web: { image: "nginx:1.27", restart: "always", deploy: onWorker } }, 1)
  act(shop, { do: "registry", host: "worker1", reachable: false })
  shop.save({ web: { image: "nginx:1.28", restart: "always", deploy: onWorker } })
  await shop.run(...line.split(" "))
  shop.cluster.run("2m")
  expect(new Set(await adviceFor(shop, "web"))).toEqual(
    new Set(["fix: check that this server is up, and that worker1 can reach it"]),
  )

  act(shop, { do: "registry", host: "worker1", reachable: true })
  await shop.does(line)
  await expectNoProblem(shop)
  expect(shop.started("web").at(-1)?.Image).toContain("nginx:1.28")
})

it("an update that was rolled back for its reservation names that setting", async () => {
  const shop = await deployed({ db: postgres() }, 1)
  await shop.does("service update --detach --reserve-cpu 64 shop_db")
  shop.cluster.run("2m")
  expect(await adviceFor(shop, "db")).toEqual(["fix: lower deploy.resources.reservations"])
})

it("an update that is too large for the paused node with its data is told of both obstacles", async () => {
  const shop = await deployed({ db: postgres({ deploy: onWorker }) }, 1)
  shop.shell("db", `echo kept >${data}/mark`)
  await shop.does("node update --availability pause worker1")
  await shop.does("service update --detach --reserve-cpu 64 shop_db")
  shop.cluster.run("2m")
  expect(await adviceFor(shop, "db")).toEqual([
    "fix: make worker1 active, because it has the data",
    "then: lower deploy.resources.reservations",
    "or: if a host port is taken, free that",
  ])

  await shop.does("node update --availability active worker1")
  await shop.does("service update --detach --reserve-cpu 1 shop_db")
  await expectNoProblem(shop)
  expect(shop.shell("db", `cat ${data}/mark`)).toBe("kept")
})

it("the advice to join a removed host again announces the step that brings its data back", async () => {
  const shop = await deployed({ db: postgres({ deploy: onWorker }) }, 1)
  shop.shell("db", `echo kept >${data}/mark; sync`)
  shop.lose("worker1")
  await shop.does("node rm --force worker1")
  shop.cluster.run("10s")
  expect((await adviceFor(shop, "db")).slice(0, 2)).toEqual([
    "fix: join that host again",
    "then: choose its copy, as 'drydock why' will show",
  ])

  act(shop, { do: "start", host: "worker1" })
  shop.cluster.run("30s")
  act(shop, { do: "leave", host: "worker1", force: true })
  act(shop, { do: "join", host: "worker1", role: "worker", availability: "active", at: "manager1" })
  shop.cluster.run("1m")
  expect(await adviceFor(shop, "db")).toContain("run: drydock volume use shop_data worker1")
  shop.parts = { stdin: async () => Buffer.from("y\n") }
  await shop.does("volume use shop_data worker1")
  await expectNoProblem(shop)
  expect(shop.shell("db", `cat ${data}/mark`)).toBe("kept")
})

it("the advice to remove a service from depends_on lets its client start", async () => {
  const shop = await deployed({ db: server, app: { ...server, depends_on: ["db"] } })
  await shop.does("service rm shop_db")
  await shop.does("service update --detach --force shop_app")
  shop.cluster.run("1m")
  expect(await adviceFor(shop, "app")).toContain("or: remove it from depends_on")

  shop.save({ app: server })
  await shop.deploys()
  await expectNoProblem(shop)
  expect(shop.tasks("app")).toHaveLength(1)
})

it("the advice to set healthcheck.disable lets a script pass as a check", async () => {
  const check = (healthcheck: object) => ({
    image: "alpine",
    command: "true",
    healthcheck,
    deploy: { labels: { "drydock.check": "true" } },
  })
  const shop = open()
  shop.save({ web: server, check: check({ test: "true" }) })
  expect((await shop.run("deploy")).text).toContain("set healthcheck.disable: true")

  shop.save({ web: server, check: check({ test: "true", disable: true }) })
  await shop.deploys()
  await expectNoProblem(shop)
})

it("the advice to make a mount read-only ends the warning about a container that is no server", async () => {
  const shop = await deployed({ db: postgres({ volumes: [`/srv/db:${data}`] }) })
  const run = (mode: string) =>
    shop.does(
      `run -d --name old --restart always -e POSTGRES_PASSWORD=x -v /srv/db:${data}${mode} postgres:17 sleep 1d`,
    )
  await run("")
  shop.cluster.run("1m")
  expect((await adviceFor(shop, "db"))[0]).toContain("make its mount read-only (:ro)")

  const database = shop.tasks("db").map(({ ID }) => ID)
  await shop.does("rm --force old")
  await run(":ro")
  await expectNoProblem(shop)
  expect(shop.tasks("db").map(({ ID }) => ID)).toEqual(database)
})

it("the advice to set drydock.share lets two services start on one volume, and keeps its files", async () => {
  const shop = await deployed({ db: postgres() })
  shop.shell("db", `echo kept >${data}/mark`)
  shop.save({ db: postgres(), copy: postgres() }, { volumes })
  expect(await shop.deploys(1)).toContain("If both may write, give one the label drydock.share=true")

  shop.save({ db: postgres(), copy: postgres({ deploy: { labels: { "drydock.share": "true" } } }) }, { volumes })
  await shop.deploys()
  await expectNoProblem(shop)
  expect(["db", "copy"].map((name) => shop.shell(name, `cat ${data}/mark`))).toEqual(["kept", "kept"])
})

it("the advice to set missed_fires to one makes up for the next run that is missed", async () => {
  const shop = new JobShop({ managers: 1, workers: 1 }, { servesMachines: true })
  function missRun(from: string): void {
    shop.until(from)
    shop.cluster.act({ do: "crash", host: "manager1" })
    shop.cluster.run("10m")
    shop.cluster.act({ do: "start", host: "manager1" })
    shop.cluster.run("1m")
  }
  const tick = (missed_fires: string) => ({ tick: job({ schedule: [{ cron: "10,30 * * * *", missed_fires }] }) })
  await shop.push(tick("skip"))
  missRun("09:09")
  expect(shop.lines()).toEqual([])
  expect(await adviceFor(shop, "tick")).toContain("or: to make up such a run in future, set missed_fires: one")

  await shop.push(tick("one"))
  missRun("09:29")
  expect(shop.lines()).toHaveLength(1)
  await expectNoProblem(shop)
})

it("the advice after a skipped job repairs its reader, and drydock.rollback repairs later rollbacks", async () => {
  const shop = open()
  async function release(V: number, labels: object = {}): Promise<void> {
    const command = ["sh", "-c", `echo ${V} >/out/version`]
    const assets = { image: "alpine", command, volumes: ["static:/out", "data:/data"], deploy: { labels } }
    const app = {
      ...server,
      command: ["sh", "-c", `grep ${V} /public/version && exec sleep 1d`],
      volumes: ["static:/public:ro"],
      deploy: { update_config: { failure_action: "pause" } },
      depends_on: { assets: { condition: "service_completed_successfully" } },
    }
    shop.save({ assets, app }, { volumes: { static: {}, data: {} } })
    await shop.deploys()
  }
  await release(1)
  await release(2)
  await shop.run("stack", "rollback", "--detach", "shop")
  shop.cluster.run("1m")
  expect(await adviceFor(shop, "app")).toEqual([
    "fix: see whether the cause is the job shop_assets, which a rollback has skipped",
    "fix: if the job may overwrite that, run only it with 'drydock service update --force shop_assets'",
    "or: if the failure stays, run 'drydock service update --force shop_app'",
    `then: for later rollbacks, add "drydock.rollback: rerun" to the job's deploy.labels`,
  ])
  await shop.does("service update --force shop_assets")
  await shop.does("service update --force shop_app")
  shop.cluster.run("1m")
  expect(shop.shell("app", "cat /public/version")).toBe("1")

  await release(3, { "drydock.rollback": "rerun" })
  await release(4, { "drydock.rollback": "rerun" })
  await shop.does("stack rollback shop")
  await expectNoProblem(shop)
  expect(shop.shell("app", "cat /public/version")).toBe("3")
})

it.each(["curl -H X:Zq9openSesame localhost", `curl -d "Zq9openSesame" localhost`])(
  "the engine's error does not reveal the arguments of the health check [CMD, %s]",
  async (line) => {
    const shop = open()
    shop.save({ web: { ...server, healthcheck: { test: ["CMD", line], interval: "2s", retries: 1 } } })
    await shop.deploys(0, "--detach")
    shop.cluster.run("30s")
    const text = (await shop.run("why", "shop_web")).text + (await shop.run("history")).text
    expect(text).toContain('exec: "curl ***"')
    expect(text).not.toContain("Zq9openSesame")
  },
)
