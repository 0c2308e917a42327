import type { Node, Service, Task } from "../../../client/types.ts"
import { type Instant, minutes, seconds } from "../../../core/instant.ts"
import { limits } from "../../../core/limits.ts"
import { isOnNode, isToRun } from "../../../core/model/task-state.ts"
import { isNodeDown } from "../../../scheduler/condition/in-store.ts"
import { slotCondition } from "../../../scheduler/condition/slot.ts"
import { waitsForFolder } from "../../../scheduler/folders/advice.ts"
import type { ShownVolume } from "../../../scheduler/volumes/view.ts"
import { DrainMoves } from "./moves.ts"

/**
 * What the managers report at one moment. `tasks` has those on the node, and all tasks of the services that had to
 * leave it.
 */
export interface Observation {
  readonly now: Instant
  readonly nodes: ReadonlyArray<Node>
  readonly tasks: ReadonlyArray<Task>
  /** The cluster's volumes. Only Drydock reports them. */
  readonly volumes?: ReadonlyArray<ShownVolume>
}

export interface Progress {
  /** What has changed since the last observation. */
  readonly news: ReadonlyArray<string>
  /** What the drain still waits for, or what went wrong. */
  readonly open: ReadonlyArray<string>
  readonly outcome?: "drained" | "failed" | "cancelled"
}

/** A replica that ran on the node, and should run elsewhere in the end. */
interface Replica {
  readonly name: string
  readonly serviceId: string
  readonly slot: number
  /** The slot's tasks that had ended before the drain. */
  readonly earlier: ReadonlySet<string>
  readonly failed: Set<string>
  said: string
  /** When the replica entered the state that was last reported. */
  since: Instant
  /** The node on which the replica was running at the last observation, if it was. */
  runsOn?: string | undefined
}

interface State {
  readonly text: string
  readonly kind: "running" | "starting" | "stuck" | "failed"
  readonly runsOn?: string | undefined
}

/** How long a replacement must keep running, or stay without a node. The docker CLI verifies a service for as long. */
const settle_ms = seconds(5)
const failures_max = 3

/** Follows a drain through the Engine API alone, so it works with Docker's swarm too. */
export class DrainProgress {
  readonly #nodeId: string
  readonly #specs: ReadonlyMap<string, Service["Spec"]>
  readonly #moves: DrainMoves
  readonly #replicas: ReadonlyArray<Replica>
  /** The tasks that were last seen on the node, with their names. */
  #present = new Map<string, string>()

