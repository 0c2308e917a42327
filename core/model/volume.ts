import type { Millis } from "../instant.ts"
import type { Meta } from "./common.ts"

export const volumePolicies = ["follow", "stay", "per-node"] as const

/** What happens to a task whose volume is on a node that it cannot use. "per-node" is Swarm's behaviour. */
export type VolumePolicy = (typeof volumePolicies)[number]

export const isVolumePolicy = (word: unknown): word is VolumePolicy => volumePolicies.some((policy) => policy === word)

/** In `Node.Features`: the node reads format 3 of the store, and takes orders for volumes. */
export const volumesFeature = "volumes"

/** An engine label that says why its node cannot copy volumes. Nodes that can do not have it. */
export const copyErrorLabel = "drydock.volume-copy"

/** An engine label with the "uid.gid" to which the engine maps root. Owners of files differ between mappings. */
export const userMappingLabel = "drydock.userns"

/** A volume of the same name on a node that is not its home. */
export interface VolumeCopy {
  readonly Node: string
  /**
   * "kept": the source of a move, which a move back may replace. "diverged": a former home, which may have writes that
   * the home lacks. "foreign": it never was the home.
   */
  readonly Kind: "kept" | "diverged" | "foreign"
  readonly AsOf: string
  /** Of a former home: its `Since`, by which its node still knows it. */
  readonly Since?: string | undefined
}

/** A service that mounts the volume. It is known by name, so that it is the same after `stack rm` and a new deploy. */
export interface VolumeUser {
  readonly Service: string
  /** Only if the volume's name depends on the slot. */
  readonly Slot?: number | undefined
  /** The policy in its labels when it was last seen. It protects the home while the service is removed. */
  readonly Label?: VolumePolicy | undefined
  /** It has had a task at the home, so it must not go on with another copy. */
  readonly AtHome?: true | undefined
}

/** "waiting": for a target, or for the next attempt. The home changes between "finishing" and "installing". */
export type MoveState = "waiting" | "copying" | "stopping" | "finishing" | "installing"

export interface MoveProgress {
  /** Counts from 1. */
  readonly Pass: number
  /** Bytes of the files that this pass has to compare, and how many of them it has. */
  readonly Bytes: number
  readonly DoneBytes: number
  /** Bytes of all files. */
  readonly Size: number
  /** The duration of the last complete pass. The pass with the task stopped takes about as long. */
  readonly LastPass_ms?: Millis
}

/** What all attempts of a move have in common. */
export interface MoveIntent {
  readonly From: string
  readonly Reason: "drain" | "constraints" | "request"
  /** The target that the user has named. */
  readonly Chosen?: string | undefined
  /** The last pass rereads every file. */
  readonly Verify?: true | undefined
  readonly StartedAt: string
  /** How many attempts have failed, and why the last one did. */
  readonly Failures: number
  readonly Error?: string | undefined
  /** Targets that have failed twice, the latest last. */
  readonly Avoid?: ReadonlyArray<string> | undefined
}

export interface VolumeMove extends MoveIntent {
  /** New for each attempt, so that late reports do not count. */
  readonly ID: string
  readonly State: MoveState
  readonly To?: string | undefined
  /** The volumes that move together, this one included. All have the same ID and State until the home changes. */
  readonly Volumes: ReadonlyArray<string>
  /** What the two nodes have reported about this volume in this attempt. */
  readonly IsReceiving?: true | undefined
  readonly HasConverged?: true | undefined
  readonly SourceDigest?: string | undefined
  readonly TargetDigest?: string | undefined
  readonly Progress?: MoveProgress | undefined
  readonly ReportedError?: string | undefined
  /** While installing: the name for a volume at the target that is in the way. Absent: that is a kept copy. */
  readonly Aside?: string | undefined
}

export interface MoveOutcome {
  readonly Result: "moved" | "failed" | "cancelled"
  readonly From: string
  readonly To?: string | undefined
  readonly StartedAt: string
  readonly EndedAt: string
  readonly Error?: string | undefined
  /** The new name of a volume at the target that was in the way. */
  readonly SetAside?: string | undefined
}

/** What the cluster knows of a named local volume. ID is its name. */
export interface VolumeRecord extends Meta {
  /** The node with its data, and since when. */
  readonly Home?: string | undefined
  readonly Since?: string | undefined
  /** Tasks must run at the home. Without it, `Home` is only where a task last started. */
  readonly Fixed?: true | undefined
  /** Grows with each change of the home. */
  readonly Epoch: number
  readonly Copies: ReadonlyArray<VolumeCopy>
  readonly Users: ReadonlyArray<VolumeUser>
  /** Who chose a home at which no container has started yet. The volume need not exist there. */
  readonly NewBy?: "scheduler" | "user" | undefined
  /** An open question whether the volume exists: to the home, or to all nodes. */
  readonly Query?: { readonly ID: string; readonly Of: "home" | "all" } | undefined
  /** All nodes were asked, so `Copies` has the candidates for a first home. */
  readonly Surveyed?: true | undefined
  /** The home does not have it. The query stays open until it does. */
  readonly Missing?: true | undefined
  /** The home is from a backup, and the data may have moved since. No task starts until the home is confirmed. */
  readonly Unconfirmed?: true | undefined
  /** It has a driver or options, which the specs of external volumes do not show. Tasks are not bound to it. */
  readonly NotLocal?: true | undefined
  /** Why it cannot leave its home although it should. */
  readonly Stuck?: string | undefined
  readonly Move?: VolumeMove | undefined
  readonly LastMove?: MoveOutcome | undefined
}

/** The nodes that have the volume, or take part in its move. */
export const nodesOfVolume = ({ Home, Copies, Move }: VolumeRecord): ReadonlyArray<string> => [
  ...new Set([Home, Move?.To, ...Copies.map(({ Node }) => Node)].filter((id) => id !== undefined)),
]
