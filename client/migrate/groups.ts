import { namespaceLabel } from "../../compose/index.ts"
import { isJobMode, modeOf } from "../../core/model/defaults.ts"
import { mountsOf } from "../../core/model/mounts.ts"
import { isNamedData, needsOneWriter } from "../../scheduler/data/holdings.ts"
import type { Service } from "../types.ts"
import { canGetHomes } from "./homes.ts"
import { hostnameOf, type Inventory, isRunning, networksOf } from "./inventory.ts"
import { isPeriodic } from "./periodic.ts"
import type { PlannedPort, ServiceMove, StackGroup } from "./plan.ts"
import { currentTasks, localSources, slotHosts, usesSlot } from "./slots.ts"
import { digestOf, eligibleNodes, isEngineSocket, isHostPort, portsOf, writesData } from "./specs.ts"

/** The user's choices for services, which cannot be derived from their specs. */
export interface ServiceChoices {
  readonly startFirst: ReadonlyArray<string>
  readonly stopFirst: ReadonlyArray<string>
  /** The services that may start on any host. */
  readonly anyHost: ReadonlyArray<string>
}

/**
 * Divides the services into groups that can move independently. Groups without an outage come first: they show cheaply
 * whether the new swarm works.
 */
export function planGroups(
  inventory: Inventory,
  choices: ServiceChoices,
  takenPorts: ReadonlyArray<number>,
): ReadonlyArray<StackGroup> {
  const taken = new Set([...takenPorts, ...inventory.services.flatMap(portsOf).map((port) => port.PublishedPort)])
  // Count down from 30000, below the ports that swarms and kernels hand out.
  let last = 30_000
  const freePort = (): number => {
    do last--
    while (taken.has(last))
    return last
  }
  const groups = connected(inventory.services, (service) => tiesOf(service, inventory)).map((services) => ({
    stacks: [...new Set(services.map(stackOf))].sort(),
    services: services.map((service) => moveOf(service, inventory, choices, freePort)),
  }))
  const outages = ({ services }: StackGroup): number => services.filter(({ order }) => order === "stop-first").length
  return groups.toSorted((a, b) => outages(a) - outages(b))
}

const stackOf = ({ Spec }: Service): string => Spec.Labels?.[namespaceLabel] ?? Spec.Name

const tiesOf = (service: Service, { networks }: Inventory): ReadonlyArray<string> => [
  `stack ${stackOf(service)}`,
  ...networksOf(service).filter((id) => networks.some(({ Id }) => Id === id)),
  ...mountsOf(service.Spec)
    .filter(isNamedData)
    .map(({ Source }) => `mount ${Source}`),
]

/** Connected components, where items that share a key are connected. */
function connected<A>(
  items: ReadonlyArray<A>,
  keysOf: (item: A) => ReadonlyArray<string>,
): ReadonlyArray<ReadonlyArray<A>> {
  let components: ReadonlyArray<{ readonly items: ReadonlyArray<A>; readonly keys: ReadonlySet<string> }> = []
  for (const item of items) {
    const keys = keysOf(item)
    const met = components.filter((one) => keys.some((key) => one.keys.has(key)))
    const joined = {
      items: [...met.flatMap((one) => one.items), item],
      keys: new Set([...keys, ...met.flatMap((one) => [...one.keys])]),
    }
    components = [...components.filter((one) => !met.includes(one)), joined]
  }
  return components.map((one) => one.items)
}

