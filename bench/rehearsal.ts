// Whether rehearsals tell the truth: npm run bench -- rehearsal [--only update]. The same things happen to a service on four real engines, with
// Drydock and with Docker's own swarm, and in a rehearsal. Compared is how long requests failed, how long replicas were missing, and what was left.
// With --startup MILLISECONDS, the time that an engine takes to start a container, only the rehearsals are played.

import { spawnSync } from "node:child_process"
import { setTimeout as pause } from "node:timers/promises"
import type { Orchestrator } from "../core/model/differences.ts"
import type { Task } from "../core/model/index.ts"
import type { Action } from "../rehearsal/action.ts"
import { measure, type ServiceOutcome } from "../rehearsal/outcome.ts"
import { Rehearsal } from "../rehearsal/rehearsal.ts"
import { nodesOf as rehearsed } from "../sim/assumptions/nodes.ts"
import { readStack } from "../sim/cluster/stack.ts"
import { call } from "../testbed/api.ts"
import { missingDockerd, startDockerd } from "../testbed/dockerd.ts"
import { eventually } from "../testbed/eventually.ts"
import { Lan } from "../testbed/lan.ts"
import { cli, containersOn } from "../testbed/network-paths.ts"
import { containersOf, nodesOf, servicesOf } from "../testbed/views.ts"
import { askService } from "./live/compare/requests.ts"
import {
  create,
  drydock,
  get,
  type Host,
  hostName,
  managers,
  post,
  ready,
  type Subject,
  swarm,
  workers,
} from "./live/compare/subject.ts"
import { interrupted } from "./live/interrupted.ts"
import { readOptions } from "./live/options.ts"

/** One for each node: whichever is lost, one is. */
const replicas = managers + workers
const good = "nginx:latest"
const missing = "nosuch-release:1"
const exiting = "busybox:1.36"
/** Runs, and answers nobody. */
const hanging = "redis:alpine"

/** A service other than the usual one: it is restarted on failure only, or takes a port of its host and is updated in this order. */
type Variant = "on-failure" | "start-first" | "stop-first"

interface Act {
  readonly name: string
  readonly steps: ReadonlyArray<Action>
  /** Whether it takes longer until nothing more comes of it. */
  readonly isLong?: true
  readonly variant?: Variant
  readonly live: (subject: Subject, hosts: ReadonlyArray<Host>) => Promise<void>
  /** Puts back what it took away. */
  readonly undo?: (subject: Subject, hosts: ReadonlyArray<Host>) => Promise<void>
}

const network = "shop"

/** Hosts that are away. */
const lost = new Set<number>()

const acts: ReadonlyArray<Act> = [
  ...([undefined, "on-failure"] as const).map(
    (variant): Act => ({
      name: `the worker is rebooted${variant ? `, ${variant}` : ""}`,
      ...(variant && { variant }),
      steps: [{ stop: "worker1" }, { wait: 4_000 }, { start: "worker1" }],
      live: rebootWorker,
      isLong: true,
    }),
  ),
  ...(["stop-first", "start-first"] as const).map(
    (variant): Act => ({
      name: `a good release with a host port, ${variant}`,
      variant,
      steps: [{ update: { web: { release: "good" } } }],
      live: (subject) => update(subject, good, replicas, variant),
    }),
  ),
  {
    name: "the worker is lost",
    steps: [{ crash: "worker1" }],
    live: (subject, hosts) => loseHost(subject, hosts, managers),
    isLong: true,
    undo: restoreHosts,
  },
  {
    name: "the leader is lost",
    steps: [{ crash: "leader" }],
    live: async (subject, hosts) => loseHost(subject, hosts, await leaderOf(subject)),
    isLong: true,
    undo: restoreHosts,
  },
  {
    name: "two of three managers are lost",
    steps: [{ crash: "manager2" }, { crash: "manager3" }],
    live: async (subject, hosts) => {
      await Promise.all([1, 2].map((at) => loseHost(subject, hosts, at)))
    },
    isLong: true,
    undo: restoreHosts,
  },
  {
    name: "the worker is cut off for 20 seconds",
    steps: [{ isolate: ["worker1"] }, { wait: 20_000 }, { heal: true }],
    live: async (_, hosts) => {
      setLink(hosts[managers], "down")
      lost.add(managers)
      await pause(20_000)
      setLink(hosts[managers], "up")
      lost.clear()
    },
    isLong: true,
    undo: (subject) => ready(subject.members),
  },
  {
    name: "the worker is drained",
    steps: [{ drain: "worker1" }],
    live: (subject) => setAvailability(subject, "drain"),
    undo: (subject) => setAvailability(subject, "active"),
  },
  {
    name: "a good release",
    steps: [{ update: { web: { release: "good" } } }],
    live: (subject) => update(subject, good),
  },
  {
    name: "a release that exits",
    steps: [{ update: { web: { release: "exits" } } }],
    live: (subject) => update(subject, exiting),
  },
  {
    name: "a release that answers nobody",
    steps: [{ update: { web: { release: "hangs" } } }],
    live: (subject) => update(subject, hanging),
  },
  {
    name: "an image that does not exist",
    steps: [{ update: { web: { release: "missing" } } }],
    live: (subject) => update(subject, missing),
  },
  {
    name: "one replica more",
    steps: [{ scale: { web: replicas + 1 } }],
    live: (subject) => update(subject, undefined, replicas + 1),
  },
]

