import { naturalCompare } from "../../core/go/natural-order.ts"
import type { Instant } from "../../core/instant.ts"
import type { Service } from "../../core/model/service.ts"
import type { ClusterStatus, ManagerView, StatusEvent } from "../../nodes/protocol/status.ts"
import { namespaceLabel } from "../stack/namespace.ts"
import { type CellStyle, type NodeTasks, nodeTasks, type Waiting, waitingGroups } from "./cells.ts"
import { coloursOf } from "./colours.ts"
import type { Glyphs } from "./glyphs.ts"
import { type Outage, shownState } from "./outages.ts"
import { type ServiceRow, serviceRows } from "./services.ts"
import { countTasks } from "./task-counts.ts"
import { printable } from "./width.ts"

/** Contents of the overview, in order and printable, before layout. */
export interface ClusterView {
  readonly now: Instant
  readonly simulation: ClusterStatus["simulation"]
  readonly index: number
  readonly managers: ReadonlyArray<ManagerRow>
  readonly nodes: ReadonlyArray<NodeRow>
  /** Hosts that run and belong to no swarm. */
  readonly outside: ReadonlyArray<string>
  readonly services: ReadonlyArray<ServiceRow>
  readonly waiting: ReadonlyArray<Waiting>
  readonly events: ReadonlyArray<StatusEvent>
}

/**
 * A manager's row. `vote` is the name of the manager it voted for, "" for none. `behind`: it has not applied all
 * committed entries.
 */
export interface ManagerRow extends Omit<ManagerView, "vote" | "host"> {
  readonly vote: string
  readonly host: string
  readonly behind: boolean
}

export interface NodeRow {
  readonly id: string
  readonly name: string
  readonly role: "manager" | "worker"
  readonly leader: boolean
  /** As `shownState` words it. */
  readonly state: string
  readonly outage: Outage | undefined
  readonly availability: string
  readonly tasks: NodeTasks
}

/** The symbol before a node's name. States differ in shape, not only in colour. */
export function nodeGlyph({ state, outage }: NodeRow, glyphs: Glyphs): string {
  if (outage === "cut off" || outage === "unreachable") return glyphs.nodeCutOff
  return state === "ready" ? glyphs.nodeUp : glyphs.nodeDown
}

/** More than any screen shows. */
const events_max = 300

/** Builds the overview of a status. Pure. */
export function clusterViewOf(status: ClusterStatus, glyphs: Glyphs): ClusterView {
  const clean = (text: string) => printable(text, glyphs.unicode)
  const names = shortNames(status.services)
  const colours = coloursOf(status.services)
  const known = countTasks(status)
  const style: CellStyle = (serviceId) => ({
    name: clean(names.get(serviceId) ?? serviceId.slice(0, 8)),
    colour: colours.get(serviceId) ?? "faint",
  })
  return {
    now: status.now,
    simulation: status.simulation && { ...status.simulation, seed: clean(status.simulation.seed) },
    index: status.index,
    managers: managerRows(status, clean),
    nodes: nodeRows(status, nodeTasks(known, style, glyphs), known.outages, clean),
    outside: (status.simulation?.outside ?? []).map(clean),
    services: serviceRows(status.services, known, colours, glyphs),
    waiting: waitingGroups(known, style, glyphs).map((group) => ({ ...group, reason: clean(group.reason) })),
    events: status.events.slice(-events_max).map((event) => ({ ...event, text: clean(event.text) })),
  }
}

function managerRows(status: ClusterStatus, clean: (text: string) => string): ReadonlyArray<ManagerRow> {
  const byRaftId = new Map<number, string>()
  for (const { ManagerStatus, Description } of status.nodes) {
    if (ManagerStatus?.RaftID !== undefined) byRaftId.set(ManagerStatus.RaftID, clean(Description.Hostname))
  }
  const committed = status.managers.reduce((most, { commit }) => Math.max(most, commit), 0)
  return status.managers
    .map((manager) => ({
      ...manager,
      name: clean(manager.name),
      host: clean(manager.host ?? ""),
      role: manager.running ? manager.role : ("stopped" as const),
      vote: manager.vote === 0 ? "" : (byRaftId.get(manager.vote) ?? String(manager.vote)),
      behind: manager.running && manager.applied < committed,
    }))
    .sort((a, b) => naturalCompare(a.name, b.name))
}

const noTasks: NodeTasks = { count: 0, cells: () => [] }

function nodeRows(
  status: ClusterStatus,
  tasks: ReadonlyMap<string, NodeTasks>,
  outages: ReadonlyMap<string, Outage>,
  clean: (text: string) => string,
): ReadonlyArray<NodeRow> {
  return status.nodes
    .map((node) => ({
      id: node.ID,
      name: clean(node.Description.Hostname || node.ID.slice(0, 12)),
      role: node.Spec.Role,
      leader: node.ManagerStatus?.Leader === true,
      state: shownState(node, outages.get(node.ID)),
      outage: outages.get(node.ID),
      availability: node.Spec.Availability,
      tasks: tasks.get(node.ID) ?? noTasks,
    }))
    .sort((a, b) => (a.role === b.role ? naturalCompare(a.name, b.name) : a.role === "manager" ? -1 : 1))
}

/** Service names by ID, without the stack's name where that is unambiguous. */
function shortNames(services: ReadonlyArray<Service>): ReadonlyMap<string, string> {
  const short = (service: Service): string => {
    const { Name, Labels } = service.Spec
    const prefix = `${Labels?.[namespaceLabel]}_`
    return Name.startsWith(prefix) && Name.length > prefix.length ? Name.slice(prefix.length) : Name
  }
  const uses = new Map<string, number>()
  for (const service of services) {
    for (const name of new Set([short(service), service.Spec.Name])) uses.set(name, (uses.get(name) ?? 0) + 1)
  }
  return new Map(
    services.map((service) => {
      const name = short(service)
      return [service.ID, (uses.get(name) ?? 0) > 1 ? service.Spec.Name : name]
    }),
  )
}
