import { at, type Engine } from "../../client/engine-client.ts"
import { CliError, messageOf } from "../../client/errors.ts"
import { httpEngine } from "../../client/http.ts"
import type { ContainerSummary, Node } from "../../client/types.ts"
import { shellWord } from "../../core/shell-word.ts"
import type { HostReport } from "../../nodes/daemon/api/migration.ts"
import { parseHostPort } from "../../nodes/daemon/config.ts"
import type { Cli } from "../cli.ts"
import { dockerSocket, namedEndpoint } from "../connection/host.ts"
import { membershipOf } from "./inventory.ts"
import type { PlannedHost } from "./plan.ts"
import { withoutAdvice } from "./run-steps.ts"

export const localDaemon = "unix:///run/drydock.sock"
export const serviceIdLabel = "com.docker.swarm.service.id"

/** A client for an address or a docker context. */
export type Connect = (target: string) => Engine

export function connector(env: Cli["env"]): Connect {
  const clients = new Map<string, Engine>()
  return (target) => {
    const { host, tls } = namedEndpoint(target, env)
    const client = clients.get(target) ?? httpEngine(host, "drydock", tls)
    clients.set(target, client)
    return client
  }
}

/** A node of Docker's swarm chooses its own name, which must not pass for an address: secrets go there. */
function contextNamed(env: Cli["env"], name: string): string | undefined {
  if (name.includes(":")) return undefined
  try {
    return namedEndpoint(name, env).host && name
  } catch {
    return undefined
  }
}

/** Where a daemon with default options is, beside an engine; undefined where the way to the engine leads to nothing else. */
export function daemonBeside(env: Cli["env"], engine: string): string | undefined {
  const address = namedEndpoint(engine, env).host
  const ssh = /^ssh:\/\/[^/]+/.exec(address)?.[0]
  if (ssh !== undefined) return localDaemon.replace("unix://", () => ssh)
  return [dockerSocket, "unix:///run/docker.sock"].includes(address) ? localDaemon : undefined
}

/** How the user says that hosts are reached. */
export interface HostAccess {
  /** Of the manager that is asked. */
  readonly engine: string
  readonly daemon?: string | undefined
  /** "ENGINE" or "ENGINE,DAEMON", by host name. */
  readonly nodes: Readonly<Record<string, string>>
  readonly sshUser?: string | undefined
}

/** The hosts of a swarm, the asked manager first. Only contexts with a host's name are taken: the others may lead anywhere. */
export function locateHosts(
  env: Cli["env"],
  nodes: ReadonlyArray<Node>,
  ownId: string,
  access: HostAccess,
): ReadonlyArray<PlannedHost> {
  const unknown = Object.keys(access.nodes).find((name) => !nodes.some((node) => node.Description.Hostname === name))
  if (unknown !== undefined) throw new CliError(`--node ${unknown}: the swarm has no such host`)
  const hosts = nodes.map(({ ID, Description: { Hostname: name }, Spec, Status, ManagerStatus }): PlannedHost => {
    const address = parseHostPort(ManagerStatus?.Addr ?? "", 0)?.host || (Status.Addr ?? "")
    const given = access.nodes[name]?.split(",") ?? (ID === ownId ? [access.engine, access.daemon] : [])
    const engine = given[0] || contextNamed(env, name) || (access.sshUser && `ssh://${access.sshUser}@${address}`)
    const daemon = given[1] || contextNamed(env, `${name}-drydock`) || (engine && daemonBeside(env, engine))
    return { name, nodeId: ID, role: Spec.Role, address, ...(engine && { engine }), ...(daemon && { daemon }) }
  })
  const rank = ({ nodeId, role, name }: PlannedHost): string => (nodeId === ownId ? "" : `${role} ${name}`)
  return hosts.toSorted((a, b) => (rank(a) < rank(b) ? -1 : 1))
}

/** What a host's engine and daemon say, as far as they are reached. */
export interface HostSurvey {
  readonly host: PlannedHost
  readonly report?: HostReport
  readonly problems: ReadonlyArray<string>
  /** Of running tasks. */
  readonly containers: ReadonlyArray<ContainerSummary & { readonly memory_bytes: number }>
  /** The running containers that are not tasks. */
  readonly others?: ReadonlyArray<ContainerSummary>
}

export async function surveyHost(connect: Connect, host: PlannedHost): Promise<HostSurvey> {
  const failed = (problem: string): HostSurvey => ({ host, problems: [problem], containers: [] })
  let containers: HostSurvey["containers"] = []
  let others: ReadonlyArray<ContainerSummary> = []
  try {
    if (host.engine !== undefined) {
      const engine = connect(host.engine)
      if ((await membershipOf(engine)).NodeID !== host.nodeId)
        return failed(`${host.engine} is the engine of another host`)
      const all = await engine.get<ReadonlyArray<ContainerSummary>>("/containers/json")
      containers = await withMemory(engine, all.filter(isTask))
      others = all.filter((one) => !isTask(one))
    }
  } catch (error) {
    return failed(`its engine does not answer at ${host.engine}${reasonOf(error)}`)
  }
  if (host.daemon === undefined) return { host, problems: [], containers, others }
  try {
    const daemon = connect(host.daemon)
    const report = await daemon.get<HostReport>("/drydock/host")
    if (report.swarmNodeId !== host.nodeId) return failed(`the daemon at ${host.daemon} runs beside another engine`)
    const problems = [...report.problems]
    if ((await membershipOf(daemon)).LocalNodeState !== "inactive")
      problems.push("its daemon is in a swarm already. If a migration has begun, name its file with --state")
    if (report.nodeName !== host.name)
      problems.push(`its daemon is called ${report.nodeName}: start it with --node-name ${shellWord(host.name)}`)
    if (host.role === "manager" && !report.canManage)
      problems.push("a manager needs SQLite: see 'drydock daemon --check'")
    return { host, report, problems, containers, others }
  } catch (error) {
    return { ...failed(noDaemon(host.daemon, error)), containers }
  }
}

export const noDaemon = (target: string, error: unknown): string =>
  `no daemon of this release answers at ${target}${reasonOf(error)}. Start it there: drydock daemon`

export const reasonOf = (error: unknown): string => ` (${withoutAdvice(messageOf(error))})`

interface Stats {
  readonly memory_stats?: { readonly stats?: { readonly anon?: number; readonly rss?: number } }
}

const isTask = ({ Labels }: ContainerSummary): boolean => Labels?.[serviceIdLabel] !== undefined

async function withMemory(
  engine: Engine,
  containers: ReadonlyArray<ContainerSummary>,
): Promise<HostSurvey["containers"]> {
  const found: Array<HostSurvey["containers"][number]> = []
  for (const container of containers) {
    const query = { stream: false, "one-shot": true }
    // It may have ended meanwhile.
    const used = await engine.get<Stats>(at("containers", container.Id, "/stats"), { query }).catch(() => undefined)
    const { anon, rss } = used?.memory_stats?.stats ?? {}
    found.push({ ...container, memory_bytes: anon ?? rss ?? 0 })
  }
  return found
}
