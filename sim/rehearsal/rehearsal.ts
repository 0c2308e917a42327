import { descope, type StackSpecs } from "../../compose/index.ts"
import { type Instant, type Millis, nanosToMillis, seconds } from "../../core/instant.ts"
import type { Healthcheck } from "../../core/model/container-spec.ts"
import { isToRun, type Service } from "../../core/model/index.ts"
import { Cluster } from "../cluster/cluster.ts"
import type { Orchestrator } from "../cluster/failure-detector.ts"
import { deploySpecs, makeExternals } from "../cluster/stack.ts"
import { defaultStart } from "../cluster/world.ts"
import type { ImageBehaviour } from "../machine/engine/image-behaviour.ts"
import { LiveSession } from "../session/live-session.ts"
import { type Action, type ServiceChange, unknownAction } from "./action.ts"
import { Monitor } from "./monitor.ts"
import { prepareNodes, type RehearsedNode, worldOf } from "./shape.ts"
import { isJob } from "./stack/profile.ts"
import { releaseImage, releasesOf } from "./stack/stand-ins.ts"

/** Docker's managers expect a node that a new leader has not heard of for 30 s, and a tie costs another election. */
const swarmPatience: Millis = seconds(75)

export interface RehearsalOptions {
  readonly seed: string | number
  readonly nodes: ReadonlyArray<RehearsedNode>
  readonly stack: StackSpecs
  /** What runs there besides. */
  readonly others?: StackSpecs | undefined
  readonly images?: ReadonlyArray<ImageBehaviour>
  /** Whose time-outs the managers have. Default: Drydock's. */
  readonly as?: Orchestrator | undefined
  /** The version of this program, if the rehearsal is to be recorded. */
  readonly record?: string | undefined
}

/** Longer than a dead node stays unnoticed, and than an update watches a new task. */
const patience: Millis = seconds(45)
/** When every update has ended, and the managers know which nodes are up, only restarts are still to come. A new task shows within this time. */
const shortPatience: Millis = seconds(3)
/** So often is looked at most: a look costs more the more nodes there are. */
const resolutionFor = (nodes: number): Millis => Math.max(10, nodes)
/** What goes on for so long does not come to rest. */
const settling_max: Millis = seconds(300)

/** The cluster cannot take a step as it is now. */
export class ActionError extends Error {}

/** A stack on a simulated cluster of its own, to which things happen, and what users of its services get meanwhile. */
export class Rehearsal {
  readonly cluster: Cluster
  readonly monitor: Monitor
  readonly #stack: StackSpecs
  readonly #names: ReadonlySet<string>
  /** What records it, if anything does. */
  readonly #session: LiveSession | undefined
  readonly #recorded: Array<string> = []
  /** So long after the last change nothing more is expected. */
  readonly #patience: Millis
  /** So long health checks may leave open whether a container is well. */
  readonly #undecided: Millis
  readonly #restartDelay: Millis

  constructor({ seed, nodes, stack, others, images = [], as, record }: RehearsalOptions) {
    this.#stack = stack
    this.#names = new Set(stack.services.map(({ Name }) => Name))
    const checks = stack.services.map(({ TaskTemplate }) => TaskTemplate.ContainerSpec?.Healthcheck)
    this.#undecided = Math.max(0, ...checks.map((check) => (check ? undecided(check) : 0)))
    this.#patience = (as === "swarm" ? swarmPatience : patience) + this.#undecided
    const lasting = stack.services.filter((spec) => !isJob(spec))
    const delays = lasting.map(({ TaskTemplate }) => TaskTemplate.RestartPolicy?.Delay ?? 5e9)
    this.#restartDelay = nanosToMillis(Math.max(0, ...delays))
    const world = {
      ...{ seed: String(seed), start: defaultStart, images: [...releasesOf(stack, images), ...images] },
      ...worldOf(nodes),
      ...(as && { orchestrator: as }),
    }
    const write = (line: string) => this.#recorded.push(line) > 0
    this.#session = record === undefined ? undefined : new LiveSession({ ...world, program: record, record: write })
    this.cluster = this.#session ?? new Cluster({ ...world, cold: true })
    this.cluster.converge()
    this.monitor = new Monitor(this.cluster)
    const ask = this.cluster.request.bind(this.cluster)
    prepareNodes(nodes, ask)
    if (others) deploySpecs(others, ask)
    makeExternals(stack, ask)
    deploySpecs(stack, ask)
  }

  get now(): Instant {
    return this.cluster.now
  }

  /** Here begins what the rehearsal is about: a checkpoint in its recording. */
  mark(): void {
    this.#session?.recordCheckpoint()
  }