/** What is compared: how long requests failed, how long there were too few replicas that work, and how many were left at the end. */
type Figures = Pick<ServiceOutcome, "failed_ms" | "short_ms" | "running"> & {
  /** The first task of an update waits for a port of its host, and no old one is to end. */
  readonly hangs: boolean
}

const watched_ms = { long: 45_000, short: 25_000 }

function stackOf(variant?: Variant): string {
  const own =
    variant === undefined || variant === "on-failure"
      ? { deploy: { replicas, restart_policy: { condition: variant ?? "any" } } }
      : {
          deploy: { replicas, update_config: { order: variant } },
          ports: [{ target: 80, published: 8080, mode: "host" }],
        }
  return JSON.stringify({ services: { web: { image: "nginx:alpine", ...own } } })
}

const hangs = (tasks: ReadonlyArray<Task>): boolean =>
  tasks.every(({ DesiredState }) => DesiredState !== "shutdown") &&
  tasks.some(({ Status }) => Status.State === "pending" && /port already in use/.test(Status.Err ?? ""))

function predicted({ steps, isLong, variant }: Act, as: Orchestrator, seed: number, startup_ms: number): Figures {
  const specs = readStack({ text: stackOf(variant) }, "shop").specs
  const images = [{ repository: "nginx", startup_ms }]
  const rehearsal = new Rehearsal({ seed, nodes: rehearsed(managers, workers), stack: specs, images, as })
  rehearsal.settle()
  const from = rehearsal.now
  for (const step of steps) rehearsal.do(step)
  rehearsal.run(from + (isLong ? watched_ms.long : watched_ms.short) - rehearsal.now)
  const measured = measure(rehearsal.monitor.samples.get("shop_web") ?? [], from, rehearsal.now)
  return { ...measured, hangs: variant !== undefined && hangs(rehearsal.cluster.tasks("shop_web")) }
}

/** How long an engine of this machine takes to start a container, in milliseconds: a rehearsal cannot know that. */
async function startupOf({ dockerd }: Host): Promise<number> {
  const times: Array<number> = []
  for (let i = 0; i < 5; i++) {
    const began = performance.now()
    const id = await dockerd.docker("run", "--detach", "nginx:alpine")
    times.push(performance.now() - began)
    await dockerd.docker("rm", "--force", id)
  }
  return times.sort((a, b) => a - b)[2] ?? 0
}

