import { isUp } from "../docker/engine/containers/container.ts"
import type { EngineFault } from "../docker/engine/fault.ts"
import { type RegistryCondition, registryConditions } from "../docker/engine/images/registry-condition.ts"
import type { Host } from "../world/host.ts"
import type { Input } from "../world/input.ts"
import type { World } from "../world/world.ts"
import {
  type Choice,
  type ClusterRows,
  cleanStopIn,
  draw,
  nth,
  type OnHost,
  type Planned,
  undoWhere,
} from "./cluster-row.ts"
import { flag, host, integer, number, oneOf, optional, text } from "./fields.ts"

/** Selects the running containers that match every field given. */
interface OnContainers extends Partial<OnHost> {
  readonly service?: string
  /** A container's name, the start of its ID, its replica ("shop_web.2") or its service. */
  readonly container?: string
}

const operations = ["pull", "create", "start"] as const
export type EngineOperation = (typeof operations)[number]

/** The faults of containers and engines. */
export interface EngineActions {
  exit: OnContainers & { readonly exitCode?: number }
  oom: OnContainers
  unhealthy: OnContainers
  hang: OnContainers
  "fail-next": OnHost & { readonly operation: EngineOperation; readonly error?: string }
  registry: OnHost & { readonly reachable: boolean; readonly condition?: RegistryCondition }
  "slow-engine": OnHost & { readonly factor: number }
  "engine-down": OnHost
  "engine-hangs": OnHost
  "engine-up": OnHost
  "recover-engine": OnHost
}

const inject = (host: string, fault: EngineFault): Input => ({ type: "engine", host, request: { op: "fault", fault } })

const onContainers = {
  fields: { host: optional(host), service: optional(text), container: optional(text) },
  needsOneOf: ["host", "service", "container"],
}

/** The name of a task's container without the task's ID, such as "shop_web.2". Other names stay as they are. */
export const replicaOf = (name: string): string => name.replace(/^(.+\.\w+)\.[a-z\d]{25}$/, "$1")

function strike(world: World, where: OnContainers, fault: (containerId: string) => EngineFault): Planned {
  const { host, service, container = "" } = where
  const inputs: Array<Input> = []
  for (const { name, engine } of world.hosts.filter(({ name }) => name === (host ?? name))) {
    for (const { Id, Name, Request, State } of engine.containers()) {
      const owner = Request.labels["com.docker.swarm.service.name"]
      const isNamed = [Name, replicaOf(Name), owner].includes(container) || Id.startsWith(container)
      if (isUp(State) && isNamed && owner === (service ?? owner)) inputs.push(inject(name, fault(Id)))
    }
  }
  return inputs.length > 0 ? inputs : { skipped: `no container ${container && `${container} `}runs there` }
}

function pickContainer<const A>({ world, host, m }: Choice, action: A): (A & OnContainers) | undefined {
  const containers = world.host(host)?.engine.containers() ?? []
  const chosen = nth(
    containers.filter(({ State }) => State.Status === "running"),
    m,
  )
  return chosen && { ...action, host, container: chosen.Id }
}

const error = "the engine is not working"

const resumeContainers = ({ name, engine }: Host): ReadonlyArray<Input> =>
  engine
    .containers()
    .filter(({ Id }) => engine.hiddenState(Id) === "hangs")
    .map(({ Id }) => inject(name, { kind: "resume", containerId: Id }))

