import type { Millis } from "../../../core/instant.ts"
import { defaultTiming, type MemberId, none } from "../../../raft/index.ts"
import type { Election } from "../../cluster/journal.ts"
import type { RaftMemberView, RaftView } from "../../cluster/observations.ts"
import { describeFault, raftEnding, raftRows } from "../../raft/fault.ts"
import { endpointOf, type SimulatedMember } from "../../raft/member.ts"
import type { Observation } from "../../raft/observation.ts"
import { healCore } from "../../raft/settle.ts"
import type { EventQueue } from "../../time/event-queue.ts"
import { checkHistory, type HistoryVerdict } from "../raft/check-history.ts"
import type { ClientHistory } from "../raft/history.ts"
import { World, type WorldOptions } from "../raft/world.ts"
import { type Coverage, CoverageMeter } from "./coverage.ts"
import { Effects, effectOf, needsLeader } from "./effects.ts"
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
import { ProtocolEvents } from "./protocol-events.ts"
import type { RaftAction, RaftSchedule } from "./schedule.ts"
import { lastRead_ms, offset, type RunUntil, type Target } from "./target.ts"

/** The time without faults at the start, for the first election. */
const calm_ms = 1_500

const nameOf = (id: number): string => `member${id}`

function aim(fault: RaftAction, member: MemberId | undefined): RaftAction {
  if (member === undefined) return fault
  if ("member" in fault) return { ...fault, member }
  return "from" in fault && fault.to !== member ? { ...fault, from: member } : fault
}

/** A schedule on a Raft group alone. */
export class RaftTarget implements Target {
  readonly world: World
  healedAt: Millis | undefined
  /** The faults that took effect. */
  readonly effects = new Effects()
  readonly #schedule: RaftSchedule
  readonly elections: Array<Election> = []
  /** The steps so far, which are put into words only on demand: seeds have hundreds of steps. */
  readonly #steps: Array<() => string> = []
  readonly #events = new ProtocolEvents()
  readonly #meter = new CoverageMeter(this)
  stall: string | undefined
  #hasReadAll = false

  constructor(schedule: RaftSchedule, options: WorldOptions) {
    this.#schedule = schedule
    const trace = (at: number, event: Observation): void => {
      this.#noteElection(at, event)
      if (event.type === "started") this.#events.started(event.member.id)
      if (event.type === "stepped") this.#events.stepped(event.member.id, event.outputs)
      options.trace?.(at, event)
    }
    this.world = new World(schedule, { ...options, trace })
  }

  get queue(): EventQueue {
    return this.world.cluster.queue
  }

  get now(): Millis {
    return this.queue.now
  }

  get isHealed(): boolean {
    return this.healedAt !== undefined
  }

  checkHistory(): HistoryVerdict {
    return checkHistory(this.history)
  }

  get history(): ClientHistory {
    return this.world.history
  }

  get steps(): ReadonlyArray<string> {
    return this.#steps.map((words) => words())
  }

  get acknowledgedWrites(): number {
    return this.history.operations.filter(({ result }) => result === true).length
  }

  readonly raft = (): RaftView => {
    const { cluster } = this.world
    const leader = cluster.leader()
    const configuration = leader?.status()?.configuration
    // Spares and removed members follow no leader.
    const belongs = ({ id }: SimulatedMember): boolean =>
      configuration === undefined ||
      id === leader?.id ||
      configuration.voters.includes(id) ||
      configuration.outgoing.includes(id) ||
      configuration.learners.includes(id)
    const members = cluster.members.filter(belongs).map((member): RaftMemberView => {
      const { role = "stopped", term = 0, leader = none, commit = 0, lastIndex = 0 } = member.status() ?? {}
      const leads = leader === none ? undefined : nameOf(leader)
      return { name: nameOf(member.id), role, term, leader: leads, commitIndex: commit, lastIndex }
    })
    return {
      term: Math.max(...members.map(({ term }) => term)),
      leader: leader && nameOf(leader.id),
      canCommit: leader !== undefined && this.#hasQuorum(leader),
      members,
      elections: [...this.elections],
    }
  }

