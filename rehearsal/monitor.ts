import type { Instant, Millis } from "../core/instant.ts"
import type { Node, Service, Task } from "../core/model/index.ts"
import type { ClusterStore } from "../core/store/store.ts"
import { complete } from "../core/work.ts"
import { serviceIdLabel, taskIdLabel } from "../nodes/agent/container-request.ts"
import type { Endpoint } from "../nodes/network/record.ts"
import type { NetworkView } from "../nodes/network/view.ts"
import { conditionIn } from "../scheduler/condition/in-store.ts"
import type { Simulation } from "../sim/cluster/simulation.ts"
import { entryHosts } from "../sim/ports/entry.ts"
import type { Host } from "../sim/world/host.ts"
import { isJob } from "./stack/profile.ts"

/** The state of a service from an instant until its next sample. */
export interface Sample {
  readonly at: Instant
  /** The desired number of tasks. */
  readonly desired: number
  /** The containers that run and work, even if the managers believe otherwise. */
  readonly running: number
  /** The share of new requests that succeed, 0 to 1, if clients connect to every node that is up. */
  readonly answered: number
  /** Why the other requests fail, e.g. "vote.1 on worker1: the node is down". */
  readonly cause?: string
}

/** How often a container that has just started is checked. */
const startingInterval: Millis = 100

/** A node's view of each service's endpoints, by service ID. Valid until the view's revision changes. */
interface Belief {
  readonly revision: number
  readonly endpoints: ReadonlyMap<string, ReadonlyArray<Endpoint>>
}

/** The tasks on a host that run and respond. Valid until the host's engine reports a change. */
interface Work {
  readonly engine: Host["engine"]
  /** The service ID of each working task, by task ID. */
  readonly tasks: ReadonlyMap<string, string>
  /** Whether some container has started, and may still begin to answer. */
  readonly isStarting: boolean
  /** Whether some health check has no result yet. */
  readonly isUndecided: boolean
}

interface Replicas extends Pick<Sample, "desired" | "running"> {
  readonly service: Service
}

type Answers = Pick<Sample, "answered" | "cause">

/**
 * Records over time which share of each service's requests succeeds. A node sends requests to the containers in its own
 * view, and whether they answer depends on what really runs. A sample is taken only after a change, and only the
 * services that the change concerns are checked again.
 */
export class Monitor {
  readonly samples = new Map<string, Array<Sample>>()
  readonly #cluster: Simulation
  readonly #beliefs = new Map<NetworkView, Belief>()
  readonly #works = new Map<Host, Work>()
  readonly #answers = new Map<string, Answers>()
  /**
   * The views of the nodes that clients connect to. The cached answers rest on these and on the working tasks below.
   */
  #entries: ReadonlyArray<NetworkView> = []
  #entryWorks: ReadonlyArray<Work> = []
  #working: ReadonlyMap<string, string> = new Map()
  /** The managers' last known store. It is kept because services can fail while no manager runs. */
  #store: ClusterStore | undefined
  #storeIndex = 0
  #replicas: ReadonlyArray<Replicas> = []
  /** The number of tasks that each service should run. It is valid while its tasks and `#nodes` stay the same. */
  #desired = new WeakMap<Service, { readonly tasks: ReadonlyArray<Task>; readonly count: number }>()
  #nodes: ReadonlyArray<Node> = []
  #containerEvents = 0
  #seen = -1
  #lookedAt = 0
  #revision = 0

  constructor(cluster: Simulation) {
    this.#cluster = cluster
    cluster.world.listen((host) => {
      this.#containerEvents++
      this.#works.delete(host)
    })
  }

  /** Whether some container has started, and may still begin to answer. */
  get isStarting(): boolean {
    return this.#entryWorks.some(({ isStarting }) => isStarting)
  }

  /** Whether some health check has no result yet. */
  get isUndecided(): boolean {
    return this.#entryWorks.some(({ isUndecided }) => isUndecided)
  }

  /** The number of times that the services were sampled. While it stays the same, so do the samples. */
  get revision(): number {
    return this.#revision
  }

