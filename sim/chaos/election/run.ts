import type { Millis } from "../../../core/instant.ts"
import { install } from "../../async/install.ts"
import { unwatchResources, watchResources } from "../../async/resources.ts"
import { userland } from "../../docker/userland.ts"
import { CheckMisuse } from "../property/check.ts"
import type { Failure } from "../suite.ts"
import type { CallCounts } from "../workload/history.ts"
import { readLast, workloadFailure } from "../workload/last-reads.ts"
import { EventChecks, steady_timeouts } from "./checks.ts"
import { watchExitCode } from "./exit-code.ts"
import { isolateNodes } from "./globals.ts"
import { watchNativeCode } from "./native-code.ts"
import { type NodeEvent, Observer } from "./observer.ts"
import type { Printed } from "./printed.ts"
import { currentNode, type Host } from "./process.ts"
import type { ElectionSpec, NodeView } from "./spec.ts"
import { type ElectionSchedule, type ElectionStep, needsMessage, stepTable } from "./steps.ts"
import type { StoreKeys } from "./store-keys.ts"
import { kindOf, type StoreReply } from "./store-replies.ts"
import type { Exchange } from "./traffic.ts"
import { catchNodeErrors } from "./uncaught.ts"
import { ElectionClients } from "./workload-clients.ts"
import { ElectionWorld } from "./world.ts"

export interface ElectionOutcome extends Pick<Observer, "phases" | "elections" | "wins"> {
  readonly failure: Failure | undefined
  readonly cause: unknown
  readonly reached: ReadonlyArray<string>
  readonly log: ReadonlyArray<string>
  /** The number of steps whose event never came. */
  readonly skipped: number
  /** The steps that took effect. */
  readonly effective: ReadonlyArray<ElectionStep["do"]>
  /** Whether a node led at some moment of a fault. */
  readonly hasMetLeader: boolean
  readonly hasHadFault: boolean
  /** The requests that stalled or were lost, if the run has failed. */
  readonly stalled: ReadonlyArray<Exchange>
  readonly printed: ReadonlyArray<Printed>
  /** The calls of the workload, if there is one. */
  readonly calls: CallCounts | undefined
  /** What a simulated store holds at the end. */
  readonly storeKeys: StoreKeys | undefined
  /** The nodes as they were last seen. */
  readonly nodes: ReadonlyArray<NodeView & Pick<Host, "sent" | "got">>
}

/** The partitions of the check "minority". A run's seed chooses one, and whether the leader is in the minority. */
const partitions = ["isolate", "deafen", "mute"] as const

const recoveryLimit = ({ timeout_ms, recover_ms = 20 * timeout_ms }: ElectionSpec): Millis => recover_ms

/**
 * How long steps wait for their origin. With the check "recovery", or without `waitsLong`, it is the limit for a
 * recovery.
 */
function startLimit(spec: ElectionSpec, waitsLong: boolean): Millis {
  if (!waitsLong || spec.checks.includes("recovery")) return recoveryLimit(spec)
  return Math.max(recoveryLimit(spec), 1_000 * spec.timeout_ms, 600_000)
}

/** Runs one schedule. The same schedule gives the same outcome, unless the nodes do what `allow` permits. */
export async function runElection(
  spec: ElectionSpec,
  schedule: ElectionSchedule,
  {
    trace = false,
    until_ms = Number.POSITIVE_INFINITY,
    waitsLong = true,
    onEvent = (): void => {},
    onEnd = (_: ElectionWorld): void => {},
    onStoreReply = (_: StoreReply): void => {},
  } = {},
): Promise<ElectionOutcome> {
  install()
  catchNodeErrors()
  isolateNodes()
  const data = typeof spec.store === "string" ? (await userland().loadLockStores())[spec.store]() : undefined

  const world = new ElectionWorld(spec, schedule, trace, data)
  world.timeline.after(until_ms, () => world.fail("cut short", `nothing failed in ${until_ms} ms`))
  // `onEnd` is also called if the run throws, since its warnings may explain that.
  return new Runner(spec, world, schedule.seed, { onEvent, onStoreReply })
    .run(schedule, startLimit(spec, waitsLong))
    .finally(() => onEnd(world))
}

