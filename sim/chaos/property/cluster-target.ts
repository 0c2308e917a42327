import * as Result from "effect/Result"
import type { Answer } from "../../../core/errors.ts"
import { hours, type Millis } from "../../../core/instant.ts"
import { orchestratorNames } from "../../../core/model/differences.ts"
import { policies } from "../../../core/store/policy.ts"
import { alreadyPart } from "../../../nodes/node/errors.ts"
import { defaultTiming, type MemberId } from "../../../raft/index.ts"
import { oneOf } from "../../actions/fields.ts"
import type { AnyRows } from "../../actions/row.ts"
import { clusterEnding, clusterRows, describeAction, perform } from "../../actions/table.ts"
import { Cluster } from "../../cluster/cluster.ts"
import { quorumProblem, unusableNodes } from "../../cluster/convergence/hosts.ts"
import { excuseFailures } from "../../cluster/convergence/services.ts"
import type { Election } from "../../cluster/journal.ts"
import type { RaftView } from "../../cluster/observations.ts"
import type { ClusterOptions } from "../../cluster/options.ts"
import { type Checker, SafetyViolation } from "../../raft/observation.ts"
import type { EventQueue } from "../../time/event-queue.ts"
import { type Input, withoutCleanStop } from "../../world/input.ts"
import { swarmTiming } from "../../world/world.ts"
import type { LogHistory } from "../cluster/log-history.ts"
import { type Operations, pickActions } from "../cluster/operation.ts"
import { type OperatorRequest, outcomeOf, releaseRefusal } from "../cluster/operator-requests.ts"
import { bearableLosses, checkFailover } from "../liveness/failover.ts"
import { checkHistory, type HistoryVerdict } from "../raft/check-history.ts"
import type { ClientHistory } from "../raft/history.ts"
import type { WorkloadHistory } from "../workload/history.ts"
import { CheckMisuse } from "./check.ts"
import { ChosenTargets } from "./chosen-targets.ts"
import { type Coverage, CoverageMeter } from "./coverage.ts"
import { type Effect, Effects, effectOf } from "./effects.ts"
import { hasFaults, IdleSteps, isNeedless } from "./idle-steps.ts"
import { hostsOf, LastingFaults } from "./lasting-faults.ts"
import { ManagerMonitor } from "./manager-monitor.ts"
import { withNames } from "./operator-steps.ts"
import { playSteps, type Stage } from "./player.ts"
import {
  awaitCatchUp,
  awaitSteadyLeader,
  canDecide,
  cutLinks,
  describePartition,
  type Group,
  type PartialPartition,
  requireMajority,
} from "./progress.ts"
import type { ClusterAction, ClusterSchedule } from "./schedule.ts"
import { ServiceHosts } from "./service-hosts.ts"
import { Settling, settling_ms_max, settlingPoll_ms } from "./settling.ts"
import { SharedList } from "./shared-list.ts"
import { StackClients, type StackWorkload } from "./stack-clients.ts"
import { type StayedDown, watchLoss } from "./stayed-down.ts"
import { StepNames } from "./step-names.ts"
import { type ClusterRun, lastRead_ms, offset, type RunUntil, type Target } from "./target.ts"

/** The options of `Cluster` that a run accepts and passes on. */
export const clusterOptionNames = [
  "orchestrator",
  "as",
  "strict",
  "images",
  "size",
  "sizes",
  "start",
  "trace",
  "observeInput",
  "observeRaft",
] as const

export interface ClusterTargetOptions extends Pick<ClusterOptions, (typeof clusterOptionNames)[number]> {
  /** Prepares the cluster before the first step, for example with `deploy` and `converge`. */
  readonly setup?: ((cluster: Cluster) => void) | undefined
  /** Clients that add and list values in your stack throughout the run, for `noLostWrites()` and `noStaleReads()`. */
  readonly workload?: StackWorkload | undefined
  /** Receives each operation and event as a line. */
  readonly log?: ((at_ms: Millis, line: string) => void) | undefined
  /** For Drydock's own suites: more kinds for the step `operation`. */
  readonly operations?: Operations | undefined
}

