// The final checks for a user's stack. The stack is not repaired first, and may have reasons of its own never to come
// to rest.
import { nanosToMillis, seconds } from "../../../core/instant.ts"
import { jobSizeOf, replicasOf } from "../../../core/model/defaults.ts"
import type { Service } from "../../../core/model/service.ts"
import { isTerminal, type Task } from "../../../core/model/task.ts"
import { specOf } from "../../../core/store/reader.ts"
import { slotKey } from "../../../core/store/tables.ts"
import { runsOnce } from "../../../scheduler/dependencies/run-once.ts"
import { constraintsOf, nodeMatches } from "../../../scheduler/placement/constraint.ts"
import { hostOf } from "../../../scheduler/volumes/records.ts"
import type { Cluster } from "../../cluster/cluster.ts"
import { quorumProblem } from "../../cluster/convergence/hosts.ts"
import { taskLabel } from "../../cluster/convergence/tasks.ts"
import type { World } from "../../world/world.ts"
import { isAlive, isWanted } from "../cluster/checkers/tasks.ts"
import type { Monitor } from "../cluster/monitor.ts"
import type { OperatorRequest } from "../cluster/operator-requests.ts"
import { checkAtRest, unsettled } from "../cluster/settle.ts"
import { describeMembership, isMembershipSettled } from "../cluster/settle-membership.ts"
import type { RunUntil } from "../property/target.ts"
import { isHeldByData, judgedServices, missingReplica } from "./missing.ts"
import { mixedVersions, unfinishedRelease } from "./releases.ts"
import { awaitScene, delay_ms_max, endedByItself, hasLongDelays, type Scene } from "./scene.ts"

/** How long the cluster must be quiet: longer than a heartbeat's timeout. */
const quiet_ms = seconds(20)

/**
 * Checks that, after all faults have ended, nodes return, engines run just what is wanted, and it stays so. Returns
 * what is wrong.
 */
export function checkRecovery(
  cluster: Cluster,
  monitor: Monitor,
  runUntil: RunUntil,
  atRest: boolean,
  requests: ReadonlyArray<OperatorRequest>,
): string | undefined {
  const { world } = cluster
  const { store } = monitor
  // A fault that has just ended may still cost a node its session.
  let calmSince = world.now + quiet_ms
  const problem = awaitScene(world, runUntil, [], (scene) => {
    const found = isMembershipSettled(cluster)
      ? (missingReplica(scene) ??
        unfinishedWork(world, scene) ??
        stalledJob(scene) ??
        leftover(world, scene) ??
        unfinishedRelease(world, scene, requests))
      : `a node has not come back: ${describeMembership(cluster)}`
    if (!atRest) return found
    if (found) calmSince = Math.max(calmSince, world.now)
    // The store shows a node as ready before it has its reports.
    return found ?? (world.now - calmSince < seconds(2) ? "the cluster does not stay settled" : undefined)
  })
  // Managers that have left by force, or are locked, may have taken the quorum with them.
  if (quorumProblem(world)) return undefined
  if (problem || !atRest || unsettled(store) || !isWhole(world, monitor)) return problem

  const ended = (): string => [...store.all("tasks")].flatMap((task) => (endedByItself(task) ? task.ID : [])).join()
  const before = ended()
  const disturbance = checkAtRest(cluster, monitor, runUntil, quiet_ms)
  // A container that has just exited is reported a moment later.
  if (disturbance) runUntil(() => false, quiet_ms)
  return ended() === before ? disturbance : undefined
}

/**
 * Whether every member's host has a ready node, every node has a host, no service is held, and no task is still waiting
 * for a deadline.
 */
function isWhole({ hosts }: World, { store }: Monitor): boolean {
  const members = hosts.filter(({ nodeId }) => nodeId !== "")
  return (
    members.length === store.count("nodes") &&
    members.every(({ nodeId }) => store.get("nodes", nodeId)?.Status.State === "ready") &&
    [...store.all("services")].every(({ Hold }) => !Hold) &&
    [...store.all("tasks")].every((task) => !isWanted(task) || (task.DrainDeadline ?? task.DrainWait) === undefined)
  )
}

function unfinishedWork(world: World, scene: Scene): string | undefined {
  const { store, running } = scene
  const isConnected = ({ NodeID = "" }: Task): boolean => store.get("nodes", NodeID)?.Status.State === "ready"
  const unknown = [...running].find((id) => id !== "" && store.get("tasks", id) === undefined)
  const areAllReady = [...scene.alive].every((id) => store.get("nodes", id)?.Status.State === "ready")
  if (unknown && areAllReady) return `a container still runs for the deleted task ${unknown}`

  for (const service of judgedServices(scene).filter((service) => !hasLongDelays(service))) {
    const tasks = store.find("tasks", "service", service.ID)
    for (const task of tasks.filter(isConnected)) {
      const problem = unfinishedTask(world, scene, service, task)
      if (problem) return `${taskLabel(store, task)} on ${hostOf(store, task.NodeID)} ${problem}`
    }
    const problem = unfinishedChange(world, scene, service, tasks.filter(isWanted))
    if (problem) return `${service.Spec.Name} ${problem}`
  }
  return undefined
}

