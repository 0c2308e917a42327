import { Random } from "../../core/random.ts"
import type { Behaviour, Limits, MemberId, Message, Timing } from "../../raft/index.ts"
import type { DiskConditions } from "../disk/disk.ts"
import type { Conditions } from "../network/conditions.ts"
import { Network } from "../network/network.ts"
import { EventQueue } from "../time/event-queue.ts"
import { allCheckers } from "./checkers/all.ts"
import { endpointOf, SimulatedMember } from "./member.ts"
import { type Checker, type Observation, SafetyViolation } from "./observation.ts"

export interface ClusterOptions {
  readonly seed: number | string
  /** Number of voters, with the IDs 1 to `size`. */
  readonly size: number
  /** Number of further members, with the next IDs, for a leader to add. Default: 0. */
  readonly spares?: number
  readonly network?: Partial<Conditions>
  readonly disk?: Partial<DiskConditions>
  readonly timing?: Partial<Timing>
  readonly limits?: Partial<Limits>
  readonly behaviour?: Partial<Behaviour>
  /** The checkers that see every event. Default: allCheckers(). */
  readonly checkers?: ReadonlyArray<Checker>
  /** Receives every event, after the checkers. */
  readonly trace?: (at: number, event: Observation) => void
}

/**
 * A simulated Raft group: members, network and disks on one virtual clock. Deterministic: a run is a function of the
 * options and the calls. Every checker sees every event; a violation throws SafetyViolation.
 */
export class RaftCluster {
  readonly queue = new EventQueue()
  readonly network: Network<Message>
  readonly members: ReadonlyArray<SimulatedMember>
  #leaderDisk: Partial<DiskConditions> | undefined
  /** The leaders' own disk conditions, from before their disks were made slow. */
  readonly #ownDisks = new Map<MemberId, DiskConditions>()
  readonly #checkers: ReadonlyArray<Checker>
  readonly #trace: ClusterOptions["trace"]
  #proposals = 0
  #reads = 0

  constructor(options: ClusterOptions) {
    const random = new Random(options.seed)
    this.#checkers = options.checkers ?? allCheckers()
    this.#trace = options.trace
    this.network = new Network(this.queue, random.fork("network"), options.network)
    this.network.messageFaults.typeOf = ({ type }) => type
    const voters = Array.from({ length: options.size }, (_, i) => i + 1)
    const { disk, timing, limits, behaviour } = options
    const spares = Array.from({ length: options.spares ?? 0 }, (_, i) => options.size + i + 1)
    this.members = [...voters, ...spares].map((id) => {
      const { queue, network } = this
      const observe = (event: Observation) => this.#observe(event)
      const more = {
        ...(disk && { disk }),
        ...(timing && { timing }),
        ...(limits && { limits }),
        ...(behaviour && { behaviour }),
      }
      const initial = id <= options.size ? voters : []
      return new SimulatedMember({
        id,
        voters: initial,
        queue,
        network,
        random: random.fork(endpointOf(id)),
        observe,
        ...more,
      })
    })
    for (const member of this.members) member.start()
  }

  get now(): number {
    return this.queue.now
  }

  member(id: MemberId): SimulatedMember {
    const member = this.members[id - 1]
    if (member === undefined) throw new RangeError(`no member ${id}`)
    return member
  }

  /** The running leader with the highest term. Older ones may still believe that they lead. */
  leader(): SimulatedMember | undefined {
    let leader: SimulatedMember | undefined
    let term = 0
    for (const member of this.members) {
      const status = member.status()
      if (status?.role !== "leader" || status.term <= term) continue
      leader = member
      term = status.term
    }
    return leader
  }

  /** Proposes a unique value. Returns it if the member accepted it. */
  propose(member: SimulatedMember | undefined): Uint8Array | undefined {
    const data = new TextEncoder().encode(`value ${++this.#proposals}`)
    return member?.propose(data)?.accepted ? data : undefined
  }

  /** Requests a linearizable read, which the checkers verify. */
  read(member: SimulatedMember | undefined): boolean {
    return member?.read(++this.#reads) === true
  }

  runFor(span_ms: number): void {
    this.queue.runFor(span_ms)
  }

  /** Runs until `done`. Returns false if that takes more than `bound_ms` of virtual time. */
  runUntil(done: () => boolean, bound_ms: number): boolean {
    const end = this.queue.now + bound_ms
    while (!done()) {
      const next = this.queue.nextAt
      if (next === undefined || next > end) {
        this.queue.runUntil(end)
        return done()
      }
      this.queue.runNext()
    }
    return true
  }

  /** Applies these conditions to the disk of whichever member leads. Undefined restores the disk's own conditions. */
  setLeaderDisk(conditions: Partial<DiskConditions> | undefined): void {
    for (const id of [...this.#ownDisks.keys()]) this.#changeDisk(id, false)
    this.#leaderDisk = conditions
  }

  #changeDisk(id: MemberId, leads: boolean): void {
    const own = this.#ownDisks.get(id)
    const isSlow = leads && this.#leaderDisk !== undefined
    if (isSlow === (own !== undefined)) return
    const { disk } = this.member(id).device
    if (own === undefined) this.#ownDisks.set(id, disk.conditions)
    else this.#ownDisks.delete(id)
    disk.conditions = own ?? { ...disk.conditions, ...this.#leaderDisk }
  }

  #observe(event: Observation): void {
    if (event.type === "stepped") this.#changeDisk(event.member.id, event.status.role === "leader")
    for (const checker of this.#checkers) {
      const problem = checker.observe(event, this.members)
      if (problem !== undefined) throw new SafetyViolation(checker.name, this.queue.now, problem)
    }
    this.#trace?.(this.queue.now, event)
  }
}
