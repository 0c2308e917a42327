import type { Instant, Millis } from "../../core/instant.ts"
import type { ClusterStore } from "../../core/store/store.ts"
import { none } from "../../raft/index.ts"
import { FailedAssertions } from "./failed-assertions.ts"
import { initialMembersOf } from "./initial-members.ts"
import type { ManagerOutput, SoftState } from "./io.ts"
import type { CycleContext, Leader, ReadContext } from "./leader.ts"
import { Membership } from "./membership.ts"
import type { ManagerOptions } from "./options.ts"
import { RaftStore } from "./raft-store.ts"

/** What the components of a manager share: its Raft member, its role, the time, and the outputs of the present step. */
export class ManagerState {
  /** The options, without the log that was loaded at the start, which must be freed once it is compacted. */
  readonly options: Omit<ManagerOptions, "stored">
  readonly membership: Membership
  readonly raft: RaftStore<CycleContext, ReadContext>
  readonly assertions: FailedAssertions | undefined
  /** Set while this manager leads and has applied all entries of earlier terms. */
  leader: Leader | undefined
  softState: SoftState = { role: "follower", term: 0, leader: none }
  now: Instant
  /** Wall clock minus `now`. */
  wallOffset: Millis = 0
  /** Extra time between heartbeats, which only a simulation sets: see `ClockState`. */
  heartbeatSlack_ms: Millis = 0
  #outputs: Array<ManagerOutput> = []

  constructor(options: ManagerOptions) {
    const { stored, ...kept } = options
    this.options = kept
    this.now = options.now
    this.assertions = options.logAssertion && new FailedAssertions(options.logAssertion)
    this.membership = new Membership(options)
    this.raft = new RaftStore({
      raftId: options.raftId,
      voters: initialMembersOf(options.founding),
      random: options.random.fork("raft"),
      now: options.now,
      stored,
      limits: options.limits,
      timing: options.timing,
      preVote: options.preVote,
      decode: options.decode,
      encode: options.encode,
      observe: options.observeRaft,
      prepares: options.prepares,
      commitDelay_ms: options.commitDelay_ms,
    })
  }

  get store(): ClusterStore {
    return this.raft.store
  }

  /** The leader's node ID, where it is known. */
  get leaderId(): string | undefined {
    return this.membership.nodeIdOf(this.softState.leader)
  }

  output(output: ManagerOutput): void {
    this.#outputs.push(output)
  }

  emit(outputs: ReadonlyArray<ManagerOutput>): void {
    for (const output of outputs) this.#outputs.push(output)
  }

  takeOutputs(): ReadonlyArray<ManagerOutput> {
    const outputs = this.#outputs
    this.#outputs = []
    return outputs
  }
}