interface Listeners {
  readonly onEvent: () => void
  /** Gets the replies of the store that come before the schedule's faults have ended. */
  readonly onStoreReply: (seen: StoreReply) => void
}

/** The hosts of steps that wait for an event. */
const events: ReadonlyArray<string | undefined> = [
  "elected",
  "new-term",
  "sender",
  "acknowledger",
] satisfies Array<NodeEvent>

class Runner {
  readonly #spec: ElectionSpec
  readonly #world: ElectionWorld
  readonly #observer: Observer
  readonly #checks: EventChecks
  readonly #clients: ElectionClients | undefined
  readonly #onEvent: () => void
  /** Steps that wait for an event. */
  #armed: Array<ElectionStep> = []
  /** Steps that wait for a reply of the store. */
  #awaitingReply: Array<ElectionStep> = []
  /** The number of steps whose event has come, and that wait for their `after_ms`. */
  #starting = 0
  #skipped = 0
  readonly #effective: Array<ElectionStep["do"]> = []
  #hasMetLeader = false

  constructor(spec: ElectionSpec, world: ElectionWorld, seed: number, { onEvent, onStoreReply }: Listeners) {
    this.#onEvent = onEvent
    this.#spec = spec
    this.#world = world
    this.#observer = new Observer(world, (event, id) => this.#trigger(event, id))
    world.onSend = ({ id, process }) => {
      if (process?.status?.leads) this.#trigger("sender", id)
    }
    this.#checks = new EventChecks(spec, world, this.#observer)
    world.onStoreReply = (id, seen) => {
      onStoreReply(seen)
      this.#triggerByReply(id, seen)
    }

    const { workload, timeout_ms } = spec
    const onAcknowledged = (id: string): void => this.#trigger("acknowledger", id)
    this.#clients = workload && new ElectionClients(world, { workload, timeout_ms, seed }, onAcknowledged)
    world.onFault = (step) => this.#clients?.noteFault(step)
  }