  prepare(runUntil: RunUntil): void {
    if (!this.#schedule.fromStart) runUntil(() => false, calm_ms)
  }

  get coverage(): Coverage {
    return this.#meter.read(this.#events)
  }

  play(runUntil: RunUntil): void {
    const carryOut = (fault: RaftAction): void => {
      if (fault.type === "partial-partition") return void this.#partition(fault, fault.rate ?? 1, runUntil)
      this.#note(() => describeFault(fault))
      this.world.inject(fault)
    }
    const stage: Stage<RaftAction> = {
      events: this.#events,
      now: () => this.now,
      leader: () => this.world.cluster.leader()?.id,
      nameOf,
      note: (words) => this.#note(() => words),
      aim,
      ending: raftEnding,
      perform: (fault, isTriggered) => {
        const kind = fault.type === "partial-partition" ? undefined : raftRows[fault.type].kind
        const effect = this.#hasVictim(fault) ? effectOf(fault.type, kind, isTriggered) : undefined
        const hasHit = this.world.cluster.network.messageFaults.watchAdded(() => carryOut(fault))
        this.effects.add(effect, hasHit)
      },
      end: carryOut,
    }
    const steps = this.#schedule.steps.map((step) => ({ ...step, action: step.fault, wait_ms: step.run_ms }))
    playSteps(steps, stage, runUntil)
  }

  afterEvent(): void {
    this.#meter.afterEvent()
  }

  heal(_: RunUntil): void {
    if (this.isHealed) return
    this.#note(() => "all faults end")
    this.#endFaults()
    this.healedAt = this.now
  }

  catchUp(runUntil: RunUntil): string | undefined {
    this.heal(runUntil)
    return canDecide(this.#group, this.#usable) ? awaitCatchUp(this.#group, runUntil) : undefined
  }

  readAll(runUntil: RunUntil): string | undefined {
    this.heal(runUntil)
    if (this.#hasReadAll) return undefined
    const { clients } = this.world
    const unanswered = `a client has no answer ${lastRead_ms} ms after all faults had ended`
    for (const client of clients) client.stop()
    if (!runUntil(() => clients.every(({ idle }) => idle), lastRead_ms)) return unanswered
    const [reader] = clients
    const keys = Math.max(0, ...this.#schedule.clients.map((client) => client.keys))
    for (let key = 1; reader !== undefined && key <= keys; key++) {
      reader.readOnce(key)
      if (!runUntil(() => reader.idle, lastRead_ms)) return unanswered
    }
    this.#hasReadAll = true
    return undefined
  }

  get #usable(): ReadonlyArray<MemberId> {
    return this.world.cluster.members.filter(({ lost }) => !lost).map(({ id }) => id)
  }

  get #group(): Group {
    const { cluster } = this.world
    return {
      timeout_ms: this.#schedule.timing?.election_ms_max ?? defaultTiming.election_ms_max,
      now: () => this.now,
      statuses: () => cluster.members.flatMap((member) => member.status() ?? []),
      write: () => cluster.propose(cluster.leader()),
    }
  }

  #note(words: () => string): void {
    const { now } = this
    this.#steps.push(() => `${offset(now)} ${words()}`)
  }

  #hasVictim(fault: RaftAction): boolean {
    const { cluster } = this.world
    if (fault.type === "crash" || fault.type === "pause") return cluster.member(fault.member).up
    if (fault.type === "transfer") return (cluster.leader()?.status()?.configuration.voters.length ?? 0) > 1
    return !needsLeader(fault.type) || cluster.leader() !== undefined
  }

  #endFaults(): void {
    healCore(this.world.cluster, this.#usable)
    this.world.healClients()
  }

  #partition(partition: PartialPartition<MemberId>, rate: number, runUntil: RunUntil): void {
    const { cluster } = this.world
    const { minority, shape } = partition
    const clocks = rate === 1 ? "" : `, on clocks at ${rate} times their speed`
    this.#note(() => describePartition({ minority: minority.map(nameOf), shape }) + clocks)
    this.#endFaults()
    for (const [from, to] of cutLinks(partition, this.#usable, cluster.leader()?.id))
      cluster.network.cut(endpointOf(from), endpointOf(to), { oneWay: true })
    for (const id of minority) cluster.member(id).skewClock(rate, 0)
    requireMajority(
      this.#group,
      this.#usable.filter((id) => !minority.includes(id)),
    )
    this.stall ??= awaitSteadyLeader(this.#group, runUntil)
    if (this.stall === undefined) this.#meter.partialPartitions++
  }

  #noteElection(at: number, event: Observation): void {
    if (event.type !== "stepped" || event.status.role !== "leader") return
    const { term, id } = event.status
    const leader = nameOf(id)
    // A deposed leader goes on stepping, so its election need not be the last one.
    if (this.elections.findLast((one) => one.leader === leader)?.term !== term)
      this.elections.push({ at, term, leader })
  }

  #hasQuorum(leader: SimulatedMember): boolean {
    const { network, members } = this.world.cluster
    const canWrite = ({ id, up, isPaused, diskFull }: SimulatedMember): boolean =>
      up &&
      !isPaused &&
      !diskFull &&
      network.connected(endpointOf(leader.id), endpointOf(id)) &&
      network.connected(endpointOf(id), endpointOf(leader.id))
    const able = new Set(members.filter(canWrite).map(({ id }) => id))
    const { voters = [], outgoing = [] } = leader.status()?.configuration ?? {}
    const hasMajority = (ids: ReadonlyArray<number>) =>
      ids.length === 0 || ids.filter((id) => able.has(id)).length * 2 > ids.length
    return able.has(leader.id) && hasMajority(voters) && hasMajority(outgoing)
  }
}
