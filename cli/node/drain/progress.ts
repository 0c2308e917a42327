import type { Node, Service, Task } from "../../../client/types.ts"
import { type Instant, minutes, nanosToMillis } from "../../../core/instant.ts"
import { limits } from "../../../core/limits.ts"
import { nodeName } from "../../../core/model/node.ts"
import { isOnNode, isToRun } from "../../../core/model/task-state.ts"
import { isNodeDown } from "../../../scheduler/condition/in-store.ts"
import { type SlotCondition, slotCondition } from "../../../scheduler/condition/slot.ts"
import { waitsForFolder } from "../../../scheduler/folders/advice.ts"
import type { ShownVolume } from "../../../scheduler/volumes/view.ts"
import { DrainMoves, type MovesProgress, volumeLine } from "./moves.ts"
import { settle_ms } from "./settle.ts"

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
  /** What has happened since the last observation, in its order. */
  readonly news: ReadonlyArray<string>
  /** What the drain still waits for, or what went wrong. */
  readonly open: ReadonlyArray<string>
  /** How the drain has ended. Undefined while anything may still leave the node. */
  readonly outcome?: Outcome
}

export type Outcome =
  /** The node is empty, and every replica runs elsewhere. */
  | { readonly type: "drained" }
  /** The node is empty, but these replicas and volumes wait for its return. */
  | { readonly type: "awaited"; readonly names: ReadonlyArray<string> }
  /** These tasks keep running on the node, because their data cannot leave it. */
  | { readonly type: "occupied"; readonly names: ReadonlyArray<string> }
  /** These replicas and volumes are down, and the node's return would not bring them back. */
  | { readonly type: "failed"; readonly names: ReadonlyArray<string> }
  /** The node is down, so its containers may still run. These replicas and volumes have not left it. */
  | { readonly type: "unreachable"; readonly names: ReadonlyArray<string> }
  | { readonly type: "cancelled" }

/** A replica that ran on the node, and should run elsewhere in the end. */
interface Replica {
  readonly name: string
  readonly serviceId: string
  readonly slot: number
  /** The slot's tasks that had ended before the drain. */
  readonly earlier: ReadonlySet<string>
  readonly failed: Set<string>
  /** The text of the replica's present state. */
  text: string
  /** When the replica entered that state. */
  since: Instant
  /** The text that was last printed. */
  said?: string
  /** The node on which the replica was running at the last observation, if it was. */
  runsOn?: string | undefined
}

interface State {
  readonly text: string
  /**
   * - "done": the replica runs on another node, or no longer has to run.
   * - "moving": waiting will change its state.
   * - "unplaced": its replacement has no node.
   * - "held": it stays on the node, because a volume cannot move.
   * - "blocked": it has no replacement, or that cannot start on its node.
   * - "failed": its replacements keep failing.
   */
  readonly kind: "done" | "moving" | "unplaced" | "held" | "blocked" | "failed"
  readonly runsOn?: string | undefined
  /** True if the replacement was running before the old task had stopped. */
  readonly hasStartedFirst?: boolean
}

/** A replica's state at one observation. It is settled once it has lasted long enough to be relied on. */
type Sighting = State & { readonly replica: Replica; readonly isSettled: boolean }

const failures_max = 3

/** Follows a drain through the Engine API alone, so it works with Docker's swarm too. */
export class DrainProgress {
  readonly #nodeId: string
  readonly #nodeName: string
  readonly #specs: ReadonlyMap<string, Service["Spec"]>
  readonly #moves: DrainMoves
  readonly #replicas: ReadonlyArray<Replica>
  /** The tasks that were last seen on the node, with their names. */
  #present = new Map<string, string>()

