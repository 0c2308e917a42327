import type { Millis } from "../instant.ts"
import type { Meta } from "./common.ts"
import type { VolumeOrigin } from "./data/kept-volumes.ts"
import type { CopyKeeper } from "./data/rollback-copy.ts"
import type { ImportOutcome, VolumeImport } from "./data/volume-import.ts"
import type { Adoption } from "./data/volume-mark.ts"

export const volumePolicies = ["follow", "stay", "per-node"] as const

/** What happens to a task whose volume is on a node that it cannot use. "per-node" is Swarm's behaviour. */
export type VolumePolicy = (typeof volumePolicies)[number]

export const isVolumePolicy = (word: unknown): word is VolumePolicy => volumePolicies.some((policy) => policy === word)

/** An engine label that says why its node cannot copy volumes. Nodes that can do not have it. */
export const copyErrorLabel = "drydock.volume-copy"

/** An engine label with the "uid.gid" to which the engine maps root. Owners of files differ between mappings. */
export const userMappingLabel = "drydock.userns"

/** A volume of the same name on a node that is not its home. */
export interface VolumeCopy {
  readonly Node: string
  /**
   * "kept": the source of a move, which a move back replaces if it is unchanged. "diverged": a former home, which may
   * have writes that the home lacks. "foreign": it never was the home, or was the last one before a survey.
   */
  readonly Kind: "kept" | "diverged" | "foreign"
  readonly AsOf: string
  /** Of a former home: its `Since`, by which its node still knows it. */
  readonly Since?: string | undefined
  /** Absent if it has no mark, or its node has not reported it yet. */
  readonly Age?: CopyAge | undefined
}

/** The numbers of a copy's mark. The newer of two copies has the higher ones. */
export interface CopyAge {
  readonly Generation: number
  readonly Revision: number
}

/** A service that mounts the volume. It is known by name, so that it is the same after `stack rm` and a new deploy. */
export interface VolumeUser {
  readonly Service: string
  /** Only if the volume's name depends on the slot. */
  readonly Slot?: number | undefined
  /** The policy in its labels when it was last seen. */
  readonly Label?: VolumePolicy | undefined
  /** Where a project's service last had the volume, or an anchor's folder, to write to. */
  readonly Target?: string | undefined
  /** It has had a task at the home, so it must not go on with another copy. */
  readonly AtHome?: true | undefined
  /** Another service had the volume first. Leaders before 0.6.0 do not note that, so what they let share goes on. */
  readonly IsLater?: true | undefined
  /** The slot that keeps the data if the service is scaled up. Further replicas wait. */
  readonly OwnSlot?: number | undefined
  /** The node on which its task last used the volume. */
  readonly Node?: string | undefined
  /** The same by slot, while several replicas mount the name. */
  readonly Nodes?: Readonly<Record<number, string>> | undefined
  /** Its task has started without its data, which is on this node. It stays until the user chooses a copy. */
  readonly DataOn?: string | undefined
  /** The user has chosen the copy on `Node`, so a task that runs elsewhere is to be replaced. */
  readonly Returns?: true | undefined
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
  /** How many of them had stopped the tasks. */
  readonly Outages?: number | undefined
  /** Another attempt would only stop the tasks again, so none is made until the user asks for it. */
  readonly IsHalted?: true | undefined
  /** Targets that have failed twice, the latest last. */
  readonly Avoid?: ReadonlyArray<string> | undefined
}

