// Finds the services and volumes that belong on one node. Services and protected volumes form a graph, and a group is a
// connected part of it.

import type { Service } from "../../core/model/service.ts"
import { stackNameOf } from "../../core/model/stack.ts"
import { isTerminal, type Task } from "../../core/model/task.ts"
import { connectedTo, mayHaveTies, type Tie, tiesBetween } from "../../core/model/together.ts"
import type { VolumeRecord } from "../../core/model/volume.ts"
import type { Reader } from "../../core/store/reader.ts"
import { slotKey } from "../../core/store/tables.ts"
import { type Binding, bindingOf, recordsOf } from "../volumes/binding.ts"
import { claimsOfService, claimsOfTask } from "../volumes/claims.ts"
import type { LiveUser } from "../volumes/users.ts"

/**
 * A member of a group. It is a whole service, or a single replica if only that replica's own volumes tie it to a node.
 */
export interface Member {
  readonly service: Service
  readonly slot?: number | undefined
}

/** The members and volumes of a group, both sorted by name. A search finds the same group from any of them. */
export interface Group {
  readonly members: ReadonlyArray<Member>
  readonly volumes: ReadonlyArray<VolumeRecord>
}

/** Decides which ties a search follows. */
export type Reach = (tie: Tie) => boolean

/** Follows all ties, which gives the whole group, for which a node is chosen. */
export const allTies: Reach = () => true

/**
 * Follows firm ties, which gives the part of a group that moves as one. A reader or a job does not connect two parts,
 * unless it has a firm tie to another service. So it prevents no move.
 */
export const firmTies: Reach = ({ isFirm }) => isFirm

/** Follows the ties that the user has asked for with a label. */
export const keyTies: Reach = ({ kind }) => kind === "key"

type Vertex = Member | VolumeRecord

interface Edge extends Tie {
  readonly to: Vertex
}

/** A protected volume that a member mounts. */
interface Use {
  readonly record: VolumeRecord
  readonly user: LiveUser
  readonly isOwner: boolean
}

const isMember = (vertex: Vertex): vertex is Member => "service" in vertex

/** Finds groups. It caches what it has read, so it is valid only until a service or a volume changes. */
export class TieGraph {
  readonly #reader: Reader
  readonly #bindings = new Map<string, Binding>()
  readonly #members = new Map<string, Member>()
  readonly #uses = new Map<Member, ReadonlyArray<Use>>()
  readonly #ties = new Map<string, ReadonlyArray<Edge>>()

  constructor(reader: Reader) {
    this.#reader = reader
  }

  groupOf(start: Vertex, reach: Reach = allTies): Group {
    const first = isMember(start) ? this.memberOf(start) : (this.#reader.get("volumes", start.ID) ?? start)
    const vertices = connectedTo<Vertex>(first, (vertex) =>
      this.#edgesOf(vertex).flatMap((edge) => (reach(edge) ? edge.to : [])),
    )
    const volumes = vertices.flatMap((vertex) => (isMember(vertex) ? [] : vertex))
    return {
      members: vertices.filter(isMember).sort(byName),
      volumes: volumes.sort((a, b) => (a.ID < b.ID ? -1 : 1)),
    }
  }

  /** The canonical `Member` object for a replica, so that members can be compared by identity within this graph. */
  memberOf({ service, slot }: Member): Member {
    const key = `${service.ID} ${slot}`
    const member = this.#members.get(key) ?? this.#findMember({ service, slot })
    this.#members.set(key, member)
    return member
  }

  /** The ties that a service's spec has to other services. */
  tiesOf(service: Service): ReadonlyArray<Tie> {
    return this.#edgesToServices(service)
  }

  #findMember(member: Member): Member {
    const { service, slot } = member
    if (slot === undefined) return member
    const isAlone = this.tiesOf(service).length === 0 && this.#usesOf(member).every(({ user }) => user.slot === slot)
    return isAlone ? member : this.memberOf({ service })
  }