/** A schedule on a whole simulated cluster. */
export class ClusterTarget implements Target, ClusterRun {
  readonly cluster: Cluster
  readonly steps: Array<string> = []
  /** The kind of each step that was not skipped. */
  readonly performed: Array<string> = []
  /** The faults that were neither skipped nor refused. */
  readonly effects = new Effects()
  /** The hosts that a fault has hit. */
  readonly hitHosts = new Set<string>()
  /** The services that stayed down during the steps with `settleAfter_ms`. */
  readonly stayedDown: Array<StayedDown> = []
  /** The requests that the operator's steps have sent to the managers. */
  readonly requests: Array<OperatorRequest> = []
  readonly chosen: ChosenTargets
  healedAt: Millis | undefined
  stall: string | undefined
  readonly #schedule: ClusterSchedule
  readonly #options: ClusterTargetOptions
  /** The longest election timeout. */
  readonly #timeout_ms: Millis
  readonly #monitor: ManagerMonitor
  readonly #meter = new CoverageMeter(this)
  readonly #faults = new LastingFaults()
  readonly #idle = new IdleSteps()
  #covered: Coverage | undefined
  #actions = 0
  /** The effect of the step that is being carried out. */
  #effect: Effect | undefined
  #skippedSteps = 0
  #failovers = 0
  #hasServices = false
  /** Whether the cluster has settled since all faults ended. */
  #hasSettled = false
  /** When all faults ended last. The test of failover can bring some back after `healedAt`. */
  #faultsEndedAt: Millis | undefined
  #writeAt: Millis = Number.POSITIVE_INFINITY
  #writes = 0
  readonly #names: StepNames
  readonly #list: SharedList
  readonly #hasClients: boolean
  readonly #serviceHosts: ServiceHosts
  readonly #workload: StackClients | undefined
  /** The writes that were acknowledged before the last read began. */
  #due: ReadonlySet<number> = new Set()
  #lastRead: ReadonlyArray<number> | undefined

