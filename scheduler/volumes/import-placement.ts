/*
 * Chooses the nodes for data that an import or a restore brings. It places all data that has lost its node at once, also
 * for a single import. Otherwise the small volumes that come first could take the only node that the database fits on.
 */

import * as Result from "effect/Result"
import { overlap } from "../../core/model/data/backup.ts"
import { modeOf } from "../../core/model/defaults.ts"
import { type Node, nodeName } from "../../core/model/node.ts"
import type { Service } from "../../core/model/service.ts"
import type { Task } from "../../core/model/task.ts"
import { connectedTo } from "../../core/model/together.ts"
import type { VolumeRecord } from "../../core/model/volume.ts"
import type { Reader } from "../../core/store/reader.ts"
import { complete } from "../../core/work.ts"
import { allTies, firmTies, type Group, type Member, TieGraph, tasksOf } from "../groups/graph.ts"
import type { NodeInfo } from "../placement/node-info.ts"
import { compareRanks } from "../placement/ranking.ts"
import { nextRequestOf, type Request } from "../placement/request.ts"
import { isDesiredRunning } from "../tasks.ts"
import { bindingOf } from "./binding.ts"
import { TargetCapacity } from "./target-capacity.ts"
import { closed } from "./targets.ts"
import { acceptsNode, canRunOn } from "./users.ts"

/** A volume or host folder that needs a node. */
export interface Arrival {
  /** The ID of the node that had the data. What was tied on one node stays together. */
  readonly from: string
  /** The record of a volume whose home the node is to be. */
  readonly record?: VolumeRecord | undefined
  /** The services or replicas that have to run with the data. */
  readonly users: ReadonlyArray<Member>
  /** The ID of its node, if that is not open to choice. */
  readonly nodeId?: string | undefined
  /** The IDs of the nodes to try first. */
  readonly preferred: ReadonlyArray<string>
  readonly nameOn: (node: Node) => string
  readonly refusalOn: (node: Node) => string | undefined
}

/** The choice for an arrival: its node's ID, or why there is none. Arrivals that belong together have the same `batch`. */
export interface Placement {
  readonly node: Result.Result<string, string>
  readonly batch: number
}

/** Arrivals that go to one node, with the tasks that follow them. */
interface Batch {
  readonly number: number
  readonly arrivals: ReadonlyArray<Arrival>
  readonly services: ReadonlyArray<Service>
  readonly tasks: ReadonlyArray<Task>
  readonly requests: ReadonlyArray<Request>
  /** The readers and jobs of its volumes. They come along if they can. */
  readonly others: ReadonlyArray<Service>
  readonly allRequests: ReadonlyArray<Request>
}

/** How many nodes a search may try in all. After that, each batch takes the first node that it fits on. */
const tries_max = 20_000

export function placeArrivals(reader: Reader, wanted: ReadonlyArray<Arrival>): ReadonlyMap<Arrival, Placement> {
  const isWanted = new Set(wanted)
  const batches = batchesOf(reader, [...wanted, ...otherVolumes(reader, wanted)])
  const needed = batches.filter(({ arrivals }) => arrivals.some((arrival) => isWanted.has(arrival)))
  const chooser = new NodeChooser(reader, batches)

  let nodes = chooser.assign(batches)
  if (needed.some((batch) => Result.isFailure(nodes.get(batch) ?? Result.succeed("")))) nodes = chooser.assign(needed)
  const placements = needed.flatMap((batch) =>
    batch.arrivals.map((arrival) => {
      const chosen = nodes.get(batch) ?? chooser.check(batch, arrival)
      return [arrival, { batch: batch.number, node: arrival.nodeId ? Result.succeed(arrival.nodeId) : chosen }] as const
    }),
  )
  return new Map(placements)
}

