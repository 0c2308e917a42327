import { writeFileSync } from "node:fs"
import { join } from "node:path"
import { setTimeout as pause } from "node:timers/promises"
import { answering } from "../../testbed/cluster.ts"
import { eventually } from "../../testbed/eventually.ts"
import { type Fleet, startFleet } from "../../testbed/fleet.ts"
import type { LoadReport } from "../../testbed/migration/load.ts"
import { importRealImage } from "../../testbed/real-images.ts"
import { drydockOn, startClient } from "../../testbed/volumes/database.ts"
import { interrupted } from "./interrupted.ts"
import { readOptions } from "./options.ts"

/*
 * Three managers run nginx, an app and Postgres. Each daemon is killed in turn, and then each dockerd is stopped, with
 * live restore. Visitors ask all three addresses meanwhile. No request may fail, and the database may not restart.
 *
 *   npm run bench -- away [--seconds 60] [--programs A,B,C]
 *
 * `--programs` gives nodes the dist/cli/main.js of another release. An empty entry stands for this one.
 */

const options = readOptions(process.argv.slice(2), { seconds: 60, programs: "" })

/** For each request, it looks up the database, connects, and inserts a row with the time of the server's start. */
const app = String.raw`
const message = (type, text) => Buffer.concat([Buffer.from(type), Buffer.of(0, 0, 0, text.length + 4), Buffer.from(text)])
const server = require("http").createServer((request, response) => {
  let answer = ""
  const db = require("net").connect(5432, "db")
  db.write(message("", "\0\x03\0\0user\0postgres\0\0"))
  db.write(message("Q", "insert into visits values (pg_postmaster_start_time())\0"))
  db.write(message("X", ""))
  db.on("data", (data) => (answer += data)).on("error", (error) => console.error(new Date(), error.message))
  db.on("close", () => response.writeHead(answer.includes("INSERT 0 1") ? 200 : 500).end())
})
server.listen(80)
process.on("SIGTERM", () => server.close())`

/** It looks up the app every second, and tries each request once. */
const nginx = `daemon off; error_log stderr; events {}
http { access_log off; resolver 127.0.0.11 valid=1s ipv6=off; server { location / { set $app app; proxy_pass http://$app; } } }`

const postgres = `[ -f /data/PG_VERSION ] || { initdb --no-sync --auth trust /data && echo 'host all all all trust' >>/data/pg_hba.conf; }
exec postgres -D /data -h '*' -c jit=off`

const check = (test: string) => ({ test, interval: "30s", start_period: "5m", start_interval: "1s" })
const listens = check("netstat -ltn | grep -q ':80 '")

const services = {
  proxy: {
    image: "real/nginx",
    command: ["sh", "-c", 'echo "$0" >/etc/nginx/nginx.conf; exec nginx', nginx],
    stop_signal: "SIGQUIT",
    healthcheck: listens,
    ports: ["8080:80"],
  },
  app: { image: "real/node", command: ["node", "-e", app], healthcheck: listens, deploy: { replicas: 2 } },
  db: {
    image: "real/postgres",
    user: "postgres",
    command: ["sh", "-c", postgres],
    healthcheck: check("psql -c 'create table if not exists visits (server_start timestamptz)'"),
    volumes: ["data:/data"],
    deploy: { labels: { "drydock.volume": "follow" } },
  },
}

async function measure(fleet: Fleet): Promise<void> {
  const { cluster, engines } = fleet
  const [first] = cluster.nodes
  if (first === undefined) return
  const slowly = { every_ms: 1_000 }
  for (const image of ["nginx", "node", "postgres"] as const)
    await Promise.all(engines.map((engine) => importRealImage(engine, image)))
  const file = join(cluster.folder, "stack.json")
  writeFileSync(
    file,
    JSON.stringify({ services, volumes: { data: {} } }).replaceAll("$", () => "$$"),
  )
  await drydockOn(first, "stack", "deploy", "--detach=false", "--resolve-image=never", "-c", file, "shop")

  const urls = cluster.nodes.map(({ address }) => `http://${address}:8080/`)
  const load = startClient<LoadReport>(fleet, "migration/load.js", urls)
  const total = { asked: 0, lost: 0 }
  const isWhole = async () => !/Down|Unknown|Unreachable/.test(await drydockOn(first, "node", "ls"))
  const tasksOn = async (index: number) =>
    (await engines[index]?.docker("ps", "--format", '{{.Label "com.docker.swarm.service.name"}}'))?.split("\n").sort()

  async function turn(what: string, index: number, leave: () => Promise<unknown>, comeBack: () => Promise<unknown>) {
    const tasks = await tasksOn(index)
    await leave()
    await pause(options.seconds * 1_000)
    await comeBack()
    await eventually("all nodes are ready", isWhole, slowly)
    // The node now stops the containers that were replaced, and a request may take 10 s to fail.
    await pause(12_000)
    const { asked, lost } = await load.report()
    console.log(`${what}, with ${tasks?.join(", ") || "no task"}: ${lost} of ${asked} requests failed`)
    total.asked += asked
    total.lost += lost
  }

  try {
    const isServed = ({ asked, lost }: LoadReport): boolean => asked >= urls.length && lost === 0
    await eventually("all hosts serve", async () => isServed(await load.report()), slowly)
    for (const [index, node] of cluster.nodes.entries()) {
      const restart = (): Promise<void> => {
        node.start()
        return answering(node)
      }
      await turn(`the daemon of ${node.name}`, index, () => node.end("SIGKILL"), restart)
    }
    for (const [index, engine] of engines.entries())
      await turn(`the engine of ${cluster.nodes[index]?.name}`, index, engine.terminate, engine.start)
  } finally {
    load.end()
  }

  const query = "select count(distinct server_start) - 1 from visits"
  const answers = engines.map(async (engine) => {
    const id = await engine.docker("ps", "--quiet", "--filter", "volume=shop_data")
    return id && (await engine.docker("exec", id, "psql", "--no-align", "--tuples-only", "-c", query))
  })
  const restarts = (await Promise.all(answers)).join("")
  console.log(`${total.lost} of ${total.asked} requests failed; restarts of the database: ${restarts}`)
  if (total.lost > 0 || restarts !== "0") process.exitCode = 1
}

const fleet = await startFleet({
  managers: 3,
  workers: 0,
  engineFlags: ["--live-restore"],
  settings: (index) => {
    const program = options.programs.split(",")[index]
    return program ? { program } : {}
  },
})
try {
  await Promise.race([measure(fleet), interrupted()])
} finally {
  await fleet.end({ keep: process.exitCode === 1 })
  if (process.exitCode === 1) console.log(`The daemons' logs are in ${fleet.cluster.folder}`)
}
