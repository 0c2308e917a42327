import { shellWord } from "../../core/shell-word.ts"
import { messageOf } from "../../core/thrown.ts"
import { reporting } from "../../core/unexpected.ts"
import type { HostReport } from "../../nodes/daemon/api/migration.ts"
import * as api from "../api/index.ts"
import type { Engine } from "../engine-client.ts"
import type { ContainerSummary } from "../types.ts"
import type { Connect } from "./context.ts"
import { membershipOf } from "./inventory.ts"
import type { PlannedHost } from "./plan.ts"
import { withoutAdvice } from "./run-steps.ts"

export const serviceIdLabel = "com.docker.swarm.service.id"

/** What a host's engine and daemon report, if they can be reached. */
export interface HostSurvey {
  readonly host: PlannedHost
  readonly report?: HostReport
  readonly problems: ReadonlyArray<string>
  /** The containers of running tasks. */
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
      const all = await api.listContainers(engine)
      containers = await withMemory(engine, all.filter(isTask))
      others = all.filter((one) => !isTask(one))
    }
  } catch (error) {
    return failed(`its engine does not answer at ${host.engine}${reasonOf(error)}`)
  }
  if (host.daemon === undefined) return { host, problems: [], containers, others }
  try {
    const daemon = connect(host.daemon)
    const report = await api.inspectHost(daemon)
    if (report.swarmNodeId !== host.nodeId) return failed(`the daemon at ${host.daemon} runs beside another engine`)
    const problems = [...report.problems]
    if ((await membershipOf(daemon)).LocalNodeState !== "inactive")
      problems.push("its daemon is in a swarm already. If a migration is in progress, pass its file with --state")
    if (report.nodeName !== host.name)
      problems.push(
        `its daemon is called ${report.nodeName}: start it as drydock daemon --node-name ${shellWord(host.name)}`,
      )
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

const isTask = ({ Labels }: ContainerSummary): boolean => Labels?.[serviceIdLabel] !== undefined

async function withMemory(
  engine: Engine,
  containers: ReadonlyArray<ContainerSummary>,
): Promise<HostSurvey["containers"]> {
  const found: Array<HostSurvey["containers"][number]> = []
  for (const container of containers) {
    const query = { stream: false, "one-shot": true }
    // The container may have ended meanwhile.
    const used = await api
      .getStats(engine, container.Id, { query })
      .catch(reporting("cannot measure a container", 404, 409))
    const { anon, rss } = used?.memory_stats?.stats ?? {}
    found.push({ ...container, memory_bytes: anon ?? rss ?? 0 })
  }
  return found
}