/** A protected volume as an arrival. It keeps a home that is ready and has the data. */
export function arrivalOf(reader: Reader, record: VolumeRecord): Arrival {
  const { ID, Home = "", Missing, Unconfirmed, Import } = record
  const isSettled = reader.get("nodes", Home)?.Status.State === "ready" && !Missing && !Unconfirmed
  return {
    from: Home,
    record,
    users: bindingOf(reader, { ...record, Policy: "stay" }).owners,
    nodeId: Import?.To ?? (isSettled ? Home : undefined),
    preferred: [Home],
    nameOn: () => ID,
    refusalOn: () => undefined,
  }
}

/** The protected volumes that nobody has asked for. Their services need capacity too. */
function otherVolumes(reader: Reader, wanted: ReadonlyArray<Arrival>): ReadonlyArray<Arrival> {
  const names = new Set(wanted.map(({ record }) => record?.ID))
  return [...reader.all("volumes")]
    .filter((record) => (record.Fixed || record.Import) && !names.has(record.ID))
    .filter((record) => bindingOf(reader, record).bound.length > 0)
    .map((record) => arrivalOf(reader, record))
}

function batchesOf(reader: Reader, arrivals: ReadonlyArray<Arrival>): ReadonlyArray<Batch> {
  const graph = new TieGraph(reader)
  const isReplica = ({ service, slot }: Member): boolean => slot !== undefined && modeOf(service.Spec) === "replicated"
  const startsOf = ({ record, users }: Arrival): ReadonlyArray<Member | VolumeRecord> =>
    record ? [record] : users.filter(isReplica)
  const keyOf = ({ members: [member], volumes: [volume] }: Group): string =>
    member ? `${member.service.ID} ${member.slot}` : (volume?.ID ?? "")

  // A firm group is always on one node. Looser ties count only for data that was together, so that a job which reads
  // the volumes of all replicas does not gather them.
  const keys = new Map(
    arrivals.map((arrival) => [
      arrival,
      [
        ...startsOf(arrival).map((start) => `firm ${keyOf(graph.groupOf(start, firmTies))}`),
        ...startsOf(arrival).map((start) => `${arrival.from} ${keyOf(graph.groupOf(start, allTies))}`),
        ...arrival.users.map(({ service, slot }) => `${arrival.from} ${service.ID} ${slot}`),
      ],
    ]),
  )
  const byKey = new Map<string, Array<Arrival>>()
  for (const [arrival, own] of keys) for (const key of own) byKey.set(key, [...(byKey.get(key) ?? []), arrival])

  const batches: Array<Batch> = []
  const taken = new Set<Arrival>()
  for (const first of arrivals) {
    if (taken.has(first)) continue
    const own = connectedTo(first, (arrival) => (keys.get(arrival) ?? []).flatMap((key) => byKey.get(key) ?? []))
    for (const arrival of own) taken.add(arrival)

    const tied = own.flatMap(startsOf).flatMap((start) => graph.groupOf(start, firmTies).members)
    const members = [...own.flatMap(({ users }) => users), ...tied]
    const bound = own.flatMap(({ record }) => (record ? bindingOf(reader, record).bound : []))
    const [tasks, allTasks] = [replicasOf(reader, members), replicasOf(reader, [...members, ...bound])]
    const requestsOf = (list: ReadonlyArray<Task>): ReadonlyArray<Request> =>
      list
        .flatMap(({ ServiceID }) => reader.get("services", ServiceID) ?? [])
        .map((service) => nextRequestOf(reader, service))
    batches.push({
      number: batches.length,
      arrivals: own,
      services: members.map(({ service }) => service),
      tasks: allTasks,
      requests: requestsOf(tasks),
      others: bound.map(({ service }) => service),
      allRequests: requestsOf(allTasks),
    })
  }
  return batches
}

