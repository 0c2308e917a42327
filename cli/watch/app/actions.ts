import type { Task } from "../../../core/model/task.ts"
import { hostOutagesOf } from "../../../nodes/protocol/status.ts"
import { withoutDigest } from "../words.ts"
import type { Availability, Change, Role } from "./changes.ts"
import { chosenItem, chosenProblem, pageOf, withPosition } from "./items.ts"
import { modelOf, taskName, tasksInOrder } from "./model.ts"
import type { Effect, Message, State } from "./state.ts"
import { isResourceView } from "./views.ts"

/** A new state and the effects to execute. */
export interface Transition {
  readonly state: State
  readonly effects: ReadonlyArray<Effect>
}

export const still = (state: State): Transition => ({ state, effects: [] })
export const doing = (state: State, ...effects: ReadonlyArray<Effect>): Transition => ({ state, effects })

export const showMessage = (state: State, text: string, tone: Message["tone"] = "warn"): Transition =>
  still({ ...state, message: { text, tone } })

export interface Named {
  readonly id: string
  readonly name: string
}

/** The node that an action applies to: the selected one, or the open page's. */
export function selectedNode(state: State): Named | undefined {
  const page = pageOf(state)
  if (page?.type === "node") return { id: page.id, name: page.name }
  const item = chosenItem(state)
  if (item?.type === "node") return { id: item.id, name: item.node.name }
  if (item?.type === "manager") return { id: item.manager.nodeId, name: item.manager.name }
  const nodeId = item?.type === "task" ? item.task.NodeID : chosenProblem(state)?.Subject.ID
  const node = modelOf(state.status, state.unicode).nodes.get(nodeId ?? "")
  return node && { id: node.ID, name: node.Description.Hostname }
}

/** The service that an action applies to. */
export function selectedService(state: State): Named | undefined {
  const page = pageOf(state)
  if (page?.type === "service") return { id: page.id, name: page.name }
  const item = chosenItem(state)
  if (item?.type === "service") return { id: item.id, name: item.service.name }
  const id = item?.type === "task" ? item.task.ServiceID : chosenProblem(state)?.Subject.ID
  const service = modelOf(state.status, state.unicode).services.get(id ?? "")
  return service && { id: service.ID, name: service.Spec.Name }
}

export const confirm = (state: State, question: string, effect: Effect): Transition =>
  still({ ...state, prompt: { type: "confirm", question, effect } })

/** Starts the dry run of a change. The user is asked once it is on the screen. */
export function propose(state: State, change: Change): Transition {
  const request = state.requests + 1
  const prompt = { type: "change", change, request, dryRun: undefined, scroll: 0 } as const
  return doing({ ...state, requests: request, prompt }, { type: "dry run", change, request })
}

function howToSelectProblem({ status, unicode, view }: State): string {
  if (modelOf(status, unicode).cluster.problems.length === 0) return "there is no problem to repair"
  return view === "cluster" ? "move the cursor up to a line under PROBLEMS first" : "press 1 and select a problem first"
}

/**
 * Proposes the command that repairs the selected problem. A problem's last resort is never proposed: the user has to
 * type it in a shell.
 */
export function repair(state: State): Transition {
  const problem = chosenProblem(state)
  if (problem === undefined) return showMessage(state, howToSelectProblem(state))
  const { Subject, Repair, Advice } = problem
  if (Repair === undefined) return showMessage(state, `no command repairs this: ${Advice}`)
  return propose(state, { type: "repair", id: Subject.ID, name: Subject.Name, repair: Repair })
}

export function setAvailability(state: State, node: Named | undefined, to: Availability): Transition {
  if (node === undefined) return showMessage(state, "select a node first (view 1)")
  return propose(state, { type: "availability", id: node.id, name: node.name, to })
}

/** Proposes a node's new role. Without `to`, the node gets the other role. */
export function setRole(state: State, node: Named | undefined, to?: Role): Transition {
  if (node === undefined) return showMessage(state, "select a node first (view 1 or 2)")
  const present = modelOf(state.status, state.unicode).nodes.get(node.id)?.Spec.Role
  if (to !== undefined && to === present) return showMessage(state, `${node.name} is already a ${to}`)
  return propose(state, {
    type: "role",
    id: node.id,
    name: node.name,
    to: present === "manager" ? "worker" : "manager",
  })
}

export const noService = (state: State): Transition => showMessage(state, "select a service first (view 1 or 3)")

export function changeService(state: State, type: "restart" | "rollback", service: Named | undefined): Transition {
  return service === undefined ? noService(state) : propose(state, { type, id: service.id, name: service.name })
}

/**
 * Proposes a rollback to the selected release. If that is the latest one, the managers choose the last good release
 * before it.
 */
export function rollBackStack(state: State): Transition {
  const item = chosenItem(state)
  if (item?.type !== "release") return showMessage(state, "select a release first")
  const { Stack, Number: number, isLatest } = item.release
  return propose(state, { type: "stack rollback", id: Stack, name: Stack, to: isLatest ? undefined : number })
}

/** Prompts for a service's new image, starting with the present one. */
export function askImage(state: State, service: Named | undefined): Transition {
  if (service === undefined) return noService(state)
  const spec = modelOf(state.status, state.unicode).services.get(service.id)?.Spec.TaskTemplate.ContainerSpec
  const text = withoutDigest(spec?.Image ?? "")
  return still({ ...state, prompt: { type: "image", service: service.id, name: service.name, text } })
}

export function setImage(state: State, { id, name }: Named, text: string): Transition {
  const image = text.trim()
  if (!/^\S+$/.test(image)) return showMessage(state, `invalid image: ${image || "none"}`, "bad")
  return propose(state, { type: "image", id, name, image })
}

