// Deploys of a large image, beside build, push and `docker stack deploy`. See docs/performance.md.
// npm run bench -- project [--rounds 5] [--megabytes 1000] [--stores classic,containerd] [--managers 3]
//   [--builder laptop|manager]

import { execFile } from "node:child_process"
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { setTimeout as pause } from "node:timers/promises"
import { promisify } from "node:util"
import { listContainers } from "../../client/api/containers.ts"
import { httpEngine } from "../../client/http.ts"
import { type CountingProxy, startCountingProxy } from "../../testbed/counting-proxy.ts"
import { type Dockerd, startDockerd } from "../../testbed/dockerd.ts"
import { eventually } from "../../testbed/eventually.ts"
import { type Fleet, startFleet } from "../../testbed/fleet.ts"
import { within } from "../../testbed/lan.ts"
import { main } from "../../testbed/node-process.ts"
import { privateRegistry, registryUsers } from "../../testbed/setups/private-registry.ts"
import { ratio, type Samples, summary } from "../samples.ts"
import { usualEnv } from "./environment.ts"
import { interrupted } from "./interrupted.ts"
import { readOptions } from "./options.ts"
import { copyPrograms } from "./real-programs.ts"
import { descendantsCpu } from "./tree-cpu.ts"

const { rounds, megabytes, stores, managers, builder } = readOptions(process.argv.slice(2), {
  rounds: 5,
  megabytes: 1_000,
  stores: "classic,containerd",
  managers: 3,
  builder: "laptop",
})
if (builder !== "laptop" && builder !== "manager") throw new Error("--builder takes laptop or manager")
/** The service runs on the second host, so the image always has to travel. */
const workers = managers === 1 ? 1 : 0
const programs = mkdtempSync(join(tmpdir(), "drydock-programs-"))
const run = promisify(execFile)

/** Both get the same order of updates, and run the service on the same node each time. */
const service = {
  build: "app",
  stop_signal: "SIGKILL",
  healthcheck: {
    test: "wget -q -O /dev/null http://127.0.0.1:8000",
    interval: "500ms",
    start_period: "0s",
    retries: 60,
  },
  deploy: {
    endpoint_mode: "dnsrr",
    update_config: { order: "start-first" },
    placement: { constraints: [`node.hostname==${workers > 0 ? "worker1" : "manager2"}`] },
  },
}

/** Four large layers of programs, and a page on top. */
const baseFile = ["FROM busybox", ...[0, 1, 2, 3].map((layer) => `COPY ${layer} /programs`)].join("\n")
const dockerfile = 'FROM base\nCOPY index.html /site/\nCMD ["httpd", "-f", "-p", "8000", "-h", "/site"]'

const titles = {
  first: "the first deploy, until it is healthy",
  firstCpu: "the first deploy, CPU of all hosts",
  healthy: "a changed line, until it is healthy",
  ended: "a changed line, until the commands end",
  unchanged: "no change, until the commands end",
  build: "the cached `docker build` alone",
  link: "a changed line, kB on the laptop's link",
}

type Subject = "swarm" | "drydock"
/** Milliseconds or kilobytes, by title. */
type Times = Map<string, Samples>

/** Writes the project on the laptop. Returns what its user does there. */
function makeProject(as: Subject, fleet: Fleet, laptop: Dockerd, link: CountingProxy | undefined) {
  const { address, socketPath } = fleet.cluster.nodes[0] ?? {}
  const manager = `unix://${link?.socketPath ?? socketPath}`
  const engine = builder === "manager" ? manager : `unix://${laptop.socketPath}`
  const buildOn = builder === "manager" ? builder : engine
  const image = `${address}:5000/app`
  const cwd = laptop.folder
  const at = (DOCKER_HOST: string, program: string, ...args: Array<string>) =>
    run(...within(fleet.outside.namespace, program, args), {
      cwd,
      env: { ...usualEnv, DOCKER_HOST, DOCKER_CONFIG: cwd },
    })

  const write = (name: string, text: string): void => writeFileSync(join(cwd, name), text)
  const auth = btoa([...registryUsers][0]?.join(":") ?? "")
  mkdirSync(join(cwd, "app"))
  write("config.json", JSON.stringify({ auths: { [`${address}:5000`]: { auth } } }))
  write("compose.yaml", JSON.stringify({ services: { app: { ...service, image } } }))
  write("app/Dockerfile", dockerfile)
  write("app/index.html", "")

  // With an attestation, each build would be another image, and Swarm would restart an unchanged service.
  const build = () => at(engine, "docker", "build", "--provenance=false", "--tag", image, "app")
  const deploy = async (): Promise<unknown> => {
    if (as === "drydock") return at(manager, process.execPath, main, "deploy", "-p", "bench", "--build-on", buildOn)
    await build()
    await at(engine, "docker", "push", image)
    return at(manager, "docker", ..."stack deploy --detach=false --with-registry-auth -c compose.yaml bench".split(" "))
  }
  const buildBase = () => at(engine, "docker", "build", "--provenance=false", "--tag", "base", programs)
  return { build, buildBase, deploy, edit: (page: string) => write("app/index.html", page) }
}