  #edgesOf(vertex: Vertex): ReadonlyArray<Edge> {
    if (isMember(vertex)) {
      const toVolumes = this.#usesOf(vertex).map(({ record }) => this.#volumeEdge(vertex, record))
      return [...this.#edgesToServices(vertex.service), ...toVolumes]
    }
    return this.#bindingOf(vertex).bound.map((user) => {
      const member = this.memberOf(user)
      return this.#volumeEdge(member, member)
    })
  }

  /**
   * The tie between a member and its volume. It is firm if the member owns a volume. A mere reader can wait until its
   * volumes are on one node, so its tie is firm only if other services would have to wait with it.
   */
  #volumeEdge(member: Member, to: Vertex): Edge {
    const isFirm = this.#usesOf(member).some(({ isOwner }) => isOwner) || this.tiesOf(member.service).some(firmTies)
    return { kind: "volume", isFirm, to }
  }

  #edgesToServices(service: Service): ReadonlyArray<Edge> {
    const { ID, Spec } = service
    if (!mayHaveTies(Spec)) return []
    const edges =
      this.#ties.get(ID) ??
      this.#reader
        .find("services", "stack", stackNameOf(Spec) ?? "")
        .filter((other) => other.ID !== ID)
        .flatMap((other) =>
          tiesBetween(Spec, other.Spec).map((tie) => ({ ...tie, to: this.memberOf({ service: other }) })),
        )
    this.#ties.set(ID, edges)
    return edges
  }

  #usesOf(member: Member): ReadonlyArray<Use> {
    const uses = this.#uses.get(member) ?? this.#findUses(member)
    this.#uses.set(member, uses)
    return uses
  }

  #findUses(member: Member): ReadonlyArray<Use> {
    const reader = this.#reader
    const { service, slot } = member
    // A single slot's volumes are found by its claims, because the service's index has those of all replicas, maybe
    // thousands.
    const records =
      slot === undefined
        ? reader.find("volumes", "service", service.Spec.Name)
        : recordsOf(reader, [
            ...claimsOfService(reader, service, slot),
            ...tasksOf(reader, member).flatMap((task) => claimsOfTask(reader, task)),
          ])

    return records.flatMap((record) => {
      const { bound, owners } = this.#bindingOf(record)
      const user = bound.find((candidate) => candidate.service.ID === service.ID)
      const isOfOtherReplica = slot !== undefined && (user?.slot ?? slot) !== slot
      return user === undefined || isOfOtherReplica ? [] : { record, user, isOwner: owners.includes(user) }
    })
  }

  #bindingOf(record: VolumeRecord): Binding {
    const binding = this.#bindings.get(record.ID) ?? bindingOf(this.#reader, record)
    this.#bindings.set(record.ID, binding)
    return binding
  }
}

export const groupOf = (reader: Reader, start: Vertex, reach: Reach = allTies): Group =>
  new TieGraph(reader).groupOf(start, reach)

/** The distinct services of a group's members. */
export const servicesOf = ({ members }: Group): ReadonlyArray<Service> => [
  ...new Map(members.map(({ service }) => [service.ID, service])).values(),
]

/** The services that run on one node with this one, itself included. Empty if it is in no group with other services. */
export function companionsOf(reader: Reader, service: Service): ReadonlyArray<Service> {
  const services = servicesOf(groupOf(reader, { service }))
  return services.length > 1 ? services : []
}

/** The tasks of a member that have not ended. */
export function tasksOf(reader: Reader, { service, slot: Slot }: Member): ReadonlyArray<Task> {
  const tasks =
    Slot === undefined
      ? reader.find("tasks", "service", service.ID)
      : reader.find("tasks", "slot", slotKey({ ServiceID: service.ID, Slot }))
  return tasks.filter(({ Status }) => !isTerminal(Status.State))
}

function byName(a: Member, b: Member): number {
  const [first, second] = [a.service.Spec.Name, b.service.Spec.Name]
  if (first === second) return (a.slot ?? 0) - (b.slot ?? 0)
  return first < second ? -1 : 1
}
