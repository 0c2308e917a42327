import { wantedStack } from "../client/wanted-stack.ts"
import { descope, type StackSpecs } from "../compose/index.ts"
import { type Instant, type Millis, nanosToMillis, seconds } from "../core/instant.ts"
import type { Healthcheck } from "../core/model/container-spec.ts"
import type { Orchestrator } from "../core/model/differences.ts"
import { isToRun, type Service, type ServiceSpec } from "../core/model/index.ts"
import type { Release } from "../core/model/stack.ts"
import { policies } from "../core/store/policy.ts"
import { complete } from "../core/work.ts"
import { releasesOf } from "../nodes/manager/stacks/records.ts"
import type { Refusal } from "../nodes/protocol/release.ts"
import { conditionIn } from "../scheduler/condition/in-store.ts"
import { hasLatestVersion } from "../scheduler/current-task.ts"
import { createExternals } from "../sim/assumptions/externals.ts"
import { prepareNodes, worldOf } from "../sim/assumptions/nodes.ts"
import { RequestError } from "../sim/cluster/errors.ts"
import { Simulation } from "../sim/cluster/simulation.ts"
import { deploySpecs, StackError } from "../sim/cluster/stack.ts"
import type { ImageBehaviour } from "../sim/docker/engine/images/image-behaviour.ts"
import { LiveSession } from "../sim/session/live-session.ts"
import { defaultStart } from "../sim/world/world.ts"
import type { Action } from "./action.ts"
import { Monitor } from "./monitor.ts"
import { ActionError, perform, type Stage } from "./perform.ts"
import type { TrafficChange } from "./requests.ts"
import type { RehearsedNode } from "./shape.ts"
import { isJob } from "./stack/profile.ts"
import { behavioursOf, type OpenPorts, withStandIns } from "./stack/stand-ins.ts"

/**
 * How long to wait for the next change on a simulated Docker Swarm. It is longer than `drydockTimeout`, because a new
 * leader waits 30 s for a silent node, and a tied vote costs another election.
 */
const swarmTimeout: Millis = seconds(75)

export interface RehearsalOptions {
  readonly seed: string | number
  readonly nodes: ReadonlyArray<RehearsedNode>
  readonly stack: StackSpecs
  /** Other services on the cluster. */
  readonly others?: StackSpecs | undefined
  readonly images?: ReadonlyArray<ImageBehaviour>
  readonly ports?: OpenPorts | undefined
  /** The version that is deployed first, instead of the stack. */
  readonly running?: StackSpecs | undefined
  /** The orchestrator whose behaviour the cluster has. Default: Drydock. */
  readonly as?: Orchestrator | undefined
  /**
   * Whether deploys work as in `drydock deploy`: they replace changed secrets and configs, and roll back a failed
   * release as a whole.
   */
  readonly isProjectDeploy?: boolean
  /** Drydock's version, which goes into the recording. The rehearsal is recorded only if this is set. */
  readonly record?: string | undefined
}

/**
 * How long to wait for the next change on a Drydock cluster. It is longer than a dead node stays unnoticed, and than an
 * update monitors a new task.
 */
const drydockTimeout: Millis = seconds(45)
/**
 * How long a replacement task takes to appear. It is the timeout once all updates have ended and the managers know
 * which nodes are up, since only restarts are then still to come.
 */
const restartTimeout: Millis = seconds(3)
/** Minimum sampling interval. A sample's cost grows with the number of nodes. */
const resolutionFor = (nodes: number): Millis => Math.max(10, nodes)
/** A cluster that still changes after this long will not settle. */
const settling_max: Millis = seconds(300)

/**
 * A stack on a simulated cluster of its own. It takes actions, and records what users of the services get meanwhile.
 */
