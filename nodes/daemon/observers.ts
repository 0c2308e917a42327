// Passes on what a node's manager and agent do: to the daemon's log, events, status and metrics, and to its networks.

import { reporting } from "../../core/unexpected.ts"
import type { EventLog } from "../engine/event-log.ts"
import { ingressRoutes } from "../network/ingress/routes.ts"
import type { LiveStatus } from "./api/status.ts"
import type { HostClock } from "./driver/host-clock.ts"
import type { EngineRunner } from "./engine/engine-runner.ts"
import { StoreWatch } from "./health/store-watch.ts"
import type { EventLogger } from "./logging/event-logger.ts"
import { logHistory } from "./logging/history-log.ts"
import type { Log } from "./logging/log.ts"
import { logNodeEvents } from "./logging/node-events.ts"
import type { ClusterMetrics } from "./metrics/cluster-metrics.ts"
import type { NodeIngress } from "./platform/ingress.ts"
import type { LiveNode, LiveNodeOptions } from "./platform/node.ts"
import type { ChunkFolder } from "./shipping/chunk-folder.ts"

interface Parts {
  /** Returns the node, or undefined while it is being started. */
  readonly node: () => LiveNode["node"] | undefined
  readonly clock: HostClock
  readonly log: Log
  readonly events: EventLog
  readonly eventLogger: EventLogger
  readonly status: LiveStatus
  readonly clusterMetrics: ClusterMetrics
  readonly chunks: ChunkFolder
  readonly runner: EngineRunner
  readonly ingress: NodeIngress
  /** Called when the agent has opened a session with the leader. */
  readonly onSession: () => void
}

type Observers = Pick<LiveNodeOptions, "observeManagerStart" | "observeManager" | "observeMessage" | "observeAgent">

export function observersOf(parts: Parts): Observers {
  const { node, clock, log, events, eventLogger, status, clusterMetrics, chunks, runner, ingress } = parts
  const storeWatch = new StoreWatch(log)
  return {
    observeManagerStart: (raft) => eventLogger.managerStarts(raft),
    observeManager: (output) => {
      if (output.type === "applied") events.applied(clock.wall(), output.index, output.changes)
      status.observe(output)
      eventLogger.manager(output)
      if (output.type !== "applied") return

      const { manager, isLeader = false } = node() ?? {}
      if (manager && isLeader) {
        logNodeEvents(log, output.changes)
        logHistory(log, manager.store, output.changes)
      }
      clusterMetrics.observe(output.changes, isLeader)
      if (manager) storeWatch.observe(manager.store.bytes)
      chunks.encryptRest().catch(reporting("cannot encrypt shipped images"))
    },
    observeMessage: (from, envelope) => status.hear(from, envelope),
    observeAgent: (output) => {
      const nodeId = node()?.identity?.nodeId
      const view = node()?.agent?.view
      if (output.type === "networks") runner.networks?.(output.changes, output.complete)
      if (output.type === "attachments-refused") runner.refused?.(output.refused)
      const isNews = output.type === "networks" || output.type === "unreachable"
      if (isNews && nodeId !== undefined && view) ingress.set(nodeId, ingressRoutes(view))
      if (output.type === "session") parts.onSession()
      eventLogger.agent(output)
    },
  }
}
