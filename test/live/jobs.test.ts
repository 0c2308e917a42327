import { writeFileSync } from "node:fs"
import { join } from "node:path"
import { setTimeout as sleep } from "node:timers/promises"
import { expect, it, onTestFinished } from "vitest"
import { type Dockerd, missingDockerd } from "../../testbed/dockerd.ts"
import { eventually } from "../../testbed/eventually.ts"
import { startFleet } from "../../testbed/fleet.ts"
import { drydockIn } from "../../testbed/guestbook.ts"
import { importRealImage, missingRealImages } from "../../testbed/real-images.ts"
import { hasAllSeeds } from "../support/runs.ts"

const project = `
name: shop
services:
  db:
    image: real/postgres
    user: postgres
    command:
      - sh
      - -c
      - initdb --no-sync --auth trust /data && echo 'host all all all trust' >>/data/pg_hba.conf; exec postgres -D /data -h '*' -c jit=off
    healthcheck: { test: "psql -c 'create table if not exists orders as select generate_series(1, 1000)'", interval: 5s, start_period: 5m }
    volumes: ["data:/data"]
jobs:
  dump:
    image: real/postgres
    command: [sh, -c, "pg_dump -h db -U postgres -f /dumps/$$(date +%s) postgres"]
    volumes: ["dumps:/dumps"]
    triggers: { schedule: [{ cron: "* * * * *", concurrency: queue }] }
  count:
    image: real/postgres
    command: [sh, -c, "cd /dumps; sleep 1; grep -Hc '^[0-9][0-9]*$$' *"]
    volumes: ["dumps:/dumps:ro"]
    triggers: { manual: true }
volumes: { data: {}, dumps: {} }
`

/** From the due time: before the run is committed, as it is, and as its container starts. */
const kills_ms = hasAllSeeds ? [-500, 10, 60, 300, 900] : [10, 300]

it.skipIf((missingDockerd() ?? missingRealImages()) !== undefined)(
  "pg_dump runs once in each minute on real engines, while leaders are killed",
  async () => {
    const prepare = (engines: ReadonlyArray<Dockerd>) =>
      Promise.all(engines.map((engine) => importRealImage(engine, "postgres")))
    const { cluster, end } = await startFleet({ managers: 3, workers: 0, prepare })
    onTestFinished(() => end())
    async function drydock(line: string): Promise<string> {
      const env = { DOCKER_HOST: `unix://${cluster.nodes[0]?.socketPath}`, DOCKER_CONFIG: cluster.folder }
      const { code, text } = await drydockIn(cluster.folder, env, ...line.split(" "))
      expect(code, text).toBe(0)
      return text
    }
    const minuteOf = (ms: number): number => Math.floor(ms / 60_000)
    const slowly = { every_ms: 2_000 }

    writeFileSync(join(cluster.folder, "compose.yaml"), project)
    await drydock("deploy db")
    await drydock("deploy")
    const first = minuteOf(Date.now() + 2_000) + 1
    for (const [index, offset_ms] of kills_ms.entries()) {
      const due = (first + index) * 60_000
      await sleep(due - 2_000 - Date.now())
      const leader = (await eventually("there is a leader", () => cluster.leader())) ?? expect.unreachable()
      await sleep(due + offset_ms - Date.now())
      await leader.end("SIGKILL")
      await sleep(3_000)
      leader.start()
    }

    const last = first + kills_ms.length - 1
    const lastDue = async () => JSON.parse(await drydock("service inspect shop_dump"))[0].Runs.Last.Due
    await eventually("the last run has ended", async () => minuteOf(await lastDue()) >= last, slowly)
    const dumps = (await drydock("compose run -q count"))
      .trim()
      .split("\n")
      .map((line) => line.split(":").map(Number))
    const found = dumps.map(([time = 0, rows]) => ({ minute: minuteOf(time * 1000), rows }))
    const history = [await drydock("service ps --no-trunc shop_dump shop_db"), await drydock("compose logs -t dump")]
    expect(
      found.filter(({ minute }) => minute >= first && minute <= last),
      [...history, dumps.join("\n")].join("\n"),
    ).toEqual(kills_ms.map((_, index) => ({ minute: first + index, rows: 1000 })))
  },
  900_000,
)
