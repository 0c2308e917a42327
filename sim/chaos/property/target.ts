import type { Millis } from "../../../core/instant.ts"
import type { Cluster } from "../../cluster/cluster.ts"
import type { Election } from "../../cluster/journal.ts"
import type { RaftView } from "../../cluster/observations.ts"
import type { EventQueue } from "../../time/event-queue.ts"
import type { HistoryVerdict } from "../raft/check-history.ts"
import type { WorkloadHistory } from "../workload/history.ts"

/** What a check can read of a run. */
export interface ChaosRun {
  /** Virtual milliseconds since the run began. */
  readonly now: Millis
  /** Whether the schedule is over and its faults have ended. */
  readonly isHealed: boolean
  /** Writes whose client was told that they succeeded. With a `workload`, these are its writes. */
  readonly acknowledgedWrites: number
  /** Terms, roles and elections, and whether a write can commit now. */
  raft(): RaftView
}

/** A run on a whole cluster. */
export interface ClusterRun extends ChaosRun {
  /**
   * The cluster, which a check should only read. To use `exec` or `fetch`, which let time pass, prefer the option
   * `afterRun`.
   */
  readonly cluster: Cluster
}

/** Lets time pass event by event, with every check after each. Returns whether the condition came to hold. */
export type RunUntil = (condition: () => boolean, within: Millis) => boolean

/** What a schedule runs on. */
export interface Target extends ChaosRun {
  readonly queue: EventQueue
  /** The steps so far, in words. */
  readonly steps: ReadonlyArray<string>
  readonly elections: ReadonlyArray<Election>
  readonly healedAt: Millis | undefined
  /** Set if a connected majority made no progress during a partial partition. */
  readonly stall?: string | undefined
  /** What the clients of the user's workload have seen, if there is one. */
  readonly workloadHistory?: WorkloadHistory | undefined
  /** Starts the workload before the first step. Returns why its first calls failed. */
  startWorkload?(runUntil: RunUntil): string | undefined
  /** Heals, and ends the workload with its last reads. Returns why there is nothing to judge. */
  finishWorkload?(runUntil: RunUntil): string | undefined
  /** Heals, and waits until all members have caught up. Returns why they did not. */
  catchUp?(runUntil: RunUntil): string | undefined
  /**
   * Keeps some hosts down until their replicas run elsewhere, and returns why they do not. `isAsked`: a check asks for
   * this.
   */
  failOver?(runUntil: RunUntil, isAsked: boolean): string | undefined
  /** Called when the user's checks have finished. What follows does not count as covered. */
  endCoverage?(): void
  /** Lets time pass until the first step can come. */
  prepare(runUntil: RunUntil): void
  /** Runs the schedule's steps. `isTiming`: whether a check is timing a problem against its limit. */
  play(runUntil: RunUntil, isTiming: () => boolean): void
  /** Lets time pass until the cluster has settled, or `isDone`. */
  settle?(runUntil: RunUntil, isDone: () => boolean): void
  /** Called between two events. */
  afterEvent(): void
  /** Ends every fault. Later calls do nothing. */
  heal(runUntil: RunUntil): void
  /** Heals, then adds a last read of everything to the history. Returns why that failed. */
  readAll(runUntil: RunUntil): string | undefined
  /** Whether what the clients saw is linearizable. */
  checkHistory(): HistoryVerdict
}

/** The longest that a healed cluster may take to answer a read. */
export const lastRead_ms: Millis = 60_000

/** Formats a time since the start, such as "+12.345s". */
export const offset = (at_ms: Millis): string => `+${(at_ms / 1_000).toFixed(3)}s`
