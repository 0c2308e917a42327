import type { Millis } from "../../../core/instant.ts"
import type { Orchestrator } from "../../../core/model/differences.ts"
import type { Limits, MemberId, Timing } from "../../../raft/index.ts"
import type { HostReference } from "../../actions/cluster-row.ts"
import type { Action } from "../../actions/table.ts"
import type { Fault } from "../../raft/fault.ts"
import type { NetworkFaults } from "../../world/input.ts"
import type { Operation } from "../cluster/operation.ts"
import type { ClientPlan } from "../raft/client.ts"
import type { RaftPlan } from "../raft/plan.ts"
import type { EarlyEnd, StepTiming } from "./player.ts"
import type { PartialPartition } from "./progress.ts"

/** Something that happens to a whole cluster. */
export type ClusterAction =
  /** A client reads a shared object through this manager. A writer then appends to it, if nobody else has meanwhile. */
  | { readonly do: "read" | "write"; readonly host: HostReference }
  | Action
  | ({ readonly do: "partial-partition" } & PartialPartition<string>)
  /** What `drydock chaos --cluster` draws: it picks an action when the step runs. */
  | { readonly do: "operation"; readonly operation: Operation }

/** An action, and the virtual time until the next one. Its host may also be that of a service, as in "host of shop_db". */
export type ClusterStep = ClusterAction & StepTiming & EarlyEnd & { readonly wait_ms: Millis }

/** One run on a whole cluster, as plain JSON. It determines everything that happens. */
export interface ClusterSchedule {
  readonly target: "cluster"
  /**
   * The orchestrator to use if the run's options name none. The schedule of a failure has it set if the run was as
   * Docker's swarm. Default: "drydock".
   */
  readonly orchestrator?: Orchestrator
  readonly seed: number
  readonly managers: number
  readonly workers: number
  /** The number of hosts that belong to no swarm at first. */
  readonly spares?: number
  readonly raftLimits?: Partial<Limits>
  /** Raft's timeouts, for Drydock only. Docker's swarm keeps its own. */
  readonly raftTiming?: Partial<Timing>
  /** Clients also write at this interval, through each manager in turn, until the faults end. */
  readonly writeEvery_ms?: Millis
  /** How all links behave from the first step on. */
  readonly network?: NetworkFaults
  /** Whether replicas must return while hosts that the steps have hit stay down, even without `invariants()`. */
  readonly failover?: boolean
  /**
   * Whether `stop`, `shut-down` and `engine-down` are clean stops in Docker's swarm. Drawn schedules set it. Default:
   * they cut the power, so that a schedule which was saved before 0.13.0 keeps its course.
   */
  readonly cleanStops?: boolean
  /** Whether `invariants()` goes on watching the recovered cluster, and checks that no task moves. Default: true. */
  readonly atRest?: boolean
  /**
   * If true, steps and conditions begin at time zero, so there can be no `setup`. Default: once the cluster has formed.
   */
  readonly fromStart?: boolean
  readonly steps: ReadonlyArray<ClusterStep>
}

/** A cluster's schedule without its steps. */
export type ClusterSettings = Omit<ClusterSchedule, "steps">

/** Something that happens to a Raft group. `rate`: the speed of the minority's clocks. */
export type RaftAction =
  | Fault
  | ({ readonly type: "partial-partition"; readonly rate?: number } & PartialPartition<MemberId>)

/** One run on a Raft group alone, with clients that read and write registers all the time. */
export interface RaftSchedule extends Omit<RaftPlan, "steps"> {
  readonly target: "raft"
  /** If true, steps and conditions begin at time zero. Default: after 1.5 s, which is time for the first election. */
  readonly fromStart?: boolean
  readonly steps: ReadonlyArray<StepTiming & { readonly fault: RaftAction; readonly run_ms: Millis }>
}

type Defaulted = "spares" | "timing" | "limits" | "behaviour" | "network" | "disk" | "clientNetwork"

/** A Raft group's schedule as a failure prints it: what has its default value may be left out. */
export type ShortRaftSchedule = Omit<RaftSchedule, Defaulted | "clients"> & {
  readonly [Part in Defaulted]?: Partial<RaftSchedule[Part]>
} & { readonly clients: ReadonlyArray<Pick<ClientPlan, "id"> & Partial<ClientPlan>> }

export type Schedule = ClusterSchedule | RaftSchedule

/** What `runSchedule` and `assertSchedule` accept. */
export type WrittenSchedule = Schedule | ShortRaftSchedule
