import { fromRfc3339, type Instant, minutes, seconds, zeroTime } from "../../../core/instant.ts"
import { replicasOf } from "../../../core/model/defaults.ts"
import { useOf, usesOf } from "../../../core/model/mounts.ts"
import type { Service } from "../../../core/model/service.ts"
import { isTerminal, type Task } from "../../../core/model/task.ts"
import type { ClusterStore } from "../../../core/store/store.ts"
import { OrchestrationViolation } from "../../../sim/chaos/cluster/observation.ts"
import { isUp, type SimulatedContainer } from "../../../sim/docker/engine/containers/container.ts"
import type { Host } from "../../../sim/world/host.ts"
import type { World } from "../../../sim/world/world.ts"
import { LateStarts } from "../volumes/late-starts.ts"
import {
  describeOn,
  filesOf,
  initialize,
  isApp,
  isCron,
  isServer,
  listRunning,
  mayShare,
  projectOf,
  type Running,
  serversOn,
} from "./containers.ts"
import type { Site } from "./project.ts"

/** How long a task may take to start on a cluster without faults. */
export const start_ms_max = minutes(1)

const specOf = ({ Spec }: Service) => Spec.TaskTemplate.ContainerSpec ?? {}

/** How long a host may take to register again after a fault. */
const return_ms_max = seconds(20)

const openTasks = (store: ClusterStore, { ID }: Service): ReadonlyArray<Task> =>
  store.find("tasks", "service", ID).filter(({ Status }) => !isTerminal(Status.State))

const sharesVolume = (a: Service, b: Service): boolean =>
  usesOf(a.Spec).some(({ isVolume, volume }) => isVolume && usesOf(b.Spec).some((other) => other.volume === volume))

/**
 * Checks three rules against what the engines really run:
 *
 * - "one server": no agent starts a server beside another on the same files.
 * - "work waits": no job or step starts on the files for which a database of its project waits.
 * - "nothing else waits": on a cluster without faults, a database, a job or an app that nothing holds starts.
 */
export class Referee {
  readonly counts = { "servers started": 0, "jobs and steps started": 0, "seconds held": 0 }
  readonly #world: World
  readonly #site: Site
  readonly #lateStarts: LateStarts
  readonly #started: Array<Running> = []
  /** Since when a project's database waits for a server, by project and files. */
  #waits = new Map<string, Instant>()
  /** Since when a service could run and does not, by its ID. */
  #overdue = new Map<string, Instant>()
  /** The tasks of jobs whose database has waited or was stopped. A node keeps the databases that came with the task. */
  readonly #heldJobs = new Set<string>()
  /** The files on which each service has been reported to run, as "ID FILES". */
  readonly #served = new Set<string>()
  /** When each host last had a fault that keeps it from answering. */
  readonly #troubledAt = new Map<Host, Instant>()
  #dueAt: Instant = 0

  constructor(world: World, site: Site) {
    this.#world = world
    this.#site = site
    this.#lateStarts = new LateStarts(world)
    world.listen((host, { Action, Actor }) => {
      const container = Action === "start" && host.engine.container(Actor.ID)
      if (container) this.#started.push(describeOn(host, container))
    })
  }

