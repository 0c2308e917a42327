import type { Random } from "../../../core/random.ts"
import { answering, type LiveCluster } from "../../cluster.ts"
import type { NodeProcess } from "../../node-process.ts"
import type { DaemonLogs } from "../daemon-logs.ts"

/** What one fault works with. */
export interface Scene {
  readonly cluster: LiveCluster
  readonly logs: DaemonLogs
  readonly random: Random
  /** No other fault is aimed at it meanwhile. */
  readonly node: NodeProcess
  readonly length_ms: number
  /** Waits so long, or until `isOver`, or until the time of faults has ended. Returns what `isOver` then says. */
  readonly wait: (ms: number, isOver?: () => boolean) => Promise<boolean>
  /** Logs and counts something that the fault has achieved. */
  readonly note: (what: string, node: NodeProcess) => void
  readonly signal: AbortSignal
}

export interface Fault {
  readonly name: string
  /** How often it is drawn in each round. Default: 1. */
  readonly weight?: number
  /** It is aimed at a manager, and may hit the others too, so no other fault runs beside it. */
  readonly isAlone?: boolean
  /** It is one of those that hit a series of leaders. */
  readonly deposes?: boolean
  /** Breaks something, and resolves when it has repaired that. */
  readonly play: (scene: Scene) => Promise<void>
}

export async function startAgain(node: NodeProcess): Promise<void> {
  node.start()
  await answering(node)
}