  constructor(
    schedule: ClusterSchedule,
    options: ClusterTargetOptions,
    checkers: () => ReadonlyArray<Checker> = () => [],
  ) {
    const { seed, managers, workers, spares = 0, raftLimits, writeEvery_ms, steps } = schedule
    const orchestrator = options.orchestrator ?? options.as ?? schedule.orchestrator ?? "drydock"
    oneOf(Object.keys(orchestratorNames)).check(orchestrator, "orchestrator", {})
    // A schedule varies Drydock's timeouts. Docker's are fixed.
    const raftTiming = policies[orchestrator].electsQuickly ? schedule.raftTiming : swarmTiming
    this.#timeout_ms = raftTiming?.election_ms_max ?? defaultTiming.election_ms_max
    this.#schedule = schedule
    this.#options = options
    this.#monitor = new ManagerMonitor(checkers)

    const given = clusterOptionNames.flatMap((name) => (options[name] === undefined ? [] : [[name, options[name]]]))
    this.cluster = new Cluster({
      ...Object.fromEntries(given),
      ...(orchestrator !== "drydock" && { orchestrator }),
      seed,
      managers,
      workers,
      raftLimits,
      raftTiming,
      cold: true,
      observeRaft: (...seen) => {
        this.#monitor.observe(...seen)
        options.observeRaft?.(...seen)
      },
      observeInput: (input) => {
        if (input.type === "init" || input.type === "restore") this.#monitor.expectNewLog(input.host)
        options.observeInput?.(input)
      },
    })
    for (let n = 1; n <= spares; n++) this.cluster.addHost(`spare${n}`)

    this.#names = new StepNames(this.cluster.world, schedule)
    this.#list = new SharedList(this.cluster)
    this.#serviceHosts = new ServiceHosts(this.cluster.world)
    this.chosen = new ChosenTargets(this.cluster.world, steps, options.setup && this.#serviceHosts)
    this.#workload = options.workload && new StackClients(this.cluster, options.workload)
    this.#hasClients =
      writeEvery_ms !== undefined || steps.some((step) => ["read", "write", "partial-partition"].includes(step.do))
    const { log } = options
    if (log) this.cluster.journal.listen(({ at, text }) => log(at - this.cluster.world.start, text))
  }

  get queue(): EventQueue {
    return this.cluster.world.queue
  }

  get now(): Millis {
    return this.cluster.now - this.cluster.world.start
  }

  get logHistory(): LogHistory | undefined {
    return this.#monitor.history
  }

  /** Whether a manager has had a service at some time. */
  get hasServices(): boolean {
    return this.#hasServices
  }

  /** The steps without those that were skipped or refused, or had no fault to end. */
  get changingSteps(): ReadonlyArray<string> {
    return this.steps.filter((line) => !this.#idle.has(line))
  }

  get isHealed(): boolean {
    return this.healedAt !== undefined
  }

  checkHistory(): HistoryVerdict {
    return checkHistory(this.history)
  }

  get history(): ClientHistory {
    return this.#list.history
  }

  get acknowledgedWrites(): number {
    return this.workloadHistory?.acknowledged.size ?? this.#list.acknowledged.length
  }

  get workloadHistory(): WorkloadHistory | undefined {
    return this.#workload?.history
  }

  startWorkload(runUntil: RunUntil): string | undefined {
    return this.#workload?.start(runUntil)
  }

  finishWorkload(runUntil: RunUntil): string | undefined {
    if (this.#workload === undefined) return undefined
    this.heal(runUntil)
    this.settle(runUntil, () => false)
    return this.#workload.finish(runUntil)
  }

  /** Acknowledged writes that the last read lacks. */
  get lostWrites(): ReadonlyArray<number> {
    return this.#list.acknowledged.filter((value) => this.#due.has(value) && !this.#lastRead?.includes(value))
  }

  get elections(): ReadonlyArray<Election> {
    return this.cluster.journal.elections
  }

  readonly raft = (): RaftView => this.cluster.raft()

  /**
   * Lets time pass until the cluster has formed and is set up, except with `fromStart`. Users' checks begin after that.
   */
  prepare(runUntil: RunUntil): void {
    if (this.#schedule.fromStart) {
      if (this.#options.setup) throw new CheckMisuse("a setup needs a leader, so it cannot be used with fromStart")
      if (this.#hasClients) this.#list.createLater()
    } else {
      if (!runUntil(() => this.cluster.hasFormed(), Math.max(30_000, 10 * this.#timeout_ms)))
        throw new Error("the cluster did not form")
      if (this.#hasClients) this.#list.create()
      this.#setUp()
      this.#noteServices()
    }
    this.#names.checkAfterSetup()
  }

  /** Runs the user's setup. It comes before any fault, so its failure is a mistake in the test, and not a finding. */
  #setUp(): void {
    let result: unknown
    try {
      result = this.#options.setup?.(this.cluster)
    } catch (cause) {
      throw new CheckMisuse(`the setup failed: ${cause instanceof Error ? cause.message : String(cause)}`, { cause })
    }
    // A setup may well try a request until it succeeds.
    this.cluster.world.clients.lastFailure = undefined
    if (result instanceof Promise) throw new CheckMisuse("the setup must not be async: nothing waits for it")
  }

  get coverage(): Coverage {
    return {
      ...(this.#covered ?? this.#meter.read(this.#monitor.events)),
      skippedSteps: this.#skippedSteps,
      ...(this.#hasServices && { failovers: this.#failovers }),
    }
  }

  endCoverage(): void {
    this.#covered = this.coverage
  }

  get checksAtRest(): boolean {
    return this.#schedule.atRest ?? true
  }

  /**
   * Whether the run has orchestration to judge: services, or workers in a run that is watched at rest. It is false with
   * autolock, since a locked manager stays down until somebody unlocks it, and if a clock is off by over a day.
   */
  get hasOrchestration(): boolean {
    const [swarm] = this.cluster.world.bestStore()?.all("clusters") ?? []
    const isLocked = swarm?.Spec.EncryptionConfig?.AutoLockManagers
    // A step of a clock is never undone, and one of days may have made certificates invalid.
    if (this.cluster.world.hosts.some(({ conditions }) => Math.abs(conditions.clock().wallOffset) > hours(24)))
      return false
    return (this.#hasServices || (this.#schedule.workers > 0 && this.checksAtRest)) && !isLocked
  }

  failOver(runUntil: RunUntil, isAsked: boolean): string | undefined {
    const { cluster } = this
    if (!(this.#schedule.failover ?? isAsked) || !this.#hasServices || !this.hasOrchestration) return undefined
    const losses = bearableLosses(cluster.world, this.#faults.losses)
    if (losses.length === 0) return undefined

    this.#awaitStops(runUntil)
    const lost = losses.map(({ type, host }) => `${host} ${type === "crash" ? "down" : "cut off"}`)
    const words = `the cluster has to go on with ${lost.join(" and ")}, and no other fault`
    this.#note(words)
    this.workloadHistory?.noteFault(words)
    const missing = checkFailover(cluster, losses, runUntil)
    // Without a quorum there was no verdict.
    if (quorumProblem(cluster.world) === undefined) this.#failovers++
    if (missing === undefined && this.isHealed) this.#endAllFaults(runUntil)
    return missing
  }

  play(runUntil: RunUntil, isTiming: () => boolean): void {
    const { network, steps, writeEvery_ms, fromStart } = this.#schedule
    if (network) this.cluster.apply({ type: "conditions", ...network })
    if (writeEvery_ms !== undefined && !fromStart) {
      // The first fault then has a write to lose.
      this.#perform({ do: "write", host: "leader" })
      this.afterEvent()
      runUntil(() => this.#list.acknowledged.length > 0, writeEvery_ms)
    }
    if (writeEvery_ms !== undefined) this.#writeAt = this.now + writeEvery_ms / 2

    /** Carries out an action. Returns false if it was skipped. */
    const carryOut = (action: ClusterAction): boolean => {
      const before = this.#actions
      if (action.do === "partial-partition") this.#partition(action, runUntil)
      else {
        // The step's place in the list is noted first, because a refusal can come at once, and belongs after it.
        const place = this.steps.length
        const isIdle = isNeedless(this.cluster.world, action)
        const words = this.#perform(action)
        const line = `${offset(this.now)} ${words}`
        this.steps.splice(place, 0, line)
        if (isIdle || this.#actions === before) this.#idle.add(line)
        else {
          this.#idle.addIfRefused(line, this.#effect)
          if (this.#effect) this.workloadHistory?.noteFault(words)
          if (action.do !== "read" && action.do !== "write") this.#workload?.hurry()
        }
      }
      this.afterEvent()
      return this.#actions > before
    }
    const stage: Stage<ClusterAction> = {
      events: this.#monitor.events,
      now: () => this.now,
      leader: () => this.cluster.world.leader()?.manager?.raftId,
      nameOf: (member) => this.#monitor.hostOf(member) ?? `member ${member}`,
      note: (words) => this.#note(words),
      aim: (action, member) => this.#aim(action, member),
      // A step that still names "leader" was skipped.
      ending: (action) => (Object.values(action).includes("leader") ? undefined : clusterEnding(action)),
      sendWrites: () => {
        if (this.#workload === undefined)
          throw new CheckMisuse('a step waits for "acknowledges", which needs a workload')
        return this.#workload.addEverywhere()
      },
      perform: (given, isTriggered) => {
        const action = this.#serviceHosts.resolve(given)
        const aimed = this.#aim(action, undefined)
        this.#names.checkContainer(action)
        this.#serviceHosts.remember()
        this.chosen.note(action, aimed)
        const due = this.#faults.begin(aimed)
        this.#effect = effectOf(action.do, (clusterRows as AnyRows)[action.do]?.kind, isTriggered)
        const hasHit = this.cluster.world.network.messageFaults.watchAdded(() => {
          if (!carryOut(action)) return this.#skip(this.#effect)
          this.performed.push(action.do === "operation" ? action.operation.kind : action.do)
          if (this.#effect)
            for (const host of "minority" in aimed ? aimed.minority : hostsOf(aimed)) this.hitHosts.add(host)
        })
        this.effects.add(this.#effect, hasHit)
        this.#effect = undefined
        due.forEach(carryOut)
      },
      end: (ending) => this.#faults.end(ending).forEach(carryOut),
      watchSettling: (action) => {
        const settling = new Settling(this.cluster)
        const losses = hostsOf(this.#aim(action, undefined)).map((host) => watchLoss(this.cluster.world, host))
        return {
          poll_ms: settlingPoll_ms,
          isSettled: () => settling.look() && !isTiming(),
          finish: () => {
            this.stayedDown.push(...losses.flatMap((findDown) => findDown()))
            excuseFailures(this.cluster.world)
          },
        }
      },
    }
    playSteps(
      steps.map((step) => ({ ...step, action: step })),
      stage,
      runUntil,
    )
  }

  afterEvent(): void {
    const { violation } = this.#monitor
    if (violation) throw new SafetyViolation(violation.checker, this.now, violation.what)
    this.#meter.afterEvent()
    this.#noteServices()
    if (this.now >= this.#writeAt && !this.isHealed) {
      this.#writeAt = this.now + (this.#schedule.writeEvery_ms ?? 0)
      this.#list.write(`manager${1 + (this.#writes++ % this.#schedule.managers)}`)
    }
    this.#list.afterEvent()
    this.#workload?.afterEvent()
  }

  heal(runUntil: RunUntil): void {
    if (this.isHealed) return
    this.#endAllFaults(runUntil)
    this.healedAt = this.now
  }

  settle(runUntil: RunUntil, isDone: () => boolean): void {
    // Several checks may wait for this.
    const end = (this.#faultsEndedAt ?? this.now) + settling_ms_max
    const settling = new Settling(this.cluster)
    while (!this.#hasSettled && this.now < end) {
      this.#hasSettled = settling.look()
      if (this.#hasSettled || runUntil(isDone, settlingPoll_ms)) return
    }
  }

  catchUp(runUntil: RunUntil): string | undefined {
    this.heal(runUntil)
    const core = this.#membersOutside([])
    // Managers that left by force may have taken the quorum with them.
    return core.length > 0 && canDecide(this.#group, core) ? awaitCatchUp(this.#group, runUntil) : undefined
  }

  readAll(runUntil: RunUntil): string | undefined {
    this.heal(runUntil)
    const end = this.now + lastRead_ms
    while (this.#hasClients && this.#lastRead === undefined) {
      const hasLeader = this.now < end && runUntil(() => this.cluster.leader() !== undefined, end - this.now)
      if (!hasLeader) return `no read was answered within ${lastRead_ms} ms after all faults had ended`
      let isAnswered = false
      this.#due = new Set(this.#list.acknowledged)
      this.#list.read(this.cluster.leader() ?? "", (values) => {
        isAnswered = true
        this.#lastRead = values
      })
      runUntil(() => isAnswered, end - this.now)
      if (this.#lastRead === undefined) runUntil(() => false, 100)
    }
    return undefined
  }

  get #group(): Group {
    const { cluster } = this
    return {
      timeout_ms: this.#timeout_ms,
      now: () => this.now,
      statuses: () => cluster.world.managers.flatMap(({ manager }) => manager?.status() ?? []),
      write: () => this.#perform({ do: "write", host: "leader" }),
    }
  }

  #membersOutside(hosts: ReadonlyArray<string>): ReadonlyArray<MemberId> {
    return this.cluster.world.managers.flatMap(({ name, manager }) =>
      manager && !hosts.includes(name) ? manager.raftId : [],
    )
  }

  #noteServices(): void {
    this.#hasServices ||= this.cluster.world.hosts.some(({ manager }) => manager?.store.count("services"))
  }

  /** Adds a line to the steps, and returns it. */
  #note(words: string): string {
    const line = `${offset(this.now)} ${words}`
    this.steps.push(line)
    return line
  }

  #skip(effect: Effect | undefined): void {
    this.#skippedSteps++
    this.effects.skip(effect)
  }

  #awaitStops(runUntil: RunUntil): void {
    runUntil(() => !this.cluster.world.hosts.some(({ isStopping }) => isStopping), 60_000)
  }

  /** Ends the faults, and returns the line that it adds to the steps. */
  #endFaults(words: string, runUntil: RunUntil): string {
    this.#awaitStops(runUntil)
    const line = this.#note(words)
    this.cluster.recover()
    return line
  }

  /** Ends the faults. What an operator has done is no fault, so the log names the nodes that stay without tasks. */
  #endAllFaults(runUntil: RunUntil): void {
    const isIdle = !hasFaults(this.cluster.world)
    const line = this.#endFaults("all faults end", runUntil)
    this.#faultsEndedAt = this.now
    this.#hasSettled = false
    if (!isIdle) this.#workload?.hurry()
    const lasting = unusableNodes(this.cluster.world)
    if (lasting.length > 0) this.#note(`but ${lasting.join(", and ")}`)
    else if (isIdle) this.#idle.add(line)
  }

  #partition({ minority, shape }: PartialPartition<string>, runUntil: RunUntil): void {
    const { cluster } = this
    const partition = {
      shape,
      minority: minority.map((name) => (name === "leader" ? (cluster.leader() ?? name) : name)),
    }
    if (partition.minority.includes("leader")) {
      this.#idle.add(this.#note("(partial-partition is skipped: no manager leads)"))
      return
    }
    if (minority.length === 0 || partition.minority.some((name) => cluster.world.host(name)?.role !== "manager"))
      throw new CheckMisuse("the minority of a partial partition must be one or more managers")
    this.#actions++
    this.#endFaults(describePartition(partition), runUntil)
    this.workloadHistory?.noteFault(describePartition(partition))
    const managers = cluster.world.managers.map(({ name }) => name)
    for (const [a, b] of cutLinks(partition, managers, cluster.leader()))
      cluster.apply({ type: "cut", a, b, oneWay: true })
    requireMajority(this.#group, this.#membersOutside(partition.minority))
    // Without pre-vote, the minority may depose every leader for as long as the partition lasts.
    if (!cluster.world.policy.usesPreVote) {
      runUntil(() => false, 3 * this.#timeout_ms)
      return
    }
    this.stall ??= awaitSteadyLeader(this.#group, runUntil)
    if (this.stall === undefined) this.#meter.partialPartitions++
  }

  /** Puts names in place of "leader" and of the hosts of services, so that the fault later ends on the same host. */
  #aim(given: ClusterAction, member: MemberId | undefined): ClusterAction {
    const action = this.#serviceHosts.resolve(given)
    if (!("host" in action) || action.host === undefined) return action
    const resolve = (host: string): string => (host === "leader" ? (this.cluster.leader() ?? host) : host)
    const host = (member === undefined ? undefined : this.#monitor.hostOf(member)) ?? resolve(action.host)
    return "other" in action ? { ...action, host, other: resolve(action.other) } : { ...action, host }
  }

  /** Performs an action, and returns what happened, in words. */
  #perform(action: Exclude<ClusterAction, { do: "partial-partition" }>): string {
    const { cluster } = this
    switch (action.do) {
      case "operation": {
        const { kind, n, m } = action.operation
        const name = `${kind} ${n} ${m}`
        this.#options.log?.(this.now, `- ${name}`)
        const done = pickActions(cluster.world, action.operation, this.#options.operations).map((operation) =>
          this.#perform(operation),
        )
        return done.length === 0 ? name : `${name}: ${done.join(", ")}`
      }
      case "read":
      case "write": {
        const leader = cluster.leader()
        const host = action.host === "leader" ? leader : action.host
        if (host === undefined) return `(${action.do} is skipped: no manager leads)`
        this.#actions++
        this.#list[action.do](host)
        return `a client ${action.do}s through ${host}${host === leader ? " (the leader)" : ""}`
      }
      default: {
        const named = withNames(cluster.world, action)
        const words = describeAction(cluster.world, named)
        if (perform({ world: cluster.world, apply: (input) => this.#apply(action.do, input) }, named)) this.#actions++
        return words
      }
    }
  }

  #apply(step: string, input: Input): void {
    const sent: OperatorRequest | undefined =
      input.type === "request" ? { request: input.request, outcome: "unknown" } : undefined
    if (sent) this.requests.push(sent)

    const effect = this.#effect
    const answer = (given: Answer<unknown>): void => {
      if (sent) sent.outcome = outcomeOf(sent.request.op, given)
      const refusal = definiteError(given) ?? (sent && releaseRefusal(sent.request.op, given))
      if (refusal === undefined) return
      this.#skip(effect)
      this.#idle.refuse(effect, this.#note(`(${step} is refused: ${refusal})`))
    }
    this.cluster.apply(this.#schedule.cleanStops ? input : withoutCleanStop(input), { answer })
  }
}

/**
 * The error of a request that was definitely refused. One without a definite answer, as during an election, may still
 * take effect.
 */
function definiteError(answer: Answer<unknown>): string | undefined {
  if (Result.isSuccess(answer)) return undefined
  const { status, message } = answer.failure
  // Docker gives `alreadyPart` the status 503. 501 is for what a cluster does not have, such as releases in Docker's swarm.
  return status < 500 || status === 501 || answer.failure === alreadyPart ? message : undefined
}
