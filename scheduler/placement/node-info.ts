import { InvariantViolation } from "../../core/errors.ts"
import type { Node } from "../../core/model/node.ts"
import type { GenericResource } from "../../core/model/resources.ts"
import { GenericClaims } from "./generic-resources.ts"
import type { Request } from "./request.ts"

/** Resources that a task reserves on its node until it has ended. */
export interface Reservation {
  readonly info: NodeInfo
  readonly request: Request
  readonly generic: ReadonlyArray<GenericResource> | undefined
  /** Whether the task counts towards the node's load. It does not once it is told to stop. */
  active: boolean
}

/** Number of active tasks of one service by node. */
export type Spread = ReadonlyMap<NodeInfo, number>

/**
 * The scheduler's view of a node: its object and the resources reserved on it. It corresponds to swarmkit's NodeInfo.
 */
export class NodeInfo {
  readonly id: string
  /** A small number that is unique to this node, used as its index in per-node arrays. */
  readonly order: number
  /** The node's object, or undefined if it does not exist (its tasks may outlive it for a moment). */
  node: Node | undefined
  /** Whether the node takes new tasks: it is ready and active. */
  isOpen = false
  reservations = 0
  /** The number of the node's active tasks. */
  tasks = 0
  /** The node's neighbours in LoadOrder's list of nodes with the same number of tasks. */
  before: NodeInfo | undefined
  after: NodeInfo | undefined
  /** The number of tasks under which LoadOrder lists the node, or -1 if it is not listed. */
  load = -1
  readonly #services: ReadonlyMap<string, Spread>
  #nanoCpus = 0
  #memoryBytes = 0
  #hostPorts: Map<string, number> | undefined
  #generic: GenericClaims | undefined

  constructor(id: string, order: number, services: ReadonlyMap<string, Spread>) {
    this.id = id
    this.order = order
    this.#services = services
  }

  /** Updates the node's object, which is undefined once it has been removed. */
  become(node: Node | undefined): void {
    this.node = node
    this.isOpen = node?.Status.State === "ready" && node.Spec.Availability === "active"
  }

  tasksOf(serviceId: string): number {
    return this.#services.get(serviceId)?.get(this) ?? 0
  }

  get reservedNanoCpus(): number {
    return this.#nanoCpus
  }

  get reservedMemoryBytes(): number {
    return this.#memoryBytes
  }

  get freeNanoCpus(): number {
    return (this.node?.Description.Resources.NanoCPUs ?? 0) - this.#nanoCpus
  }

  get freeMemoryBytes(): number {
    return (this.node?.Description.Resources.MemoryBytes ?? 0) - this.#memoryBytes
  }

  hasHostPort(key: string): boolean {
    return this.#hostPorts?.has(key) ?? false
  }

  /** Chooses generic resources for a task; undefined if there are too few. */
  chooseGeneric(requested: ReadonlyArray<GenericResource>): ReadonlyArray<GenericResource> | undefined {
    this.#generic ??= new GenericClaims()
    return this.#generic.choose(this.node?.Description.Resources.GenericResources ?? [], requested)
  }

  /** Reserves (`by` 1) or releases (`by` -1) everything but the counts of active tasks, which the index keeps. */
  reserve({ request, generic }: Reservation, by: 1 | -1): void {
    this.reservations += by
    if (this.reservations < 0) throw new InvariantViolation(`node ${this.id}: more was released than reserved`, request)
    this.#nanoCpus += by * request.nanoCpus
    this.#memoryBytes += by * request.memoryBytes
    if (request.hostPorts.length > 0) {
      this.#hostPorts ??= new Map()
      for (const port of request.hostPorts) add(this.#hostPorts, port, by)
    }
    if (generic) {
      this.#generic ??= new GenericClaims()
      this.#generic.reserve(generic, by)
    }
  }
}

/** Adds to a count, removing it when it becomes 0. */
export function add<K>(counts: Map<K, number>, key: K, by: number): void {
  const count = (counts.get(key) ?? 0) + by
  if (count < 0) throw new InvariantViolation("more was released than reserved", key)
  if (count === 0) counts.delete(key)
  else counts.set(key, count)
}
