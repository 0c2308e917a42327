import { limits } from "../../../core/limits.ts"
import { defaultLimits } from "../../../raft/index.ts"
import type { Cluster } from "../../../sim/cluster/cluster.ts"
import { type Census, takeCensus } from "./census.ts"

/** Parts of the simulation, which a real daemon does not have. */
const simulated = new Set(["SimulatedPlatform", "Host", "HostVolumes", "EventQueue", "Random"])

/** What may stay after everything was removed, with the most items on one host. */
const remainders = (formerManagers: number): ReadonlyArray<readonly [field: RegExp, items_max: number]> => [
  // Logs and caches with a limit.
  [/^ClusterStore.#tables.history/, limits.historyEvents],
  [/^Entries.#list|^Raft.#state.lastAppend/, 10_500],
  [/^Inflights.#lastIndexes/, defaultLimits.inflight_max],
  [/^Proposals.#committed/, 100],
  [/^Refusals.#answers/, 1_000],
  [/^Dispatcher.#removed/, limits.nodes],
  // The requests of the minute before the last write.
  [/^ClusterStore.#tables.requests/, 30],
  // The IDs of former managers must never be used again. The log has the group's changes since the last snapshot.
  [/^MemberDirectory\./, formerManagers],
  [/^Configuration|configuration\.\w+$/, 3 * (formerManagers + 1) * (formerManagers + 4)],
  // Lists of the present managers, which the hosts of a new simulation share.
  [/[.#](managers|remotes)$|^RoleManager.#candidates/, 3],
  // One cursor for each protocol, one list head for each load that a node has had, and replaced heartbeat deadlines.
  [/^PortPool.#next/, 1],
  [/^LoadOrder\./, 10],
  [/^Liveness.#silence.#heap/, 3],
  // The idle ingress network and the node's address on it. They are copied here when a node registers again.
  [/^RecordLog.#records/, 2],
  // The leader has one time for each node, until that node is removed.
  [/^RollCall.#confirmed/, 1],
]

/** What the cluster's daemons and engines hold. */
export function holdings({ world }: Cluster): Census {
  const daemons = world.hosts.map(({ node }) => node)
  const counts = new Map(takeCensus(daemons, simulated))
  for (const kind of ["containers", "volumes", "networks"] as const)
    counts.set(
      kind,
      world.hosts.reduce((sum, { engine }) => sum + engine[kind]().length, 0),
    )
  return counts
}

/** Removes all that users have created, and waits until every deadline has passed. */
export function removeEverything(cluster: Cluster): void {
  const releases = [...(cluster.world.bestStore()?.all("releases") ?? [])]
  for (const stack of new Set(releases.map(({ Stack }) => Stack))) cluster.removeStack(stack)
  for (const { Spec } of cluster.services()) cluster.removeService(Spec.Name)
  cluster.skip("25h")
  const store = cluster.world.bestStore()
  for (const { ID, Spec } of [...(store?.all("networks") ?? [])])
    if (!Spec.Ingress) cluster.request({ op: "network.remove", name: ID })
  for (const { ID } of [...(store?.all("secrets") ?? [])]) cluster.request({ op: "secret.remove", name: ID })
  for (const { ID } of [...(store?.all("configs") ?? [])]) cluster.request({ op: "config.remove", name: ID })
  cluster.skip("1h")
}

/** What the cluster holds beyond `start` and the listed remainders. */
export function leftovers(cluster: Cluster, start: Census, formerManagers: number): ReadonlyArray<string> {
  return [...holdings(cluster)].flatMap(([field, count]) => {
    const [, items_max = 0] = remainders(formerManagers).find(([pattern]) => pattern.test(field)) ?? []
    const before = start.get(field) ?? 0
    return count > before + items_max * cluster.world.hosts.length ? [`${field}: ${before} -> ${count}`] : []
  })
}