function moveOf(service: Service, inventory: Inventory, choices: ServiceChoices, freePort: () => number): ServiceMove {
  const { ID, Spec } = service
  const tasks = inventory.tasks.filter(({ ServiceID }) => ServiceID === ID)
  const isChosen = [...choices.startFirst, ...choices.stopFirst].includes(Spec.Name) && tasks.some(isRunning)
  const periodic = !isChosen && !isJobMode(modeOf(Spec)) && isPeriodic(service, tasks)
  const placed = periodic ? currentTasks(tasks, ID) : tasks.filter(isRunning)
  const hosts = placed.map(({ NodeID }) => hostnameOf(inventory.nodes, NodeID))
  const { Condition = "any", MaxAttempts = 0 } = Spec.TaskTemplate.RestartPolicy ?? {}
  const reason = whyStopFirst(service, inventory, choices)
  const orderOf = (): ServiceMove["order"] => {
    if (isJobMode(modeOf(Spec))) return "parked"
    if (periodic || Spec.Mode?.Replicated?.Replicas === 0) return "idle"
    if (hosts.length === 0 && Condition !== "any" && tasks.some(({ Status }) => Status.State === "complete"))
      return Spec.Mode?.Replicated ? "idle" : "parked"
    if (hosts.length === 0 && Spec.Mode?.Global && eligibleNodes(service, inventory.nodes).length === 0) return "idle"
    return reason === "" ? "start-first" : "stop-first"
  }
  const order = orderOf()
  const ports = portsOf(service).flatMap((config): ReadonlyArray<PlannedPort> => {
    const { Protocol: protocol = "tcp", PublishedPort: port, TargetPort: target = 0 } = config
    if (!port || protocol === "sctp") return []
    if (!isHostPort(config)) return [{ protocol, port, target }]
    return order === "start-first" ? [{ protocol, port, target, standIn: freePort() }] : []
  })
  const usesApi = mountsOf(Spec).some(isEngineSocket)
  const givesUp = Condition === "none" || MaxAttempts > 0
  const keepsSlots =
    !choices.anyHost.includes(Spec.Name) &&
    usesSlot(service, inventory) &&
    (localSources(service).length > 0 || hasFixedHostPort(service)) &&
    slotHosts(service, inventory) !== undefined
  const getsHomes = order === "stop-first" && !choices.anyHost.includes(Spec.Name) && canGetHomes(service, inventory)
  const pinsSlots =
    !getsHomes &&
    !choices.anyHost.includes(Spec.Name) &&
    (keepsSlots || (order === "stop-first" && writesData(Spec))) &&
    localSources(service).length > 0 &&
    slotHosts(service, inventory) !== undefined

  return {
    id: ID,
    name: Spec.Name,
    order,
    reason,
    givesUp,
    usesApi,
    hosts: hosts.toSorted(),
    ports,
    digest: digestOf(Spec),
    ...(periodic && { isPeriodic: true }),
    ...(keepsSlots && { keepsSlots }),
    ...(getsHomes && { getsHomes }),
    ...(pinsSlots && { pinsSlots }),
  }
}

const hasFixedHostPort = (service: Service): boolean =>
  portsOf(service).some((port) => isHostPort(port) && Boolean(port.PublishedPort))

/** Why a service must stop before its new tasks start, or "" if old and new tasks can run at once. */
function whyStopFirst(
  service: Service,
  inventory: Inventory,
  { startFirst, stopFirst, anyHost }: ServiceChoices,
): string {
  const { Spec } = service
  if (stopFirst.includes(Spec.Name)) return "--stop-first"
  if (networksOf(service).some((id) => inventory.networkNames.get(id) === "host")) return "it is on the host's network"
  // A UDP host port cannot use a stand-in: its clients never open a new connection, and would stay with the stand-in
  // after it is gone.
  if (portsOf(service).some((port) => isHostPort(port) && (port.Protocol ?? "tcp") !== "tcp"))
    return "it has a host port that is not TCP"
  // The rolling update that follows a stand-in could exchange the slots' hosts.
  const hasSeveralSlots = usesSlot(service, inventory) && slotHosts(service, inventory) !== undefined
  if (hasSeveralSlots && hasFixedHostPort(service) && !anyHost.includes(Spec.Name))
    return "each slot must keep its host port"
  if (startFirst.includes(Spec.Name)) return ""
  if (Spec.TaskTemplate.Resources?.Reservations?.GenericResources?.length) return "it reserves devices"
  const written = mountsOf(Spec).find(needsOneWriter)
  return written ? `it writes to ${written.Source}` : ""
}
