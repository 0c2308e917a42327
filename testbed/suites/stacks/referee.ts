/*
 * Judges a stack without labels by its containers and their files, and asks none of the product's rules.
 *
 * - rows: the database, the app's first replica and two writers apart start only on files that have every row which they have acknowledged.
 * - old copy: so does each single task that mounts the app's volume.
 * - one server: no agent starts a server beside another on the same files, nor a second replica of the database.
 * - capacity: after the faults, the database and the app run if some placement of the replicas without data lets them.
 * - no needless wait: a task without data of its own, and without reservations, gets a node as soon as one is open.
 * - all run: after the faults, each service has all its containers.
 */

import { type Instant, seconds } from "../../../core/instant.ts"
import { replicasOf } from "../../../core/model/defaults.ts"
import type { Node } from "../../../core/model/node.ts"
import type { ServiceSpec } from "../../../core/model/service.ts"
import type { TaskSpec } from "../../../core/model/task-spec.ts"
import { OrchestrationViolation } from "../../../sim/chaos/cluster/observation.ts"
import type { Host } from "../../../sim/world/host.ts"
import type { World } from "../../../sim/world/world.ts"
import { describeOn, filesOf, listRunning, type Running } from "../writers/containers.ts"
import { servicesOf } from "../writers/operations.ts"
import { dataTarget, serverImage } from "../writers/project.ts"
import { type Demand, fewestMoves, type HostLoad } from "./capacity.ts"
import { type Layout, logs, uploads, withoutData, writersApart } from "./stack.ts"

const isServer = ({ spec }: Running): boolean => spec.Image?.startsWith(serverImage) ?? false

const taskIdOf = ({ container }: Running): string => container.Request.labels["com.docker.swarm.task.id"] ?? ""

const isFirstReplica = ({ container }: Running): boolean =>
  container.Request.labels["com.docker.swarm.task.name"]?.split(".")[1] === "1"

const singleReaders = ["shop_proxy", "shop_dump"]

/** How long a task may lack a node although one is open. A new leader first lets the nodes register. */
const placement_ms_max = seconds(30)

const demandOf = ({ Resources }: TaskSpec, service: ServiceSpec | undefined): Demand => ({
  memoryBytes: Resources?.Reservations?.MemoryBytes ?? 0,
  hostPorts: service?.EndpointSpec?.Ports?.flatMap(({ PublishedPort }) => PublishedPort ?? []) ?? [],
})

export class Referee {
  readonly counts = { "rows written": 0, "starts on rows": 0 }
  readonly #world: World
  readonly #layout: Layout
  readonly #started: Array<Running> = []
  /** The containers that have been started. Only a user starts one again. */
  readonly #known = new Set<string>()
  /** The last acknowledged row of each file. */
  readonly #rows = new Map<string, number>()
  /** The container that has written the last row, by service. */
  readonly #writers = new Map<string, Running>()
  /** The tasks without data that have no node although one is open, with the time when that was first seen. */
  #unplaced = new Map<string, Instant>()
  #dueAt: Instant = 0

  constructor(world: World, layout: Layout) {
    this.#world = world
    this.#layout = layout
    world.listen((host, { Action, Actor }) => {
      const container = Action === "start" && !this.#known.has(Actor.ID) && host.engine.container(Actor.ID)
      if (!container) return
      this.#known.add(Actor.ID)
      this.#started.push(describeOn(host, container))
    })
  }

