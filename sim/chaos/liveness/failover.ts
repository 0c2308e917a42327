import { seconds } from "../../../core/instant.ts"
import { returnWait_ms } from "../../../core/model/node.ts"
import { heartbeatPeriodOf } from "../../../nodes/manager/dispatcher/desired-node.ts"
import { awaitsNodes } from "../../../nodes/manager/recovery.ts"
import { undoFaults } from "../../actions/table.ts"
import type { Cluster } from "../../cluster/cluster.ts"
import { quorumProblem } from "../../cluster/convergence/hosts.ts"
import type { World } from "../../world/world.ts"
import type { RunUntil } from "../property/target.ts"
import { missingReplica } from "./missing.ts"
import { awaitScene, type Scene } from "./scene.ts"

/** A host that crashes or is cut off, and does not come back. A `Loss` is also the `Input` that causes it. */
export interface Loss {
  readonly type: "crash" | "isolate"
  readonly host: string
}

/**
 * The first of these losses that a cluster can bear: fewer than half of the managers, and up to half of the workers.
 * One worker may always be lost.
 */
export function bearableLosses(world: World, losses: ReadonlyArray<Loss>): ReadonlyArray<Loss> {
  const distinct = losses.filter((loss, i) => losses.findIndex(({ host }) => host === loss.host) === i)
  const among = (role: string): ReadonlyArray<Loss> => distinct.filter(({ host }) => world.host(host)?.role === role)
  const workers = world.hosts.filter(({ role }) => role === "worker").length
  return [
    ...among("manager").slice(0, Math.floor((world.managers.length - 1) / 2)),
    ...among("worker").slice(0, Math.max(1, Math.floor(workers / 2))),
  ]
}

/**
 * Ends all faults except these losses and slow CPUs, and waits until every replica runs on another host or has a reason
 * not to. Returns what is missing. The hosts stay lost, because a cluster without any failover would also recover if
 * they came back.
 */
export function checkFailover(cluster: Cluster, losses: ReadonlyArray<Loss>, runUntil: RunUntil): string | undefined {
  const { world } = cluster
  const lost = losses.map(({ host }) => host)
  const staysOff = (name: string): boolean => losses.some(({ type, host }) => type === "crash" && host === name)
  for (const input of undoFaults(world, ["cpu"]))
    if (input.type !== "start" || !staysOff(input.host)) cluster.apply(input)
  for (const loss of losses) if (world.host(loss.host)?.running) cluster.apply(loss)

  // A change of membership that was under way may have made a lost manager necessary. Raft has checks of its own.
  const canDecide = (): boolean => quorumProblem(world) === undefined
  if (!runUntil(canDecide, seconds(30))) return undefined
  // After a recovery, a lost node rightly keeps its tasks for minutes.
  if (awaitsNodes(world.bestStore())) runUntil(() => !awaitsNodes(world.bestStore()), returnWait_ms + seconds(30))

  const overdueIn = watchDetection(world, lost)
  let overdue: string | undefined
  const missing =
    awaitScene(world, runUntil, lost, (scene) => {
      overdue = overdueIn(scene)
      return overdue ? undefined : missingReplica(scene)
    }) ?? overdue
  return missing && canDecide() ? `without ${lost.join(" and ")}, and ${missing}` : undefined
}

/**
 * Returns a check that reports a lost host which is still ready after one leader has had at least twice the time to
 * notice.
 */
function watchDetection(world: World, lost: ReadonlyArray<string>): (scene: Scene) => string | undefined {
  let reign: { readonly term: number | undefined; readonly since: number } | undefined
  return ({ store }) => {
    const term = world.leader()?.manager?.status().term
    if (term === undefined || term !== reign?.term) reign = { term, since: world.now }
    const limit_ms = seconds(30) + 12 * heartbeatPeriodOf(store)
    if (world.now - reign.since <= limit_ms) return undefined

    const host = lost.find((name) => store.get("nodes", world.host(name)?.nodeId ?? "")?.Status.State === "ready")
    return host && `after ${limit_ms / 1_000} s, the managers still show ${host} as ready`
  }
}
