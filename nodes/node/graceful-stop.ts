import type { Millis } from "../../core/instant.ts"
import { defaultAgentTiming } from "../agent/timing.ts"
import type { AgentDriver } from "./agent-driver.ts"
import type { ManagerDriver } from "./manager-driver.ts"
import type { Platform } from "./platform.ts"

/** How long a host that shuts down waits for the other nodes to stop using its tasks. */
export const withdraw_ms = 15_000

export interface StoppingNode {
  readonly agent: () => AgentDriver | undefined
  /** The node's manager, while it leads. */
  readonly leader: () => ManagerDriver | undefined
  readonly after: (span: Millis, then: () => void) => void
}

/** What a node does before its daemon exits. Each step waits for other nodes, with a timeout. */
export class GracefulStop {
  readonly #platform: Platform
  readonly #node: StoppingNode
  /** The callbacks that each end a wait for another manager to lead. */
  readonly #handOverWaits = new Set<() => void>()
  /** Ends the wait for the leader to acknowledge that this daemon stops. */
  #stopAcknowledged: (() => void) | undefined
  /** Ends the wait for this node's tasks to be withdrawn from traffic. */
  #withdrawn: (() => void) | undefined

  constructor(platform: Platform, node: StoppingNode) {
    this.#platform = platform
    this.#node = node
  }

  /**
   * Stops the agent, and tells the leader that the containers keep running, so that it waits longer for this node.
   * `done` is called when the leader has acknowledged that, or after `timeout`.
   */
  announceStop(timeout: Millis, done: () => void): void {
    const session = this.#node.agent()?.machine.session
    // The agent is stopped first, or it would register with the next leader and make the node ready again.
    this.#node.agent()?.stop()
    if (session === undefined) {
      done()
      return
    }
    const end = () => {
      if (this.#stopAcknowledged !== end) return
      this.#stopAcknowledged = undefined
      done()
    }
    this.#stopAcknowledged = end
    this.#node.after(timeout, end)
    const message = { type: "heartbeat", session: session.id, stopping: true } as const
    this.#platform.links.send(session.manager, { kind: "agent", message })
  }

  /**
   * Has the node's tasks withdrawn from traffic when the host shuts down, and stops the agent. `done` is called when
   * their last requests have had time to finish, or with false after `timeout`.
   */
  withdraw(timeout: Millis, done: (isConfirmed: boolean) => void): void {
    const agent = this.#node.agent()
    if (agent === undefined) {
      done(true)
      return
    }
    const end = (isConfirmed: boolean) => {
      this.#node.agent()?.stop()
      done(isConfirmed)
    }
    const setDeadline = this.#platform.alarm(() => end(false))
    setDeadline(this.#platform.now() + timeout)
    this.#withdrawn = () => {
      setDeadline(undefined)
      this.#node.after(defaultAgentTiming.gossipDelay, () => end(true))
    }
    agent.input({ type: "withdraw" })
  }

  /** Transfers leadership if this manager leads. `done` is called when another one does, or after `timeout`. */
  handOver(timeout: Millis, done: () => void): void {
    const end = () => {
      if (this.#handOverWaits.delete(end)) done()
    }
    this.#handOverWaits.add(end)
    const leader = this.#node.leader()
    if (leader) {
      this.#node.after(timeout, end)
      leader.input({ type: "hand-over" })
    } else end()
  }

  heartbeatAcknowledged(): void {
    this.#stopAcknowledged?.()
  }

  withdrawn(): void {
    this.#withdrawn?.()
  }

  leadershipEnded(): void {
    for (const end of this.#handOverWaits) end()
  }
}
