import type { Instant } from "../../core/instant.ts"
import type { ManagerOutput } from "./io.ts"
import { Leader } from "./leader.ts"
import type { ManagerState } from "./manager-state.ts"
import type { RequestRouter } from "./request-router.ts"
import { Refusals } from "./requests.ts"

/** Backoff after a cycle could not be proposed, because the next one may fail in the same way. */
const failedCycle_ms = 1_000

/** The number of agents that a former leader redirects in one step. */
const redirects_max = 200

/** Starts and stops a manager's `Leader`, and hands requests and agents over when it does. */
export class Leadership {
  /**
   * Nodes whose links broke, until they send again. If this manager becomes leader, it gives them a shorter timeout.
   */
  readonly unlinked = new Set<string>()
  /**
   * The leader that this manager followed last. It counts as silent from the end of its leadership until it sends
   * again.
   */
  #former: { readonly nodeId: string | undefined; isSilent: boolean } | undefined
  readonly #refusals = new Refusals()
  readonly #state: ManagerState
  readonly #requests: RequestRouter
  /** The redirects that have yet to be sent to the agents that had a session with this manager while it led. */
  #redirects: Array<ManagerOutput> = []

  constructor(state: ManagerState, requests: RequestRouter) {
    this.#state = state
    this.#requests = requests
  }

  /** Notes that this manager no longer follows that leader. */
  leaderLost(nodeId: string | undefined): void {
    this.#former = { nodeId, isSilent: true }
  }

  /** Notes that a node has sent a message, or that its link has broken. */
  setSilent(nodeId: string, isSilent: boolean): void {
    if (nodeId === this.#former?.nodeId) this.#former.isSilent = isSilent
  }

  start(notBefore: Instant): void {
    const state = this.#state
    const { nodeId, founding, recoveredAt, storeBytes_max, random } = state.options
    state.leader = new Leader({
      nodeId,
      refusals: this.#refusals,
      assertions: state.assertions,
      raft: state.raft,
      membership: state.membership,
      unlinked: this.unlinked,
      isLostLeader: (id) => id === this.#former?.nodeId && this.#former.isSilent,
      random: random.fork(`leadership of term ${state.softState.term}`),
      now: state.now,
      wallOffset: state.wallOffset,
      notBefore,
      founding,
      recoveredAt,
      storeBytes_max,
    })
    state.leader.dispatcher.setHeartbeatSlack(state.now, state.heartbeatSlack_ms)
    for (const pending of this.#requests.forwarder.takeAll()) this.#requests.submit(pending)
  }

  stop(): void {
    const { leader, leaderId } = this.#state
    if (leader === undefined) return
    this.#state.leader = undefined
    this.#redirects = [...leader.end(leaderId)]
    this.#sendRedirects()
    for (const pending of leader.takeQueue()) this.#requests.submit(pending)
  }

  /** Runs control cycles until one has to wait. `executeReady` executes Raft's outputs, which may end a cycle. */
  runCycles(executeReady: () => void): void {
    const state = this.#state
    for (let leader = state.leader; leader; leader = state.leader) {
      const outputs = leader.runCycle(state.now)
      if (outputs === undefined) return
      state.emit(outputs)
      executeReady()
      if (!leader.hasFailed) continue
      this.stop()
      this.start(state.now + failedCycle_ms)
    }
  }

  wake(): void {
    const { leader, now } = this.#state
    this.#sendRedirects()
    if (leader) this.#state.emit(leader.wake(now))
  }

  nextWake(): Instant | undefined {
    const { leader, now } = this.#state
    return this.#redirects.length > 0 ? now : leader?.nextWake(now)
  }

  #sendRedirects(): void {
    if (this.#redirects.length > 0) this.#state.emit(this.#redirects.splice(0, redirects_max))
  }
}
