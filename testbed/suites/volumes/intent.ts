import type { Instant } from "../../../core/instant.ts"
import type { Service } from "../../../core/model/service.ts"
import type { Task } from "../../../core/model/task.ts"
import type { Applied } from "../../../core/store/change.ts"
import type { ClusterStore } from "../../../core/store/store.ts"
import { isAlive, isAssignment, isWanted } from "../../../sim/chaos/cluster/checkers/tasks.ts"
import type { World } from "../../../sim/world/world.ts"
import { type Copies, findHolders, noWrite, readLatest, type Write } from "./copies.ts"
import { Protection } from "./protection.ts"
import { isWriter, mountedVolumes, policyLabel, volumeNames } from "./services.ts"

/**
 * Which volumes the operator wants protected. A request may take effect without a response, so this follows the
 * committed services and tasks. It never reads the managers' records of volumes, which are what is being tested.
 */
export class Intent {
  readonly protections = new Map<string, Protection>()
  /** When each task was assigned, and when each service was removed, by ID. */
  readonly assignedAt = new Map<string, Instant>()
  readonly removedAt = new Map<string, Instant>()
  readonly #world: World
  readonly #copies: Copies
  /** When each entry was committed, by index. */
  readonly #committedAt: Array<Instant> = []
  #services: ReadonlyArray<Service> = []

  constructor(world: World, copies: Copies) {
    this.#world = world
    this.#copies = copies
    world.observe(({ manager }, output) => {
      if (output.type !== "applied" || output.index < this.#committedAt.length || manager === undefined) return
      this.#committedAt[output.index] = world.now
      this.#follow(manager.store, output.changes)
    })
  }

  /** When the entry with this index was committed. */
  commitTime(index: number): Instant {
    return this.#committedAt[index] ?? 0
  }

  /** Notes that the managers go back to an older state. Labels that were added since then are lost with it. */
  rewind(index: number, asOf: Instant): void {
    this.#committedAt.length = index + 1
    for (const [volume, { since }] of this.protections) if (since > asOf) this.protections.delete(volume)
  }

  /** Ends the protection of volumes that no service uses, if the operator has deleted them or no host ever created them. */
  releaseDeleted(): void {
    for (const [volume, { isDeleted, required }] of this.protections) {
      if (this.#findUsers(volume).length > 0) continue
      const wasNeverCreated = required === noWrite && findHolders(this.#world, volume).length === 0
      if (isDeleted || wasNeverCreated) this.protections.delete(volume)
    }
  }

  #findUsers(volume: string): ReadonlyArray<Service> {
    return this.#services.filter(({ Spec }) => mountedVolumes(Spec).includes(volume))
  }

  #follow(store: ClusterStore, changes: ReadonlyArray<Applied>): void {
    const { now } = this.#world
    for (const { id } of changes.filter(isAssignment)) this.assignedAt.set(id, now)
    for (const { ID } of this.#services) this.removedAt.set(ID, now)
    this.#services = [...store.all("services")]
    for (const { ID } of this.#services) this.removedAt.delete(ID)
    this.releaseDeleted()
    for (const volume of volumeNames) this.#followLabels(store, volume)
  }

  #followLabels(store: ClusterStore, volume: string): void {
    const users = this.#findUsers(volume)
    const labelled = users.filter(({ Spec }) => Spec.Labels?.[policyLabel] !== undefined)
    if (labelled.some(({ Spec }) => Spec.Labels?.[policyLabel] === "per-node")) {
      this.protections.delete(volume)
      return
    }
    const findTasks = ({ ID, Spec }: Service): ReadonlyArray<Task> =>
      store.find("tasks", "service", ID).filter(({ Slot }) => mountedVolumes(Spec, Slot).includes(volume))
    if (this.protections.has(volume) || !labelled.flatMap(findTasks).some(isWanted)) return
    const writers = users.filter(({ Spec }) => isWriter(Spec)).map(findTasks)
    const required = this.#readCopyInUse(store, volume, writers)
    this.protections.set(volume, new Protection(this.#copies, this.#world.now, required))
  }

  /**
   * The latest write of the copy in use, which is the one that a new label protects. Undefined unless all writers run,
   * and on one node.
   */
  #readCopyInUse(store: ClusterStore, volume: string, writers: ReadonlyArray<ReadonlyArray<Task>>): Write | undefined {
    const isEarlier = (task: Task): boolean => isAlive(task) && this.assignedAt.get(task.ID) !== this.#world.now
    // A service that does not run may have left its data on another node.
    if (!writers.every((tasks) => tasks.some(isEarlier))) return undefined
    const earlier = writers.flat().filter(isEarlier)
    const nodeId = earlier[0]?.NodeID ?? ""
    const host = this.#world.host(nodeId)
    if (host === undefined || store.get("nodes", nodeId)?.Status.State !== "ready") return undefined
    const isClear = earlier.every(({ NodeID, Status }) => NodeID === nodeId && Status.State === "running")
    return isClear ? readLatest(host, volume) : undefined
  }
}
