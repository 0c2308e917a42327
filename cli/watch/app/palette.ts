import { hostOutagesOf } from "../../../nodes/protocol/status.ts"
import { modelOf } from "./model.ts"
import { canGoBack } from "./past.ts"
import type { State } from "./state.ts"
import { type View, views } from "./views.ts"

/** The kind of argument that a command after `:` takes. */
type Operand =
  | "none"
  | "name"
  | "time"
  | "node"
  | "machine"
  | "service"
  | "service or stack"
  | "service and value"
  | "number"
  | "number?"

export interface PaletteCommand {
  readonly name: string
  readonly takes: Operand
  readonly meaning: string
  /** Set if the command is offered only where hosts can be crashed. */
  readonly fault?: true
  /** Set if the command is offered only in a simulated cluster. */
  readonly simulated?: true
  /** Set if the command is offered only where the screen can go back in time. */
  readonly past?: true
  /** Set if an abbreviation that fits both this command and another one means the other. */
  readonly yields?: true
}

const viewMeaning: Readonly<Record<View, string>> = {
  cluster: "health, nodes, services and latest events",
  raft: "managers and their logs",
  services: "services and their tasks",
  events: "cluster events",
  time: "simulated time",
  secrets: "secrets and their users",
  configs: "configs and their users",
  networks: "networks and their users",
  volumes: "volumes and their users",
  stacks: "stacks and their releases",
}

const paletteCommands: ReadonlyArray<PaletteCommand> = [
  ...views.map((name): PaletteCommand => ({ name, takes: "none", meaning: viewMeaning[name] })),
  { name: "node", takes: "node", meaning: "open a node" },
  { name: "service", takes: "service", meaning: "open a service" },
  { name: "why", takes: "name", meaning: "explain what happened to a service, task or node" },
  { name: "logs", takes: "service or stack", meaning: "follow the logs of a service or stack" },
  { name: "shell", takes: "service", meaning: "open a shell in a task of a service" },
  { name: "drain", takes: "node", meaning: "drain a node" },
  { name: "pause", takes: "node", meaning: "pause a node" },
  { name: "activate", takes: "node", meaning: "activate a node" },
  { name: "promote", takes: "node", meaning: "make a node a manager" },
  { name: "demote", takes: "node", meaning: "make a node a worker" },
  { name: "scale", takes: "service and value", meaning: "scale a service" },
  { name: "restart", takes: "service", meaning: "restart a service" },
  { name: "image", takes: "service and value", meaning: "update the image of a service" },
  { name: "rollback", takes: "service", meaning: "roll back a service" },
  { name: "remove", takes: "service", meaning: "remove a service" },
  { name: "crash", takes: "machine", meaning: "crash a machine", fault: true },
  { name: "start", takes: "machine", meaning: "start a machine", fault: true },
  { name: "cut", takes: "machine", meaning: "disconnect a machine", fault: true },
  { name: "heal", takes: "none", meaning: "reconnect all machines", fault: true },
  { name: "freeze", takes: "none", meaning: "pause time", simulated: true },
  { name: "go", takes: "none", meaning: "continue time", simulated: true },
  { name: "speed", takes: "number", meaning: "set the speed of time", simulated: true },
  { name: "step", takes: "number?", meaning: "step one event, or a number of milliseconds", simulated: true },
  { name: "goto", takes: "time", meaning: "go to a time: 12.5, 1m30s, -10s", simulated: true, past: true },
  { name: "now", takes: "none", meaning: "return to now", simulated: true, past: true },
  { name: "nodes", takes: "none", meaning: "list all nodes", yields: true },
  { name: "svc", takes: "none", meaning: viewMeaning.services, yields: true },
  { name: "tasks", takes: "none", meaning: "list all tasks", yields: true },
  { name: "help", takes: "none", meaning: "show the keys" },
  { name: "quit", takes: "none", meaning: "quit drydock" },
]

const reading = new Set([
  ...views,
  "nodes",
  "svc",
  "tasks",
  "node",
  "service",
  "why",
  "logs",
  "goto",
  "now",
  "help",
  "quit",
])

export const commandsFor = (state: State): ReadonlyArray<PaletteCommand> =>
  paletteCommands.filter(
    ({ name, fault, simulated, past }) =>
      (!state.isReadOnly || reading.has(name)) &&
      (!fault || hostOutagesOf(state.status)) &&
      (!simulated || state.status.simulation !== undefined) &&
      (!past || canGoBack(state)),
  )

/** Completions of a palette command, the most likely first. */
export function completions(state: State, text: string): ReadonlyArray<string> {
  const [first = "", ...rest] = text.trimStart().split(/\s+/)
  if (rest.length === 0) {
    return commandsFor(state)
      .filter(({ name }) => name.startsWith(first))
      .map(({ name, takes }) => (takes === "none" ? name : `${name} `))
  }
  const command = commandsFor(state).find(({ name }) => name === first)
  if (command === undefined || rest.length > 1) return []
  const names = namesFor(state, command.takes)
  const more = command.takes === "service and value" ? " " : ""
  return names.filter((name) => name.startsWith(rest[0] ?? "")).map((name) => `${first} ${name}${more}`)
}

function namesFor(state: State, takes: Operand): ReadonlyArray<string> {
  const { cluster } = modelOf(state.status, state.unicode)
  if (takes === "name") return [...cluster.services, ...cluster.nodes].map(({ name }) => name)
  if (takes === "node" || takes === "machine") return cluster.nodes.map(({ name }) => name)
  if (takes === "service" || takes === "service and value") return cluster.services.map(({ name }) => name)
  if (takes === "service or stack") {
    return [...new Set(cluster.services.flatMap(({ stack, name }) => (stack === "" ? [name] : [stack, name])))]
  }
  return []
}
