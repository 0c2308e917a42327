import type { Millis } from "../../core/instant.ts"

/** An agent's timeouts and retry intervals. */
export interface AgentTiming {
  /**
   * Delay between removing a task from the overlay networks and its stop signal, so that other nodes stop sending to
   * it.
   */
  readonly gossipDelay: Millis
  /**
   * How long after `gossipDelay` a stopping task still waits for the leader to confirm that its connections are
   * drained.
   */
  readonly drainTimeout: Millis
  /** Minimum timeout for a heartbeat's reply. After two timeouts in a row, the agent tries another manager. */
  readonly heartbeatTimeout: Millis
  /** Timeout of a registration. It doubles with each attempt, up to the maximum. */
  readonly registerTimeout: Millis
  readonly registerTimeoutMax: Millis
  /** Backoff while no leader is known. It doubles with each attempt, up to the maximum, with 25 % of jitter. */
  readonly retry: Millis
  readonly retryMax: Millis
  /** Minimum interval between batches of status reports, so that the changes of many tasks are committed together. */
  readonly gather: Millis
  /**
   * The longer interval that replaces `gather` while many tasks of a service start on the node, because frequent
   * commits would take CPU time from their containers.
   */
  readonly gatherWhileStarting?: Millis
  /** Delay before unconfirmed reports are resent. It doubles each time, up to the maximum. */
  readonly resend: Millis
  readonly resendMax: Millis
  /** Delay before a failed engine command is retried. */
  readonly engineRetry: Millis
}

/**
 * The default timing. `gossipDelay` is Swarm's (daemon/cluster/executor/container/controller.go). Swarm's dispatcher
 * also batches for 100 ms.
 */
export const defaultAgentTiming: AgentTiming = {
  gossipDelay: 2_000,
  drainTimeout: 20_000,
  heartbeatTimeout: 1_000,
  registerTimeout: 1_000,
  registerTimeoutMax: 8_000,
  retry: 200,
  retryMax: 2_000,
  gather: 100,
  gatherWhileStarting: 500,
  resend: 1_000,
  resendMax: 8_000,
  engineRetry: 1_000,
}