export const engineRows: ClusterRows<EngineActions> = {
  exit: {
    ...onContainers,
    fields: { ...onContainers.fields, exitCode: optional(integer(0, 255)) },
    apply: ({ exitCode = 1, ...where }, world) =>
      strike(world, where, (containerId) => ({ kind: "exit", containerId, exitCode })),
    draws: { exit: draw("engines", 4, (choice) => pickContainer(choice, { do: "exit", exitCode: choice.m % 3 })) },
  },
  oom: {
    ...onContainers,
    apply: (where, world) => strike(world, where, (containerId) => ({ kind: "out-of-memory", containerId })),
    draws: { oom: draw("engines", 1, (choice) => pickContainer(choice, { do: "oom" })) },
  },
  unhealthy: {
    ...onContainers,
    apply: (where, world) =>
      strike(world, where, (containerId) => ({ kind: "health", containerId, health: "unhealthy" })),
    draws: { unhealthy: draw("engines", 1, (choice) => pickContainer(choice, { do: "unhealthy" })) },
  },
  hang: {
    ...onContainers,
    apply: (where, world) => strike(world, where, (containerId) => ({ kind: "hang", containerId })),
    undo: (hosts) => hosts.flatMap(resumeContainers),
    draws: { hang: draw("conditions", 1, (choice) => pickContainer(choice, { do: "hang" })) },
  },
  "fail-next": {
    fields: { host, operation: oneOf(operations), error: optional(text) },
    apply: ({ host, operation: op, ...given }) => [inject(host, { kind: "fail-next", op, error, ...given })],
    undo: undoWhere(
      ({ engine }) => engine.faults.failsNext,
      (host) => inject(host, { kind: "fail-none" }),
    ),
    draws: {
      "next-pull": draw("engines", 1, ({ host }) => ({ do: "fail-next", host, operation: "pull" })),
      "next-create": draw("engines", 1, ({ host }) => ({ do: "fail-next", host, operation: "create" })),
      "next-start": draw("engines", 1, ({ host }) => ({ do: "fail-next", host, operation: "start" })),
    },
  },
  registry: {
    fields: { host, reachable: flag, condition: optional(oneOf(registryConditions)) },
    apply: ({ host, reachable, condition }) => [
      inject(host, { kind: "registry", reachable, ...(condition && { condition }) }),
    ],
    undo: undoWhere(
      ({ engine }) => engine.faults.isOffline,
      (host) => inject(host, { kind: "registry", reachable: true }),
    ),
    draws: { "registry-down": draw("engines", 1, ({ host, m }) => ({ do: "registry", host, reachable: m % 2 === 0 })) },
  },
  "slow-engine": {
    fields: { host, factor: number("1 or more", 1) },
    apply: ({ host, factor }) => [inject(host, { kind: "slow", factor })],
    undo: undoWhere(
      ({ engine }) => engine.faults.isSlow,
      (host) => inject(host, { kind: "slow", factor: 1 }),
    ),
    draws: {
      "slow-disk": draw("engines", 1, ({ host, m }) => ({ do: "slow-engine", host, factor: nth([1, 3, 10], m) ?? 1 })),
    },
  },
  "engine-down": {
    fields: { host },
    apply: ({ host }, world) => [inject(host, { kind: "down", ...cleanStopIn(world) })],
    // This undo also wakes an engine that hangs.
    undo: undoWhere(
      ({ hasEngine }) => !hasEngine,
      (host) => inject(host, { kind: "up" }),
    ),
    draws: { "engine-down": draw("engines", 1, ({ host }) => ({ do: "engine-down", host })) },
  },
  "engine-hangs": {
    fields: { host },
    apply: ({ host }) => [inject(host, { kind: "down", runs: true })],
    draws: { "engine-hangs": draw("engines", 1, ({ host }) => ({ do: "engine-hangs", host })) },
  },
  "engine-up": {
    fields: { host },
    apply: ({ host }) => [inject(host, { kind: "up" })],
    draws: { "engine-up": draw("engines", 2, ({ host }) => ({ do: "engine-up", host })) },
  },
  "recover-engine": {
    fields: { host },
    apply(action, world) {
      const hosts = world.hosts.filter(({ name }) => name === action.host)
      return Object.values(engineRows)
        .reverse()
        .flatMap(({ undo }) => undo?.(hosts) ?? [])
    },
    describe: ({ host }) => `all faults of the engine of ${host} end`,
    draws: { recover: draw("engines", 0, ({ host }) => ({ do: "recover-engine", host })) },
  },
}
