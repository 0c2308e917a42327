import { modeOf, replicasOf } from "../../core/model/defaults.ts"
import { isOfProject } from "../../core/model/labels/project-labels.ts"
import { hostIpsOf } from "../../core/model/labels/values/container-keys.ts"
import { isDockerSocket, mountsOf } from "../../core/model/mounts.ts"
import type { Node } from "../../core/model/node.ts"
import type { ServiceSpec } from "../../core/model/service.ts"
import type { Task } from "../../core/model/task.ts"
import { usesHostNetwork } from "../../core/model/together.ts"
import { policyOf } from "../../core/store/policy.ts"
import { type Reader, specOf } from "../../core/store/reader.ts"
import { createdAt } from "../../core/store/steady-time.ts"
import { slotKey } from "../../core/store/tables.ts"
import { lifeOf, regularLife_ms, shortLife_ms } from "../condition/slot.ts"
import { writesToHost } from "../data/holdings.ts"
import { hadContainer, hasRefused } from "../data/past-tasks.ts"
import { lastFolderNode, type Whereabouts, whereabouts } from "../data/whereabouts.ts"
import { foldersOfTask } from "../folders/rules.ts"
import { isDesiredRunning, mayBeAlive } from "../tasks.ts"
import { hasPlainVolume } from "../volumes/claims.ts"
import { awaitsSurvey } from "../volumes/preference.ts"
import { nodeMatches } from "./constraint.ts"
import type { NodeIndex } from "./node-index.ts"
import type { NodeInfo } from "./node-info.ts"
import { Pipeline } from "./pipeline.ts"

/**
 * The node with a task's data, if it can take the task, or "wait" if it may be able to in a moment. Undefined if the
 * task is placed like any other. Earlier failures on the node do not count, because a crash is no reason to leave the
 * data.
 */
export function nodeWithData(
  reader: Reader,
  nodes: NodeIndex,
  task: Task,
  chosen: ReadonlyMap<string, string>,
): NodeInfo | "wait" | undefined {
  if (awaitsSurvey(reader, task)) return "wait"
  for (const { nodeId, isShared } of preferredPlaces(reader, task, chosen)) {
    const info = nodes.get(nodeId)
    if (!canReturnTo(info)) continue
    const { node } = info
    if (isShared && hasOtherReplica(reader, info, task)) continue
    const request = nodes.requestOf(reader, task)
    if (new Pipeline(request).passes(info)) return info
    if (!nodeMatches(request.constraints, node)) continue
    // The wait is short: after an election or a restart, a node is soon either ready or down.
    if (node.Status.State !== "ready" || isBeingFreed(reader, nodeId)) return "wait"
  }
  return undefined
}

/**
 * The nodes that a task prefers for its data, the best first. A task that only reads a folder gives up its node if it
 * cannot start there, as when another program has its port.
 */
export const preferredPlaces = (
  reader: Reader,
  task: Task,
  chosen: ReadonlyMap<string, string> = new Map(),
): ReadonlyArray<Whereabouts & { readonly nodeId: string }> =>
  whereabouts(reader, task, { strength: "prefers", chosen })
    .flatMap((row) => row.nodes.map((nodeId) => ({ ...row, nodeId })))
    .filter(
      ({ store, nodeId }) => store !== "folder" || writesToFolder(reader, task) || !hasGivenUpOn(reader, task, nodeId),
    )

export const writesToFolder = (reader: Reader, task: Task): boolean =>
  writesToHost(specOf(reader, task)) || foldersOfTask(reader, task).some(({ isWritable }) => isWritable)

/**
 * Returns a function that scores a node by the task's files that it has. Files do not draw a task to a node on which it
 * cannot start.
 */
