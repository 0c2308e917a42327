// Chooses the node of a group's tasks.

import { isCheck } from "../../core/model/check.ts"
import { modeOf, replicasOf } from "../../core/model/defaults.ts"
import { isLeaving, type Task } from "../../core/model/task.ts"
import type { Reader } from "../../core/store/reader.ts"
import type { Work } from "../../core/work.ts"
import { isOwnData } from "../data/holdings.ts"
import { volumeHomeOf } from "../data/whereabouts.ts"
import { mustGiveUpTasks } from "../orchestrator/nodes.ts"
import type { NodeIndex } from "../placement/node-index.ts"
import type { NodeInfo } from "../placement/node-info.ts"
import { penaltyOf } from "../placement/penalties.ts"
import { Pipeline, suits } from "../placement/pipeline.ts"
import { compareRanks } from "../placement/ranking.ts"
import type { Request } from "../placement/request.ts"
import { expectedNodes, preferredPlaces, pullOfFiles, writesToFolder } from "../placement/returning.ts"
import { isDesiredRunning, mayBeAlive } from "../tasks.ts"
import { claimsOfTask } from "../volumes/claims.ts"
import { type Member, tasksOf } from "./graph.ts"

/** A task of a group that is to run. */
export interface Wanted {
  readonly member: Member
  readonly task: Task
  readonly request: Request
  /** The node that has the task's protected volumes, or will have them after their move. */
  readonly home: string | undefined
  /** The node that has the task's unprotected data. The task never leaves that node for its group. */
  readonly data: string | undefined
  /** The node that the task would choose without its group, for volumes that it can do without, or for its ports. */
  readonly preferred: string | undefined
  /** Scores a node by what it has in the task's host folders. Higher is better. */
  readonly filesOn: (nodeId: string) => number
}

/** The tasks of a group, or of one of its parts. */
export interface GroupTasks {
  readonly wanted: ReadonlyArray<Wanted>
  /** The tasks that occupy a node, even if they are to stop. */
  readonly alive: ReadonlyArray<{ readonly nodeId: string | undefined; readonly request: Request }>
}

export function groupTasksOf(reader: Reader, nodes: NodeIndex, members: ReadonlyArray<Member>): GroupTasks {
  const tasks = members
    .filter(({ service }) => !modeOf(service.Spec).startsWith("global"))
    .flatMap((member) =>
      tasksOf(reader, member).map((task) => ({ member, task, request: nodes.requestOf(reader, task) })),
    )
  return {
    wanted: tasks
      .filter(({ task }) => isDesiredRunning(task) && !isLeaving(task))
      .map((entry) => ({
        ...entry,
        home: homeOf(reader, entry.task),
        ...dataOf(reader, entry.task),
        filesOn: pullOfFiles(reader, entry.task),
      })),
    alive: tasks.filter(({ task }) => mayBeAlive(task)).map(({ task, request }) => ({ nodeId: task.NodeID, request })),
  }
}

export const joinGroupTasks = (parts: ReadonlyArray<GroupTasks>): GroupTasks => ({
  wanted: parts.flatMap(({ wanted }) => wanted),
  alive: parts.flatMap(({ alive }) => alive),
})

function homeOf(reader: Reader, task: Task): string | undefined {
  const volume = volumeHomeOf(reader, task)
  const home = volume?.nodes[0]
  const isLeft = mustGiveUpTasks(reader.get("nodes", home ?? ""))
  return (isLeft && volume?.record?.Move?.To) || home
}

function dataOf(reader: Reader, task: Task): Pick<Wanted, "data" | "preferred"> {
  const writesToVolume = claimsOfTask(reader, task).some(isOwnData)
  if (mayBeAlive(task))
    return {
      data: writesToVolume || writesToFolder(reader, task) ? task.NodeID : undefined,
      preferred: undefined,
    }

  const places = preferredPlaces(reader, task)
  const preferred = places.find(({ source }) => source === "volume use")?.nodeId
  const folder = places.find(({ store }) => store === "folder")?.nodeId
  const data = (writesToVolume ? preferred : undefined) ?? (writesToFolder(reader, task) ? folder : undefined)
  return {
    data: mustGiveUpTasks(reader.get("nodes", data ?? "")) ? undefined : data,
    preferred: preferred ?? folder ?? expectedNodes(reader, task)[0],
  }
}

/**
 * Chooses the nodes of groups in one turn. Nothing is reserved for a choice until the tasks are placed, so this class
 * counts its earlier choices itself.
 */
export class NodeChoice {
  readonly #nodes: NodeIndex
  readonly #isOverdue: (info: NodeInfo) => boolean
  /** The tasks that this turn's choices will bring to each node, by node ID. */
  readonly #promised = new Map<string, Array<Wanted>>()