/** Opens a shell in the selected task, or in the first running task of a service. */
export function openShell(state: State, service: Named | undefined, selected?: Task): Transition {
  if (service === undefined) return noService(state)
  const model = modelOf(state.status, state.unicode)
  const candidates = selected ? [selected] : tasksInOrder(model.tasksOfService.get(service.id))
  const task = candidates.find(({ Status, NodeID = "" }) => Status.State === "running" && !model.down.has(NodeID))
  if (task === undefined) {
    return showMessage(state, selected ? "this task is not running" : `${service.name} has no running task`)
  }
  const node = model.nodes.get(task.NodeID ?? "")?.Description.Hostname
  return doing(state, { type: "shell", task: task.ID, name: `${taskName(task, model)} on ${node}` })
}

/** Removes exactly the selected row: on a task, it does not fall back to the task's service or node. */
export function removeSelected(state: State): Transition {
  const item = chosenItem(state)
  if (item?.type === "service")
    return propose(state, { type: "remove", kind: "services", id: item.id, name: item.service.name })
  if (item?.type === "node") return propose(state, { type: "remove", kind: "nodes", id: item.id, name: item.node.name })
  if (item?.type !== "resource" || !isResourceView(state.view)) {
    return showMessage(state, "select a service, node, secret, config, network or volume to remove")
  }
  const { id, name, usedBy, node } = item.resource
  return propose(state, { type: "remove resource", kind: state.view, id, name, usedBy, node })
}

export function killSelected(state: State): Transition {
  const item = chosenItem(state)
  if (item?.type !== "task") return showMessage(state, "select a task first: a lists them all")
  return propose(state, { type: "kill", id: item.id, name: item.host ? `${item.name} on ${item.host}` : item.name })
}

/** Prompts for the number of replicas, starting with the present one. */
export function askScale(state: State): Transition {
  const service = selectedService(state)
  if (service === undefined) return noService(state)
  const replicas = modelOf(state.status, state.unicode).services.get(service.id)?.Spec.Mode?.Replicated
  if (replicas === undefined) return showMessage(state, `${service.name} is not a replicated service`)
  const prompt = {
    type: "scale",
    service: service.id,
    name: service.name,
    text: String(replicas.Replicas ?? 1),
    untouched: true,
  } as const
  return still({ ...state, prompt })
}

export function scale(state: State, service: Named, text: string): Transition {
  const replicas = Number(text)
  if (!/^\d{1,6}$/.test(text.trim())) return showMessage(state, `invalid number of replicas: ${text || "none"}`, "bad")
  return doing(state, { type: "scale", service: service.id, name: service.name, replicas })
}

type MachineVerb = "crash" | "start" | "cut"

const machinePrompts: Readonly<Record<MachineVerb, (name: string) => string>> = {
  crash: (name) => `Crash ${name}?`,
  start: (name) => `Start ${name}?`,
  cut: (name) => `Cut off ${name} from all other machines?`,
}

const onlySimulated = "only available in a simulated cluster"

export function confirmMachine(state: State, verb: MachineVerb, machine: Named | undefined): Transition {
  if (!hostOutagesOf(state.status)) return showMessage(state, onlySimulated)
  if (machine === undefined) return showMessage(state, "select a node first (view 1 or 2)")
  const { name } = machine
  // The selection stays on this node, even if it was selected only for being the leader.
  const item = chosenItem(state)
  return confirm(
    item?.type === "node" ? withPosition(state, { id: item.id }) : state,
    machinePrompts[verb](name),
    verb === "cut"
      ? { type: "drydock", path: "/drydock/network/cut", body: { A: name }, done: `${name} is cut off` }
      : {
          type: "drydock",
          path: `/drydock/machines/${encodeURIComponent(name)}/${verb}`,
          done: verb === "crash" ? `${name} crashed` : `${name} started`,
        },
  )
}

export function heal(state: State): Transition {
  if (!hostOutagesOf(state.status)) return showMessage(state, onlySimulated)
  return confirm(state, "Reconnect all machines?", {
    type: "drydock",
    path: "/drydock/network/heal",
    done: "all machines are reconnected",
  })
}

const time = (state: State, body: unknown, done: string): Transition =>
  state.status.simulation === undefined
    ? showMessage(state, onlySimulated)
    : doing(state, { type: "drydock", path: "/drydock/time", body, done })

export const freeze = (state: State): Transition =>
  time(state, { Paused: true }, "time is paused: . steps, space continues")
export const go = (state: State): Transition => time(state, { Paused: false }, "time continues")
export const toggleTime = (state: State): Transition =>
  state.status.simulation?.speed === 0 ? go(state) : freeze(state)
export const stepTime = (state: State, step: number | "event"): Transition =>
  time(state, { Paused: true, Step: step }, step === "event" ? "one event" : `${step} ms`)

export const isSpeed = (speed: number): boolean => speed > 0 && speed <= 1000
export const notASpeed = (state: State): Transition =>
  showMessage(state, "the speed must be more than 0 and at most 1000", "bad")

export function setSpeed(state: State, speed: number): Transition {
  if (!isSpeed(speed)) return notASpeed(state)
  const { status } = state
  const simulation = status.simulation && { ...status.simulation, speed }
  // The new speed is shown at once, because the next key may come before the next status.
  const shown: State = simulation ? { ...state, status: { ...status, simulation } } : state
  return time(shown, { Speed: speed }, `speed ${speed}x`)
}

/** Multiplies the simulation's speed. If it is paused, it continues. */
export function changeSpeed(state: State, factor: number): Transition {
  const speed = state.status.simulation?.speed ?? 1
  return speed === 0 ? go(state) : setSpeed(state, Math.min(1000, Math.max(0.01, speed * factor)))
}
