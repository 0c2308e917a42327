// One scenario of bench/scale.ts, on the published libraries of a build: node scenarios.js DIST SCENARIO PHASES

import { join } from "node:path"
import { fileURLToPath, pathToFileURL } from "node:url"
import fc from "fast-check"
import type * as Chaos from "../../sim/chaos/index.ts"
import type * as Sim from "../../sim/index.ts"

export interface Figure {
  readonly name: string
  /** Of all threads. */
  readonly cpu_s: number
  /** Since the process began. */
  readonly peak_mb: number
}

const [dist = "", scenario = "", phases = ""] = process.argv.slice(2)

const load = <Library>(name: string): Promise<Library> =>
  import(pathToFileURL(join(dist, `library/${name}-import.js`)).href)
const { Cluster } = await load<typeof Sim>("sim")

function measure<A>(name: string, work: () => A): A {
  const start = process.cpuUsage()
  const result = work()
  const { user, system } = process.cpuUsage(start)
  const figure: Figure = { name, cpu_s: (user + system) / 1e6, peak_mb: process.resourceUsage().maxRSS / 1024 }
  console.log(JSON.stringify(figure))
  return result
}

/** Services of 100 replicas on one overlay network. An update replaces every task, in ten batches. */
function large(nodes: number, later: ReadonlyArray<string>): Sim.Cluster {
  const services = Math.ceil(nodes / 10)
  const title = `${nodes} nodes, ${services * 100} tasks`
  const cluster = measure(`${title}: form`, () => new Cluster({ seed: 1, managers: 3, workers: nodes - 3 }))
  const deploy = (image: string): void => {
    const service = { image, deploy: { replicas: 100, update_config: { parallelism: 10 } } }
    const file = {
      services: Object.fromEntries(Array.from({ length: services }, (_, i) => [`web${i}`, service])),
      networks: { default: { ipam: { config: [{ subnet: "10.20.0.0/16" }] } } },
    }
    cluster.deploy({ text: JSON.stringify(file) }, "shop")
  }
  const steps: Readonly<Record<string, () => void>> = {
    deploy: () => deploy("nginx:1.27-alpine"),
    update: () => deploy("nginx:1.28-alpine"),
    drain: () => cluster.drain("worker1"),
    crash: () => cluster.crash(cluster.leader()),
  }

  for (const phase of new Set(["deploy", ...later])) {
    const step = steps[phase]
    if (step === undefined)
      throw new Error(`there is no phase "${phase}": choose from ${Object.keys(steps).join(", ")}`)
    measure(`${title}: ${phase}`, () => {
      step()
      cluster.converge({ within: "10m" })
    })
  }
  if (cluster.containers().length !== services * 100) throw new Error("containers are missing")
  return cluster
}

function readme(): void {
  const file = (image: string) => {
    const healthcheck = { test: "wget -qO- 127.0.0.1", interval: "2s" }
    const web = { image, ports: ["8080:80"], healthcheck, deploy: { update_config: { order: "start-first" } } }
    return { text: JSON.stringify({ services: { web } }) }
  }
  const test = (seed: number): void => {
    const cluster = new Cluster({ seed, managers: 3, workers: 3 })
    cluster.deploy(file("nginx:1.27-alpine"), "shop")
    cluster.converge()
    const traffic = cluster.traffic("http://localhost:8080/")
    cluster.deploy(file("nginx:1.28-alpine"), "shop")
    cluster.converge()
    if (traffic.stop().failed > 0) throw new Error("requests have failed")
  }
  measure("the README's test", () => test(0))
  measure("the same with 20 more seeds", () => {
    for (let seed = 1; seed <= 20; seed++) test(seed)
  })
}

async function stackChaos(): Promise<void> {
  const { clusterSchedules, always, eventually, assertProperty } = await load<typeof Chaos>("chaos")
  const schedules = clusterSchedules(fc, { workers: 3, faults: ["crash"], maxSteps: 6 }).filter(
    ({ steps }) => steps.filter((step) => step.do === "crash" || step.do === "stop").length <= 1,
  )
  const path = fileURLToPath(new URL("../../../examples/testing/stack.yml", import.meta.url))
  measure("20 schedules of stack chaos", () =>
    assertProperty(
      fc,
      schedules,
      [
        always("a replica runs", ({ cluster }) => cluster.running("shop_web").length >= 1),
        eventually("both replicas run", ({ cluster }) => cluster.converged()),
      ],
      {
        seed: 1,
        numRuns: 20,
        setup(cluster) {
          cluster.deploy({ path }, "shop")
          cluster.converge()
        },
      },
    ),
  )
}

/** Each key meets a fresh status, which was drawn once. Only this build has such lists. */
async function screen(): Promise<void> {
  const { statusOf } = await import("../../sim/cluster/status.ts")
  const { opening } = await import("../../cli/watch/app/state.ts")
  const { reduce } = await import("../../cli/watch/app/reduce.ts")
  const { render } = await import("../../cli/watch/app/render.ts")
  const { world, journal } = large(500, [])
  const status = statusOf(world, journal, world.leader(), { speed: 1, hostOf: () => undefined })
  let state = opening({ size: { columns: 80, rows: 24 }, unicode: true, status })
  for (const key of [
    ..."jjoooOajjGoooooO/web1|worker7",
    "enter",
    "d",
    "esc",
    "esc",
    ...":nodes",
    "enter",
    ..."ooo3oj",
  ]) {
    state = reduce(state, { type: "status", status: { ...status } }).state
    render(state)
    measure("a key on the screen", () => {
      state = reduce(state, { type: "key", key }).state
      render(state)
    })
  }
}

if (scenario === "screen") await screen()
else if (scenario === "readme") readme()
else if (scenario === "chaos") await stackChaos()
else if (Number(scenario) > 3) large(Number(scenario), phases.split(","))
else throw new Error(`there is no scenario "${scenario}": choose readme, chaos, screen or a number of nodes above 3`)
