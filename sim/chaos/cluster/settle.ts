import { seconds } from "../../../core/instant.ts"
import { limits } from "../../../core/limits.ts"
import { modeOf, replicasOf } from "../../../core/model/defaults.ts"
import type { Service, ServiceSpec } from "../../../core/model/service.ts"
import { isTerminal, type Task } from "../../../core/model/task.ts"
import { specOf } from "../../../core/store/reader.ts"
import type { ClusterStore } from "../../../core/store/store.ts"
import { slotKey, tableNames } from "../../../core/store/tables.ts"
import { NetworkUpdates } from "../../../nodes/manager/dispatcher/network-updates.ts"
import { keyOf } from "../../../nodes/network/record.ts"
import { nth } from "../../actions/cluster-row.ts"
import { undoFaults } from "../../actions/table.ts"
import type { Cluster } from "../../cluster/cluster.ts"
import { quorumProblem } from "../../cluster/convergence/hosts.ts"
import { bearableLosses, checkFailover, type Loss } from "../liveness/failover.ts"
import type { RunUntil } from "../property/target.ts"
import { isAlive, isWanted } from "./checkers/tasks.ts"
import { wrongHeadline } from "./headline.ts"
import { type Monitor, runningContainers } from "./monitor.ts"
import { describeMembership, isMembershipSettled, nodesWithoutHost, repairMembership } from "./settle-membership.ts"
import { isAtSourceOfMove, unsettledVolume } from "./settle-volumes.ts"

/**
 * How long a healed cluster may take to converge: agents reconnect, delays and monitor periods pass, and pulls are
 * retried.
 */
const within_ms = seconds(400)
const steady_ms = seconds(20)
/** How long the cluster is watched after it has converged. */
const quiet_ms = seconds(60)

/**
 * Ends all faults except slow CPUs, and checks what must then come about: replicas match and stay so, tasks that wait
 * for capacity are placed, updates and removals finish, the engines run exactly the wanted tasks, managers agree, and a
 * change of leader moves nothing. Returns what is wrong, if anything.
 */
export function checkEventually(cluster: Cluster, watch: Monitor, runUntil: RunUntil): string | undefined {
  // A host can be started again only once it has stopped, and it cannot stop while it is frozen.
  runUntil(() => false, seconds(2))
  for (const { name, isStopping, conditions } of cluster.world.hosts)
    if (isStopping && conditions.isFrozen) cluster.apply({ type: "thaw", host: name })
  runUntil(() => !cluster.world.hosts.some(({ isStopping }) => isStopping), within_ms)

  // The hosts that are down stay down at first, and one more fails.
  const { hosts } = cluster.world
  const dead = [...hosts.filter(({ running }) => !running), nth(hosts, watch.entries) ?? []].flat()
  const losses = bearableLosses(
    cluster.world,
    dead.map(({ name }): Loss => ({ type: "crash", host: name })),
  )
  const hasLostTasks = losses.some(({ host }) =>
    watch.store.find("tasks", "node", cluster.world.host(host)?.nodeId ?? "").some(isWanted),
  )
  const missing = losses.length > 0 ? checkFailover(cluster, losses, runUntil) : undefined
  if (missing) return missing
  watch.hasTestedFailover = hasLostTasks && quorumProblem(cluster.world) === undefined

  heal(cluster)
  if (
    !runUntil(
      steady(cluster, () => isMembershipSettled(cluster)),
      within_ms,
    )
  )
    return `no leader, or a node that does not come back: ${describeMembership(cluster)}`
  repairMembership(cluster)
  if (
    !runUntil(
      steady(cluster, () => isMembershipSettled(cluster) && nodesWithoutHost(cluster).length === 0),
      within_ms,
    )
  )
    return `the nodes, their machines and the group do not agree: ${describeMembership(cluster)}`
  // Start-first tasks that fit nowhere else stay until their deadline.
  runUntil(
    perEntry(watch.store, () => leftOnDrained(watch.store) === undefined),
    limits.drainHandover_ms,
  )
  const left = leftOnDrained(watch.store)
  if (left) return left
  for (const node of cluster.nodes()) if (node.Spec.Availability !== "active") cluster.activate(node.ID)
  mend(cluster)
  const isSettled = perEntry(watch.store, () => unsettled(watch.store) === undefined)
  if (
    !runUntil(
      steady(cluster, () => isSettled() && isMembershipSettled(cluster)),
      within_ms,
    )
  )
    return `${unsettled(watch.store) ?? "a node or a manager is down"}, after ${within_ms} ms without faults`
  return checkAtRest(cluster, watch, runUntil, quiet_ms)
}

/**
 * Checks that a settled cluster's tasks stay as they are, even under a new leader, and that its engines and managers
 * agree with the log.
 */
export function checkAtRest(cluster: Cluster, watch: Monitor, runUntil: RunUntil, span_ms: number): string | undefined {
  const before = tasksOf(watch.store)
  runUntil(() => false, span_ms)
  return (
    moved(before, watch.store, "without any fault") ??
    differences(cluster, watch.store) ??
    checkHandOver(cluster, watch, runUntil) ??
    wrongHeadline(cluster, runUntil)
  )
}