  /** All that has happened, for `drydock watch --replay`; undefined when it is not recorded. */
  get recording(): string | undefined {
    this.mark()
    return this.#session && this.#recorded.join("")
  }

  /** Of the stack: the prefix of its names in the cluster. */
  get namespace(): string {
    return this.#stack.namespace
  }

  /** The full name of a service of the stack, as the cluster has it. */
  serviceName(name: string): string {
    return this.#stack.namespace === "" ? name : `${this.#stack.namespace}_${name}`
  }

  /** As the stack file names it. */
  shortName(name: string): string {
    return descope(this.#stack.namespace, name)
  }

  do(step: Action): void {
    const { cluster } = this
    if ("wait" in step) this.run(step.wait)
    else if ("crash" in step) cluster.crash(this.nodeOf(step.crash))
    else if ("stop" in step) cluster.stop(this.nodeOf(step.stop))
    else if ("start" in step) cluster.start(this.nodeOf(step.start))
    else if ("stop engine" in step) cluster.stopEngine(this.nodeOf(step["stop engine"]))
    else if ("start engine" in step) cluster.startEngine(this.nodeOf(step["start engine"]))
    else if ("drain" in step) cluster.drain(this.nodeOf(step.drain))
    else if ("pause" in step) cluster.pause(this.nodeOf(step.pause))
    else if ("activate" in step) cluster.activate(this.nodeOf(step.activate))
    else if ("isolate" in step) this.#isolate(step.isolate.map((node) => this.nodeOf(node)))
    else if ("heal" in step) cluster.heal()
    else if ("restart" in step) this.#restartAll()
    else if ("scale" in step) {
      for (const [name, replicas] of Object.entries(step.scale)) cluster.scale(this.serviceName(name), replicas)
    } else if ("fail" in step) this.#fail(step.fail)
    else if ("update" in step) {
      for (const [name, change] of Object.entries(step.update)) this.#update(name, change)
    } else throw unknownAction(step)
    this.monitor.look(true)
  }

  /** Lets virtual time pass. Unobserved: what users get meanwhile is of no interest. */
  run(span: Millis, isObserved = true): void {
    const end = this.now + span
    const { queue, hosts } = this.cluster.world
    const resolution = resolutionFor(hosts.length)
    while (this.now < end) {
      queue.runUntil(isObserved ? Math.min(end, Math.max(this.now, queue.nextAt ?? end) + resolution) : end)
      this.monitor.look()
    }
  }

  /** Lets time pass until every service runs as it should, or nothing more becomes of it. Says whether all is well. */
  settle(isObserved = true): boolean {
    const end = this.now + settling_max
    let changedAt = this.now
    let seen = ""
    const best = new Map<string, number>()
    const { world } = this.cluster
    let [known, isNew] = ["", true]
    while (this.now < end) {
      if (isNew && this.#isCalm()) return true
      this.run(250, isObserved)
      const present = `${world.bestStore()?.index} ${world.leader()?.name} ${this.monitor.revision}`
      isNew = present !== known
      known = present
      const state = isNew ? this.#progress(best) : seen
      if (state !== seen) changedAt = this.now
      else if (this.now - changedAt > this.#patienceNow()) break
      seen = state
    }
    this.monitor.look(true)
    return false
  }

  /** Takes the steps that undo others. Says whether every node is up, and every service runs as it should. */
  restore(undo: ReadonlyArray<Action>): boolean {
    for (const step of undo) this.do(step)
    const end = this.now + this.#patience
    while (!this.#isKnown() && this.now < end) this.run(250, false)
    return this.settle(false) && this.#isKnown() && this.cluster.world.hosts.every(({ running }) => running)
  }

  /** The managers know which nodes are up. */
  #isKnown(): boolean {
    const { world } = this.cluster
    return [...(world.leader()?.manager?.store.all("nodes") ?? [])].every(
      ({ ID, Status }) => Status.State === (world.host(ID)?.running ? "ready" : "down"),
    )
  }

  /** What may still come when nothing has changed for a while depends on what the managers do not know yet. */
  #patienceNow(): Millis {
    const { world } = this.cluster
    const store = world.leader()?.manager?.store
    if (store === undefined) return this.#patience
    const isUnderWay = this.services().some(
      ({ ID, UpdateStatus }) =>
        UpdateStatus?.State === "updating" ||
        UpdateStatus?.State === "rollback_started" ||
        store.find("tasks", "service", ID).some(({ Status }) => Status.State === "preparing"),
    )
    return this.#isKnown() && !isUnderWay && !this.monitor.isStarting
      ? this.#restartDelay + shortPatience + (this.monitor.isUndecided ? this.#undecided : 0)
      : this.#patience
  }

  /** A node by its name, as `leader`, or as `node of SERVICE.SLOT`. Throws ActionError when there is none now. */
  nodeOf(selector: string): string {
    const { cluster } = this
    if (selector === "leader") {
      const leader = cluster.leader()
      if (leader === undefined) throw new ActionError("there is no leader")
      return leader
    }
    const [, service, slot] = /^node of (.+?)(?:\.(\d+))?$/.exec(selector) ?? []
    if (service === undefined) return selector
    const running = cluster.running(this.serviceName(service))
    // Tasks of global services have no numbers: they are counted.
    const task = running.find(({ Slot }, i) => slot === undefined || (Slot || i + 1) === Number(slot))
    const host = task && cluster.hostOf(task)
    if (host === undefined) throw new ActionError(`no task ${service}${slot === undefined ? "" : `.${slot}`} runs`)
    return host
  }

  /** The services of the stack, as the managers have them. */
  services(): ReadonlyArray<Service> {
    const store = this.cluster.world.bestStore()
    return [...(store?.all("services") ?? [])].filter(({ Spec }) => this.#names.has(Spec.Name))
  }

  #isCalm(): boolean {
    if (this.cluster.leader() === undefined) return false
    const store = this.cluster.world.bestStore()
    return this.services().every(({ ID, Spec, UpdateStatus }) => {
      if (isJob(Spec)) return true
      const sample = this.monitor.present(Spec.Name)
      if (UpdateStatus?.State === "updating" || UpdateStatus?.State === "rollback_started" || !sample) return false
      if (sample.running !== sample.desired || (sample.answered < 1 && sample.desired > 0)) return false
      // One that is about to end still works, and does not count.
      const tasks = store?.find("tasks", "service", ID).filter(({ DesiredState }) => isToRun(DesiredState)) ?? []
      return tasks.length === sample.desired && tasks.every(({ Status }) => Status.State === "running")
    })
  }

  /** What changes as long as things go on. Containers that end and are started again are no progress. */
  #progress(best: Map<string, number>): string {
    const store = this.cluster.world.bestStore()
    const lines = this.services().map(({ ID, Spec, SpecVersion, UpdateStatus }) => {
      const running = Math.max(best.get(ID) ?? 0, this.monitor.present(Spec.Name)?.running ?? 0)
      best.set(ID, running)
      const tasks = store?.find("tasks", "service", ID).filter(({ DesiredState }) => isToRun(DesiredState)) ?? []
      const current = tasks.filter((task) => task.SpecVersion.Index === SpecVersion.Index).length
      return `${ID} ${UpdateStatus?.State} ${running} ${current} ${tasks.length}`
    })
    const nodes = [...(store?.all("nodes") ?? [])].map(({ Status }) => Status.State)
    return [...lines, ...nodes, this.cluster.leader()].join("\n")
  }

  #isolate(nodes: ReadonlyArray<string>): void {
    const { hosts } = this.cluster.world
    for (const { name } of hosts) {
      if (!nodes.includes(name)) for (const node of nodes) this.cluster.cut(node, name)
    }
  }