/** One task for each replica of these members. Global services and jobs have none that would follow the data. */
function replicasOf(reader: Reader, members: ReadonlyArray<Member>): ReadonlyArray<Task> {
  const replicated = members.filter(({ service }) => modeOf(service.Spec) === "replicated")
  const tasks = replicated.flatMap((member) => tasksOf(reader, member)).filter(isDesiredRunning)
  return [...new Map(tasks.map((task) => [`${task.ServiceID} ${task.Slot}`, task])).values()]
}

const fixedNodeOf = ({ arrivals }: Batch): string | undefined => arrivals.find(({ nodeId }) => nodeId)?.nodeId

/** Reserves capacity for batches, with the scheduler's filters. */
class NodeChooser {
  readonly #reader: Reader
  readonly #capacity: TargetCapacity
  /** The arrivals that cannot move, by node. */
  readonly #fixed = new Map<string, ReadonlyArray<Arrival>>()
  readonly #chosen = new Map<Batch, NodeInfo>()
  #tries = 0

  constructor(reader: Reader, batches: ReadonlyArray<Batch>) {
    this.#reader = reader
    const capacity = new TargetCapacity(reader)
    this.#capacity = capacity
    complete(capacity.load())
    // A task that has started without its data is going to be replaced, so it holds no capacity.
    for (const { ID } of batches.flatMap(({ tasks }) => tasks)) capacity.nodes.updateReservation(reader, ID, undefined)

    for (const batch of batches) {
      const info = capacity.nodes.get(fixedNodeOf(batch) ?? "")
      if (info === undefined) continue
      if (!this.#reserve(batch, info, batch.allRequests)) this.#reserve(batch, info, batch.requests)
      for (const arrival of batch.arrivals) {
        const nodeId = arrival.nodeId ?? info.id
        this.#fixed.set(nodeId, [...(this.#fixed.get(nodeId) ?? []), arrival])
      }
    }
  }

  /** The node for an arrival whose batch is tied to one, or why it cannot go there. */
  check(batch: Batch, arrival: Arrival): Result.Result<string, string> {
    const node = this.#reader.get("nodes", fixedNodeOf(batch) ?? "")
    const refusal = node && (arrival.refusalOn(node) ?? this.#collision(arrival, node))
    if (node && refusal === undefined) return Result.succeed(node.ID)
    return Result.fail(`it belongs with other data on ${node ? `${nodeName(node)}, but ${refusal}` : "a removed node"}`)
  }

  /** Chooses a node for each batch that is not tied to one. It forgets the choices of an earlier call. */
  assign(batches: ReadonlyArray<Batch>): ReadonlyMap<Batch, Result.Result<string, string>> {
    for (const batch of this.#chosen.keys()) this.#release(batch)
    const sum = ({ allRequests }: Batch, field: "memoryBytes" | "nanoCpus"): number =>
      allRequests.reduce((total, request) => total + request[field], 0)
    const open = batches
      .filter((batch) => fixedNodeOf(batch) === undefined)
      .map((batch) => ({
        batch,
        rank: [this.#candidates(batch).length, -sum(batch, "memoryBytes"), -sum(batch, "nanoCpus")],
      }))
      .sort((a, b) => compareRanks(a.rank, b.rank))
      .map(({ batch }) => batch)

    this.#tries = 0
    if (!this.#search(open, 0)) {
      for (const batch of open) {
        const fits = (requests: ReadonlyArray<Request>): boolean => !this.#choices(batch, requests).next().done
        if (!fits(batch.allRequests)) fits(batch.requests)
      }
    }
    return new Map(open.map((batch) => [batch, this.#resultOf(batch)]))
  }

  /** Whether all batches from `index` on have found a node. Otherwise none of them has one. */
  #search(batches: ReadonlyArray<Batch>, index: number): boolean {
    const batch = batches[index]
    if (batch === undefined) return true
    for (const _ of this.#choices(batch, batch.allRequests)) {
      if (this.#search(batches, index + 1)) return true
      if (++this.#tries > tries_max) break
    }
    this.#release(batch)
    return false
  }

  /** Gives a batch one node after another, the best first. Those on which replicas have to be evicted come last. */
  *#choices(batch: Batch, requests: ReadonlyArray<Request>): Generator<NodeInfo> {
    const full: Array<NodeInfo> = []
    for (const info of this.#candidates(batch)) {
      if (this.#capacity.reserve(String(batch.number), info, requests) !== undefined) full.push(info)
      else yield this.#choose(batch, info)
    }
    for (const info of full) if (this.#reserve(batch, info, requests)) yield this.#choose(batch, info)
    this.#release(batch)
  }

  /** Reserves capacity. Replicas without data are evicted only for protected volumes, as the scheduler does. */
  #reserve({ number, arrivals }: Batch, info: NodeInfo, requests: ReadonlyArray<Request>): boolean {
    const key = String(number)
    if (this.#capacity.reserve(key, info, requests) === undefined) return true
    const mayEvict = arrivals.some(({ record }) => record)
    return mayEvict && complete(this.#capacity.reserveByEviction(key, info, requests)) !== undefined
  }

  #choose(batch: Batch, info: NodeInfo): NodeInfo {
    this.#chosen.set(batch, info)
    return info
  }

  #release(batch: Batch): void {
    this.#capacity.release(String(batch.number))
    this.#chosen.delete(batch)
  }

  #candidates(batch: Batch): ReadonlyArray<NodeInfo> {
    const preferred = batch.arrivals.flatMap((arrival) => arrival.preferred)
    const rank = (info: NodeInfo): ReadonlyArray<number> => [
      batch.others.filter((service) => !canRunOn(service, info.node)).length,
      batch.requests.reduce((sum, { serviceId }) => sum + info.tasksOf(serviceId), 0),
      preferred.includes(info.id) ? preferred.indexOf(info.id) : preferred.length,
      info.tasks,
    ]
    return [...this.#capacity.nodes.present()]
      .filter((info) => this.#obstacle(batch, info) === undefined)
      .map((info) => ({ info, rank: rank(info) }))
      .sort((a, b) => compareRanks(a.rank, b.rank))
      .map(({ info }) => info)
  }

  /** Why a node cannot take a batch, whatever its free capacity. */
  #obstacle({ arrivals, services }: Batch, { node, isOpen }: NodeInfo): string | undefined {
    if (node === undefined || !isOpen) return `it is ${closed(node)}`
    const excluding = services.find((service) => !acceptsNode(service, node))
    if (excluding) return `the constraints of ${excluding.Spec.Name} exclude it`
    return arrivals.map((arrival) => arrival.refusalOn(node) ?? this.#collision(arrival, node)).find(Boolean)
  }

  /** The reason to refuse a node that has or gets another copy under the same name. */
  #collision(arrival: Arrival, node: Node): string | undefined {
    const name = arrival.nameOn(node)
    const chosen = [...this.#chosen].flatMap(([{ arrivals }, { id }]) => (id === node.ID ? arrivals : []))
    const others = [...(this.#fixed.get(node.ID) ?? []), ...chosen].filter(({ from }) => from !== arrival.from)
    return others.some((other) => overlap(other.nameOn(node), name))
      ? `it is to have another copy of ${name}`
      : undefined
  }

  #resultOf(batch: Batch): Result.Result<string, string> {
    const chosen = this.#chosen.get(batch)
    if (chosen) return Result.succeed(chosen.id)

    const refusals = [...this.#capacity.nodes.present()].flatMap((info) => {
      const refusal = this.#obstacle(batch, info) ?? this.#capacity.reserve(String(batch.number), info, batch.requests)
      this.#release(batch)
      return info.node?.Status.State === "ready" ? `${nodeName(info.node)}: ${refusal}` : []
    })
    const more = refusals.length > 3 ? [`${refusals.length - 3} more`] : []
    return Result.fail(`no node can take it (${[...refusals.slice(0, 3), ...more].join("; ")})`)
  }
}