  constructor(nodes: NodeIndex, isOverdue: (info: NodeInfo) => boolean) {
    this.#nodes = nodes
    this.#isOverdue = isOverdue
  }

  /** The best node for a part of a group. Its own needs decide, then those of the whole group, then the load. */
  *choose(part: GroupTasks, group: GroupTasks): Work<NodeInfo | undefined> {
    let best: { readonly info: NodeInfo; readonly rank: ReadonlyArray<number> } | undefined
    for (const info of this.#nodes.present()) {
      yield group.wanted.length
      if (!isCandidate(info, part)) continue
      const rank = [
        ...this.#fit(info, part),
        -count(part, ({ preferred }) => preferred === info.id),
        -filesOn(info, part.wanted.filter(isServer)),
        ...this.#fit(info, group),
        -filesOn(info, group.wanted),
        -group.alive.filter(({ nodeId }) => nodeId === info.id).length,
        count(group, ({ task, request }) => !mayBeAlive(task) && !new Pipeline(request).passes(info)),
        Math.max(0, ...group.wanted.map(({ request }) => penaltyOf(request, info, this.#isOverdue(info)))),
        info.tasks + (this.#promised.get(info.id)?.length ?? 0),
      ]
      if (best === undefined || compareRanks(rank, best.rank) < 0) best = { info, rank }
    }
    if (best === undefined) return undefined

    const { id } = best.info
    const coming = part.wanted.filter(({ task, home = id }) => !mayBeAlive(task) && home === id)
    this.#promised.set(id, [...(this.#promised.get(id) ?? []), ...coming])
    return best.info
  }

  /** Ranks how well a node fits these tasks. Lower is better. */
  #fit(info: NodeInfo, tasks: GroupTasks): ReadonlyArray<number> {
    const promised = this.#promised.get(info.id) ?? []
    return [
      -count(tasks, ({ home }) => home === info.id),
      count(tasks, ({ request }) => !suits(info, request)),
      -count(tasks, ({ data }) => data === info.id),
      Number(!this.hasCapacity(info, tasks)),
      -count(tasks, (entry) => entry.task.NodeID === info.id || promised.includes(entry)),
    ]
  }

  /** Whether all wanted tasks of a group fit on the node, once the tasks that they replace have stopped. */
  hasCapacity(info: NodeInfo, { wanted, alive }: GroupTasks): boolean {
    // A start-first update has two tasks in a slot, but only one of them stays. So each replica counts once.
    const own = [...new Set(wanted.map(({ member }) => member))].flatMap((member) =>
      wanted.filter((entry) => entry.member === member).slice(-replicasOf(member.service.Spec)),
    )
    const others = (this.#promised.get(info.id) ?? []).filter((entry) => !wanted.includes(entry))
    const held = alive.filter(({ nodeId }) => nodeId === info.id)

    const sum = (tasks: ReadonlyArray<{ readonly request: Request }>, key: "nanoCpus" | "memoryBytes"): number =>
      tasks.reduce((total, { request }) => total + request[key], 0)
    const fits = (key: "nanoCpus" | "memoryBytes", free: number): boolean =>
      sum(own, key) === 0 || sum(own, key) <= free + sum(held, key) - sum(others, key)
    const heldPorts = new Set(held.flatMap(({ request }) => request.hostPorts))
    const promisedPorts = new Set(others.flatMap(({ request }) => request.hostPorts))
    const isFree = (port: string): boolean =>
      (!info.hasHostPort(port) || heldPorts.has(port)) && !promisedPorts.has(port)

    return (
      fits("nanoCpus", info.freeNanoCpus) &&
      fits("memoryBytes", info.freeMemoryBytes) &&
      own.every(({ request }) => request.hostPorts.every(isFree))
    )
  }
}

const count = ({ wanted }: GroupTasks, test: (entry: Wanted) => boolean): number => wanted.filter(test).length

const filesOn = ({ id }: NodeInfo, wanted: ReadonlyArray<Wanted>): number =>
  wanted.reduce((sum, entry) => sum + entry.filesOn(id), 0)

/**
 * Whether a task is neither a job nor a check. The files of such tasks decide about the node. A job or a check has to
 * use the same folder as its group, even if another node has more files.
 */
const isServer = ({ member: { service } }: Wanted): boolean => !service.JobStatus && !isCheck(service.Spec)

/**
 * Whether a node may be chosen for these tasks. A group stays on a node that is paused, or has yet to register with a
 * new leader, unless it is better off elsewhere.
 */
function isCandidate({ id, node, isOpen }: NodeInfo, { wanted }: GroupTasks): boolean {
  if (isOpen || mustGiveUpTasks(node)) return isOpen
  if (wanted.some(({ home }) => home === id)) return true
  const canWait = node?.Status.State === "unknown" || wanted.every(({ task }) => task.Status.State !== "pending")
  return canWait && wanted.some(({ task }) => task.NodeID === id)
}
