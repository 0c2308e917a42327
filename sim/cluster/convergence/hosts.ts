import { type Node, nodeName, roleOf } from "../../../core/model/node.ts"
import { isOnNode, isToRun, type Task } from "../../../core/model/task.ts"
import type { ClusterStore } from "../../../core/store/store.ts"
import { taskIdLabel } from "../../../nodes/agent/container-request.ts"
import { quorumOf, reachedBy, votersOf } from "../../../nodes/protocol/quorum.ts"
import { isUp, type SimulatedContainer } from "../../docker/engine/containers/container.ts"
import type { Host } from "../../world/host.ts"
import { Memo } from "../../world/memo.ts"
import type { World } from "../../world/world.ts"
import { inputsOfMembers, membersOf } from "../members.ts"
import type { Problem } from "./problem.ts"
import { containerOf, lastFailedCheck, taskLabel } from "./tasks.ts"

/*
 * Managers learn of a fault only after a timeout. Until then their store describes a cluster that no longer exists.
 * The simulation knows what is true on each host, so it can tell when the store has caught up.
 */

const quorumProblems = new WeakMap<World, Memo<Problem | undefined>>()

/** Why no write could commit now. Undefined if the leader can reach a quorum. */
export function quorumProblem(world: World): Problem | undefined {
  let memo = quorumProblems.get(world)
  if (memo === undefined) {
    memo = new Memo()
    quorumProblems.set(world, memo)
  }
  return memo.get(inputsOfMembers(world), () => findQuorumProblem(world))
}

function findQuorumProblem(world: World): Problem | undefined {
  const managers = membersOf(world)
  if (managers.length === 0) return { text: "there is no swarm: no host is a manager" }
  const { leader, isLost, problem } = quorumOf({ managers })
  const believer = managers.find(({ name }) => name === world.leader()?.name)
  if (believer === undefined && !isLost) return { text: "no manager leads" }
  if (leader?.fault && !problem) return { text: `no write can commit: the disk is full on ${leader.name}` }
  if (believer === undefined || believer === leader) return problem === undefined ? undefined : { text: problem }

  if (believer.fault === "frozen") return { text: `${believer.name} leads, but is frozen` }
  const reach = `${reachedBy(believer, managers).length} of ${votersOf(believer, managers).length}`
  return { text: `${believer.name} leads, but reaches only ${reach} managers` }
}

/** Whether enough managers are up and connected to elect a leader. */
export function mayElect(world: World): boolean {
  const managers = membersOf(world)
  return managers.length > 0 && !quorumOf({ managers }).isLost
}

/** The names of the running members that cannot exchange messages with a leader that has its quorum. */
export function cutFromLeader(world: World): ReadonlyArray<string> {
  const leader = world.leader()
  if (leader === undefined || quorumProblem(world) !== undefined) return []
  return world.hosts
    .filter((host) => host.running && host.role && !canTalk(world, leader, host))
    .map(({ name }) => name)
}

/**
 * A sentence for each node that gets no tasks even without a fault: it has left the swarm, or is locked, drained or
 * paused.
 */
export function unusableNodes(world: World): ReadonlyArray<string> {
  return [...(world.bestStore()?.all("nodes") ?? [])].flatMap((node) => {
    const host = world.host(node.ID)
    if (host === undefined) return `${nodeName(node)} stays down, because it has left the swarm`
    if (host.node?.state === "locked") return `${host.name} stays locked`
    const { Availability } = node.Spec
    return Availability === "active" ? [] : `${host.name} stays ${Availability === "drain" ? "drained" : "paused"}`
  })
}

/**
 * Yields the ways in which the leader's view of nodes and containers differs from the hosts, and changes still under
 * way.
 */
export function* disagreements(world: World, leader: Host, store: ClusterStore): Generator<Problem> {
  const members = new Map<string, Host>()
  for (const host of world.hosts) {
    if (host.identity?.clusterId !== leader.identity?.clusterId) continue
    if (leader.manager?.isRemoved(host.nodeId, { id: host.nodeId, role: "worker" })) continue
    members.set(host.nodeId, host)
    if (host.isStopping) yield { text: `${host.name} is still shutting down` }
    else if (host.running && !store.get("nodes", host.nodeId)) yield { text: `${host.name} has not joined yet` }
  }
  for (const node of store.all("nodes")) {
    const host = members.get(node.ID)
    const outage = host ? outageOf(world, leader, host) : "has left the swarm"
    const name = host?.name ?? nodeName(node)
    if (host && outage === undefined) {
      yield* workingNode(store, node, host)
    } else if (node.Status.State !== "down") {
      yield { text: `${name} ${outage}, but the managers list it as ${node.Status.State}` }
    }
    if (isChangingRole(leader, node, outage === undefined ? host : undefined))
      yield { text: `${name} has not become a ${node.Spec.Role} yet` }
  }
  for (const { host, returned } of world.detector.outdated())
    yield { text: `${host.name} does not route to ${returned.map(({ name }) => name).join(", ")} again yet` }
}