  /** Checks the rules, and throws the first violation. Call it after every event. */
  check(): undefined {
    const isDue = this.#world.now >= this.#dueAt
    if (this.#started.length === 0 && !isDue) return
    const running = listRunning(this.#world)
    for (const started of this.#started.splice(0)) this.#checkStart(started, running)
    if (!isDue) return

    this.#dueAt = this.#world.now + seconds(2)
    for (const writer of running) this.#writeRow(writer)
    this.#checkWaits()
  }

  /** The first service that has another number of containers than of replicas, in words. */
  shortfall(): string | undefined {
    const running = listRunning(this.#world)
    for (const { Spec } of servicesOf(this.#world)) {
      const count = running.filter(({ service }) => service === Spec.Name).length
      if (count !== replicasOf(Spec)) return `${Spec.Name} has ${count} containers for ${replicasOf(Spec)} replicas`
    }
    return undefined
  }

  /** The first replica with data that does not run although its host could hold it, in words. All hosts must be active. */
  crowdedOut(): string | undefined {
    const running = listRunning(this.#world)
    const specs = new Map(servicesOf(this.#world).map(({ Spec }) => [Spec.Name, Spec]))
    const loadOf = (host: Host): HostLoad => ({
      memoryBytes: host.size.MemoryBytes,
      tasks: running
        .filter((one) => one.host === host)
        .map(({ container, service = "" }) => ({
          ...demandOf(container.Request.spec, specs.get(service)),
          mayMove: service === "shop_web" || service === "shop_edge",
        })),
    })

    for (const [name, writer] of this.#writers) {
      const spec = specs.get(name)
      if (spec === undefined || replicasOf(spec) === 0) continue
      if (running.some((one) => one.service === name && isFirstReplica(one))) continue
      const homes = this.#hostsWithRows(writer)
      const movesFor = (home: Host): number => {
        const others = this.#world.hosts.filter((host) => host !== home).map(loadOf)
        return fewestMoves(loadOf(home), others, demandOf(spec.TaskTemplate, spec))
      }
      // The files do not show which of several complete copies is the home, so each of them has to hold the replica.
      const moves = Math.max(...homes.map(movesFor))
      const where = homes.map((home) => home.name).join(" or ")
      if (Number.isFinite(moves)) return `${name} does not run, although ${where} holds it after ${moves} moves`
    }
    return undefined
  }

  /** The hosts whose copy of a container's volume has its last row. A host folder is only where the container wrote. */
  #hostsWithRows(writer: Running): ReadonlyArray<Host> {
    const lastRow = String(this.#rows.get(this.#fileOf(writer) ?? ""))
    const fileName = this.#fileOf(writer)?.split("/").at(-1) ?? ""
    const hosts = this.#world.hosts.filter(({ engine }) => {
      const entry = engine.volumeFiles(writer.container.Volumes[0] ?? "").entries.get(fileName)
      return entry?.type === "file" && entry.data === lastRow
    })
    return hosts.length > 0 ? hosts : [writer.host]
  }

  fail(checker: string, what: string): never {
    throw new OrchestrationViolation(checker, this.#world.now, what)
  }

  /** The file in which a container keeps its rows. Simulated hosts share no files, so a share has none. */
  #fileOf(running: Running): string | undefined {
    const { service = "" } = running
    if (!isFirstReplica(running)) return undefined
    if (writersApart.some(({ Name }) => Name === service)) return `${logs}/${service}`
    if (service === "shop_app" || singleReaders.includes(service)) return `${uploads}/rows`
    return service === "shop_db" && this.#layout.storage !== "share" ? `${dataTarget}/rows` : undefined
  }

  #checkStart(started: Running, running: ReadonlyArray<Running>): void {
    const { host, container, spec, service = "" } = started
    const files = filesOf(spec, host)
    const other = running.find(
      (other) => other.container.Id !== container.Id && isServer(other) && filesOf(other.spec, other.host) === files,
    )
    if (isServer(started) && spec.Mounts?.[0]?.Source && other)
      this.fail("one server", `${container.Name} has started on ${files} beside ${other.container.Name}`)
    if (service === "shop_db" && !isFirstReplica(started))
      this.fail("one server", `${container.Name} has started as a second replica of the database`)

    const path = this.#fileOf(started)
    const wanted = this.#rows.get(path ?? "")
    if (path === undefined || wanted === undefined) return
    const disk = host.engine.files(container)
    const found = disk.find(path) ? Number(disk.read(path)) : 0
    const checker = singleReaders.includes(service) ? "old copy" : "rows"
    if (found < wanted) this.fail(checker, `${service} has started on ${host.name} with ${found} of ${wanted} rows`)
    this.counts["starts on rows"]++
  }

  /** Writes a row into a container that gets requests, which it does once the managers know that it runs. */
  #writeRow(writer: Running): void {
    const path = this.#fileOf(writer)
    const task = this.#world.bestStore()?.get("tasks", taskIdOf(writer))
    const { service = "" } = writer
    if (path === undefined || task?.Status.State !== "running" || singleReaders.includes(service)) return
    this.#writers.set(service, writer)
    const row = (this.#rows.get(path) ?? 0) + 1
    writer.host.engine.files(writer.container).write(path, String(row))
    this.#rows.set(path, row)
    this.counts["rows written"]++
  }

  /** Checks the tasks that fit on any node. Others may have to leave capacity to a replica with data. */
  #checkWaits(): void {
    const { now, hosts } = this.#world
    const store = this.#world.leader()?.manager?.store
    const isOpen = ({ Spec, Status, Description }: Node): boolean =>
      Spec.Availability === "active" &&
      Status.State === "ready" &&
      hosts.some(({ name, running, hasEngine }) => name === Description.Hostname && running && hasEngine)
    const before = this.#unplaced
    this.#unplaced = new Map()
    if (store === undefined || ![...store.all("nodes")].some(isOpen)) return

    for (const { ID, Spec } of withoutData.flatMap((name) => store.find("services", "name", name))) {
      const { memoryBytes, hostPorts } = demandOf(Spec.TaskTemplate, Spec)
      if (memoryBytes > 0 || hostPorts.length > 0) continue
      for (const task of store.find("tasks", "service", ID)) {
        if (task.NodeID !== undefined || task.DesiredState !== "running") continue
        const since = before.get(task.ID) ?? now
        this.#unplaced.set(task.ID, since)
        if (now - since > placement_ms_max)
          this.fail("no needless wait", `${Spec.Name}.${task.Slot} has no node, although one is open`)
      }
    }
  }
}