  async run(
    { steps, origin, seed, lagging = false }: ElectionSchedule,
    start_ms_max: Millis,
  ): Promise<ElectionOutcome> {
    const world = this.#world
    let hasMetLeader: boolean
    watchResources(world.timeline)
    const unwatchExitCode = watchExitCode(currentNode)
    const unwatchNativeCode = watchNativeCode()
    try {
      // Slow links do not wait for the origin: the first election is the most contested one. Neither does a reply,
      // which may be the one that elects the first leader.
      const others = steps.filter((step) => step.do !== "slow" && step.reply === undefined)
      this.#awaitingReply = steps.filter((step) => step.reply !== undefined)
      for (const step of steps) {
        if (step.do === "slow") this.#begin({ ...step, after_ms: step.at_ms + (step.after_ms ?? 0) })
      }

      const hasOrigin = await this.#reach(origin, start_ms_max)
      if (hasOrigin) await this.#play(others)
      else for (const step of others) this.#skip(step, origin === "ready" ? "no node has started" : "no node has led")
      await this.#awaitEndOfFaults()
      await this.#awaitReplies()
      if (hasOrigin && steps.length > 0) world.note("all faults have ended")

      // The faults of the checks "minority" and "failover" do not count.
      hasMetLeader = this.#hasMetLeader
      await this.#recover()
      const { checks } = this.#spec
      if (checks.includes("minority") && world.failure === undefined) {
        await this.#checks.excuseChanges(() => this.#cutOffMinority(seed))
      }
      const needsSuccessor = checks.includes("failover") || checks.includes("stability")
      if (needsSuccessor && world.failure === undefined) {
        // Nodes that have just restarted may depose the first successor.
        await (lagging ? this.#checks.excuseChanges(() => this.#failOverWithStaleNodes()) : this.#failOver(false))
      }
      if (this.#clients && world.failure === undefined) await this.#judgeWorkload(this.#clients)
    } finally {
      world.close()
      unwatchResources(world.timeline)
      unwatchExitCode()
      unwatchNativeCode()
    }
    const { failure, cause, log } = world
    if (cause instanceof CheckMisuse) throw cause
    const { phases, elections, wins } = this.#observer
    return {
      failure,
      cause,
      log,
      phases,
      elections,
      wins,
      reached: [...this.#checks.reached],
      skipped: this.#skipped,
      effective: [...this.#effective, ...Array.from(world.hits, (step) => step.do)],
      hasMetLeader,
      hasHadFault: world.hasHadFault,
      stalled: failure ? world.traffic.stalled : [],
      printed: world.printed,
      calls: this.#clients?.history.counts,
      storeKeys: world.store?.readKeys(),
      nodes: world.nodes.flatMap(({ sent, got }, i) => {
        const view = this.#observer.nodes[i]
        return view ? [{ ...view, sent, got }] : []
      }),
    }
  }

  /** Waits for the moment from which the times of steps count. False if it does not come. */
  async #reach(origin: ElectionSchedule["origin"], limit_ms: Millis): Promise<boolean> {
    if (origin === undefined) return true
    const observer = this.#observer
    const hasCome = (): boolean =>
      origin === "leader" ? observer.leaders.length > 0 : observer.nodes.some(({ status }) => status)
    await this.#pass(limit_ms, hasCome)
    return hasCome()
  }

  #skip(step: ElectionStep, reason: string): void {
    this.#skipped++
    this.#world.note(`${step.do} is skipped: ${reason}`)
  }

  async #play(steps: ReadonlyArray<ElectionStep>): Promise<void> {
    const origin = this.#world.now
    for (const step of steps.toSorted((a, b) => a.at_ms - b.at_ms)) {
      await this.#pass(Math.max(0, origin + step.at_ms - this.#world.now))
      const host = step.host === "leader" ? (this.#observer.leaders[0] ?? "elected") : step.host
      const aimed = host === undefined ? step : { ...step, host }
      if (events.includes(host)) this.#armed.push(aimed)
      else this.#begin(aimed)
      if (host === "acknowledger") this.#clients?.add()
    }
    // "hide" and "postpone" wait for an election that is already under way.
    const isNear = this.#armed.every((step) => step.do === "hide" || step.do === "postpone")
    await this.#awaitSuccession()
    await this.#pass((isNear ? 2 : steady_timeouts) * this.#spec.timeout_ms, () => this.#armed.length === 0)
    for (const step of this.#armed.splice(0)) this.#skip(step, `no "${step.host}" event came`)
  }

  /** Waits for the events of steps with `untilNext`. Each needs an election, so the limit begins again after each. */
  async #awaitSuccession(): Promise<void> {
    for (
      let left = Number.POSITIVE_INFINITY;
      this.#armed.length < left && this.#armed.some((step) => step.untilNext);
    ) {
      left = this.#armed.length
      await this.#pass(Number.POSITIVE_INFINITY, () => this.#starting === 0)
      await this.#pass(steady_timeouts * this.#spec.timeout_ms, () => this.#armed.length < left)
    }
  }

  async #awaitEndOfFaults(): Promise<void> {
    await this.#pass(Number.POSITIVE_INFINITY, () => this.#starting === 0 && this.#world.active.size === 0)
  }

  /** Gives the steps that still wait for a reply a last chance, and lets their faults end. */
  async #awaitReplies(): Promise<void> {
    if (this.#awaitingReply.length > 0) {
      await this.#pass(steady_timeouts * this.#spec.timeout_ms, () => this.#awaitingReply.length === 0)
      for (const step of this.#awaitingReply.splice(0)) this.#skip(step, `no reply "${step.reply}" came`)
      await this.#awaitEndOfFaults()
    }
    // The checks that follow allow no further fault.
    this.#world.onStoreReply = () => {}
  }

  /** Brings back the nodes that the check "failover" has left down, makes the last reads, and judges all calls. */
  async #judgeWorkload(clients: ElectionClients): Promise<void> {
    const world = this.#world
    const { timeout_ms, checks } = this.#spec
    clients.stop()
    await this.#checks.excuseChanges(async () => {
      if (world.active.size > 0) world.note("all nodes are back")
      world.heal()
      const waits = readLast(clients, timeout_ms, Math.max(recoveryLimit(this.#spec), 20 * timeout_ms))
      let next = waits.next()
      for (; !next.done && world.failure === undefined; next = waits.next())
        await this.#pass(Math.ceil(next.value.span_ms), next.value.isDone)
      if (next.done && next.value !== undefined) world.fail(workloadFailure, next.value)
    })

    for (const check of checks) {
      if (typeof check === "string" || check.rule?.kind !== "workload") continue
      const problem = check.rule.findProblem(clients.history)
      if (problem !== undefined) world.fail(check.name, problem)
    }
  }

  async #recover(): Promise<void> {
    this.#observer.isHealed = true
    this.#checks.noteHealing()
    await this.#settle("recovery")
    await this.#pass(Number.POSITIVE_INFINITY, () => this.#checks.pending.size === 0)
  }

