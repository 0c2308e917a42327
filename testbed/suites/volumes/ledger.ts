import { fromRfc3339, type Instant, type Millis } from "../../../core/instant.ts"
import { useOf } from "../../../core/model/mounts.ts"
import { OrchestrationViolation } from "../../../sim/chaos/cluster/observation.ts"
import { isRevived, type SimulatedContainer } from "../../../sim/docker/engine/containers/container.ts"
import type { Host } from "../../../sim/world/host.ts"
import type { World } from "../../../sim/world/world.ts"
import { Copies, noWrite, readLatest } from "./copies.ts"
import { Intent } from "./intent.ts"
import { LateStarts } from "./late-starts.ts"
import { roleLabel } from "./services.ts"

const writeInterval_ms: Millis = 250

const taskLabel = "com.docker.swarm.task.id"
const serviceLabel = "com.docker.swarm.service.id"

const isReader = ({ Request }: Pick<SimulatedContainer, "Request">): boolean =>
  Request.spec.ContainerSpec?.Mounts?.some((mount) => !useOf(mount).isWritable) ?? false

/**
 * Makes every running container write to its volumes, and checks the disks and the containers:
 *
 * - "no write lost": every write is in some copy, unless the operator has deleted it.
 * - "runs on its data": a task finds all writes in a protected volume, unless the operator has chosen otherwise.
 * - "one writer": a task does not share its volume with the removed service that it replaces, and does not start on
 *   a protected one beside a standalone writer. No container of an ended task runs beside its successor.
 */
export class Ledger {
  readonly copies: Copies
  readonly intent: Intent
  /** The number of writes of tasks to protected volumes. */
  protectedWrites = 0
  readonly #world: World
  readonly #lateStarts: LateStarts
  #dueAt: Instant = 0
  /** By the ID of a standalone container: whether it began to write after its volume was protected. */
  readonly #isLateWriter = new Map<string, boolean>()

  constructor(world: World) {
    this.#world = world
    this.#lateStarts = new LateStarts(world)
    this.copies = new Copies(world)
    this.intent = new Intent(world, this.copies)
    // A container may run for less than the interval.
    world.listen((_, { Action }) => {
      if (Action === "start") this.#dueAt = 0
    })
  }

  /** Writes and checks if that is due, and throws the first violation. Call it after every event. */
  check(): void {
    if (this.#world.now < this.#dueAt) return
    this.#dueAt = this.#world.now + writeInterval_ms
    this.#checkDisks()
    for (const host of this.#world.hosts) {
      if (!host.hasEngine || host.conditions.isFrozen) continue
      const running = host.engine
        .containers()
        .filter(({ State, Volumes }) => State.Status === "running" && Volumes.length > 0)
      for (const container of running) {
        this.#checkOverlap(host, container, running)
        if (container.Request.labels[taskLabel] === undefined) this.#checkStandalone(host, container, running)
        if (isRevived(container)) this.#checkRevived(host, container, running)
        for (const volume of container.Volumes) this.#useVolume(host, container, volume)
      }
    }
  }

  /** Runs `act`. Whatever disappears from the disks meanwhile counts as deleted by the operator. */
  allowDeletion(act: () => void): void {
    this.#checkDisks()
    act()
    for (const copy of this.copies.scan()) this.intent.protections.get(copy.volume)?.noteDeletion(copy)
    this.intent.releaseDeleted()
  }

  #checkDisks(): void {
    for (const { host, volume, latest } of this.copies.scan()) {
      if (!this.copies.has(latest))
        this.#fail("no write lost", `write ${latest} was in volume ${volume} on ${host}, and is now in no copy`)
    }
  }

  #checkOverlap(host: Host, container: SimulatedContainer, running: ReadonlyArray<SimulatedContainer>): void {
    const { labels } = container.Request
    const assignedAt = this.intent.assignedAt.get(labels[taskLabel] ?? "")
    if (assignedAt === undefined || labels[roleLabel] === undefined) return
    for (const { Name, Volumes, Request } of running) {
      const serviceId = Request.labels[serviceLabel] ?? ""
      if (serviceId === labels[serviceLabel] || Request.labels[roleLabel] !== labels[roleLabel]) continue
      const removedAt = this.intent.removedAt.get(serviceId)
      const shared = Volumes.find((volume) => container.Volumes.includes(volume))
      if (shared !== undefined && removedAt !== undefined && removedAt <= assignedAt)
        this.#fail(
          "one writer",
          `${container.Name} replaces ${Name}, but both write to volume ${shared} on ${host.name}`,
        )
    }
  }

  #checkRevived(host: Host, revived: SimulatedContainer, running: ReadonlyArray<SimulatedContainer>): void {
    for (const { Id, Name, Volumes, Request, Created } of running) {
      const { labels } = Request
      const isLater = Id !== revived.Id && fromRfc3339(Created) > fromRfc3339(revived.Created)
      if (!isLater || labels[serviceLabel] !== revived.Request.labels[serviceLabel]) continue
      // A task that is older than the label has started without any check.
      const assignedAt = this.intent.assignedAt.get(labels[taskLabel] ?? "") ?? 0
      const isProtected = (volume: string): boolean =>
        assignedAt > (this.intent.protections.get(volume)?.since ?? assignedAt)
      const shared = Volumes.find((volume) => revived.Volumes.includes(volume) && isProtected(volume))
      if (shared !== undefined)
        this.#fail("one writer", `${revived.Name} runs again beside ${Name} on volume ${shared} on ${host.name}`)
    }
  }

  #checkStandalone(host: Host, standalone: SimulatedContainer, running: ReadonlyArray<SimulatedContainer>): void {
    const [volume = ""] = standalone.Volumes
    const since = fromRfc3339(standalone.State.StartedAt)
    // A container that ran when the protection began may share the volume on purpose.
    if (!this.#isLateWriter.has(standalone.Id)) {
      const isGuarded = (host.engine.volumeMarks.get(volume)?.revision ?? 0) > 0 && this.intent.protections.has(volume)
      this.#isLateWriter.set(standalone.Id, isGuarded && !isReader(standalone))
    }
    if (!this.intent.protections.has(volume)) this.#isLateWriter.set(standalone.Id, false)
    if (!this.#isLateWriter.get(standalone.Id)) return

    for (const task of running) {
      const { Name, Volumes, Request, State } = task
      if (isRevived(task) || this.#lateStarts.isLate(standalone, task)) continue
      if (Request.labels[roleLabel] !== undefined && Volumes.includes(volume) && fromRfc3339(State.StartedAt) > since)
        this.#fail("one writer", `${Name} has started beside ${standalone.Name} on volume ${volume} on ${host.name}`)
    }
  }

  #useVolume(host: Host, { Name, Request }: SimulatedContainer, volume: string): void {
    const taskId = Request.labels[taskLabel]
    // A standalone container gets whichever copy its host has.
    const protection = taskId === undefined ? undefined : this.intent.protections.get(volume)
    const assignedAt = this.intent.assignedAt.get(taskId ?? "") ?? this.#world.now
    const found = readLatest(host, volume)
    if (protection && !protection.allows(assignedAt, found)) {
      const state = found === noWrite ? "is empty" : `ends with write ${found}`
      this.#fail(
        "runs on its data",
        `${Name} runs on ${host.name} without write ${protection.required}: volume ${volume} ${state} there`,
      )
    }
    if (isReader({ Request })) return
    const written = this.copies.write(host, volume)
    protection?.noteWrite(assignedAt, found, written)
    if (protection) this.protectedWrites++
  }

  #fail(checker: string, what: string): never {
    throw new OrchestrationViolation(checker, this.#world.now, what)
  }
}