  #fail(spans: Readonly<Record<string, Millis>>): void {
    const from = this.now
    const failing = (): ReadonlyArray<string> =>
      Object.keys(spans).filter((name) => this.now < from + (spans[name] ?? 0))
    for (let names = failing(); names.length > 0; names = failing()) {
      const tasks = names.flatMap((name) => this.cluster.tasks(this.serviceName(name)))
      for (const task of tasks)
        if (task.Status.State === "starting" || task.Status.State === "running") this.cluster.failTask(task)
      this.run(seconds(1))
    }
  }

  #restartAll(): void {
    const { hosts } = this.cluster.world
    for (const { name } of hosts) this.cluster.crash(name)
    this.run(seconds(20))
    for (const { name } of hosts) this.cluster.start(name)
  }

  #update(name: string, { image, release }: ServiceChange): void {
    this.cluster.updateService(this.serviceName(name), (spec) => {
      const { ContainerSpec = {} } = spec.TaskTemplate
      const Image = image ?? releaseImage(ContainerSpec.Image ?? "", release ?? "good")
      return { ...spec, TaskTemplate: { ...spec.TaskTemplate, ContainerSpec: { ...ContainerSpec, Image } } }
    })
  }
}

/** How long a health check may leave open whether a container is well. */
const undecided = ({ Interval = 30e9, Retries = 3, StartPeriod = 0 }: Healthcheck): Millis =>
  nanosToMillis(StartPeriod + Interval * Retries)