  /** Keeps a minority down while the leader restarts twice, and fails over before that minority can catch up. */
  async #failOverWithStaleNodes(): Promise<void> {
    const observer = this.#observer
    const minority = this.#hitMinority("crash", false)
    for (let restarts = 0; restarts < 2; restarts++) {
      const before = observer.elections.length
      for (const host of observer.leaders) this.#world.begin({ do: "crash", host, at_ms: observer.now, for_ms: 0 })
      await this.#pass(recoveryLimit(this.#spec), () => observer.elections.length > before)
      await this.#pass(Math.ceil(0.1 * this.#spec.timeout_ms))
    }
    if (this.#world.failure) return
    this.#world.note(`${minority.join(" and ")} came back`)
    this.#world.heal()
    await this.#failOver(true)
  }

  async #failOver(sparesStale: boolean): Promise<void> {
    this.#hitMinority(this.#spec.faults?.includes("vanish") ? "vanish" : "crash", true, sparesStale)
    await this.#settle("failover")
  }

  /**
   * Gives a lasting fault to as many nodes as a majority can spare, but at least one, and returns their IDs. With
   * `sparesStale`, the followers in the highest terms are hit first.
   */
  #hitMinority(fault: ElectionStep["do"], hasLeader: boolean, sparesStale = false): ReadonlyArray<string> {
    const { leaders, nodes, now } = this.#observer
    const ordered = sparesStale ? nodes.toSorted((a, b) => (b.status?.term ?? 0) - (a.status?.term ?? 0)) : nodes
    const followers = ordered.map(({ id }) => id).filter((id) => !leaders.includes(id))
    const size = Math.max(1, Math.floor((nodes.length - 1) / 2))
    const minority = [...(hasLeader ? leaders : []), ...followers].slice(0, size)
    this.#observer.isHealed = false
    for (const host of minority) this.#world.begin({ do: fault, host, at_ms: now, for_ms: Number.POSITIVE_INFINITY })
    return minority
  }

  /**
   * Runs the check "minority": the majority must have a leader while the partition lasts, and keep it when the minority
   * returns.
   */
  async #cutOffMinority(seed: number): Promise<void> {
    const world = this.#world
    const observer = this.#observer
    const fault = partitions[seed % partitions.length] ?? "isolate"
    const minority = this.#hitMinority(fault, seed % 2 === 0)
    await this.#settle("minority", minority)
    const leader = observer.leaders.find((id) => !minority.includes(id))
    if (leader === undefined || world.failure) return

    world.note("the partition has ended")
    world.heal()
    observer.isHealed = true
    const isDeposed = (): boolean => !observer.leaders.includes(leader)
    await this.#settle("minority", [], isDeposed)
    if (isDeposed()) world.fail("minority", `${leader} lost the lead when ${minority.join(" and ")} came back`)
  }

  /** Waits until one node leads alone, and stays. What the nodes that are `cutOff` believe does not count. */
  async #settle(
    check: "recovery" | "failover" | "minority",
    cutOff: ReadonlyArray<string> = [],
    givesUp = (): boolean => false,
  ): Promise<void> {
    const { timeout_ms, checks } = this.#spec
    const recover_ms = recoveryLimit(this.#spec)
    const observer = this.#observer
    const steady_ms = steady_timeouts * timeout_ms
    const start = observer.now
    const end = start + recover_ms + steady_ms
    const electionsBefore = observer.elections.length
    while (this.#world.failure === undefined && observer.now < end) {
      await this.#pass(Math.min(timeout_ms, end - observer.now), givesUp)
      if (givesUp()) return
      const changes = [...observer.changedAt].flatMap(([id, at_ms]) => (cutOff.includes(id) ? [] : [at_ms]))
      const leaders = observer.leaders.filter((id) => !cutOff.includes(id))
      if (leaders.length === 1 && observer.now - Math.max(start, ...changes) >= steady_ms) return
    }
    if (!checks.includes(check)) return
    const state = `leading now: ${observer.leaders.join(", ") || "none"}; elections in that time: ${observer.elections.length - electionsBefore}`
    const among = cutOff.length > 0 ? ` of the nodes other than ${cutOff.join(" and ")}` : ""
    this.#world.fail(
      check,
      `no single leader${among} came within ${recover_ms} ms and stayed for ${steady_ms} ms (${state})`,
    )
  }

  #trigger(event: NodeEvent, host: string): void {
    if (event === "new-term") this.#world.noteNewTerm(host)
    if (event === "elected") this.#clients?.noteElected(host)
    const step = this.#armed.find((armed) => armed.host === event)
    if (step === undefined) return
    this.#armed = this.#armed.filter((armed) => armed !== step)
    const { host: _, ...hostless } = step
    this.#begin(stepTable[step.do].fields.includes("host") ? { ...step, host } : hostless)
  }

  #triggerByReply(host: string, seen: StoreReply): void {
    const step = this.#awaitingReply.find(({ at_ms, reply }) => at_ms <= this.#world.now && reply === kindOf(seen))
    if (step === undefined) return
    this.#awaitingReply = this.#awaitingReply.filter((other) => other !== step)
    this.#world.note(`the store answers ${host}: ${step.reply}`)
    this.#begin({ ...step, host })
  }

  #begin(step: ElectionStep): void {
    this.#starting++
    this.#world.timeline.after(step.after_ms ?? 0, () => {
      this.#starting--
      this.#hasMetLeader ||= this.#observer.leaders.length > 0
      if (!needsMessage(step) && step.do !== "disk") this.#effective.push(step.do)
      this.#world.begin(step)
    })
  }

  /** Lets time pass, with the checks after every event. After a failure, no time passes. */
  async #pass(span: Millis, isDone = (): boolean => false): Promise<void> {
    const world = this.#world
    const hasFailed = (): boolean => {
      if (world.isDirty && world.failure === undefined) {
        world.endDrainedProcesses()
        world.isDirty = false
        this.#observer.look()
        this.#checks.check()
        this.#onEvent()
        this.#hasMetLeader ||= world.active.size > 0 && this.#observer.leaders.length > 0
      }
      return world.failure !== undefined
    }
    // Real sockets need the event loop after each turn.
    const turnsPerLoop = world.timeline.allows("outside") ? 1 : 16
    const end = Math.ceil(world.timeline.now + span)
    await world.timeline.advance({ end, isMet: () => hasFailed() || isDone(), turnsPerLoop })
    world.isDirty = true
    hasFailed()
  }
}