export function pullOfFiles(reader: Reader, task: Task): (nodeId: string) => number {
  const rows = task.Folders ? whereabouts(reader, task, { store: "folder", strength: "prefers" }) : []
  return (nodeId) => {
    const score = rows.reduce((sum, { filesOn }) => sum + (filesOn?.(nodeId) ?? 0), 0)
    return score === 0 || hasRefused(reader, task, nodeId) || hasGivenUpOn(reader, task, nodeId) ? 0 : score
  }
}

/** The nodes that have most of a task's files. If the task's last node is among them, only that one is returned. */
export function nodesWithMostFiles(
  reader: Reader,
  task: Task,
  nodes: ReadonlyArray<NodeInfo>,
): ReadonlyArray<NodeInfo> {
  const scores = nodes.map(({ id }) => id).map(pullOfFiles(reader, task))
  const highest = Math.max(...scores)
  const best = nodes.filter((_, index) => scores[index] === highest)
  const lastId = lastFolderNode(reader, task)
  const last = best.find(({ id }) => id === lastId)
  return last && highest > 0 ? [last] : best
}

/**
 * What ties the only replica of a service to its host, in words: host ports, the host's network and the Docker socket.
 * A proxy, a DNS record or the containers that it manages expect it there.
 */
export function hostTiesOf(spec: ServiceSpec): ReadonlyArray<string> {
  if (modeOf(spec) !== "replicated" || replicasOf(spec) !== 1) return []
  const ports = (spec.EndpointSpec?.Ports ?? []).flatMap((port) => {
    if (port.PublishMode !== "host") return []
    const name = port.PublishedPort ? `port ${port.PublishedPort}` : `the port for ${port.TargetPort}`
    const addresses = hostIpsOf(spec.TaskTemplate, port)
    return addresses.length > 0 ? `${name} on ${addresses.join(" and ")}` : name
  })
  const sockets = mountsOf(spec).flatMap((mount) => (isDockerSocket(mount) ? `socket ${mount.Source}` : []))
  return [...new Set([...ports, ...(usesHostNetwork(spec) ? ["the host's network"] : []), ...sockets])]
}

/**
 * Whether a project's service stays on its node because of `hostTiesOf`. A stack's tasks are placed as in Docker's
 * swarm.
 */
export const staysOnNode = (spec: ServiceSpec | undefined): boolean =>
  spec !== undefined && isOfProject(spec.Labels) && hostTiesOf(spec).length > 0

const failedStarts_max = 3

/**
 * Whether a task has failed at its start. A health check may take minutes to give up on one, so it gets a longer limit.
 */
function isFailedStart(task: Task): boolean {
  const { State, Failure, WasStopped } = task.Status
  if (Failure?.Type === "unhealthy") return lifeOf(task) < regularLife_ms
  return State === "rejected" || (State === "failed" && !WasStopped && lifeOf(task) < shortLife_ms)
}

/**
 * The tasks of this task's service that have had a container or failed to start, the latest first. Empty unless the
 * service stays on its node.
 */
function attemptsOf(reader: Reader, { ServiceID }: Task): ReadonlyArray<Task> {
  if (!staysOnNode(reader.get("services", ServiceID)?.Spec) || !policyOf(reader).honoursComposeKeys) return []
  return reader
    .find("tasks", "service", ServiceID)
    .filter((other) => hadContainer(other) || isFailedStart(other))
    .toReversed()
    .sort((a, b) => createdAt(b) - createdAt(a))
}

/**
 * Whether the last three starts of this task's version on a node have all failed, so that it should try another. Always
 * false unless its service `staysOnNode`.
 */
export function hasGivenUpOn(reader: Reader, task: Task, nodeId: string): boolean {
  const last = attemptsOf(reader, task)
    .filter(({ NodeID, SpecVersion }) => NodeID === nodeId && SpecVersion.Index === task.SpecVersion.Index)
    .slice(0, failedStarts_max)
  return last.length === failedStarts_max && last.every(isFailedStart)
}

/**
 * The nodes on which a task is expected: where its service has last worked, so that a rollback returns there, and then
 * where it was last tried.
 */