async function played(subject: Subject, hosts: ReadonlyArray<Host>, act: Act): Promise<Figures> {
  const [first] = subject.members
  // Of these two, one is there whatever is lost.
  const asked = subject.members.slice(0, 2).map(({ socketPath }) => cli(`unix://${socketPath}`))
  const clients = await containersOn(network, asked)
  await create(first, "/services/create", specOf("nginx:alpine", replicas, act.variant))
  while ((await running(hosts)) < replicas) await pause(200)
  // What was just started is watched by nobody any more, and managers know each other.
  await pause(8_000)
  const requests = clients.map(({ namespace }) => askService("web", namespace))
  const samples: Array<{ at: number; desired: number; running: number; answered: number }> = []
  const desired = act.name === "one replica more" ? replicas + 1 : replicas
  const began = Date.now()
  const acting = act.live(subject, hosts)
  while (Date.now() - began < (act.isLong ? watched_ms.long : watched_ms.short)) {
    samples.push({ at: Date.now(), desired, running: await running(hosts), answered: 1 })
    await pause(50)
  }
  await acting
  const over = Date.now()
  const shares = await Promise.all(requests.map(({ failed }) => failed(began, over)))
  const failed_ms = (shares[lost.has(0) ? 1 : 0] ?? 0) * (over - began)
  const tasks = act.variant ? ((await get(first, "/tasks")) as ReadonlyArray<Task>) : []
  if (act.variant) console.error(tasks.map(({ Status }) => `  ${Status.State} ${Status.Err ?? ""}`).join("\n"))
  await act.undo?.(subject, hosts)
  await eventually("all is as it was", async () => {
    await asked[0]?.("service", "rm", "web").catch(() => "")
    while ((await running(hosts)) > 0) await pause(200)
    for (const { dockerd } of hosts.slice(0, 2))
      for (const id of (await dockerd.docker("ps", "-aq")).split("\n")) if (id) await dockerd.docker("rm", "-f", id)
    await asked[0]?.("network", "rm", network)
  })
  return { ...measure(samples, began, over), failed_ms, hangs: hangs(tasks) }
}

/** Containers of the service that run and do their work, on the hosts that are up. */
async function running(hosts: ReadonlyArray<Host>): Promise<number> {
  const filters = encodeURIComponent(
    JSON.stringify({ label: ["com.docker.swarm.service.name=web"], status: ["running"] }),
  )
  const counts = hosts.map(async ({ dockerd }, at) => {
    if (lost.has(at)) return 0
    const { status, body } = await call(dockerd.socketPath, "GET", `/v1.40/containers/json?filters=${filters}`)
    return status === 200 ? containersOf(body).filter(({ Image }) => !Image.startsWith(hanging)).length : 0
  })
  return (await Promise.all(counts)).reduce((sum, count) => sum + count, 0)
}

/** A server that ends with 0 when it is told to stop, as nginx does. */
const graceful = ["sh", "-c", "trap 'exit 0' TERM; httpd -f -p 80 & wait"]

function specOf(Image: string, Replicas: number, variant?: Variant) {
  const isOnFailure = variant === "on-failure"
  const hasHostPort = variant !== undefined && !isOnFailure
  return {
    Name: "web",
    TaskTemplate: {
      // Without an init process the images' server would not heed SIGTERM.
      ContainerSpec: { Image, Init: true, StopGracePeriod: 1e9, ...(isOnFailure && { Command: graceful }) },
      Networks: [{ Target: network }],
      ...(isOnFailure && { RestartPolicy: { Condition: variant } }),
    },
    Mode: { Replicated: { Replicas } },
    ...(hasHostPort && { UpdateConfig: { Parallelism: 1, Order: variant } }),
    // Virtual IPs of Docker's swarm need IPVS, which not every kernel has.
    EndpointSpec: {
      Mode: "dnsrr",
      ...(hasHostPort && { Ports: [{ TargetPort: 80, PublishedPort: 8080, PublishMode: "host" }] }),
    },
  }
}

async function update(subject: Subject, image = "nginx:alpine", count = replicas, variant?: Variant): Promise<void> {
  const [first] = subject.members
  const [service] = servicesOf(await get(first, "/services"))
  await post(first, `/services/${service?.ID}/update?version=${service?.Version.Index}`, specOf(image, count, variant))
}

function setLink(host: Host | undefined, state: "up" | "down"): void {
  spawnSync("ip", ["-n", host?.machine.namespace ?? "", "link", "set", "eth0", state])
}

/** The host of a node loses its power: nobody hears its last words. */
async function loseHost(subject: Subject, hosts: ReadonlyArray<Host>, at: number): Promise<void> {
  setLink(hosts[at], "down")
  lost.add(at)
  await Promise.all([subject.members[at]?.kill(), hosts[at]?.dockerd.kill()])
}

/** In the order of a host's shutdown: the orchestrator ends, then the engine with its containers. */
async function rebootWorker(subject: Subject, hosts: ReadonlyArray<Host>): Promise<void> {
  const began = Date.now()
  lost.add(managers)
  const worker = subject.members[managers]
  worker?.stop()
  while (worker?.pid() !== undefined) await pause(50)
  await hosts[managers]?.dockerd.terminate()
  await restoreHosts(subject, hosts)
  console.error(`  the reboot took ${seconds(Date.now() - began)} s`)
}