  /** Checks the rules, and throws the first violation. Call it after every event. */
  check(): undefined {
    if (this.#started.length === 0 && this.#world.now < this.#dueAt) return
    this.#dueAt = this.#world.now + seconds(1)
    const running = listRunning(this.#world)
    const store = this.#world.bestStore()
    for (const host of this.#world.hosts) if (!canAnswer(this.#world, host)) this.#troubledAt.set(host, this.#world.now)
    if (store) this.#noteWaits(store, running)
    if (store) this.#noteServed(store, running)
    for (const started of this.#started.splice(0)) this.#checkStart(started, running)
    if (store) this.#checkOverdue(store, running)
  }

  #checkStart(started: Running, running: ReadonlyArray<Running>): void {
    const { host, container, spec, service } = started
    if (isServer(spec)) initialize(this.#world, started)
    if (service === undefined || mayShare(service) || isApp(spec)) return
    this.counts[isServer(spec) ? "servers started" : "jobs and steps started"]++

    const files = filesOf(spec, host)
    const task = this.#world.bestStore()?.get("tasks", container.Request.labels["com.docker.swarm.task.id"] ?? "")
    const other = serversOn(running, spec, host).find(
      (other) => other.container.Id !== container.Id && !this.#isUnlisted(other, started, task),
    )
    if (other === undefined) return
    const what = `${container.Name} has started on ${host.name} while ${other.container.Name} on ${other.host.name} serves ${files}`
    if (isServer(spec)) this.#fail("one server", what)

    // A node cannot know of a wait that is younger than its task.
    const since = this.#waits.get(`${projectOf(service)} ${files}`) ?? Number.POSITIVE_INFINITY
    if (container.Name.includes(".pre_start.") || (task && since < fromRfc3339(task.CreatedAt)))
      this.#fail("work waits", what)
  }

  /**
   * Whether `other` is a standalone server that has started after the last listing, or whose host could not list it for
   * this task.
   */
  #isUnlisted(other: Running, started: Running, task: Task | undefined): boolean {
    if (other.service !== undefined) return false
    if (other.host === started.host) return this.#lateStarts.isLate(other.container, started.container)
    const answeringSince = (this.#troubledAt.get(other.host) ?? -return_ms_max) + return_ms_max
    const knownSince = Math.max(fromRfc3339(other.container.State.StartedAt), answeringSince)
    return task === undefined || fromRfc3339(task.CreatedAt) <= knownSince
  }

  #noteWaits(store: ClusterStore, running: ReadonlyArray<Running>): void {
    const keys = idleDatabases(store, running).flatMap((service) =>
      this.#world.hosts
        .filter((host) => !mayShare(service.Spec.Name) && serversOn(running, specOf(service), host).length > 0)
        .map((host) => `${projectOf(service.Spec.Name)} ${filesOf(specOf(service), host)}`),
    )
    this.#waits = this.#lasting(this.#waits, keys)
  }

  #noteServed(store: ClusterStore, running: ReadonlyArray<Running>): void {
    for (const { host, container, spec } of running) {
      const task = store.get("tasks", container.Request.labels["com.docker.swarm.task.id"] ?? "")
      if (task?.Status.State === "running" && task.DesiredState === "running")
        this.#served.add(`${task.ServiceID} ${filesOf(spec, host)}`)
    }
  }

  #checkOverdue(store: ClusterStore, running: ReadonlyArray<Running>): void {
    const jobs = [...store.all("services")].filter(
      (job) =>
        job.JobStatus && openTasks(store, job).length > 0 && !running.some(({ service }) => service === job.Spec.Name),
    )
    const databases = idleDatabases(store, running)
    const held = databases.filter((database) => this.#isHeld(store, database, running, true))
    if (held.length > 0) this.counts["seconds held"]++

    const isFree = (service: Service): boolean => {
      const own = held.filter(({ Spec }) => projectOf(Spec.Name) === projectOf(service.Spec.Name))
      const tasks = openTasks(store, service)
      if (service.Hold && hasUnfinishedStep(store, service)) return false
      // The users of a volume get their node together.
      if (!service.JobStatus)
        return !own.some((other) => other === service || (sharesVolume(service, other) && !tasks[0]?.NodeID))
      for (const task of tasks) if (own.length > 0 || wasStoppedSince(store, service, task)) this.#heldJobs.add(task.ID)
      const waitsForServers = isServer(specOf(service)) || tasks.some(({ ID }) => this.#heldJobs.has(ID))
      return own.length === 0 && !this.#isHeld(store, service, running, waitsForServers)
    }
    const free = [...[...databases, ...jobs].filter(isFree), ...idleApps(store, running)]
    this.#overdue = this.#lasting(this.#overdue, isCalm(this.#world, store) ? free.map(({ ID }) => ID) : [])

    const { now } = this.#world
    const late = free.find(({ ID }) => now - (this.#overdue.get(ID) ?? now) > start_ms_max)
    if (late === undefined) return
    const reasons = store.find("tasks", "service", late.ID).map(({ Status }) => Status.Err ?? Status.State)
    this.#fail(
      "nothing else waits",
      `${late.Spec.Name} does not start, although nothing holds it (${reasons.join("; ")})`,
    )
  }

  /** Whether something holds a service back on the node of its task, or on any node while it has none. */
  #isHeld(store: ClusterStore, service: Service, running: ReadonlyArray<Running>, waitsForServers: boolean): boolean {
    const { Name } = service.Spec
    if (mayShare(Name)) return false
    const hosts = openTasks(store, service).flatMap(({ NodeID = "" }) => this.#world.host(NodeID) ?? [])
    const hasVolume = useOf(this.#site.storage).isVolume
    return (hosts.length > 0 ? hosts : this.#world.hosts).some(
      (host) =>
        (waitsForServers && serversOn(running, specOf(service), host).length > 0) ||
        this.#mayMeetStranger(service, host, running) ||
        (hasVolume && running.some((other) => other.host === host && this.#holdsVolume(other, Name))),
    )
  }

  /**
   * Whether a cron container, or another project's app, mounts the service's files on this host. Jobs wait for such a
   * container, and so does a database at its first start on those files.
   */
  #mayMeetStranger(service: Service, host: Host, running: ReadonlyArray<Running>): boolean {
    const files = filesOf(specOf(service), host)
    if (!service.JobStatus && this.#served.has(`${service.ID} ${files}`)) return false
    return running.some(
      (other) =>
        (isCron(other.spec) || (isApp(other.spec) && projectOf(other.service) !== projectOf(service.Spec.Name))) &&
        filesOf(other.spec, other.host) === files,
    )
  }

  /**
   * Whether a container holds a protected volume: it is the same program outside the project's releases, or may be a
   * restore.
   */
  #holdsVolume({ host, container, spec, service }: Running, waiting: string): boolean {
    if (isServer(spec))
      return !mayShare(service) && (projectOf(service) !== projectOf(waiting) || /-run-/.test(service ?? ""))
    if (service !== undefined || container.Settings?.RestartPolicy) return false
    const endOf = ({ State }: SimulatedContainer) => (isUp(State) ? this.#world.now : fromRfc3339(State.FinishedAt))
    const hasRunBeside = (task: SimulatedContainer): boolean =>
      describeOn(host, task).service === waiting &&
      task.State.StartedAt !== zeroTime &&
      [task, container].every(({ State }) => endOf(task) - fromRfc3339(State.StartedAt) >= minutes(1))
    return !host.engine.containers().some(hasRunBeside)
  }

  #lasting(before: ReadonlyMap<string, Instant>, keys: ReadonlyArray<string>): Map<string, Instant> {
    return new Map(keys.map((key) => [key, before.get(key) ?? this.#world.now]))
  }

  #fail(checker: string, what: string): never {
    throw new OrchestrationViolation(checker, this.#world.now, what)
  }
}

/** The databases that are meant to run, and have no server. */
const idleDatabases = (store: ClusterStore, running: ReadonlyArray<Running>): ReadonlyArray<Service> =>
  [...store.all("services")].filter(
    (one) =>
      !one.JobStatus &&
      !isApp(specOf(one)) &&
      replicasOf(one.Spec) > 0 &&
      !running.some(({ service, spec }) => service === one.Spec.Name && isServer(spec)),
  )

/** The apps that do not run, although their node runs their project's database and no container from outside it. */
const idleApps = (store: ClusterStore, running: ReadonlyArray<Running>): ReadonlyArray<Service> =>
  [...store.all("services")].filter((app) => {
    const { Name } = app.Spec
    if (!isApp(specOf(app)) || running.some(({ service }) => service === Name)) return false
    const [task] = openTasks(store, app)
    const here = running.filter(({ host }) => host.nodeId === task?.NodeID)
    const isOfProject = ({ service = "" }: Running) => projectOf(service) === projectOf(Name) && !/-run-/.test(service)
    return here.every(isOfProject) && here.some(({ host }) => serversOn(here, specOf(app), host).length > 0)
  })

const projectAround = (store: ClusterStore, { Spec }: Service): ReadonlyArray<Service> =>
  store.find("services", "stack", projectOf(Spec.Name))

/**
 * Whether a service's project has an unfinished `pre_start` step. One that waits, or that a fault has killed, holds its
 * release as any migration does.
 */
const hasUnfinishedStep = (store: ClusterStore, service: Service): boolean =>
  projectAround(store, service).some(
    ({ ID, Spec }) =>
      Spec.Name.includes("-pre-start-") &&
      store.find("tasks", "service", ID).some(({ Status }) => Status.State !== "complete"),
  )

const wasStoppedSince = (store: ClusterStore, job: Service, { CreatedAt }: Task): boolean =>
  projectAround(store, job).some(
    ({ Spec, JobStatus, UpdatedAt }) =>
      !JobStatus && replicasOf(Spec) === 0 && fromRfc3339(UpdatedAt) >= fromRfc3339(CreatedAt),
  )

const canAnswer = ({ hosts, network }: World, host: Host): boolean =>
  host.hasEngine &&
  !host.conditions.isFrozen &&
  hosts.every(({ name }) => name === host.name || network.connected(host.name, name))

const isCalm = (world: World, store: ClusterStore): boolean =>
  world.hosts.every((host) => canAnswer(world, host) && store.get("nodes", host.nodeId)?.Spec.Availability === "active")