/** Returns a test of whether the condition has held for as long as an agent may take to reconnect and report. */
function steady(cluster: Cluster, condition: () => boolean): () => boolean {
  let since = cluster.now
  return () => {
    if (!condition()) since = cluster.now
    return cluster.now - since >= steady_ms
  }
}

/** Caches a condition until another entry is applied, because it scans every task. */
function perEntry(store: ClusterStore, condition: () => boolean): () => boolean {
  let last: { readonly index: number; readonly holds: boolean } | undefined
  return () => {
    if (last?.index !== store.index) last = { index: store.index, holds: condition() }
    return last.holds
  }
}

function heal(cluster: Cluster): void {
  // CPU faults are not undone: a cluster under load must settle even while its CPUs are slow.
  for (const input of undoFaults(cluster.world, ["cpu"])) cluster.apply(input)
  for (const host of cluster.world.hosts) {
    // A host that is still joining leaves: the one that it joins through may no longer be a manager, and it would retry
    // for ever.
    if (host.node?.state === "pending" && host.nodeId === "") cluster.leave(host.name)
  }
}

/**
 * Reports a wanted task on a drained node. There must be none, whenever and under whichever leader the node was
 * drained.
 */
function leftOnDrained(store: ClusterStore): string | undefined {
  for (const task of store.all("tasks"))
    if (
      isWanted(task) &&
      store.get("nodes", task.NodeID ?? "")?.Spec.Availability === "drain" &&
      !isAtSourceOfMove(store, task)
    )
      return `task ${task.ID} has the desired state ${task.DesiredState} on a node that is drained`
  return undefined
}

/**
 * Does what an operator would after the faults. It forces an update of the services whose restart policy may leave
 * failed tasks unreplaced, and of those whose update has paused or still may, since containers go on failing for a
 * while.
 */
function mend(cluster: Cluster): void {
  for (const { Spec, UpdateStatus } of cluster.services()) {
    const { Condition = "any", MaxAttempts = 0 } = Spec.TaskTemplate.RestartPolicy ?? {}
    const hasEnded = UpdateStatus === undefined || /completed$/.test(UpdateStatus.State)
    if (Condition === "any" && MaxAttempts === 0 && hasEnded) continue
    cluster.updateService(Spec.Name, (spec) => mended(spec))
  }
}

const mended = (spec: ServiceSpec): ServiceSpec => ({
  ...spec,
  TaskTemplate: {
    ...spec.TaskTemplate,
    RestartPolicy: { Delay: 0 },
    ForceUpdate: (spec.TaskTemplate.ForceUpdate ?? 0) + 1,
  },
  ...(spec.Mode?.ReplicatedJob ? {} : { UpdateConfig: { Parallelism: 0, FailureAction: "continue" } }),
})

/** Describes the first thing that has not settled yet, if any. */
export function unsettled(store: ClusterStore): string | undefined {
  for (const task of store.all("tasks")) {
    if (!isWanted(task) && !isTerminal(task.Status.State) && !(task.DesiredState === "complete" && lacksCapacity(task)))
      return `task ${task.ID} has the desired state ${task.DesiredState} and is still ${task.Status.State}`
    if (task.DesiredState === "ready") return `task ${task.ID} is still in its start delay`
  }
  for (const service of store.all("services")) {
    const what = unsettledService(store, service)
    if (what) return `service ${service.Spec.Name}: ${what}`
  }
  return unsettledVolume(store)
}

function unsettledService(store: ClusterStore, service: Service): string | undefined {
  const state = service.UpdateStatus?.State
  const wanted = store.find("tasks", "service", service.ID).filter(isWanted)
  // An update waits for its tasks to come up, as long as that takes.
  if (state === "updating" || state === "rollback_started")
    return wanted.some(lacksCapacity) ? undefined : `update is ${state}`
  const unfinished = wanted.find((task) => task.Status.State !== "running" && !lacksCapacity(task))
  if (unfinished) return `task ${unfinished.ID} is ${unfinished.Status.State} (${unfinished.Status.Err ?? "no error"})`
  const outdated = wanted.find((task) => !hasImageOf(store, service, task) && task.Status.State !== "running")
  if (outdated) return `task ${outdated.ID} has an old spec`
  const { ReplicatedJob } = service.Spec.Mode ?? {}
  if (ReplicatedJob) return unfinishedJob(store, service, ReplicatedJob.TotalCompletions ?? 1)
  if (modeOf(service.Spec) !== "replicated") return undefined
  const slots = new Set(wanted.map(slotKey))
  const replicas = replicasOf(service.Spec)
  return slots.size === replicas && wanted.length === replicas
    ? undefined
    : `${wanted.length} tasks in ${slots.size} slots for ${replicas} replicas`
}

/**
 * Describes a job that lacks completions. One with tasks that wait for capacity cannot get further, and counts as settled.
 */