export function expectedNodes(reader: Reader, task: Task): ReadonlyArray<string> {
  const attempts = attemptsOf(reader, task)
  return [attempts.find((other) => !isFailedStart(other)), attempts.find(hadContainer)]
    .flatMap((other) => (!other?.Moving && other?.NodeID) || [])
    .filter((nodeId) => !hasGivenUpOn(reader, task, nodeId))
}

/**
 * The node on which proxies or DNS records expect a task. The results mean the same as for `nodeWithData`. `avoided`
 * has the nodes on which the task keeps failing.
 */
export function nodeWithTies(
  reader: Reader,
  nodes: NodeIndex,
  task: Task,
  avoided: ReadonlyMap<NodeInfo, number> | undefined,
): NodeInfo | "wait" | undefined {
  const spec = reader.get("services", task.ServiceID)?.Spec
  for (const nodeId of expectedNodes(reader, task)) {
    const info = nodes.get(nodeId)
    if (!canReturnTo(info) || avoided?.has(info)) continue
    const there = reader
      .find("tasks", "service", task.ServiceID)
      .filter((other) => other.NodeID === nodeId && mayBeAlive(other))
    // The old task still holds its ports on the host's network, which no filter knows of, so start-first needs another
    // node.
    if (spec && usesHostNetwork(spec) && there.some(isDesiredRunning)) continue

    const request = nodes.requestOf(reader, task)
    if (new Pipeline(request).passes(info)) return info
    if (!nodeMatches(request.constraints, info.node)) continue
    if (info.node.Status.State !== "ready" || there.some((other) => !isDesiredRunning(other))) return "wait"
  }
  return undefined
}

const canReturnTo = (info: NodeInfo | undefined): info is NodeInfo & { readonly node: Node } =>
  info?.node?.Spec.Availability === "active" && info.node.Status.State !== "down"

/** An earlier task in this task's slot that may still run, and whose node has pulled this task's image. */
export function pullerFor(reader: Reader, task: Task): Task | undefined {
  if (task.SpecVersion.Index === 1) return undefined
  const others = reader.find("tasks", "slot", slotKey(task)).filter(({ ID }) => ID !== task.ID)
  const image = specOf(reader, task)?.ContainerSpec?.Image
  return others.find((other) => {
    const { Prefetch, Status } = other
    const hasPulled = Status.Prefetched?.Revision === Prefetch?.Revision && !Status.Prefetched?.Failure
    return Prefetch?.Image === image && hasPulled && mayBeAlive(other)
  })
}

/**
 * The node that has prefetched a task's image, if it can take the task. The old task was stopped because of that pull,
 * and another node may be unable to pull the image.
 */
export function nodeWithImage(reader: Reader, nodes: NodeIndex, task: Task): NodeInfo | undefined {
  const info = nodes.get(pullerFor(reader, task)?.NodeID ?? "")
  const request = nodes.requestOf(reader, task)
  if (!info?.node || request.preferences.length > 0 || hasOtherReplica(reader, info, task)) return undefined
  return new Pipeline(request).passes(info) ? info : undefined
}

export function hasOtherReplica(reader: Reader, info: NodeInfo, task: Task): boolean {
  const own = reader
    .find("tasks", "slot", slotKey(task))
    .filter((other) => other.NodeID === info.id && isDesiredRunning(other) && mayBeAlive(other))
  return info.tasksOf(task.ServiceID) > own.length
}

/** Whether a task with data is stopping on this node. It holds its reservations and host ports until it has stopped. */
const isBeingFreed = (reader: Reader, nodeId: string): boolean =>
  reader
    .find("tasks", "node", nodeId)
    .filter((task) => mayBeAlive(task) && !isDesiredRunning(task))
    .some(
      (task) =>
        hasPlainVolume(specOf(reader, task)) ||
        writesToHost(specOf(reader, task)) ||
        foldersOfTask(reader, task).length > 0,
    )