/** Reports a job whose tasks have all succeeded, but that stops short of its completions. */
function stalledJob(scene: Scene): string | undefined {
  // A job's tasks are meant to end, so that is no excuse here.
  for (const { ID, Spec, JobStatus } of judgedServices({ ...scene, restless: new Set() })) {
    if (!Spec.Mode?.ReplicatedJob) continue
    const tasks = scene.store.find("tasks", "service", ID)
    const current = tasks.filter(({ JobIteration }) => JobIteration?.Index === JobStatus?.JobIteration.Index)
    const isIdle = current.length > 0 && current.every(({ Status }) => Status.State === "complete")
    const { totalCompletions } = jobSizeOf(Spec)
    if (isIdle && current.length < totalCompletions)
      return `the job ${Spec.Name} has stopped after ${current.length} of ${totalCompletions} completions`
  }
  return undefined
}

/** Reports a removed task or service that has not left the store, or whose containers have not left the engines. */
function leftover(world: World, { store, alive }: Scene): string | undefined {
  const hasEnded = ({ Status, NodeID }: Task): boolean => isTerminal(Status.State) || NodeID === undefined
  const dead = [...store.all("tasks")].find((task) => task.DesiredState === "remove" && hasEnded(task))
  if (dead) return `task ${dead.ID} was removed and has ended, but is never deleted`
  const orphan = [...store.all("revisions")].find(({ ServiceID }) => !store.get("services", ServiceID))
  if (orphan) return `the store keeps the revision ${orphan.ID} of a removed service`

  for (const nodeId of [...alive].filter((id) => store.get("nodes", id)?.Status.State === "ready")) {
    for (const { Name, Request } of world.host(nodeId)?.engine.containers() ?? []) {
      const { "com.docker.swarm.task.id": taskId, "com.docker.swarm.node.id": owner } = Request.labels
      if (!taskId || owner !== nodeId) continue
      const mayStopLate = nanosToMillis(Request.spec.ContainerSpec?.StopGracePeriod ?? 0) > delay_ms_max
      if (!mayStopLate && !store.get("services", Request.labels["com.docker.swarm.service.id"] ?? ""))
        return `${hostOf(store, nodeId)} keeps the container ${Name} of a removed service`
      if (!store.get("tasks", taskId)) return `${hostOf(store, nodeId)} keeps the container ${Name} of a deleted task`
    }
  }
  return undefined
}

function unfinishedTask(world: World, { store, running }: Scene, service: Service, task: Task): string | undefined {
  const { ID, NodeID = "", DesiredState, Status } = task
  if (DesiredState === "complete" || runsOnce(store, service)) return undefined
  if (!isWanted(task)) return isAlive(task) || running.has(ID) ? "was told to stop, and has not" : undefined

  const node = store.get("nodes", NodeID)
  if (node && !isHeldByData(store, service)) {
    const isAllowed = [service.Spec.TaskTemplate, specOf(store, task) ?? {}].some((spec) =>
      nodeMatches(constraintsOf(spec), node),
    )
    if (node.Spec.Availability === "drain") return "has not left that drained node"
    if (node.Spec.Availability === "active" && running.has(ID) && !isAllowed)
      return "stays there against its constraints"
  }
  if (isTerminal(Status.State) || !running.has(ID)) return undefined

  const containers = world.host(NodeID)?.engine.containers() ?? []
  const own = containers.find(({ Name }) => Name.endsWith(ID))
  if (own?.State.Health === "unhealthy") return "is unhealthy, and has not been stopped"
  const isUp = own?.State.Status === "running" && own.State.Health !== "starting"
  return isUp && Status.State !== "running" ? `runs, but the managers show it as ${Status.State}` : undefined
}

function unfinishedChange(
  world: World,
  scene: Scene,
  service: Service,
  wanted: ReadonlyArray<Task>,
): string | undefined {
  const { store } = scene
  const { Spec, UpdateStatus } = service
  const slots = new Set(wanted.map(slotKey)).size
  if (Spec.Mode?.Replicated && slots > replicasOf(Spec)) return `has ${slots} replicas instead of ${replicasOf(Spec)}`

  // An update waits for its tasks, as long as that takes.
  const state = UpdateStatus?.State ?? "completed"
  if (state.endsWith("paused") || wanted.some(({ Status }) => Status.State !== "running")) return undefined
  if (!state.endsWith("completed")) return `runs all its tasks, but its update is still "${state}"`
  if (wanted.length > slots) return `has ${wanted.length} tasks for ${slots} replicas`

  // A global service is not updated on a paused node.
  const isOld = (task: Task): boolean =>
    (specOf(store, task)?.ForceUpdate ?? 0) !== (Spec.TaskTemplate.ForceUpdate ?? 0) ||
    specOf(store, task)?.ContainerSpec?.Image !== Spec.TaskTemplate.ContainerSpec?.Image
  return Spec.Mode?.Replicated && wanted.some(isOld)
    ? "has tasks from before its last update"
    : mixedVersions(world, scene, service)
}
