// Chooses the engine that hosts the nodes, and checks that it can host them and belongs to no cluster.

import { bytesSize } from "../../core/go/units.ts"
import * as api from "../api/index.ts"
import type { Env } from "../connection/context.ts"
import { namedEndpoint } from "../connection/endpoint.ts"
import { httpEngine } from "../connection/http.ts"
import { daemonSockets } from "../connection/local-daemon.ts"
import { installedEngines } from "../connection/local-engines.ts"
import type { Engine } from "../engine-client.ts"
import { CliError, ConnectionError, ifAnswered } from "../errors.ts"
import { missingModules, readKernel } from "./kernel.ts"

export interface OuterEngine {
  /** An address or a docker context. */
  readonly name: string
  readonly engine: Engine
  readonly info: api.Info
}

const answer_ms = 30_000

export function connectTo(name: string, env: Env): Engine {
  // The TLS variables apply only to a TCP address, such as that in DOCKER_HOST.
  const own = name.startsWith("tcp://") ? env : { ...env, DOCKER_TLS: "", DOCKER_TLS_VERIFY: "" }
  const { host, tls } = namedEndpoint(name, own)
  return httpEngine(host, "drydock", tls)
}

const askInfo = (engine: Engine): Promise<api.Info> => api.getInfo(engine, { signal: AbortSignal.timeout(answer_ms) })

/**
 * Finds the engine that hosts the nodes. `named` is the value of --engine, or "". DOCKER_HOST and the current context
 * may be production, so they are not used.
 */
export async function findOuterEngine(named: string, env: Env): Promise<OuterEngine> {
  if (named.startsWith("sim:")) throw new CliError("nodes in containers need a real engine, not sim:", 125)
  const reasons: Array<string> = []
  for (const name of named ? [named] : installedEngines(env)) {
    const engine = connectTo(name, env)
    try {
      return { name, engine, info: await askInfo(engine) }
    } catch (error) {
      if (!(error instanceof ConnectionError)) throw error
      reasons.push(error.fact)
    }
  }
  const ignored = !named && env.DOCKER_HOST ? " DOCKER_HOST is not used for this, because it may name production." : ""
  throw new CliError(`${reasons.join("; ")}. Start Docker, or name an engine with --engine.${ignored}`)
}

/** The memory that an idle manager needs, including its dockerd. */
const nodeMemory_bytes = 350 * 1024 ** 2

/** Why an engine cannot host this many nodes, with what to do about it. `modules` are missing from its kernel. */
export function obstacleOf(info: api.Info, nodes: number, modules: ReadonlyArray<string>): string | undefined {
  const { OSType, SecurityOptions, MemTotal = 0 } = info
  if (OSType !== "linux") return "it does not run Linux containers. Switch it to Linux containers"
  if (SecurityOptions?.includes("name=rootless"))
    return "it is rootless, and a node needs a privileged container. Name an engine that runs as root with --engine"
  if (SecurityOptions?.includes("name=userns"))
    return "it remaps users (userns-remap), and a node needs a privileged container. Name another engine with --engine"
  if (modules.length > 0) return `its kernel lacks the modules ${modules.join(", ")}. Install them`
  const needed = nodes * nodeMemory_bytes
  if (MemTotal < needed) return `it has ${bytesSize(MemTotal)} of memory, and needs ${bytesSize(needed)}. Give it more`
  return undefined
}

/** Throws CliError unless the engine can host this many nodes, and belongs to no cluster. It changes nothing. */
export async function checkOuterEngine(outer: OuterEngine, nodes: number, env: Env): Promise<void> {
  const { name, info } = outer
  const membership = await membershipOf(outer, env)
  if (membership)
    throw new CliError(`the engine at ${name} belongs to a cluster: ${membership}. Name another one with --engine`)

  const obstacle = obstacleOf(info, nodes, missingModules(readKernel(info.KernelVersion ?? "")))
  if (obstacle) throw new CliError(`the engine at ${name} cannot host the nodes: ${obstacle}`)
}

const isMember = ({ Swarm }: api.Info): boolean => !["", "inactive"].includes(Swarm?.LocalNodeState ?? "")

/**
 * The evidence that an engine belongs to a cluster, if there is any. An engine does not know that a Drydock daemon uses
 * it, so this also asks the local daemons and looks for objects that a daemon creates.
 */
async function membershipOf({ engine, info }: OuterEngine, env: Env): Promise<string | undefined> {
  if (isMember(info)) return "it is a node of a swarm"

  const tasks = await api.listContainers(engine, {
    query: { all: true },
    filters: [["label", "com.docker.swarm.node.id"]],
  })
  if (tasks[0]) return `it has the task ${tasks[0].Names[0]?.slice(1)}`
  const [network] = await api.listNetworks(engine, { filters: [["label", "com.docker.swarm.network.id"]] })
  if (network) return `it has the cluster's network ${network.Name}`

  for (const path of daemonSockets(env)) {
    const seen = await ifAnswered(askInfo(httpEngine(`unix://${path}`, "drydock")))
    if (seen && seen.ID === info.ID && isMember(seen)) return `the daemon at ${path} uses it`
  }
  return undefined
}
