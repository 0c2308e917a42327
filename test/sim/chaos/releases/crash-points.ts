// One release of a shop, or its rollback, during which one host crashes at a chosen entry of the log.
import assert from "node:assert/strict"
import { mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { deployProject } from "../../../../cli/library/index.ts"
import type { ControlRequest } from "../../../../nodes/manager/controlapi/request.ts"
import { releasesOf } from "../../../../nodes/manager/stacks/records.ts"
import { envOf } from "../../../../sim/docker/engine/containers/container.ts"
import { Cluster } from "../../../../sim/index.ts"

export type Change = "release" | "rollback" | "release that fails its check"

export interface CrashPoint {
  readonly host: string
  /** Counted from 1, which is the entry with the request. */
  readonly entry: number
}

/** Long enough for the node to be marked down, and for its tasks to be replaced. */
const down_ms = 25_000

const options = { seed: 1, managers: 3, workers: 1, strict: true }
export const hosts = ["manager1", "manager2", "manager3", "worker1"]

/** A replica says in the database which version serves, as an application would on a page. */
const serving = (version: number): string =>
  `until psql -h db -U postgres -c 'create table if not exists served (version int); delete from served; insert into served values (${version})'; do sleep 1; done`

/** It is the same in both versions, and only the first passes it. */
const check = `
  check:
    image: postgres:16
    tmpfs: [/var/lib/postgresql/data]
    environment: { PGPASSWORD: secret }
    command: [sh, -c, "psql -h db -U postgres -Atc 'select version from served' | grep 1"]
    restart: "no"
    deploy: { labels: { drydock.check: "true" } }`

/** Each replica prints every order that the database has confirmed. */
const fileOf = (version: number, isChecked: boolean): string => `
x-common: &common
  image: postgres:16
  environment: { VERSION: ${version}, POSTGRES_PASSWORD: secret, PGPASSWORD: secret }
x-client: &client
  <<: *common
  tmpfs: [/var/lib/postgresql/data]
services:
  db:
    <<: *common
    restart: always
    volumes: [data:/var/lib/postgresql/data]
    healthcheck: { test: [CMD, pg_isready, -U, postgres], interval: 3s }
  migrate:
    <<: *client
    command:
      - sh
      - -ec
      - |
        psql -h db -U postgres -c 'create table if not exists orders (id text)'
        sleep 1
        psql -h db -U postgres -c 'create table if not exists migrations (version int)'
        psql -h db -U postgres -c 'insert into migrations values (${version})'
    depends_on: { db: { condition: service_healthy } }
  web:
    <<: *client
    restart: always
    stop_signal: SIGKILL
    command:
      - sh
      - -c
      - |
        ${isChecked ? serving(version) : ""}
        while true; do
          id=order-$$(hostname)-$$(date +%s)
          psql -h db -U postgres -c "insert into orders values ('$$id')" >/dev/null && echo $$id
          sleep 4
        done
    depends_on: { migrate: { condition: service_completed_successfully } }
    deploy: { replicas: 2 }${isChecked ? check : ""}
volumes: { data: {} }
`

/** What `drydock deploy` sends for both versions. Runs repeat these requests, which costs less than the command. */
async function recordDeploys(isChecked: boolean): Promise<readonly [ControlRequest, ControlRequest]> {
  const sent: Array<ControlRequest> = []
  const cluster = new Cluster({
    ...options,
    observeInput(input) {
      if (input.type === "request" && input.request.op === "stack.deploy" && !input.request.preview)
        sent.push(input.request)
    },
  })

  const folder = mkdtempSync(join(tmpdir(), "drydock-shop-"))
  try {
    const path = join(folder, "compose.yaml")
    for (const version of [1, 2]) {
      writeFileSync(path, fileOf(version, isChecked))
      const deploying = deployProject(cluster, { path, name: "shop" })
      await (isChecked && version === 2 ? assert.rejects(deploying, { exitCode: 4 }) : deploying)
    }
  } finally {
    rmSync(folder, { recursive: true })
  }

  const [first, second] = sent
  if (!first || !second) throw new Error("the command has not sent two releases")
  return [first, second]
}

const unchecked = await recordDeploys(false)
const checked = await recordDeploys(true)

const committedIndex = ({ world }: Cluster): number =>
  Math.max(...world.hosts.map(({ manager }) => manager?.store.index ?? 0))

function lastRelease({ world }: Cluster) {
  const store = world.bestStore()
  return store && releasesOf(store, "shop").at(-1)?.Release
}

/** Several times what a run needs. */
const entries_max = 600

/** A scheduler that replaces a task in every entry would take very long to reach a timeout in virtual time. */
function run(cluster: Cluster, span_ms: number): void {
  const end = cluster.now + span_ms
  while (cluster.now < end) {
    cluster.run(250)
    if (committedIndex(cluster) > entries_max) throw new Error("the leader does not stop writing")
  }
}

/** Waits until this release, or the one that undoes it, is good. */
function awaitRelease(cluster: Cluster, number: number): void {
  const end = cluster.now + 300_000
  for (; cluster.now < end; run(cluster, 250)) {
    const last = lastRelease(cluster)
    if (last && last.Number >= number && last.Outcome?.State === "good") return
  }
  throw new Error(`the shop does not end on a good release: ${JSON.stringify(lastRelease(cluster))}`)
}

/** A cluster that has just been sent the change. Up to a crash, every run is the same. */
function begin(change: Change) {
  const cluster = new Cluster(options)
  const [first, second] = change === "release that fails its check" ? checked : unchecked
  const earlier = change === "rollback" ? [first, second] : [first]
  for (const [i, request] of earlier.entries()) {
    cluster.request(request)
    awaitRelease(cluster, i + 1)
  }

  const request: ControlRequest = change === "rollback" ? { op: "stack.rollback", name: "shop" } : second
  const follower = hosts.find((host) => host !== cluster.leader()) ?? ""
  const index = committedIndex(cluster)
  cluster.apply({ type: "request", host: follower, request })
  return { cluster, index, number: earlier.length + 1 }
}

/** Every host at every entry, from the request to the verdict. */
export function crashPoints(change: Change): ReadonlyArray<CrashPoint> {
  const { cluster, index, number } = begin(change)
  awaitRelease(cluster, number)
  const entries = Array.from({ length: committedIndex(cluster) - index }, (_, i) => i + 1)
  return entries.flatMap((entry) => hosts.map((host) => ({ host, entry })))
}

const confirmedOrders = (cluster: Cluster): ReadonlyArray<string> =>
  cluster.logs("shop_web").flatMap(({ text }) => text.match(/^order-\S+/) ?? [])

function query(cluster: Cluster, sql: string): ReadonlyArray<string> {
  const { stdout } = cluster.exec(cluster.running("shop_web")[0], ["psql", "-h", "db", "-U", "postgres", "-Atc", sql])
  return stdout.split("\n").filter(Boolean)
}

/** Returns the version on which the shop ends. Throws unless the engines run just that one, and the database has its rows. */
export function runWithCrash(change: Change, { host, entry }: CrashPoint): number {
  const { cluster, index, number } = begin(change)
  cluster.runUntil(() => committedIndex(cluster) >= index + entry)
  if (committedIndex(cluster) !== index + entry) throw new Error(`the run has passed entry ${entry} without a stop`)
  const beforeCrash = confirmedOrders(cluster)
  if (beforeCrash.length === 0) throw new Error("the shop has taken no order")

  cluster.crash(host)
  run(cluster, down_ms)
  cluster.start(host)
  awaitRelease(cluster, number)
  cluster.converge({ allowRollback: true })

  // Only a release may be undone: its migration can fail with the host.
  const last = lastRelease(cluster)
  const isUndone = change !== "rollback" && last?.Undoes === number
  if (change === "release that fails its check" && !isUndone) throw new Error("the release was not undone")
  if (last?.Number !== number + Number(isUndone)) throw new Error(`one request has led to release ${last?.Number}`)
  const version = change === "release" && !isUndone ? 2 : 1

  const running = cluster.containers().map(({ host, id, service }) => {
    const container = cluster.world.host(host)?.engine.container(id)
    return `${service} ${container && envOf(container).get("VERSION")}`
  })
  const wanted = ["db", "web", "web"].map((name) => `shop_${name} ${version}`)
  if (running.sort().join() !== wanted.join()) throw new Error(`the engines run ${running.join(", ")}`)

  const confirmed = [...beforeCrash, ...confirmedOrders(cluster)]
  const orders = query(cluster, "select id from orders")
  const lost = [...new Set(confirmed)].filter((order) => !orders.includes(order))
  if (lost.length > 0) throw new Error(`confirmed rows are lost: ${lost.join(", ")}`)

  // A rollback neither undoes a migration nor runs one.
  const migrations = query(cluster, "select version from migrations order by version").join()
  if (migrations !== "1,2" && !(isUndone && migrations === "1"))
    throw new Error(`these migrations have run: ${migrations}`)
  return version
}
