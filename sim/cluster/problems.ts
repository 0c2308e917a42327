import { complete } from "../../core/files/work.ts"
import { listReader } from "../../core/store/list-reader.ts"
import type { Reader } from "../../core/store/reader.ts"
import { diagnose } from "../../nodes/diagnosis/diagnose.ts"
import type { ClusterFacts, HostFault } from "../../nodes/diagnosis/facts.ts"
import { logLinesRead_max, quoteOf, secretsOfTask, textOf } from "../../nodes/diagnosis/log-lines.ts"
import type { Problem } from "../../nodes/protocol/problem.ts"
import { cutFromLeader } from "./convergence/hosts.ts"
import type { Host } from "./host.ts"
import { membersOf } from "./members.ts"
import type { World } from "./world.ts"

/** A manager's store, with what only a simulation knows of its hosts. */
export function factsOf(world: World, reader: Reader): ClusterFacts {
  const cutOff = new Set(cutFromLeader(world))
  const hosts = new Map<string, HostFault>()
  for (const host of world.hosts) {
    const fault = faultOf(host, cutOff.has(host.name))
    if (fault) hosts.set(host.nodeId, fault)
  }
  return { reader, now: world.now, managers: membersOf(world), hosts }
}

function faultOf({ running, conditions, node, hasEngine }: Host, isCutOff: boolean): HostFault | undefined {
  if (!running) return "crashed"
  if (conditions.isFrozen) return "frozen"
  if (node?.state === "locked") return "locked"
  if (isCutOff) return "cut off"
  if (!hasEngine) return "no engine"
  return conditions.disk.full ? "disk full" : undefined
}

/** The diagnosis of a simulated cluster. Logs are read from the hosts: a request would change the run, and the past takes none. */
export function problemsOf(world: World, reader: Reader = listReader({})): ReadonlyArray<Problem> {
  return complete(diagnose(factsOf(world, reader))).map((problem) => {
    const task = reader.get("tasks", problem.CrashedTask ?? "")
    const secrets = task && secretsOfTask(reader, task.ID)
    if (task === undefined || secrets === undefined) return problem

    const container = task.Status.ContainerStatus?.ContainerID ?? ""
    const entries = world.host(task.NodeID ?? "")?.engine.logs(container, { tail: logLinesRead_max }) ?? []
    const LastLine = quoteOf(textOf(entries), secrets).Line
    return LastLine === undefined ? problem : { ...problem, LastLine }
  })
}