  /** The newest sample of a service. */
  present(service: string): Sample | undefined {
    return this.samples.get(service)?.at(-1)
  }

  /** Samples the services if something has changed. It is called after every event, or every few milliseconds. */
  look(force = false): void {
    const { now, hosts } = this.#cluster.world
    let revision = this.#containerEvents
    for (const host of hosts) revision += host.running ? (host.view?.revision ?? 0) + 1 : 0
    const isDue = now - this.#lookedAt >= startingInterval && this.isStarting
    if (!force && revision === this.#seen && !isDue) return
    this.#seen = revision
    this.#lookedAt = now
    this.#sample(force)
  }

  #sample(isAnew: boolean): void {
    this.#revision++
    const { world } = this.#cluster
    const entries = entryHosts(world)
    if (isAnew) this.#works.clear()
    const isOtherWork = this.#noteWork(entries.map((host) => this.#workOf(host)))
    this.#noteViews(entries.map(({ view }) => view).filter((view) => view !== undefined))
    const store = world.bestStore() ?? this.#store
    if (store === undefined) return
    // Most samples follow a change in a node's view, which affects who gets requests but not the counts of replicas.
    const isKnown = !isOtherWork && store === this.#store && store.index === this.#storeIndex
    this.#store = store
    this.#storeIndex = store.index
    if (!isKnown) this.#replicas = this.#replicasIn(store)
    for (const { service, desired, running } of this.#replicas) {
      const known = this.#answers.get(service.ID)
      if (known && isKnown) continue
      const answers = known ?? this.#requests(service, entries)
      this.#answers.set(service.ID, answers)
      this.#add(service.Spec.Name, { at: world.now, desired, running, ...answers })
    }
  }

