import { localVolumes } from "../../../scheduler/explain/volumes.ts"
import { chosenItem, pageOf } from "./items.ts"
import { modelOf } from "./model.ts"
import type { Availability, Effect, Message, State } from "./state.ts"

/** A new state and the effects to execute. */
export interface Transition {
  readonly state: State
  readonly effects: ReadonlyArray<Effect>
}

export const still = (state: State): Transition => ({ state, effects: [] })
export const doing = (state: State, ...effects: ReadonlyArray<Effect>): Transition => ({ state, effects })

export const showMessage = (state: State, text: string, tone: Message["tone"] = "warn"): Transition =>
  still({ ...state, message: { text, tone } })

interface Named {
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
  const nodeId = item?.type === "task" ? item.task.NodeID : undefined
  const node = modelOf(state.status, state.unicode).nodes.get(nodeId ?? "")
  return node && { id: node.ID, name: node.Description.Hostname }
}

/** The service that an action applies to. */
export function selectedService(state: State): Named | undefined {
  const page = pageOf(state)
  if (page?.type === "service") return { id: page.id, name: page.name }
  const item = chosenItem(state)
  if (item?.type === "service") return { id: item.id, name: item.service.name }
  const id = item?.type === "task" ? item.task.ServiceID : undefined
  const service = modelOf(state.status, state.unicode).services.get(id ?? "")
  return service && { id: service.ID, name: service.Spec.Name }
}

export const confirm = (state: State, question: string, effect: Effect): Transition =>
  still({ ...state, prompt: { type: "confirm", question, effect } })

const availabilityWord = { drain: "Drain", pause: "Pause", active: "Activate" } as const

export function setAvailability(state: State, node: Named | undefined, to: Availability): Transition {
  if (node === undefined) return showMessage(state, "select a node first (1)")
  const volumes = to === "drain" ? volumesOn(state, node.id) : []
  const data = volumes.length === 0 ? "" : ` Its volumes stay: ${volumes.join(", ")}.`
  return confirm(state, `${availabilityWord[to]} ${node.name}?${data}`, {
    type: "availability",
    node: node.id,
    name: node.name,
    to,
  })
}

/** The volumes of tasks on a node that would start elsewhere without them. */
function volumesOn({ status }: State, nodeId: string): ReadonlyArray<string> {
  const here = status.tasks.filter(
    ({ NodeID, Slot, DesiredState }) => NodeID === nodeId && Slot !== undefined && DesiredState === "running",
  )
  const services = new Set(here.map(({ ServiceID }) => ServiceID))
  const specs = status.services.filter(({ ID }) => services.has(ID)).map(({ Spec }) => Spec.TaskTemplate)
  return [...new Set(specs.flatMap(localVolumes))]
}

export function restart(state: State, service: Named | undefined): Transition {
  if (service === undefined) return showMessage(state, "select a service first (3)")
  return confirm(state, `Restart all tasks of ${service.name}?`, {
    type: "restart",
    service: service.id,
    name: service.name,
  })
}

/** Prompts for the number of replicas, starting with the present one. */
export function askScale(state: State): Transition {
  const service = selectedService(state)
  if (service === undefined) return showMessage(state, "select a service first (3)")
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
  cut: (name) => `Disconnect ${name} from all other machines?`,
}

const onlySimulated = "only available in a simulated cluster"

export function confirmMachine(state: State, verb: MachineVerb, machine: Named | undefined): Transition {
  if (state.status.simulation === undefined) return showMessage(state, onlySimulated)
  if (machine === undefined) return showMessage(state, "select a machine first (1 or 2)")
  const { name } = machine
  return confirm(
    state,
    machinePrompts[verb](name),
    verb === "cut"
      ? { type: "drydock", path: "/drydock/network/cut", body: { A: name }, done: `${name} is disconnected` }
      : {
          type: "drydock",
          path: `/drydock/machines/${encodeURIComponent(name)}/${verb}`,
          done: verb === "crash" ? `${name} crashed` : `${name} started`,
        },
  )
}

export function heal(state: State): Transition {
  if (state.status.simulation === undefined) return showMessage(state, onlySimulated)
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
  // Shown at once: the next key may come before the next status.
  const shown: State = simulation ? { ...state, status: { ...status, simulation } } : state
  return time(shown, { Speed: speed }, `speed ${speed}x`)
}

/** Multiplies the simulation's speed. If it is paused, it continues. */
export function changeSpeed(state: State, factor: number): Transition {
  const speed = state.status.simulation?.speed ?? 1
  return speed === 0 ? go(state) : setSpeed(state, Math.min(1000, Math.max(0.01, speed * factor)))
}