export interface VolumeMove extends MoveIntent {
  /** New for each attempt, so that late reports do not count. */
  readonly ID: string
  readonly State: MoveState
  readonly To?: string | undefined
  /** The volumes that move together, this one included. All have the same ID and State. */
  readonly Volumes: ReadonlyArray<string>
  /** What the two nodes have reported about this volume in this attempt. */
  readonly IsReceiving?: true | undefined
  readonly HasConverged?: true | undefined
  readonly SourceDigest?: string | undefined
  readonly TargetDigest?: string | undefined
  readonly Progress?: MoveProgress | undefined
  readonly ReportedError?: string | undefined
  /** The same error would end the next attempt. */
  readonly IsPermanent?: true | undefined
  /** While installing: the name for a volume at the target that is in the way. */
  readonly Aside?: string | undefined
  readonly IsInstalled?: true | undefined
  /** An install has failed. The source becomes the home again once it has said that it still has its copy. */
  readonly IsReturning?: true | undefined
  readonly IsSourceIntact?: true | undefined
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

/** The identity of the copy at the home. */
export interface HomeIdentity {
  readonly ID: string
  /** The record's epoch when this was set. Leaders of 0.4.0 change homes without marking them, which voids it. */
  readonly Epoch: number
  /** The highest that the home has reported. */
  readonly Revision?: number | undefined
  /** Set until the home carries its mark. */
  readonly Adopts?: Exclude<Adoption, "new"> | undefined
}

/** Why the nodes' answers do not show which copy is the newest. */
export interface Doubt {
  /** What they have answered, as a sentence. */
  readonly Found: string
  /** The node with the highest generation among those that have answered. */
  readonly Newest?: string | undefined
  readonly HomeAge?: CopyAge | undefined
  /** The recorded home has said that it has no files under that name. */
  readonly IsHomeBlank?: true | undefined
  /** Some of the nodes that have not answered. All are asked again when one is back or removed. */
  readonly Silent: ReadonlyArray<string>
}

/** What the cluster knows of a local volume. ID is its name. volume-state.ts says which fields go together. */
export interface VolumeRecord extends Meta {
  readonly Origin?: VolumeOrigin | undefined
  /** Of an anchor: the folder that it stands for. */
  readonly HostFolder?: string | undefined
  /** The path of a project whose data it has, such as "./uploads". */
  readonly ProjectPath?: string | undefined
  /** Of a project's path: the last answer to `--path`, for a deploy after its stack was removed. */
  readonly PathAnswer?: string | undefined
  /** The node with its data, and since when. */
  readonly Home?: string | undefined
  readonly Since?: string | undefined
  /** Tasks must run at the home. Without it, `Home` is only where a task last started. */
  readonly Fixed?: true | undefined
  /** Grows with each change of the home. */
  readonly Epoch: number
  /** The last policy that a label has given it. It outlasts that label and its service. "per-node": it was given up. */
  readonly Policy?: VolumePolicy | undefined
  readonly Identity?: HomeIdentity | undefined
  /** The highest generation that a copy is known to have. */
  readonly Generation?: number | undefined
  readonly Copies: ReadonlyArray<VolumeCopy>
  /** Former homes whose copies were removed. A script there may still expect the data. */
  readonly Vacated?: ReadonlyArray<string> | undefined
  /** The names of standalone containers that wrote beside its tasks before a node first checked. They may go on. */
  readonly Sharers?: ReadonlyArray<string> | undefined
  readonly Users: ReadonlyArray<VolumeUser>
  /** Who chose a home at which no container has started yet. The volume need not exist there. */
  readonly NewBy?: "scheduler" | "user" | undefined
  /** An open question whether the volume exists: to the home, or to all nodes. */
  readonly Query?: { readonly ID: string; readonly Of: "home" | "all" } | undefined
  /** All nodes were asked, so `Copies` has the candidates for a first home. */
  readonly Surveyed?: true | undefined
  /** The home does not have it. The query stays open until it does. */
  readonly Missing?: true | undefined
  /** With `Missing`: the home has another volume of that name. */
  readonly Replaced?: "empty" | "with files" | undefined
  /** With `Replaced`: that volume is an earlier state of the data, as on a restored disk. */
  readonly Older?: CopyAge | undefined
  /** The record is from before a recovery, and the data may have moved since. No task starts until that is known. */
  readonly Unconfirmed?: true | undefined
  /** While unconfirmed: a task from before the recovery still runs at the home, so no move has left from there. */
  readonly IsStillInUse?: true | undefined
  readonly Doubt?: Doubt | undefined
  /** The name that it had until a move set it aside. */
  readonly AsideOf?: string | undefined
  /** It is a rollback's copy of this volume or folder. */
  readonly CopyOf?: string | undefined
  /** That copy goes with this release. */
  readonly KeptWith?: CopyKeeper | undefined
  /** That release is gone, so its nodes are to remove it. */
  readonly IsDiscarded?: true | undefined
  /** It has a driver or options, which the specs of external volumes do not show. Tasks are not bound to it. */
  readonly NotLocal?: true | undefined
  /** What such a volume mounts over the network. */
  readonly Share?: string | undefined
  /** Identifies the engine on which a task last used it without protection. Several nodes may share one. */
  readonly Engine?: string | undefined
  /** Why it cannot leave its home although it should. */
  readonly Stuck?: string | undefined
  readonly Move?: VolumeMove | undefined
  readonly LastMove?: MoveOutcome | undefined
  /** No task runs meanwhile. */
  readonly Import?: VolumeImport | undefined
  readonly LastImport?: ImportOutcome | undefined
}

/** The nodes that have the volume, may have it, had it, or take part in its move. */
export function nodesOfVolume({
  Home,
  Copies,
  Move,
  Import,
  Doubt,
  Vacated = [],
}: VolumeRecord): ReadonlyArray<string> {
  const nodes = [Home, Move?.To, Import?.To, ...Copies.map(({ Node }) => Node), ...(Doubt?.Silent ?? []), ...Vacated]
  return [...new Set(nodes.filter((id) => id !== undefined))]
}