  /** The replica counts of all services except jobs. */
  #replicasIn(store: ClusterStore): ReadonlyArray<Replicas> {
    const counts = new Map<string, number>()
    for (const [task, service] of this.#working)
      if (store.get("tasks", task) !== undefined) counts.set(service, (counts.get(service) ?? 0) + 1)
    const nodes = [...store.all("nodes")]
    if (!areSame(nodes, this.#nodes)) this.#desired = new WeakMap()
    this.#nodes = nodes
    return [...store.all("services")]
      .filter(({ Spec }) => !isJob(Spec))
      .map((service) => ({ service, desired: this.#desiredOf(store, service), running: counts.get(service.ID) ?? 0 }))
  }

  #desiredOf(store: ClusterStore, service: Service): number {
    const tasks = [...store.find("tasks", "service", service.ID)]
    const known = this.#desired.get(service)
    if (known && areSame(known.tasks, tasks)) return known.count
    const { desired, completed } = complete(conditionIn(store, service, Number.POSITIVE_INFINITY))
    const count = Math.max(0, desired - completed)
    this.#desired.set(service, { tasks, count })
    return count
  }

  #workOf(host: Host): Work {
    const { engine } = host
    const known = this.#works.get(host)
    if (known?.engine === engine && !known.isStarting) return known
    const tasks = new Map<string, string>()
    let [isStarting, isUndecided] = [false, false]
    for (const { Id, Defect, Request, State } of engine.containers()) {
      if (State.Status !== "running") continue
      const works = engine.works(this.#cluster.now, Id)
      if (works) tasks.set(Request.labels[taskIdLabel] ?? "", Request.labels[serviceIdLabel] ?? "")
      else if (Defect === undefined) isStarting = true
      if (State.Health === "starting" || (State.Health === "healthy" && !works)) isUndecided = true
    }
    const isSame = known?.engine === engine && known.tasks.size === tasks.size && isStarting
    // Without an event from the engine, tasks can only begin to work, so the same count means the same tasks.
    const work = isSame && known.isUndecided === isUndecided ? known : { engine, tasks, isStarting, isUndecided }
    this.#works.set(host, work)
    return work
  }

  /**
   * Forgets the cached answers of services whose tasks began or ceased to work. Returns whether `works` has changed.
   */
  #noteWork(works: ReadonlyArray<Work>): boolean {
    if (areSame(works, this.#entryWorks)) return false
    const working = new Map<string, string>()
    for (const { tasks } of works) for (const [task, service] of tasks) working.set(task, service)
    for (const [task, service] of working) if (!this.#working.has(task)) this.#answers.delete(service)
    for (const [task, service] of this.#working) if (!working.has(task)) this.#answers.delete(service)
    this.#entryWorks = works
    this.#working = working
    return true
  }

  /** Forgets the answers of services for which some node's view has changed. */
  #noteViews(views: ReadonlyArray<NetworkView>): void {
    if (!areSame(views, this.#entries)) this.#answers.clear()
    for (const view of views) {
      const before = this.#beliefs.get(view)
      if (before?.revision === view.revision) continue
      const endpoints = endpointsIn(view)
      for (const [service, known] of endpoints)
        if (before?.endpoints.get(service) !== known) this.#answers.delete(service)
      for (const service of before?.endpoints.keys() ?? []) if (!endpoints.has(service)) this.#answers.delete(service)
      this.#beliefs.set(view, { revision: view.revision, endpoints })
    }
    this.#entries = views
  }

  /**
   * The share of requests that succeed: the share of the service's endpoints that answer, averaged over all nodes that
   * send requests to it.
   */
  #requests(service: Service, hosts: ReadonlyArray<Host>): Answers {
    let nodes = 0
    let answered = 0
    let silent: Endpoint | undefined
    for (const view of this.#entries) {
      const endpoints = this.#beliefs.get(view)?.endpoints.get(service.ID)
      if (endpoints === undefined) continue
      nodes++
      let answering = 0
      for (const { taskId } of endpoints) if (this.#working.has(taskId)) answering++
      if (endpoints.length > 0) answered += answering / endpoints.length
      if (answering < endpoints.length) silent ??= endpoints.find(({ taskId }) => !this.#working.has(taskId))
    }
    if (answered === nodes && nodes > 0) return { answered: 1 }
    return {
      answered: nodes === 0 ? 0 : answered / nodes,
      cause: silent ? this.#whySilent(silent, hosts) : `${service.Spec.Name} has no running task`,
    }
  }

  #whySilent({ names: [name = ""], nodeId, taskId }: Endpoint, reached: ReadonlyArray<Host>): string {
    const host = this.#cluster.world.host(nodeId)
    const task = name.replace(`.${taskId}`, "")
    const container = host?.engine.containers().find(({ Request }) => Request.labels[taskIdLabel] === taskId)
    const why = !host?.running
      ? "the node is down, and the managers do not know it yet"
      : !reached.includes(host)
        ? "the node is cut off"
        : container?.State.Status !== "running"
          ? "it has exited, and requests still go to it"
          : container.Defect
            ? "it is running and does not respond"
            : "it is still starting"
    return `${task} on ${host?.name ?? nodeId}: ${why}`
  }

  #add(name: string, sample: Sample): void {
    const samples = this.samples.get(name)
    const last = samples?.at(-1)
    if (samples === undefined || last === undefined) this.samples.set(name, [sample])
    else if (last.at === sample.at) samples[samples.length - 1] = sample
    else if (last.desired !== sample.desired || last.running !== sample.running || last.answered !== sample.answered)
      samples.push(sample)
  }
}

const areSame = <A>(a: ReadonlyArray<A>, b: ReadonlyArray<A>): boolean =>
  a.length === b.length && a.every((item, i) => item === b[i])

/**
 * The endpoints among which requests to each service are balanced: those on the ingress network if it publishes ports
 * there, or else on its first own network.
 */
function endpointsIn(view: NetworkView): Belief["endpoints"] {
  const found = new Map<string, ReadonlyArray<Endpoint>>()
  for (const id of view.networks) {
    const isIngress = view.network(id)?.Spec.Ingress === true
    for (const { serviceId } of view.services(id))
      if (isIngress || !found.has(serviceId)) found.set(serviceId, view.activeEndpoints(id, serviceId))
  }
  return found
}
