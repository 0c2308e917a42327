// The README's commands and the library's main calls, at a usual size and at ten times that. Each figure is CPU time:
// that of the command together with the simulation that it asks, or that of the call.
// npm run bench -- growth [--services 10] [--only commands,library]

import { execFile, spawn } from "node:child_process"
import { once } from "node:events"
import { mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { promisify } from "node:util"
import * as fc from "fast-check"
import * as chaos from "../sim/chaos/index.ts"
import { Cluster } from "../sim/index.ts"
import { main } from "../testbed/node-process.ts"
import { row } from "./daemons/measure.ts"
import { usualEnv } from "./live/environment.ts"
import { readOptions } from "./live/options.ts"
import { descendantsCpu } from "./live/tree-cpu.ts"

const options = readOptions(process.argv.slice(2), { services: 10, only: "commands,library" })

/** The cluster for a stack: a worker for every five services, and at least three. */
const workersFor = (services: number): number => Math.max(3, Math.ceil(services / 5))

/** A stack in groups of five services, each with a network, a published port and a volume. */
function stackOf(count: number, tag = "1.27"): string {
  const groups = Array.from({ length: Math.ceil(count / 5) }, (_, i) => i)
  const services = groups.flatMap((i) => {
    const common = { networks: [`net${i}`], environment: { GROUP: String(i) } }
    const healthcheck = { test: "wget -qO- 127.0.0.1", interval: "10s" }
    const deploy = { replicas: 2, update_config: { order: "start-first" } }
    return Object.entries({
      [`web${i}`]: { ...common, image: `nginx:${tag}-alpine`, ports: [`${21_000 + i}:80`], healthcheck, deploy },
      [`api${i}`]: { ...common, image: `example/api:${tag}`, deploy },
      [`worker${i}`]: { ...common, image: "example/worker:1", deploy: { replicas: 3 } },
      [`cache${i}`]: { ...common, image: "redis:7" },
      [`db${i}`]: {
        ...common,
        image: "postgres:17",
        environment: { POSTGRES_PASSWORD: "example" },
        volumes: [`data${i}:/var/lib/postgresql/data`],
      },
    })
  })
  const named = (prefix: string) => Object.fromEntries(groups.map((i) => [prefix + i, {}]))
  return JSON.stringify({ services: Object.fromEntries(services), networks: named("net"), volumes: named("data") })
}

type Measure = (what: string, act: () => unknown) => Promise<void>

async function commands(services: number, measure: Measure): Promise<void> {
  const cwd = mkdtempSync(join(tmpdir(), "drydock-growth-"))
  writeFileSync(join(cwd, "stack.yml"), stackOf(services))
  const workers = ["--workers", String(workersFor(services))]
  let address = ""
  const start = async (...args: ReadonlyArray<string>) => {
    const flags = ["sim", "--no-screen", "--port", "0", "--seed", "growth", "--speed", "20", ...workers, ...args]
    const child = spawn(process.execPath, [main, ...flags], { cwd, env: usualEnv, stdio: ["ignore", "pipe", "ignore"] })
    await new Promise((resolve, reject) => {
      child.once("exit", (code) => reject(new Error(`the simulation exited with ${code}`)))
      child.stdout.on("data", (text) => {
        const [found] = /tcp:\S+/.exec(String(text)) ?? []
        if (found && address === "") address = found
        if (found) resolve(found)
      })
    })
    return async (): Promise<void> => {
      address = ""
      child.kill()
      await once(child, "close")
    }
  }
  const run = (line: string) =>
    promisify(execFile)(process.execPath, [main, ...line.split(" ")], {
      cwd,
      env: { ...usualEnv, DOCKER_HOST: address },
      maxBuffer: 2 ** 28,
    })

  try {
    await measure("sim FILE, until it serves", async () => (await start("stack.yml"))())
    await measure("rehearse", () => run("rehearse --offline --fail-on cannot-work stack.yml"))
    const stop = await start()
    try {
      for (const line of [
        "stack config -c stack.yml",
        "stack deploy --detach=false -c stack.yml shop",
        "watch --once",
        "watch --once --view raft",
        "node ps worker2",
        "node drain --dry-run worker2",
        "node drain worker1",
        "why worker1",
        "stack rm --detach=false shop",
        "deploy -f stack.yml -p project",
        "machine crash worker3",
      ])
        await measure(line, () => run(line))
    } finally {
      await stop()
    }
  } finally {
    rmSync(cwd, { recursive: true })
  }
}

async function library(services: number, measure: Measure): Promise<void> {
  const cluster = new Cluster({ seed: 1, managers: 3, workers: workersFor(services) })
  const converging = (what: string, act: () => unknown) =>
    measure(`${what}, and converge`, () => {
      act()
      cluster.converge()
    })
  await converging("deploy", () => cluster.deploy({ text: stackOf(services) }, "shop"))
  const traffic = cluster.traffic("http://localhost:21000/")
  await converging("an update under traffic", () => cluster.deploy({ text: stackOf(services, "1.28") }, "shop"))
  traffic.stop()
  await converging("drain", () => cluster.drain("worker1"))
  await converging("a manager's restart", () => {
    cluster.crash("manager1")
    cluster.run("30s")
    cluster.start("manager1")
  })
  await converging("removeStack", () => cluster.removeStack("shop"))
  const checks = [chaos.oneLeaderPerTerm(), chaos.leaderWithin("5s"), chaos.noLostWrites()]
  await measure("assertProperty on Raft, two runs for each service", () =>
    chaos.assertProperty(fc, chaos.raftSchedules(fc, { members: 5 }), checks, { seed: 1, numRuns: 2 * services }),
  )
}

const ownCpu = (): number => (process.cpuUsage().user + process.cpuUsage().system) / 1_000
const figures = new Map<string, ReadonlyArray<number>>()
for (const [name, part, cpu] of [
  ["commands", commands, descendantsCpu],
  ["library", library, ownCpu],
] as const) {
  if (!options.only.split(",").includes(name)) continue
  for (const services of [options.services, 10 * options.services])
    await part(services, async (what, act) => {
      const before = cpu()
      await act()
      figures.set(what, [...(figures.get(what) ?? []), cpu() - before])
    })
}
row("ms of CPU", `${options.services} services`, `${10 * options.services} services`, "ratio")
for (const [what, [usual = 0, large = 0]] of figures) row(what, usual, large, large / usual)