export class Rehearsal implements Stage {
  readonly cluster: Simulation
  readonly monitor: Monitor
  readonly nodes: ReadonlyArray<RehearsedNode>
  readonly images: ReadonlyArray<ImageBehaviour>
  readonly specs: ReadonlyMap<string, ServiceSpec>
  /** The actions so far, with their times. Some of them affect requests. */
  readonly changes: Array<TrafficChange> = []
  readonly #stack: StackSpecs
  readonly isProjectDeploy: boolean
  readonly #ports: OpenPorts | undefined
  /** The session that records the rehearsal, or undefined if it is not recorded. */
  readonly #session: LiveSession | undefined
  readonly #recorded: Array<string> = []
  /** After this long without a change, none is expected. */
  readonly #quietTimeout: Millis
  /** The longest start period plus retry intervals among the health checks, without the time that the probes take. */
  readonly #undecided: Millis
  readonly #restartDelay: Millis

  constructor(options: RehearsalOptions) {
    const { seed, nodes, stack, running = stack, others, images = [], ports, as = "drydock", record } = options
    this.isProjectDeploy = options.isProjectDeploy ?? false
    this.#stack = stack
    this.#ports = ports
    this.nodes = nodes
    this.images = images
    this.specs = new Map(stack.services.map((spec) => [spec.Name, spec]))

    const all = { ...stack, services: [...stack.services, ...running.services, ...(others?.services ?? [])] }
    const behaviours = behavioursOf(all, images)
    const checks = [
      ...stack.services.map(({ TaskTemplate }) => TaskTemplate.ContainerSpec?.Healthcheck),
      ...behaviours.flatMap(({ healthcheck }) => (healthcheck?.Test?.length ? healthcheck : [])),
    ]
    this.#undecided = Math.max(0, ...checks.map((check) => (check ? undecided(check) : 0)))
    const lasting = stack.services.filter((spec) => !isJob(spec))
    const delays = lasting.map(({ TaskTemplate }) => TaskTemplate.RestartPolicy?.Delay ?? 5e9)
    this.#restartDelay = nanosToMillis(Math.max(0, ...delays))
    this.#quietTimeout =
      (policies[as].electsQuickly ? drydockTimeout : swarmTimeout) + this.#undecided + this.#restartDelay

    const world = {
      seed: String(seed),
      start: defaultStart,
      images: behaviours,
      strict: true,
      ...worldOf(nodes),
      orchestrator: as,
    }
    const write = (line: string) => this.#recorded.push(line) > 0
    this.#session = record === undefined ? undefined : new LiveSession({ ...world, program: record, record: write })
    this.cluster = this.#session ?? new Simulation({ ...world, cold: true })
    this.cluster.form()
    this.monitor = new Monitor(this.cluster)

    const ask = this.cluster.request.bind(this.cluster)
    prepareNodes(nodes, ask)
    try {
      if (others) deploySpecs(withStandIns(others, images), ask)
      createExternals(running, ask)
      if (running !== stack) createExternals(stack, ask)
      deploySpecs(this.#simulated(running), ask)
    } catch (error) {
      throw error instanceof RequestError
        ? new StackError(`Docker's managers refuse the stack: ${error.message}`)
        : error
    }
  }

  /** Deploys a stack, unless the managers refuse it. Returns their reasons. */
  tryDeploy(stack: StackSpecs): ReadonlyArray<Refusal> {
    const how = { keepImages: true, ...(this.isProjectDeploy && { rotate: true, undo: true }) }
    return this.cluster.request({ op: "stack.deploy", stack: wantedStack(this.#simulated(stack)), ...how }).Refusals
  }

  release(images: ReadonlyMap<string, string>): void {
    this.awaitOutcome()
    const stack = this.#simulated(this.#stack)
    const services = stack.services.flatMap((spec) => {
      const Image = images.get(spec.Name)
      if (Image === undefined) return []
      // The spec is based on the live service, because earlier steps may have scaled it or rotated its secrets.
      const { Mode, TaskTemplate } = this.cluster.service(spec.Name).Spec
      const ContainerSpec = { ...TaskTemplate.ContainerSpec, Image }
      return { ...spec, ...(Mode && { Mode }), TaskTemplate: { ...spec.TaskTemplate, ContainerSpec } }
    })

    const Skipped = [...this.specs.keys()].filter((name) => !images.has(name))
    const wanted = { ...wantedStack({ ...stack, services }), Skipped }
    const [refusal] = this.cluster.request({ op: "stack.deploy", stack: wanted, undo: true }).Refusals
    if (refusal) throw new ActionError(refusal.Message)
  }

  /** The stack's releases, oldest first. */
  releases(): ReadonlyArray<Release> {
    const store = this.cluster.world.bestStore()
    return store ? releasesOf(store, this.namespace).map(({ Release }) => Release) : []
  }

  /** Waits as `drydock deploy` does: until the last release has proved good, or has failed and been undone. */
  awaitOutcome(): void {
    const end = this.now + settling_max
    while (this.isProjectDeploy && this.now < end) {
      const { State, Undo } = this.releases().at(-1)?.Outcome ?? {}
      if (State !== "deploying" && Undo?.State !== "pending") return
      this.run(250)
    }
  }

  #simulated(part: StackSpecs): StackSpecs {
    const names = [...this.specs.keys()].map((name) => this.shortName(name))
    return withStandIns(part, this.images, { names, ports: this.#ports })
  }

  get now(): Instant {
    return this.cluster.now
  }

  /** Writes a checkpoint into the recording, to mark where the interesting part begins. */
  mark(): void {
    this.#session?.recordCheckpoint()
  }

  /** The recording of everything that has happened, for `drydock watch --replay`; undefined when it is not recorded. */
  get recording(): string | undefined {
    this.mark()
    return this.#session && this.#recorded.join("")
  }

  /** The prefix of the stack's names in the cluster. */
  get namespace(): string {
    return this.#stack.namespace
  }

  /** The full name of a service of the stack, as the cluster has it. */
  serviceName(name: string): string {
    return this.#stack.namespace === "" ? name : `${this.#stack.namespace}_${name}`
  }

  /** A service's name in the stack file. */
  shortName(name: string): string {
    return descope(this.#stack.namespace, name)
  }

  do(action: Action): void {
    this.changes.push({ at: this.now, action })
    if (!("slow" in action || "load" in action || "clock" in action)) perform(this, action)
    this.monitor.look(true)
  }

  /** Lets virtual time pass. Without `isObserved`, what users get meanwhile is not sampled. */
  run(span: Millis, isObserved = true): void {
    const end = this.now + span
    const { queue, hosts } = this.cluster.world
    const resolution = resolutionFor(hosts.length)
    while (this.now < end) {
      queue.runUntil(isObserved ? Math.min(end, Math.max(this.now, queue.nextAt ?? end) + resolution) : end)
      this.monitor.look()
    }
  }

  /** Runs until every service is healthy, or nothing changes any more. Returns whether all are healthy. */
  settle(isObserved = true): boolean {
    const end = this.now + settling_max + this.#restartDelay
    let changedAt = this.now
    let undecidedAt = Number.NEGATIVE_INFINITY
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
      if (this.monitor.isUndecided) undecidedAt = this.now
      // A health check still counts as undecided for a moment, because its result has yet to reach the managers.
      const isUndecided = this.now - undecidedAt < restartTimeout
      if (state !== seen) changedAt = this.now
      else if (this.now - changedAt > restartTimeout && this.now - changedAt > this.#quietTimeoutNow(isUndecided)) break
      seen = state
    }
    this.monitor.look(true)
    return false
  }

  /** Runs the actions that undo a scenario. Returns whether every node is up afterwards, and every service healthy. */
  restore(undo: ReadonlyArray<Action>): boolean {
    for (const step of undo) this.do(step)
    return this.#recovers(false) && this.#isKnown() && this.cluster.world.hosts.every(({ running }) => running)
  }

  recover(): void {
    // The cluster needs a moment to react to what has just happened to a node.
    this.run(seconds(2))
    this.#recovers(true)
  }

  #recovers(isObserved: boolean): boolean {
    const end = this.now + this.#quietTimeout
    while (!this.#isKnown() && this.now < end) this.run(250, isObserved)
    return this.settle(isObserved)
  }

  /** Whether the managers know which nodes are up. */
  #isKnown(): boolean {
    const { world } = this.cluster
    return [...(world.leader()?.manager?.store.all("nodes") ?? [])].every(
      ({ ID, Status }) => Status.State === (world.host(ID)?.running ? "ready" : "down"),
    )
  }

  /**
   * How long to wait for a change now. It is short if the managers know the state of all nodes, and nothing is starting
   * or updating.
   */
  #quietTimeoutNow(isUndecided: boolean): Millis {
    const { world } = this.cluster
    const store = world.leader()?.manager?.store
    if (store === undefined) return this.#quietTimeout
    const isUnderWay = this.services().some(
      ({ ID, UpdateStatus }) =>
        UpdateStatus?.State === "updating" ||
        UpdateStatus?.State === "rollback_started" ||
        store.find("tasks", "service", ID).some(({ Status }) => Status.State === "preparing"),
    )
    return this.#isKnown() && !isUnderWay && !this.monitor.isStarting
      ? this.#restartDelay + restartTimeout + (isUndecided ? this.#undecided : 0)
      : this.#quietTimeout
  }

  /** The services of the stack, as the managers have them. */
  services(): ReadonlyArray<Service> {
    const store = this.cluster.world.bestStore()
    return [...(store?.all("services") ?? [])].filter(({ Spec }) => this.specs.has(Spec.Name))
  }

  #isCalm(): boolean {
    if (this.cluster.leader() === undefined) return false
    const store = this.cluster.world.bestStore()
    // A task can keep running on a drained node while its volume is copied, so the service has not settled yet.
    const isStaying = (node: string): boolean => store?.get("nodes", node)?.Spec.Availability !== "drain"
    return this.services().every((service) => {
      const { Spec, UpdateStatus } = service
      if (isJob(Spec)) return true
      const sample = this.monitor.present(Spec.Name)
      if (UpdateStatus?.State === "updating" || UpdateStatus?.State === "rollback_started" || !sample) return false
      if (sample.running !== sample.desired || (sample.answered < 1 && sample.desired > 0)) return false
      // A task that is about to be replaced still works, so the slots are checked as well as the sample.
      if (store === undefined) return false
      const { running, slots } = complete(conditionIn(store, service, this.now))
      return (
        running === sample.desired &&
        slots.every(
          ({ state, task, next }) => !next || (state === "running" && next === task && isStaying(task.NodeID ?? "")),
        )
      )
    })
  }

  /**
   * A summary of the cluster's state that changes while there is progress. `best` keeps each service's highest count of
   * running tasks, so that containers that exit and restart do not count as progress.
   */
  #progress(best: Map<string, number>): string {
    const store = this.cluster.world.bestStore()
    const lines = this.services().map(({ ID, Spec, SpecVersion, UpdateStatus }) => {
      const running = Math.max(best.get(ID) ?? 0, this.monitor.present(Spec.Name)?.running ?? 0)
      best.set(ID, running)
      const tasks = store?.find("tasks", "service", ID).filter(({ DesiredState }) => isToRun(DesiredState)) ?? []
      const current = tasks.filter((task) => hasLatestVersion({ SpecVersion }, task)).length
      return `${ID} ${UpdateStatus?.State} ${running} ${current} ${tasks.length}`
    })
    const nodes = [...(store?.all("nodes") ?? [])].map(({ Status }) => Status.State)
    return [...lines, ...nodes, this.cluster.leader()].join("\n")
  }
}

/** The start period and the retry intervals of a health check, without the time that its probes take. */
const undecided = ({ Interval = 30e9, Retries = 3, StartPeriod = 0 }: Healthcheck): Millis =>
  nanosToMillis(StartPeriod + Interval * Retries)
