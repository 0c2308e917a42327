import type { Millis } from "../../../core/instant.ts"
import { describeInput } from "../../cluster/describe-input.ts"
import type { DiskFaults } from "../../cluster/host-conditions.ts"
import type { Input } from "../../cluster/input.ts"
import type { Election } from "../../cluster/journal.ts"
import type { RaftView } from "../../cluster/observations.ts"
import { TestCluster } from "../../cluster/test-cluster.ts"
import type { EventQueue } from "../../time/event-queue.ts"
import { inputsOf } from "../cluster/inputs.ts"
import { checkHistory, type HistoryVerdict } from "../raft/check-history.ts"
import type { ClientHistory } from "../raft/history.ts"
import { CheckMisuse } from "./check.ts"
import type { ClusterAction, ClusterSchedule, HostReference } from "./schedule.ts"
import { SharedList } from "./shared-list.ts"
import { type ClusterRun, lastRead_ms, offset, type RunUntil, type Target } from "./target.ts"

export interface ClusterTargetOptions {
  /** Prepares the cluster before the first step, for example with `deploy` and `converge`. */
  readonly setup?: ((cluster: TestCluster) => void) | undefined
  /** Receives each operation and event as a line. */
  readonly log?: ((at_ms: Millis, line: string) => void) | undefined
}

const disks: Readonly<Record<Extract<ClusterAction, { do: "disk" }>["fault"], DiskFaults>> = {
  slow: { fsync_ms: 400 },
  full: { full: true },
  torn: { torn: true, fsync_ms: 20 },
  good: {},
}

/** A schedule on a whole simulated cluster. */
export class ClusterTarget implements Target, ClusterRun {
  readonly cluster: TestCluster
  readonly steps: Array<string> = []
  healedAt: Millis | undefined
  readonly #schedule: ClusterSchedule
  readonly #options: ClusterTargetOptions
  readonly #list: SharedList
  readonly #hasClients: boolean
  /** The writes that were acknowledged before the last read began. */
  #due: ReadonlySet<number> = new Set()
  #lastRead: ReadonlyArray<number> | undefined

  constructor(schedule: ClusterSchedule, options: ClusterTargetOptions) {
    const { seed, managers, workers, spares = 0, raftLimits, steps } = schedule
    this.#schedule = schedule
    this.#options = options
    this.cluster = new TestCluster({ seed, managers, workers, raftLimits, cold: true })
    for (let n = 1; n <= spares; n++) this.cluster.addHost(`spare${n}`)
    this.#list = new SharedList(this.cluster)
    this.#hasClients = steps.some((step) => step.do === "read" || step.do === "write")
    const { log } = options
    if (log) this.cluster.journal.listen(({ at, text }) => log(at - this.cluster.world.start, text))
  }

  get queue(): EventQueue {
    return this.cluster.world.queue
  }

  get now(): Millis {
    return this.cluster.now - this.cluster.world.start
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
    return this.#list.acknowledged.length
  }

  /** Acknowledged writes that the last read lacks. */
  get lostWrites(): ReadonlyArray<number> {
    return this.#list.acknowledged.filter((value) => this.#due.has(value) && !this.#lastRead?.includes(value))
  }

  get elections(): ReadonlyArray<Election> {
    return this.cluster.journal.elections
  }

  readonly raft = (): RaftView => this.cluster.raft()

  /** Until the cluster has formed and is set up. Users' checks begin after that. */
  prepare(runUntil: RunUntil): void {
    if (!runUntil(() => this.cluster.hasFormed(), 30_000)) throw new Error("the cluster did not form")
    if (this.#hasClients) this.#list.create()
    this.#setUp()
  }

  /** The setup comes before any fault, so its failure is no finding about the schedule. */
  #setUp(): void {
    let result: unknown
    try {
      result = this.#options.setup?.(this.cluster)
    } catch (cause) {
      throw new CheckMisuse(`the setup failed: ${cause instanceof Error ? cause.message : String(cause)}`, { cause })
    }
    if (result instanceof Promise) throw new CheckMisuse("the setup must not be async: nothing waits for it")
  }

  play(runUntil: RunUntil): void {
    const { network, steps } = this.#schedule
    if (network) this.cluster.apply({ type: "conditions", ...network })
    for (const step of steps) {
      this.steps.push(`${offset(this.now)} ${this.#perform(step)}`)
      this.afterEvent()
      runUntil(() => false, step.wait_ms)
    }
  }

  afterEvent(): void {
    this.#list.afterEvent()
  }

  heal(runUntil: RunUntil): void {
    if (this.isHealed) return
    runUntil(() => !this.cluster.world.hosts.some(({ isStopping }) => isStopping), 60_000)
    this.steps.push(`${offset(this.now)} all faults end`)
    this.cluster.recover()
    this.healedAt = this.now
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

  /** Returns what happened, in words. */
  #perform(action: ClusterAction): string {
    if (action.do === "operation") {
      const { kind, n, m } = action.operation
      this.#options.log?.(this.now, `- ${kind} ${n} ${m}`)
      for (const input of inputsOf(this.cluster.world, action.operation)) this.cluster.apply(input)
      return `${kind} ${n} ${m}`
    }
    const host = this.#resolve("host" in action ? action.host : "leader")
    if (action.do !== "heal" && host === undefined) return `(${action.do} is skipped: no manager leads)`
    const role = host !== undefined && host === this.cluster.leader() && action.do !== "heal" ? " (the leader)" : ""
    if (action.do === "read" || action.do === "write") {
      this.#list[action.do](host ?? "")
      return `a client ${action.do}s through ${host}${role}`
    }
    const input = this.#inputOf(action, host ?? "")
    if (input === undefined) return `(${action.do} is skipped: it needs two different hosts)`
    this.cluster.apply(input)
    return describeInput(input)?.replace(new RegExp(`\\b${host}\\b`), `${host}${role}`) ?? action.do
  }

  #inputOf(action: Exclude<ClusterAction, { do: "operation" }>, host: string): Input | undefined {
    switch (action.do) {
      case "read":
      case "write":
        return undefined
      case "heal":
        return { type: "heal" }
      case "transfer":
        return { type: "transfer-leadership", host }
      case "clock":
        return { type: "clock", host, step_ms: action.step_ms }
      case "disk":
        return { type: "disk", host, ...disks[action.fault] }
      case "cut":
      case "link": {
        const b = this.#resolve(action.other)
        if (b === undefined || b === host) return undefined
        if (action.do === "cut") return { type: "cut", a: host, b, oneWay: action.oneWay }
        return { type: "link", a: host, b, latency_ms: action.latency_ms, loss: action.loss }
      }
      default:
        return { type: action.do, host }
    }
  }

  #resolve(host: HostReference): string | undefined {
    return host === "leader" ? this.cluster.leader() : host
  }
}