async function timeDeploys(
  as: Subject,
  fleet: Fleet,
  laptop: Dockerd,
  link: CountingProxy | undefined,
): Promise<Times> {
  const { build, buildBase, deploy, edit } = makeProject(as, fleet, laptop, link)
  const node = fleet.engines[1]
  const client = httpEngine(`unix://${node?.socketPath}`, "bench")
  const healthy = async () => (await listContainers(client, { filters: [["health", "healthy"]] })).map(({ Id }) => Id)
  const times: Times = new Map()
  const record = (title: string, value: number) => times.set(title, [...(times.get(title) ?? []), value])
  const time = async (title: string, act: () => Promise<unknown>): Promise<void> => {
    const start = performance.now()
    await act()
    record(title, performance.now() - start)
  }

  await buildBase()
  await build()
  await run("sync")
  for (let round = 0; round <= rounds; round++) {
    edit(`page ${round}`)
    const bytesBefore = link?.bytes() ?? 0
    const cpuBefore = descendantsCpu()
    const old = await healthy()
    const findNew = async () => (await healthy()).find((id) => !old.includes(id))
    const isNew = async () => (await findNew()) !== undefined
    const untilHealthy = () => eventually("a new container is healthy", isNew, { every_ms: 50, timeout_ms: 900_000 })
    if (round === 0) await Promise.all([time(titles.first, untilHealthy), deploy()])
    else await Promise.all([time(titles.healthy, untilHealthy), time(titles.ended, deploy)])
    if (round === 0) record(titles.firstCpu, descendantsCpu() - cpuBefore)
    if (link && round > 0) record(titles.link, (link.bytes() - bytesBefore) / 1_000)

    const page = await node?.docker("exec", (await findNew()) ?? "", "cat", "/site/index.html")
    if (page !== `page ${round}`) throw new Error(`round ${round} has deployed "${page}"`)
    // The disk is still busy with the base layers.
    if (round === 0) await run("sync")
    await pause(1_000)
  }

  for (let round = 0; round < rounds; round++) {
    await time(titles.unchanged, deploy)
    await time(titles.build, build)
  }
  return times
}

/** All engines have the same image store. */
async function measure(as: Subject, store: string): Promise<Times> {
  const engineFlags = ["--feature", `containerd-snapshotter=${store === "containerd"}`]
  const fleet = await startFleet({ managers, workers, as, setups: privateRegistry.name, engineFlags })
  let laptop: Dockerd | undefined
  let link: CountingProxy | undefined
  try {
    laptop = await startDockerd({
      machine: fleet.outside,
      flags: [...engineFlags, ...(privateRegistry.engineFlags ?? [])],
    })
    if (builder === "manager")
      link = await startCountingProxy(join(laptop.folder, "link.sock"), fleet.cluster.nodes[0]?.socketPath ?? "")
    return await Promise.race([timeDeploys(as, fleet, laptop, link), interrupted()])
  } finally {
    link?.close()
    await laptop?.stop()
    await fleet.end()
  }
}

const row = (title: string, docker: string, drydock: string, last: string): void =>
  console.log(title.padEnd(42) + docker.padEnd(28) + drydock.padEnd(28) + last)

try {
  copyPrograms(programs, megabytes * 1e6, 4)
  writeFileSync(join(programs, "Dockerfile"), baseFile)
  for (const store of stores.split(",")) {
    if (store !== "classic" && store !== "containerd") throw new Error("--stores takes classic and containerd")
    const [theirs, ours] = [await measure("swarm", store), await measure("drydock", store)]
    row(`${store} store, ${megabytes} MB; ms`, "Docker", "Drydock", "ratio")
    for (const title of Object.values(titles)) {
      const [docker, own] = [theirs.get(title), ours.get(title)]
      if (docker && own) row(title, summary(docker), summary(own), ratio(own, docker))
    }
  }
} finally {
  rmSync(programs, { recursive: true })
}
