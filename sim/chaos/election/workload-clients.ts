import type { Millis } from "../../../core/instant.ts"
import { Random } from "../../../core/random.ts"
import { messageOf } from "../../../core/thrown.ts"
import { choose } from "../property/draw-steps.ts"
import { WorkloadHistory } from "../workload/history.ts"
import type { Clients } from "../workload/last-reads.ts"
import type { NodeProcess } from "./process.ts"
import type { ElectionWorkload, NodeStatus } from "./spec.ts"
import { describeStep, type ElectionStep, stepTable } from "./steps.ts"
import type { ElectionWorld } from "./world.ts"

/** The mean pause between two adds while no fault is active, in timeouts. Each call costs about as much as a heartbeat. */
const calmPause_timeouts = 5

/**
 * The clients of an election's workload. They reach every node, also one that is cut off from the others, and their
 * calls take no time on the way. Besides steady calls, they make one wherever a mistake is most likely to show.
 */
export class ElectionClients implements Clients {
  readonly history: WorkloadHistory
  readonly #world: ElectionWorld
  readonly #workload: ElectionWorkload
  readonly #timeout_ms: Millis
  readonly #random: Random
  readonly #onAcknowledged: (id: string) => void
  /** The mean pause between two adds during faults, in timeouts. */
  readonly #pause_timeouts: number
  /** The share of new leaders that get an add at once. Some bugs need a leader with an entry of its own, and some one without. */
  readonly #eagerness: number
  #isRunning = true
  #cancelNext: () => void = () => {}

  constructor(
    world: ElectionWorld,
    { workload, timeout_ms, seed }: { workload: ElectionWorkload; timeout_ms: Millis; seed: number },
    onAcknowledged: (id: string) => void,
  ) {
    this.history = new WorkloadHistory(world)
    this.#world = world
    this.#workload = workload
    this.#timeout_ms = timeout_ms
    this.#onAcknowledged = onAcknowledged
    this.#random = new Random(`workload ${seed}`)
    this.#pause_timeouts = choose(this.#random, [0.5, 1.5, 1.5, 3])
    this.#eagerness = choose(this.#random, [0.2, 0.6, 1])
    this.#planNext()
  }

  get now(): Millis {
    return this.#world.now
  }

  /** Ends all calls but those of the last reads. */
  stop(): void {
    this.#isRunning = false
    this.#cancelNext()
  }

  /** Reads from a new leader, which may not know yet what is committed. */
  noteElected(id: string): void {
    const leader = this.#reachable.find((process) => process.id === id)
    if (!this.#isRunning || leader === undefined) return
    this.#list(leader)
    if (this.#random.chance(this.#eagerness)) this.#add(leader)
  }

  /** Records a fault that has just begun. A leader that is cut off gets a write, which it must not acknowledge alone. */
  noteFault(step: ElectionStep): void {
    this.history.noteFault(describeStep(step))
    if (!this.#isRunning) return
    if (stepTable[step.do].cuts) for (const leader of this.#leaders) this.#add(leader)
    if (this.#world.active.size === 1) this.#planNext()
  }

  /** Adds a value at each node that believes that it leads, or else at any. */
  add(): void {
    const leaders = this.#leaders
    for (const process of leaders.length > 0 ? leaders : this.#anyNode) this.#add(process)
  }

  listEverywhere(): () => boolean {
    const processes = this.#reachable
    let open = processes.length
    for (const process of processes) this.#list(process, () => open--)
    return () => open === 0
  }

  /** The processes that take calls. A frozen one gets them when it wakes up. */
  get #reachable(): ReadonlyArray<NodeProcess> {
    return this.#world.nodes.flatMap(({ process }) => (process?.readStatus && !process.isShuttingDown ? process : []))
  }

  get #leaders(): ReadonlyArray<NodeProcess> {
    return this.#reachable.filter(({ status }) => status?.leads)
  }

  get #anyNode(): ReadonlyArray<NodeProcess> {
    return this.#random.shuffled(this.#reachable).slice(0, 1)
  }

  #planNext(): void {
    const mean_ms = this.#timeout_ms * (this.#world.active.size > 0 ? this.#pause_timeouts : calmPause_timeouts)
    this.#cancelNext()
    this.#cancelNext = this.#world.timeline.after(this.#random.range(1, Math.ceil(2 * mean_ms)), () => {
      this.add()
      // Two adds at once find an update that overwrites another.
      if (this.#random.chance(0.3)) for (const process of this.#anyNode) this.#add(process)
      this.#planNext()
    })
  }

  #add(process: NodeProcess): void {
    const call = this.history.beginAdd()
    const { id } = process
    const end = (result: unknown): void => {
      call.end(result === false ? "refused" : "acknowledged", id, `${id} refused it`)
      if (result === false || !this.#isRunning) return
      this.#onAcknowledged(id)
      // A deposed leader does not have this value.
      const rivals = this.#leaders.filter((leader) => leader !== process)
      for (const reader of [...rivals, ...(this.#random.chance(0.3) ? this.#anyNode : [])]) this.#list(reader)
    }
    this.#call(
      process,
      (status) => this.#workload.add(status, call.value),
      end,
      (error) => call.end("unknown", id, error),
    )
  }

  #list(process: NodeProcess, done: () => void = () => {}): void {
    const call = this.history.beginList()
    const end = (values: unknown): void => {
      // A follower's silence must not hide the leader's error.
      if (values === undefined) this.history.lastErrors.list ??= `${process.id} returned undefined`
      else call.end(values, process.id)
      done()
    }
    const fail = (error: string): void => {
      call.fail(error)
      done()
    }
    this.#call(process, (status) => this.#workload.list(status), end, fail)
  }

  /** Runs a function of the workload in a process. What a dead process answers reaches nobody. */
  #call(
    process: NodeProcess,
    act: (status: NodeStatus) => unknown,
    end: (result: unknown) => void,
    fail: (error: string) => void,
  ): void {
    process.enter(async () => {
      try {
        // The last status of a process that was frozen is out of date.
        const status = process.readStatus?.()
        const result = status && (await act(status))
        if (process.isAlive) end(result)
      } catch (error) {
        if (process.isAlive) fail(`${process.id}: ${messageOf(error)}`)
      }
    })
  }
}