  /** `tasks` are the tasks, before the drain, of every service that has or had a task on the node. */
  constructor(node: Node, services: ReadonlyArray<Service>, tasks: ReadonlyArray<Task>, now: Instant) {
    this.#nodeId = node.ID
    this.#nodeName = nodeName(node)
    this.#moves = new DrainMoves(node.ID)
    this.#specs = new Map(services.map(({ ID, Spec }) => [ID, Spec]))
    const replicated = new Set(services.filter(({ Spec }) => Spec.Mode?.Replicated).map(({ ID }) => ID))
    const slots = slotsOf(tasks.filter(({ ServiceID }) => replicated.has(ServiceID)))
    this.#replicas = [...slots.values()]
      .flatMap((slot) => {
        const task = leavingTask(node, slot)
        // A periodic task that waits for its next run has nothing to move.
        if (task === undefined || this.#conditionOf(task.ServiceID, slot)?.state === "completed") return []
        const earlier = new Set(slot.filter(({ DesiredState }) => !isToRun(DesiredState)).map(({ ID }) => ID))
        const place = { name: this.#nameOf(task), serviceId: task.ServiceID, slot: task.Slot ?? 0 }
        return [{ ...place, earlier, failed: new Set<string>(), text: "", since: now }]
      })
      .sort((a, b) => a.name.localeCompare(b.name, "en", { numeric: true }))
    this.#departures(tasks)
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
    if (node && node.Spec.Availability !== "drain") return { news: [], open: [], outcome: { type: "cancelled" } }

    const byId = new Map(nodes.map((one) => [one.ID, one]))
    const slots = slotsOf(tasks)
    const moves = this.#moves.see(now, volumes)
    const sightings = this.#replicas.map((replica): Sighting => {
      const state = this.#stateOf(replica, slots.get(`${replica.serviceId}#${replica.slot}`) ?? [], byId, moves)
      replica.runsOn = state.runsOn
      if (state.text !== replica.text) replica.since = now
      replica.text = state.text
      return { ...state, replica, isSettled: state.kind === "failed" || now - replica.since >= settle_ms }
    })
    const departures = this.#departures(tasks)

    // A node that is down reports nothing, so there is no point in waiting for its tasks to stop.
    const isDown = node === undefined || node.Status.State === "down"
    const present = isDown ? [] : tasks.filter(({ ID }) => this.#present.has(ID))
    const outcome = this.#outcomeOf(sightings, present, moves, isDown)
    const held = new Set(sightings.filter(({ kind }) => kind === "held").map(({ replica }) => replica.name))
    const open = [
      ...[...moves.stuck, ...moves.moving].map(volumeLine),
      ...sightings.filter(({ kind }) => kind !== "done").map(({ text }) => text),
      ...present.map((task) => this.#nameOf(task)).flatMap((name) => (held.has(name) ? [] : `${name} has not stopped`)),
    ]

    // Passing states are left out, and so are those that the drain's result is about to list.
    const isUnderWay = present.length > 0 || moves.moving.length > 0 || sightings.some(({ kind }) => kind === "moving")
    const due = sightings.filter(
      ({ kind, text, isSettled, replica }) =>
        text !== replica.said && (kind === "done" || (isSettled && isUnderWay && !outcome)),
    )
    for (const { replica, text } of due) replica.said = text
    const early = due.filter(({ hasStartedFirst }) => hasStartedFirst).map(({ text }) => text)
    const late = due.filter(({ hasStartedFirst }) => !hasStartedFirst).map(({ text }) => text)
    return { news: [...early, ...departures, ...moves.news, ...late], open, ...(outcome && { outcome }) }
  }

  /** How the drain has ended, or undefined if waiting may still change that. `present` are the tasks on the node. */
  #outcomeOf(
    sightings: ReadonlyArray<Sighting>,
    present: ReadonlyArray<Task>,
    { moving, stuck }: MovesProgress,
    isDown: boolean,
  ): Outcome | undefined {
    if (moving.length > 0 || sightings.some(({ kind, isSettled }) => kind === "moving" || !isSettled)) return undefined

    const namesOf = (...kinds: ReadonlyArray<State["kind"]>): ReadonlyArray<string> =>
      sightings.filter(({ kind }) => kinds.includes(kind)).map(({ replica }) => replica.name)
    // Only a volume that cannot move keeps a task on a drained node for good. Any other task is about to stop.
    const leaving = new Set(namesOf("done", "unplaced", "blocked", "failed"))
    const stays = (task: Task): boolean =>
      stuck.length > 0 && isToRun(task.DesiredState) && !leaving.has(this.#nameOf(task))
    if (!present.every(stays)) return undefined
    if (present.length > 0) return { type: "occupied", names: present.map((task) => this.#nameOf(task)) }

    const volumesOf = (volumes: ReadonlyArray<ShownVolume>) => volumes.map(({ Name }) => `volume ${Name}`)
    const waiting = namesOf("unplaced", "held")
    // A volume whose installation is stuck has neither a home here nor elsewhere.
    const broken = [
      ...namesOf("blocked", "failed"),
      ...volumesOf(stuck.filter(({ Move }) => Move?.State === "installing")),
    ]
    const awaiting = waiting.length > 0 ? waiting : volumesOf(stuck)
    if (isDown) return { type: "unreachable", names: [...new Set([...broken, ...awaiting])] }
    if (broken.length > 0) return { type: "failed", names: broken }
    return awaiting.length > 0 ? { type: "awaited", names: awaiting } : { type: "drained" }
  }

  /** Notes which tasks are on the node, and returns a line for each that has stopped since the last call. */
  #departures(tasks: ReadonlyArray<Task>): ReadonlyArray<string> {
    const before = this.#present
    const present = tasks.filter((task) => task.NodeID === this.#nodeId && mayHaveStarted(task))
    this.#present = new Map(present.map((task) => [task.ID, this.#nameOf(task)]))
    return [...before].flatMap(([id, name]) =>
      this.#present.has(id) ? [] : `${name} has stopped on ${this.#nodeName}`,
    )
  }

  #stateOf(replica: Replica, slot: ReadonlyArray<Task>, nodes: ReadonlyMap<string, Node>, moves: MovesProgress): State {
    const { name, earlier, failed } = replica
    if (slot.every(({ DesiredState }) => DesiredState === "remove"))
      return { kind: "done", text: `${name} is no longer needed` }

    const successors = slot.filter(({ ID, NodeID }) => NodeID !== this.#nodeId && !earlier.has(ID))
    const own = slot.filter(({ NodeID }) => NodeID === this.#nodeId)
    const isDown = (id: string): boolean => isNodeDown(nodes.get(id))
    const condition = this.#conditionOf(replica.serviceId, successors, isDown)
    // A periodic task may have finished its run on the node just before the drain began.
    const ownCondition = this.#conditionOf(replica.serviceId, own)
    if ((condition ?? ownCondition)?.state === "completed") return { kind: "done", text: `${name} has completed` }

    const { state, next, failures = [] } = condition ?? {}
    for (const { ID } of failures) failed.add(ID)
    const host = nodes.get(next?.NodeID ?? "")?.Description.Hostname
    const on = `on ${host ?? "another node"}`
    const held = own.find(({ DesiredState }) => isToRun(DesiredState))
    if (failed.size >= failures_max && (state !== "running" || !held))
      return { kind: "failed", text: `${name} keeps failing${reasonOf(failures)}` }
    if (state === "running") {
      const hasStartedFirst = own.some(({ Version }) => next !== undefined && Version.Index > next.Version.Index)
      return { kind: "done", text: `${name} is running ${on}`, runsOn: host, hasStartedFirst }
    }
    if (next?.NodeID && !waitsForFolder(next)) {
      // A replacement is prepared while the old task stops, but its container starts only afterwards.
      const isStopping = !held && !isDown(this.#nodeId) && own.some(({ Status }) => isOnNode(Status.State))
      return {
        kind: "moving",
        text: isStopping ? `${name} is stopping on ${this.#nodeName}` : `${name} is starting ${on}`,
      }
    }
    if (next?.Status.Err) {
      // Mention that the old task keeps running, or the command would seem to hang until the handover times out.
      const meanwhile = held ? `; the old task runs on for up to ${limits.drainHandover_ms / minutes(1)} minutes` : ""
      return { kind: next.NodeID ? "blocked" : "unplaced", text: `${name} is pending: ${next.Status.Err}${meanwhile}` }
    }
    if (next) return { kind: "moving", text: `${name} is waiting for a node` }
    if (held?.DesiredState === "ready" && ownCondition?.state === "failing")
      return this.#stateOfDelayed(replica, ownCondition.failures)
    if (held) return this.#stateOfHeld(name, held, moves)
    return { kind: "blocked", text: `${name} is not replaced: its restart policy allows no further attempt` }
  }

  /** The state of a replica that has failed on the node. The managers replace it only after its restart delay. */
  #stateOfDelayed({ name, serviceId }: Replica, failures: ReadonlyArray<Task>): State {
    const delay_ms = nanosToMillis(this.#specs.get(serviceId)?.TaskTemplate.RestartPolicy?.Delay ?? 0)
    const kind = delay_ms > limits.drainHandover_ms ? "blocked" : "moving"
    return { kind, text: `${name} waits for its restart delay${reasonOf(failures)}` }
  }

  /** The state of a replica that still runs on the node, and has no replacement yet. */
  #stateOfHeld(name: string, { ServiceID, Status }: Task, { moving, stuck }: MovesProgress): State {
    const isUsed = ({ Services }: ShownVolume): boolean => Services.includes(this.#specs.get(ServiceID)?.Name ?? "")
    const reason = Status.Err && `${name} ${Status.Err}`
    if (moving.some(isUsed)) return { kind: "moving", text: reason || `${name} stays until its data is copied` }
    // A task without a reason of its own stays with its group, which another service's volume holds.
    if (stuck.some(isUsed) || (stuck.length > 0 && !reason))
      return { kind: "held", text: reason || `${name} stays on ${this.#nodeName}` }
    return { kind: "moving", text: reason || `${name} is waiting for a node` }
  }

  #conditionOf(
    serviceId: string,
    tasks: ReadonlyArray<Task>,
    isDown = (_nodeId: string) => false,
  ): SlotCondition<Task> | undefined {
    const spec = this.#specs.get(serviceId)
    return spec && slotCondition(spec, tasks, { isDown, isCurrent: () => true })
  }

  #nameOf({ ServiceID, Slot }: Task): string {
    const service = this.#specs.get(ServiceID)?.Name ?? ServiceID
    return Slot ? `${service}.${Slot}` : service
  }
}

/** Whether a task's container may be running. A task that waits for its restart delay never starts on a drained node. */
const mayHaveStarted = ({ DesiredState, Status }: Task): boolean => isOnNode(Status.State) && DesiredState !== "ready"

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
 * Returns the slot's task that serves, is starting or is about to restart on the node. If the node is already drained
 * or down, a task that has no successor yet counts too.
 */
function leavingTask(node: Node, slot: ReadonlyArray<Task>): Task | undefined {
  const here = slot.findLast(({ NodeID }) => NodeID === node.ID)
  if (here && isToRun(here.DesiredState) && isOnNode(here.Status.State)) return here
  const hasLostTasks = node.Spec.Availability === "drain" || node.Status.State === "down"
  if (!hasLostTasks || here?.DesiredState !== "shutdown") return undefined
  const wasStopped = here.Status.State === "running" || here.Status.State === "shutdown"
  return wasStopped && !slot.some((task) => task !== here && task.Status.State === "running") ? here : undefined
}

function reasonOf(ended: ReadonlyArray<Task>): string {
  const status = ended[0]?.Status
  return status === undefined ? "" : `: ${status.Err ?? "it exited with code 0"}`
}
