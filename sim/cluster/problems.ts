import { fromRfc3339 } from "../../core/instant.ts"
import { listReader } from "../../core/store/list-reader.ts"
import type { Reader } from "../../core/store/reader.ts"
import { complete } from "../../core/work.ts"
import { diagnose } from "../../nodes/diagnosis/diagnose.ts"
import { logsWantedBy, quoteEntries, quotesFor, tailFor, type WantedLog } from "../../nodes/diagnosis/evidence.ts"
import type { ClusterFacts, HostFault } from "../../nodes/diagnosis/facts.ts"
import { type Quote, secretsOfTask } from "../../nodes/diagnosis/log-lines.ts"
import type { Problem } from "../../nodes/protocol/problem.ts"
import type { Host } from "../world/host.ts"
import type { World } from "../world/world.ts"
import { cutFromLeader } from "./convergence/hosts.ts"
import { membersOf } from "./members.ts"

/** A manager's store, with what only a simulation knows of its hosts. */
export function factsOf(world: World, reader: Reader): ClusterFacts {
  const cutOff = new Set(cutFromLeader(world))
  const hosts = new Map<string, HostFault>()
  for (const host of world.hosts) {
    const fault = faultOf(host, cutOff.has(host.name))
    if (fault) hosts.set(host.nodeId, fault)
  }
  const owner = world.hosts.find(({ manager }) => manager?.store === reader)
  const now = world.now + (owner?.conditions.clock().wallOffset ?? 0)
  return { reader, now, managers: membersOf(world), hosts, closedPorts: world.closedPorts }
}

function faultOf({ running, conditions, node, hasEngine }: Host, isCutOff: boolean): HostFault | undefined {
  if (!running) return "crashed"
  if (conditions.isFrozen) return "frozen"
  if (node?.state === "locked") return "locked"
  if (isCutOff) return "cut off"
  if (!hasEngine) return "no engine"
  return conditions.disk.full ? "disk full" : undefined
}

/**
 * The diagnosis of a simulated cluster. Logs are read from the hosts: a request would change the run, and a past moment
 * cannot be sent one.
 */
export function problemsOf(world: World, reader: Reader = listReader({})): ReadonlyArray<Problem> {
  const quote = ({ Task, Since }: WantedLog): Quote | undefined => {
    const task = reader.get("tasks", Task)
    const secrets = secretsOfTask(reader, Task)
    if (task === undefined || secrets === undefined) return undefined

    const container = task.Status.ContainerStatus?.ContainerID ?? ""
    const since = Since === undefined ? undefined : fromRfc3339(Since)
    const entries = world.host(task.NodeID ?? "")?.engine.logs(container, { tail: tailFor(since) }) ?? []
    return quoteEntries(entries, secrets, since)
  }
  return complete(diagnose(factsOf(world, reader))).map((problem) => ({
    ...problem,
    ...quotesFor(problem, logsWantedBy(problem).map(quote)),
  }))
}
