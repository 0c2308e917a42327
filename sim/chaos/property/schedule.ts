import type { Millis } from "../../../core/instant.ts"
import type { Limits } from "../../../raft/index.ts"
import type { NetworkFaults } from "../../cluster/input.ts"
import type { Operation } from "../cluster/operation.ts"
import type { RaftPlan } from "../raft/plan.ts"

/** A host's name, or "leader" for whichever manager leads at that moment. A step is skipped if none does. */
export type HostReference = string

/** Something that happens to a whole cluster. */
export type ClusterAction =
  /** A client reads a shared object through this manager. A writer then appends to it, if nobody else has meanwhile. */
  | { readonly do: "read" | "write"; readonly host: HostReference }
  | { readonly do: "crash" | "stop" | "start" | "isolate" | "freeze" | "thaw"; readonly host: HostReference }
  | { readonly do: "cut"; readonly host: HostReference; readonly other: HostReference; readonly oneWay: boolean }
  | {
      readonly do: "link"
      readonly host: HostReference
      readonly other: HostReference
      readonly latency_ms: Millis
      readonly loss: number
    }
  | { readonly do: "clock"; readonly host: HostReference; readonly step_ms: Millis }
  | { readonly do: "disk"; readonly host: HostReference; readonly fault: "slow" | "full" | "torn" | "good" }
  | { readonly do: "heal" | "transfer" }
  /** What `drydock chaos --cluster` draws: also services, engines and membership. */
  | { readonly do: "operation"; readonly operation: Operation }

/** An action, and the virtual time until the next one. */
export type ClusterStep = ClusterAction & { readonly wait_ms: Millis }

/** One run on a whole cluster, as plain JSON. It determines everything that happens. */
export interface ClusterSchedule {
  readonly target: "cluster"
  readonly seed: number
  readonly managers: number
  readonly workers: number
  /** Hosts that belong to no swarm at first. */
  readonly spares?: number
  readonly raftLimits?: Partial<Limits>
  /** How all links behave from the first step on. */
  readonly network?: NetworkFaults
  readonly steps: ReadonlyArray<ClusterStep>
}

/** One run on a Raft group alone, with clients that read and write registers all the time. */
export interface RaftSchedule extends RaftPlan {
  readonly target: "raft"
}

export type Schedule = ClusterSchedule | RaftSchedule
