import type { Found } from "../../cli/cli.ts"
import type { Condition } from "../../cli/watch/service-condition.ts"
import { type ServiceRow, serviceVerdicts } from "../../cli/watch/services.ts"
import { countTasks } from "../../cli/watch/task-counts.ts"
import type { Node } from "../../core/model/node.ts"
import type { Task } from "../../core/model/task.ts"
import type { ClusterStatus, ManagerView, StatusEvent } from "../../nodes/protocol/status.ts"
import type { Facts } from "../dashboard/facts.ts"
import type { Traffic } from "../stage/picture.ts"

/** What the page draws of a cluster: a small part of its status, so that thousands of tasks reach the page in time. */
export interface Scene {
  readonly now: number
  readonly started: number
  /** 0: paused. Undefined: a real cluster, whose time nobody holds. */
  readonly speed?: number
  /** Time has slowed down by itself. */
  readonly isSlow?: boolean
  /** What a rehearsal has found, and is played now. */
  readonly played?: Found
  /** On the current step of a lesson. */
  readonly verdict?: Verdict
  /** Why a cluster elsewhere does not answer. */
  readonly trouble?: string
  /** Of a real cluster, for its dashboard. */
  readonly facts?: Facts
  readonly managers: ReadonlyArray<ManagerView>
  readonly traffic?: Traffic
  readonly hosts: ReadonlyArray<HostView>
  readonly services: ReadonlyArray<ServiceView>
  /** Elections, and what was done to hosts. */
  readonly marks: ReadonlyArray<StatusEvent>
  /** Newest first. */
  readonly events: ReadonlyArray<StatusEvent>
}

/** By each sentence of a goal that is about the past: how many of its happenings have been seen. */
export type Tally = Readonly<Record<string, number>>

/** How far the cluster is from the goal of step `at`. */
export interface Verdict {
  readonly at: number
  readonly tally: Tally
  readonly isReached: boolean
}

export interface HostView {
  readonly name: string
  readonly kind: "manager" | "worker" | "outside"
  readonly isDown: boolean
  readonly isIsolated: boolean
  readonly availability: "active" | "pause" | "drain"
  /** And containers that belong to no service. */
  readonly tasks: ReadonlyArray<TaskView>
  /** Outside a swarm: "image nginx", "volume notes". */
  readonly stored?: ReadonlyArray<string>
}

export interface TaskView {
  readonly id: string
  /** "shop_vote.1" */
  readonly name: string
  readonly state: string
}

/** A service as `drydock watch` judges it. */
export interface ServiceView extends Pick<ServiceRow, "name" | "done" | "desired">, Pick<Condition, "level" | "state"> {
  readonly image: string
}

const shownEvents = 30

export const isMark = ({ kind }: StatusEvent): boolean => kind === "raft" || kind === "machine"

/** `containers`: by host, what its engine runs that the status does not tell. */
export function sceneOf(
  status: ClusterStatus,
  containers: ReadonlyMap<string, ReadonlyArray<TaskView>> = new Map(),
): Scene {
  const { now, managers, nodes, services, tasks, simulation, events } = status
  const { down = [], isolated = [], outside = [] } = simulation ?? {}
  const isUp = ({ Description, Status, ManagerStatus }: Node): boolean =>
    simulation
      ? !down.includes(Description.Hostname)
      : Status.State !== "down" && ManagerStatus?.Reachability !== "unreachable"
  const byNode = new Map(nodes.filter(isUp).map(({ ID }): [string, TaskView[]] => [ID, []]))
  const names = new Map(services.map(({ ID, Spec }) => [ID, Spec.Name]))
  for (const task of tasks) {
    const { ID, NodeID = "", ServiceID, Status, DesiredState } = task
    const service = names.get(ServiceID)
    if (service !== undefined && DesiredState !== "remove" && present.has(Status.State))
      byNode.get(NodeID)?.push({ id: ID, name: nameOf(task, service), state: Status.State })
  }
  const host = (name: string, kind: HostView["kind"], isDown: boolean, node?: Node): HostView => ({
    name,
    kind,
    isDown,
    isIsolated: isolated.includes(name),
    availability: node?.Spec.Availability ?? "active",
    tasks: [...(byNode.get(node?.ID ?? "") ?? []), ...(containers.get(name) ?? [])],
  })
  // A simulated host that has left, or has joined again, is still listed as a node: the newest one counts.
  const byName = new Map<string, Node>()
  for (const node of nodes.filter(({ ID }) => !managers.some(({ nodeId }) => nodeId === ID))) {
    const { Hostname } = node.Description
    // Real hosts may share a name.
    const isTaken = byName.has(Hostname) || managers.some(({ name }) => name === Hostname)
    byName.set(isTaken && !simulation ? node.ID : Hostname, node)
  }
  const others = [...new Set([...byName.keys(), ...outside, ...down, ...containers.keys()])]
    .filter((name) => name !== "" && !managers.some((manager) => manager.name === name))
    .sort(naturalOrder.compare)
    .map((name) => {
      if (outside.includes(name)) return host(name, "outside", false)
      const node = byName.get(name)
      return host(name, "worker", node ? !isUp(node) : down.includes(name), node)
    })
  return {
    now,
    started: simulation?.started ?? events[0]?.at ?? now,
    ...(simulation && { speed: simulation.speed }),
    managers,
    hosts: [
      ...managers.map(({ name, nodeId, running }) =>
        host(
          name,
          "manager",
          !running,
          nodes.find(({ ID }) => ID === nodeId),
        ),
      ),
      ...others,
    ],
    services: serviceVerdicts(status, countTasks(status), status.problems)
      .map(({ service: { Spec }, done, desired, condition: { level, state } }) => ({
        name: Spec.Name,
        image: Spec.TaskTemplate.ContainerSpec?.Image?.split("@")[0] ?? "",
        done,
        desired,
        level,
        state,
      }))
      .sort((a, b) => naturalOrder.compare(a.name, b.name)),
    marks: events.filter(isMark),
    events: events.slice(-shownEvents).reverse(),
  }
}

const naturalOrder = new Intl.Collator("en", { numeric: true })

const nameOf = ({ Slot }: Task, service: string): string => (Slot ? `${service}.${Slot}` : service)

/** States in which a task has something to do with its node. */
const present = new Set<string>(["assigned", "accepted", "preparing", "ready", "starting", "running"])