async function restoreHosts(subject: Subject, hosts: ReadonlyArray<Host>): Promise<void> {
  for (const at of lost) setLink(hosts[at], "up")
  const starting = [...lost].map(async (at) => {
    if (subject.name === "Drydock") await hosts[at]?.dockerd.start()
    await subject.members[at]?.start()
  })
  await Promise.all(starting)
  lost.clear()
  await ready(subject.members)
}

async function leaderOf({ members }: Subject): Promise<number> {
  const nodes = nodesOf(await get(members[0], "/nodes"))
  const leading = nodes.find(({ ManagerStatus }) => ManagerStatus?.Leader === true)
  return members.findIndex(({ name }) => name === leading?.Description.Hostname)
}

async function setAvailability({ members }: Subject, availability: string): Promise<void> {
  const node = nodesOf(await get(members[0], "/nodes")).find(({ Spec }) => Spec.Role === "worker")
  const body = { Role: "worker", Availability: availability }
  await post(members[0], `/nodes/${node?.ID}/update?version=${node?.Version.Index}`, body)
}

const seconds = (ms: number): string => (ms / 1_000).toFixed(1)

/** "0.0 / 3.2 s, 2 left": requests failed, too few replicas, at the end. */
const shown = ({ failed_ms, short_ms, running: left, hangs }: Figures): string =>
  `${seconds(failed_ms)} / ${seconds(short_ms)} s, ${left} left${hangs ? ", hangs" : ""}`

/** The same over many seeds, from the least to the most. */
function shownRange(figures: ReadonlyArray<Figures>): string {
  const range = (of: (one: Figures) => number): string => {
    const [least, most] = [Math.min(...figures.map(of)), Math.max(...figures.map(of))].map(seconds)
    return least === most ? `${least}` : `${least}-${most}`
  }
  const left = [...new Set(figures.map(({ running: count }) => count))].sort()
  return `${range(({ failed_ms }) => failed_ms)} / ${range(({ short_ms }) => short_ms)} s, ${left.join(" or ")} left${figures.some((one) => one.hangs) ? ", hangs" : ""}`
}

const seeds = Array.from({ length: 20 }, (_, i) => i + 1)

async function run(only: string): Promise<void> {
  const lan = new Lan({ links: "fast" })
  const hosts: Array<Host> = []
  const chosen = acts.filter(({ name }) => name.includes(only))
  const rows = new Map<string, Array<string>>(chosen.map(({ name }) => [name, []]))
  try {
    for (let at = 0; at < managers + workers; at++) {
      const machine = lan.add()
      hosts.push({ machine, dockerd: await startDockerd({ machine, hostname: hostName(at) }) })
    }
    const startup_ms = Math.round(hosts[0] ? await startupOf(hosts[0]) : 0)
    console.error(`an engine starts a container in ${startup_ms} ms`)
    for (const [start, as] of [[drydock, "drydock"] as const, [swarm, "swarm"] as const]) {
      for (const act of chosen)
        rows.get(act.name)?.push(shownRange(seeds.map((seed) => predicted(act, as, seed, startup_ms))))
      const subject = await start(hosts)
      try {
        for (const act of chosen) {
          const figures = shown(await played(subject, hosts, act))
          console.error(`${subject.name}: ${act.name}: ${figures}`)
          rows.get(act.name)?.push(figures)
        }
      } finally {
        await subject.end()
      }
    }
  } finally {
    for (const { dockerd } of hosts) await dockerd.stop()
    lan.remove()
    console.log(
      "| requests failed / too few replicas | rehearsal | Drydock | rehearsal as Swarm | Docker Swarm |\n|---|---|---|---|---|",
    )
    for (const [name, figures] of rows) console.log(`| ${name} | ${figures.join(" | ")} |`)
  }
}

const { only, startup } = readOptions(process.argv.slice(2), { only: "", startup: 0 })
if (startup > 0) {
  for (const act of acts.filter(({ name }) => name.includes(only))) {
    const range = (as: Orchestrator): string => shownRange(seeds.map((seed) => predicted(act, as, seed, startup)))
    console.log(`| ${act.name} | ${range("drydock")} | ${range("swarm")} |`)
  }
} else if (missingDockerd() === undefined) {
  await Promise.race([run(only), interrupted()])
  process.exit()
} else process.exit(1)
