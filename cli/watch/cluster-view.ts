import { namespaceLabel } from "../../client/release/namespace.ts"
import { naturalCompare } from "../../core/go/natural-order.ts"
import type { Instant } from "../../core/instant.ts"
import type { Service } from "../../core/model/service.ts"
import type { Problem } from "../../nodes/protocol/problem.ts"
import { quorumOf } from "../../nodes/protocol/quorum.ts"
import type { ClusterStatus, ManagerView } from "../../nodes/protocol/status.ts"
import { type CellStyle, nodeTasks, type Waiting, waitingGroups } from "./cells.ts"
import { coloursOf } from "./colours.ts"
import type { Glyphs } from "./glyphs.ts"
import { type ClusterHealth, clusterHealth } from "./health.ts"
import { type LatestEvent, latestEvents } from "./latest-events.ts"
import { type NodeRow, nodeRows } from "./node-rows.ts"
import { type ServiceRow, serviceRows } from "./services.ts"
import { countTasks } from "./task-counts.ts"
import { printable } from "./width.ts"

/** Contents of the overview, in order and printable, before layout. */
export interface ClusterView {
  readonly now: Instant
  readonly simulation: ClusterStatus["simulation"]
  readonly index: number
  readonly health: ClusterHealth
  /** The cluster's problems. Their texts have not been made printable yet. */
  readonly problems: ReadonlyArray<Problem>
  /** The name of the manager that reported the status. It is undefined in a simulation. */
  readonly via: string | undefined
  readonly managers: ReadonlyArray<ManagerRow>
  readonly nodes: ReadonlyArray<NodeRow>
  /** Hosts that run and belong to no swarm. */
  readonly outside: ReadonlyArray<string>
  readonly services: ReadonlyArray<ServiceRow>
  readonly waiting: ReadonlyArray<Waiting>
  /** The latest events, newest first. */
  readonly events: ReadonlyArray<LatestEvent>
}

/**
 * A manager's row. `vote` is the name of the manager it voted for, "" for none. `behind` means that it has not applied
 * all committed entries.
 */
export interface ManagerRow extends Omit<ManagerView, "vote" | "host"> {
  readonly vote: string
  readonly host: string
  readonly behind: boolean
}

/** The most events in the view, which is more than any screen shows. */
const events_max = 100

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
  const quorum = quorumOf(status)
  const nodes = nodeRows(status, { tasks: nodeTasks(known, style, glyphs), outages: known.outages, quorum, clean })
  const { problems } = status
  const services = serviceRows(status, known, colours, glyphs, problems)
  const own = status.simulation ? undefined : status.managers.find(({ partial }) => !partial)
  return {
    now: status.now,
    health: clusterHealth(status, quorum, nodes, services, problems),
    problems,
    via: own && clean(own.name),
    simulation: status.simulation && { ...status.simulation, seed: clean(status.simulation.seed) },
    index: status.index,
    managers: managerRows(status, clean),
    nodes,
    outside: (status.simulation?.outside ?? []).map(clean),
    services,
    waiting: waitingGroups(known, style, glyphs).map((group) => ({ ...group, reason: clean(group.reason) })),
    events: latestEvents(status)
      .slice(0, events_max)
      .map((event) => ({ ...event, text: clean(event.text) })),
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