  /** `tasks` are the tasks, before the drain, of every service that has or had a task on the node. */
  constructor(node: Node, services: ReadonlyArray<Service>, tasks: ReadonlyArray<Task>, now: Instant) {
    this.#nodeId = node.ID
    this.#moves = new DrainMoves(node.ID)
    this.#specs = new Map(services.map(({ ID, Spec }) => [ID, Spec]))
    const replicated = new Set(services.filter(({ Spec }) => Spec.Mode?.Replicated).map(({ ID }) => ID))
    const slots = slotsOf(tasks.filter(({ ServiceID }) => replicated.has(ServiceID)))
    this.#replicas = [...slots.values()]
      .flatMap((slot) => {
        const task = leavingTask(node, slot)
        if (task === undefined) return []
        const earlier = new Set(slot.filter(({ DesiredState }) => !isToRun(DesiredState)).map(({ ID }) => ID))
        const place = { name: this.#nameOf(task), serviceId: task.ServiceID, slot: task.Slot ?? 0 }
        return [{ ...place, earlier, failed: new Set<string>(), said: "", since: now }]
      })
      .sort((a, b) => a.name.localeCompare(b.name, "en", { numeric: true }))
  }

  get serviceIds(): ReadonlyArray<string> {
    return [...new Set(this.#replicas.map(({ serviceId }) => serviceId))]
  }

  /** How many replicas have to move. */
  get replicas(): number {
    return this.#replicas.length
  }

  /** The name of the node on which a replica now runs, or undefined if it was not running at the last observation. */
  nodeOf(service: string, slot: number | undefined): string | undefined {
    return this.#replicas.find(({ name }) => name === `${service}.${slot}`)?.runsOn
  }

  see({ now, nodes, tasks, volumes = [] }: Observation): Progress {
    const node = nodes.find(({ ID }) => ID === this.#nodeId)
    if (node && node.Spec.Availability !== "drain") return { news: [], open: [], outcome: "cancelled" }
    const byId = new Map(nodes.map((one) => [one.ID, one]))
    const slots = slotsOf(tasks)
    const moves = this.#moves.see(now, volumes)
    const moving = new Set(volumes.filter(({ Move }) => Move).flatMap(({ Services }) => Services))
    const news = [...moves.news]
    const states = this.#replicas.map((replica) => {
      const slot = slots.get(`${replica.serviceId}#${replica.slot}`) ?? []
      const state = this.#stateOf(replica, slot, byId, moving.has(this.#specs.get(replica.serviceId)?.Name ?? ""))
      replica.runsOn = state.runsOn
      if (state.text !== replica.said) {
        news.push(state.text)
        replica.said = state.text
        replica.since = now
      }
      return { ...state, isSettled: state.kind === "failed" || now - replica.since >= settle_ms }
    })
    news.push(...this.#departures(tasks))
    // A node that is down reports nothing, so there is no point in waiting for its tasks to stop.
    const staying = node === undefined || node.Status.State === "down" ? [] : [...this.#present.values()]
    const problems = states.filter(({ kind }) => kind !== "running").map(({ text }) => text)
    const open = [...moves.failed, ...moves.open, ...problems, ...staying.map((name) => `${name} has not stopped`)]
    // A task whose data cannot leave keeps running on the node, so the node never gets empty.
    if (moves.failed.length > 0 && moves.open.length === 0) return { news, open, outcome: "failed" }
    const isEmpty = staying.length === 0 && moves.open.length === 0
    const isOver = isEmpty && states.every(({ kind, isSettled }) => kind !== "starting" && isSettled)
    return isOver ? { news, open, outcome: problems.length > 0 ? "failed" : "drained" } : { news, open }
  }

  #departures(tasks: ReadonlyArray<Task>): ReadonlyArray<string> {
    const before = this.#present
    const present = tasks.filter(({ NodeID, Status }) => NodeID === this.#nodeId && isOnNode(Status.State))
    this.#present = new Map(present.map((task) => [task.ID, this.#nameOf(task)]))
    return [...before].filter(([id]) => !this.#present.has(id)).map(([, name]) => `${name}: the old task has stopped`)
  }

  #stateOf(replica: Replica, slot: ReadonlyArray<Task>, nodes: ReadonlyMap<string, Node>, hasMove: boolean): State {
    const { name, earlier, failed } = replica
    if (slot.every(({ DesiredState }) => DesiredState === "remove"))
      return { kind: "running", text: `${name} is no longer needed` }
    const successors = slot.filter(({ ID, NodeID }) => NodeID !== this.#nodeId && !earlier.has(ID))
    const spec = this.#specs.get(replica.serviceId)
    const isDown = (id: string): boolean => isNodeDown(nodes.get(id))
    const condition = spec && slotCondition(spec, successors, { isDown, isCurrent: () => true })
    if (condition?.state === "completed") return { kind: "running", text: `${name} has completed` }
    const { state, next, failures = [] } = condition ?? {}
    for (const { ID } of failures) failed.add(ID)
    const host = nodes.get(next?.NodeID ?? "")?.Description.Hostname
    const on = `on ${host ?? "another node"}`
    const held = slot.find(({ NodeID, DesiredState }) => NodeID === this.#nodeId && isToRun(DesiredState))
    const isHeld = held !== undefined
    if (failed.size >= failures_max && (state !== "running" || !isHeld))
      return { kind: "failed", text: `${name} keeps failing${reasonOf(failures)}` }
    if (state === "running") return { kind: "running", text: `${name} is running ${on}`, runsOn: host }
    if (next?.NodeID && !waitsForFolder(next)) return { kind: "starting", text: `${name} is starting ${on}` }
    // Mention that the old task keeps running, or the command would seem to hang until the handover times out.
    const meanwhile = isHeld ? `; the old task runs on for up to ${limits.drainHandover_ms / minutes(1)} minutes` : ""
    if (next?.Status.Err) return { kind: "stuck", text: `${name} is pending: ${next.Status.Err}${meanwhile}` }
    if (!next && held?.Status.Err) return { kind: "starting", text: `${name} ${held.Status.Err}` }
    if (isHeld && hasMove) return { kind: "starting", text: `${name} stays until its data is copied` }
    if (next || isHeld) return { kind: "starting", text: `${name} is waiting for a node` }
    return { kind: "stuck", text: `${name} is not replaced: its restart policy allows no further attempt` }
  }

  #nameOf({ ServiceID, Slot }: Task): string {
    const service = this.#specs.get(ServiceID)?.Name ?? ServiceID
    return Slot ? `${service}.${Slot}` : service
  }
}

/** The tasks of each numbered slot, oldest first. */
function slotsOf(tasks: ReadonlyArray<Task>): ReadonlyMap<string, ReadonlyArray<Task>> {
  const slots = new Map<string, Array<Task>>()
  for (const task of tasks.toSorted((a, b) => Date.parse(a.CreatedAt) - Date.parse(b.CreatedAt))) {
    const key = `${task.ServiceID}#${task.Slot}`
    if (task.Slot) slots.set(key, [...(slots.get(key) ?? []), task])
  }
  return slots
}

/**
 * Returns the slot's task that serves on the node. If the node is already drained or down, a task that has no successor
 * yet counts too.
 */
function leavingTask(node: Node, slot: ReadonlyArray<Task>): Task | undefined {
  const here = slot.findLast(({ NodeID }) => NodeID === node.ID)
  if (here?.Status.State === "running" && here.DesiredState === "running") return here
  const hasLostTasks = node.Spec.Availability === "drain" || node.Status.State === "down"
  if (!hasLostTasks || here?.DesiredState !== "shutdown") return undefined
  const wasStopped = here.Status.State === "running" || here.Status.State === "shutdown"
  return wasStopped && !slot.some((task) => task !== here && task.Status.State === "running") ? here : undefined
}

function reasonOf(ended: ReadonlyArray<Task>): string {
  const status = ended[0]?.Status
  return status === undefined ? "" : `: ${status.Err ?? "it exited with code 0"}`
}