function unfinishedJob(store: ClusterStore, { ID, JobStatus }: Service, total: number): string | undefined {
  const tasks = store
    .find("tasks", "service", ID)
    .filter((task) => task.JobIteration?.Index === JobStatus?.JobIteration.Index)
  const completed = tasks.filter((task) => task.Status.State === "complete").length
  if (tasks.some(lacksCapacity)) return undefined
  // A node that comes back may have completed what was given to another one meanwhile.
  return completed >= total ? undefined : `${completed} of ${total} completions`
}

/**
 * Whether the task has its service's image. Only the updater can judge whether two specs differ in effect, but a
 * different image always counts.
 */
const hasImageOf = (store: ClusterStore, service: Service, task: Task): boolean =>
  specOf(store, task)?.ContainerSpec?.Image === service.Spec.TaskTemplate.ContainerSpec?.Image

/**
 * Whether the task is pending with an error, as when no node has capacity. That counts as settled, since it reports why.
 */
const lacksCapacity = ({ Status }: Task): boolean =>
  Status.State === "pending" && Status.Err !== undefined && Status.Err !== ""

const tasksOf = (store: ClusterStore): ReadonlyMap<string, Task> =>
  new Map([...store.all("tasks")].map((task) => [task.ID, task]))

function moved(before: ReadonlyMap<string, Task>, store: ClusterStore, when: string): string | undefined {
  const after = tasksOf(store)
  for (const [id, task] of after) {
    const was = before.get(id)
    if (!was) return `task ${id} was made ${when}`
    if (was.DesiredState !== task.DesiredState || was.Status.State !== task.Status.State)
      return `task ${id} went from ${was.Status.State} (desired ${was.DesiredState}) to ${task.Status.State} (desired ${task.DesiredState}) ${when}`
  }
  return undefined
}

function differences(cluster: Cluster, store: ClusterStore): string | undefined {
  const wanted = [...store.all("tasks")].filter((task) => isWanted(task) && isAlive(task)).map(({ ID }) => ID)
  const running = runningContainers(cluster.world.hosts).flatMap(({ taskId }) => taskId || [])
  const missing = wanted.filter((id) => !running.includes(id))
  const surplus = running.filter((id) => !wanted.includes(id))
  if (missing.length + surplus.length > 0)
    return `engines lack tasks [${missing}] and run [${surplus}] beside what is wanted`
  return historyTooLong(store) ?? disagreement(cluster, store) ?? mistakenView(cluster, store)
}

function historyTooLong(store: ClusterStore): string | undefined {
  const [cluster] = store.all("clusters")
  const limit = cluster?.Spec.Orchestration.TaskHistoryRetentionLimit ?? 5
  for (const task of limit < 0 ? [] : store.all("tasks")) {
    const count = store.find("tasks", "slot", slotKey(task)).length
    // A slot may keep more tasks than the limit, because restart attempts are counted in its history.
    const attempts = store.get("services", task.ServiceID)?.Spec.TaskTemplate.RestartPolicy?.MaxAttempts ?? 0
    if (count > Math.max(5, limit, attempts + 2)) return `slot ${slotKey(task)} keeps ${count} tasks`
  }
  return undefined
}

/** Reports a manager whose objects differ from those of the log. */
function disagreement(cluster: Cluster, store: ClusterStore): string | undefined {
  const textOf = (of: ClusterStore, table: (typeof tableNames)[number]) =>
    JSON.stringify([...of.all(table)].sort((a, b) => (a.ID < b.ID ? -1 : 1)))
  for (const host of cluster.world.managers) {
    const own = host.manager?.store
    if (own && own.index !== store.index) return `manager ${host.name} is at ${own.index}, the log at ${store.index}`
    for (const table of tableNames) {
      if (own && textOf(own, table) !== textOf(store, table)) return `manager ${host.name} has other ${table}`
    }
  }
  return undefined
}

/** Reports a node whose view of its networks differs from the managers' records. */
function mistakenView(cluster: Cluster, store: ClusterStore): string | undefined {
  for (const { name, nodeId, view } of cluster.world.hosts) {
    if (view === undefined) continue
    const told = new NetworkUpdates().all(store, nodeId)
    const wanted = new Map(told.map((record) => [keyOf(record), JSON.stringify(record)]))
    for (const [key, record] of view.records)
      if (wanted.get(key) !== JSON.stringify(record)) return `${name} wrongly believes ${JSON.stringify(record)}`
    for (const key of wanted.keys()) if (!view.records.has(key)) return `${name} does not know of ${key}`
    for (const other of view.unreachable)
      if (cluster.world.host(other)?.running) return `${name} avoids ${other}, which answers`
  }
  return undefined
}

/** Checks that a change of leader by itself starts and stops no task. */
function checkHandOver(cluster: Cluster, watch: Monitor, runUntil: RunUntil): string | undefined {
  const leader = cluster.world.leader()
  if (!leader || cluster.world.managers.length < 2) return undefined
  const before = tasksOf(watch.store)
  cluster.apply({ type: "transfer-leadership", host: leader.name })
  const other = () => {
    const next = cluster.world.leader()
    return next !== undefined && next !== leader
  }
  if (!runUntil(other, seconds(10))) return "leadership is not handed over"
  runUntil(() => false, seconds(20))
  return moved(before, watch.store, "because the leader changed") ?? mistakenView(cluster, watch.store)
}
