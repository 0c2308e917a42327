import { execFile } from "node:child_process"
import { mkdirSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { promisify } from "node:util"
import { listContainers } from "../../../client/api/containers.ts"
import { httpEngine } from "../../../client/connection/http.ts"
import { type Dockerd, startDockerd } from "../../../testbed/dockerd.ts"
import { eventually } from "../../../testbed/eventually.ts"
import { type Fleet, startFleet } from "../../../testbed/fleet.ts"
import { within } from "../../../testbed/lan.ts"
import { privateRegistry, registryUsers } from "../../../testbed/setups/private-registry.ts"
import { usualEnv } from "../environment.ts"
import { interrupted } from "../interrupted.ts"

export const run = promisify(execFile)

export interface Setting {
  /** The `main.js` that deploys. Undefined: Docker does, to its own swarm. */
  readonly drydock: string | undefined
  /** The `main.js` of the daemons, if it is not this checkout's. */
  readonly daemon?: string | undefined
  /** Of all engines. */
  readonly store: string
  readonly managers: number
}

/** A cluster, and the laptop that deploys to it. */
export interface Site extends Setting {
  readonly fleet: Fleet
  readonly laptop: Dockerd
  /** The socket of the first manager. */
  readonly managerSocket: string
  /** HOST:PORT, on that manager. */
  readonly registry: string
}

/** Adds a sample to the row with this title. Rows of different groups may have the same title. */
export type Recorder = (title: string, value: number, group?: string) => void

export async function withSite(setting: Setting, act: (site: Site) => Promise<void>): Promise<void> {
  const { drydock, daemon, store, managers } = setting
  const engineFlags = ["--feature", `containerd-snapshotter=${store === "containerd"}`]
  const hosts = { managers, workers: managers === 1 ? 1 : 0 }
  const fleet = await startFleet({
    links: "fast",
    ...hosts,
    as: drydock ? "drydock" : "swarm",
    setups: privateRegistry.name,
    engineFlags,
    settings: () => (daemon ? { program: daemon } : {}),
  })
  const { address, socketPath: managerSocket = "" } = fleet.cluster.nodes[0] ?? {}
  let laptop: Dockerd | undefined
  try {
    laptop = await startDockerd({
      machine: fleet.outside,
      flags: [...engineFlags, ...(privateRegistry.engineFlags ?? [])],
    })
    await Promise.race([act({ ...setting, fleet, laptop, managerSocket, registry: `${address}:5000` }), interrupted()])
  } finally {
    await laptop?.stop()
    await fleet.end()
  }
}

interface ProjectOptions {
  /** The Dockerfile without its command, which serves /site. */
  readonly steps: string
  readonly buildsOnManager?: boolean
  /** Where the laptop reaches the manager and the registry, if not directly. */
  readonly through?: { readonly managerSocket?: string; readonly registry?: string }
  readonly monitor?: string
  /** How many services are built from that file, each with its name as the argument NAME. Default: 1. */
  readonly images?: number
}

/** Both get the same order of updates. The service runs on the second host, so the image always has to travel. */
const serviceFor = ({ managers, registry }: Site, name: string, monitor: string | undefined) => ({
  build: { context: "app", args: { NAME: name } },
  image: `${registry}/${name}`,
  stop_signal: "SIGKILL",
  healthcheck: {
    test: "wget -q -O /dev/null http://127.0.0.1:8000",
    interval: "500ms",
    start_period: "0s",
    retries: 60,
  },
  deploy: {
    endpoint_mode: "dnsrr",
    update_config: { order: "start-first", monitor },
    placement: { constraints: [`node.hostname==${managers === 1 ? "worker1" : "manager2"}`] },
  },
})

/** Writes the project on the laptop. Returns what its user does there. */
export function makeProject(site: Site, { steps, buildsOnManager, through, monitor, images = 1 }: ProjectOptions) {
  const { fleet, laptop, drydock, managerSocket, registry } = { ...site, ...through }
  const manager = `unix://${managerSocket}`
  const engine = buildsOnManager ? manager : `unix://${laptop.socketPath}`
  const buildOn = buildsOnManager ? "manager" : engine
  const names = Array.from({ length: images }, (_, at) => `app${at || ""}`)
  const cwd = laptop.folder
  const at = (DOCKER_HOST: string, program: string, ...args: Array<string>) =>
    run(...within(fleet.outside.namespace, program, args), {
      cwd,
      env: { ...usualEnv, DOCKER_HOST, DOCKER_CONFIG: cwd },
    })

  const write = (name: string, text: string): void => writeFileSync(join(cwd, name), text)
  const auth = btoa([...registryUsers][0]?.join(":") ?? "")
  mkdirSync(join(cwd, "app"))
  write("config.json", JSON.stringify({ auths: { [registry]: { auth }, [site.registry]: { auth } } }))
  const services = Object.fromEntries(names.map((name) => [name, serviceFor(site, name, monitor)]))
  write("compose.yaml", JSON.stringify({ services }))
  write("app/Dockerfile", `${steps}\nCMD ["httpd", "-f", "-p", "8000", "-h", "/site"]`)

  // With an attestation, each build would be another image, and Swarm would restart an unchanged service.
  const build = (tag = `${registry}/app`, context = "app", name = "app") =>
    at(engine, "docker", "build", "--provenance=false", "--build-arg", `NAME=${name}`, "--tag", tag, context)
  async function buildAll(): Promise<void> {
    for (const name of names) await build(`${registry}/${name}`, "app", name)
  }
  const deploy = async (): Promise<unknown> => {
    if (drydock) return at(manager, process.execPath, drydock, "deploy", "-p", "bench", "--build-on", buildOn)
    await buildAll()
    for (const name of names) await at(engine, "docker", "push", `${registry}/${name}`)
    return at(manager, "docker", ..."stack deploy --detach=false --with-registry-auth -c compose.yaml bench".split(" "))
  }
  return { build, buildAll, deploy, context: join(cwd, "app") }
}

export async function elapsed_ms(act: () => Promise<unknown>): Promise<number> {
  const start = performance.now()
  await act()
  return performance.now() - start
}

/** Waits for `count` new containers. Throws unless the last has this text in the file at `path`. */
export async function timeDeploy(
  { fleet }: Site,
  deploy: () => Promise<unknown>,
  path: string,
  text: string,
  count = 1,
) {
  const node = fleet.engines[1]
  const client = httpEngine(`unix://${node?.socketPath}`, "bench")
  const healthy = async () => (await listContainers(client, { filters: [["health", "healthy"]] })).map(({ Id }) => Id)
  const old = await healthy()
  const findNew = async () => (await healthy()).filter((id) => !old.includes(id))[count - 1]
  const isNew = async () => (await findNew()) !== undefined
  const untilHealthy = () => eventually("a new container is healthy", isNew, { every_ms: 50, timeout_ms: 900_000 })
  const [healthy_ms, ended_ms] = await Promise.all([elapsed_ms(untilHealthy), elapsed_ms(deploy)])

  const found = await node?.docker("exec", (await findNew()) ?? "", "cat", path)
  if (found?.trim() !== text.trim()) throw new Error(`the new container has another ${path}`)
  return { healthy_ms, ended_ms }
}