/**
 * Whether a node's promotion or demotion is still under way. A demotion needs only the other managers. A promotion
 * needs the host, and ends when it has a vote.
 */
function isChangingRole(leader: Host, node: Node, working: Host | undefined): boolean {
  const isManager = node.Spec.Role === "manager"
  if (working && (working.role !== node.Spec.Role || (node.ManagerStatus !== undefined) !== isManager)) return true
  if (!isManager) return node.RaftID !== undefined || roleOf(node) !== "worker"
  return working !== undefined && !leader.manager?.status().voters.some((id) => id === node.RaftID)
}

/** Why a host cannot run tasks for this leader. Undefined if it can. */
export function outageOf(world: World, leader: Host, host: Host): string | undefined {
  if (!host.running) return "is switched off"
  if (host.conditions.isFrozen) return "is frozen"
  if (host.node?.state === "locked") return "is locked"
  if (!canTalk(world, leader, host)) return "is cut off from the leader"
  return host.hasEngine ? undefined : "has no running engine"
}

const isAwake = ({ running, conditions }: Host): boolean => running && !conditions.isFrozen

const canTalk = ({ network }: World, a: Host, b: Host): boolean =>
  isAwake(a) && isAwake(b) && network.connected(a.name, b.name) && network.connected(b.name, a.name)

function* workingNode(store: ClusterStore, node: Node, host: Host): Generator<Problem> {
  if (node.Status.State !== "ready") {
    yield { text: `${host.name} is up, but the managers list it as ${node.Status.State}` }
    return
  }
  // The managers may never have noticed the restart. Without tasks, nothing else shows that the host's published ports
  // are still closed.
  if (host.awaitsNetworks) yield { text: `${host.name} has restarted, and has not got its networks yet` }
  const { engine } = host
  const last = agreed.get(engine)
  const isUnchanged = last?.store === store && last.steps === engine.steps
  if (isUnchanged && last.index === store.index) return

  const tasks = store.find("tasks", "node", node.ID)
  const hasSameTasks =
    isUnchanged && tasks.length === last.tasks.length && tasks.every((task, i) => task === last.tasks[i])
  const problems = hasSameTasks ? [] : [...containerProblems(store, tasks, host)]
  if (problems.length === 0) agreed.set(engine, { store, index: store.index, tasks, steps: engine.steps })
  yield* problems
}

/** A moment at which an engine's containers were as the store said. */
interface Agreement {
  readonly store: ClusterStore
  readonly index: number
  readonly tasks: ReadonlyArray<Task>
  readonly steps: number
}

const agreed = new WeakMap<Host["engine"], Agreement>()

function* containerProblems(store: ClusterStore, tasks: ReadonlyArray<Task>, host: Host): Generator<Problem> {
  for (const task of tasks) {
    const text = taskDisagreement(task, host)
    if (text !== undefined) yield { text: `${taskLabel(store, task)} on ${host.name} ${text}` }
  }
  for (const container of host.engine.containers()) {
    if (isLeftOver(store, container)) yield { text: `container ${container.Name} on ${host.name} has not stopped yet` }
  }
}

function taskDisagreement(task: Task, host: Host): string | undefined {
  if (!isToRun(task.DesiredState)) return isOnNode(task.Status.State) ? "has not stopped yet" : undefined
  if (task.Status.State !== "running") return undefined
  const container = containerOf(host, task)
  if (container === undefined || !isUp(container.State)) return "has exited, but the managers list it as running"
  const hidden = host.engine.hiddenState(container.Id)
  if (hidden !== undefined) return `${hidden}, but the managers list it as running`
  // The managers know that this watching check fails, or cannot be run.
  if (task.Status.Check?.IsFailing || task.Status.Check?.Gap) return undefined
  if (container.State.Health === "unhealthy" || host.node?.agent?.isUnhealthy(task.ID)) return "is unhealthy"
  // A check that often fails is only a warning.
  return task.Status.CheckTrend?.Rate ? undefined : lastFailedCheck(host, task)
}

/** Whether a container runs although its task should not. One that a user has started again does not count. */
function isLeftOver(store: ClusterStore, { Request, State }: SimulatedContainer): boolean {
  const taskId = Request.labels[taskIdLabel]
  if (taskId === undefined || !isUp(State)) return false
  const task = store.get("tasks", taskId)
  return task === undefined || (!isToRun(task.DesiredState) && !task.Status.Revived?.IsRunning)
}
