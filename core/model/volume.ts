import type { Millis } from "../instant.ts"
import type { Meta } from "./common.ts"
import type { FolderState } from "./data/folders.ts"
import type { VolumeOrigin } from "./data/kept-volumes.ts"
import type { CopyKeeper } from "./data/rollback-copy.ts"
import type { ImportOutcome, VolumeImport } from "./data/volume-import.ts"
import type { Adoption } from "./data/volume-mark.ts"

const volumePolicies = ["follow", "stay", "per-node"] as const

/**
 * The policies for what happens to a task whose volume is on a node that it cannot use. "per-node" is Swarm's
 * behaviour.
 */
export type VolumePolicy = (typeof volumePolicies)[number]

/** The policy of volumes without a label. With "auto", a volume follows its owners, and binds others less firmly. */
export type DefaultPolicy = VolumePolicy | "auto"

export const isVolumePolicy = (word: unknown): word is VolumePolicy => volumePolicies.some((policy) => policy === word)

/** The engine label that says why a node cannot copy volumes. A node that can copy them lacks the label. */
export const copyErrorLabel = "drydock.volume-copy"

/** An engine label with the "uid.gid" to which the engine maps root. Owners of files differ between mappings. */
export const userMappingLabel = "drydock.userns"

/** A volume of the same name on a node that is not its home. */
export interface VolumeCopy {
  readonly Node: string
  /**
   * What kind of copy this is. "kept" is the source of a move, which a move back replaces if it is unchanged.
   * "diverged" is on a former home, and may have writes that the home lacks. "foreign" never was the home, or was the
   * last one before a survey.
   */
  readonly Kind: "kept" | "diverged" | "foreign"
  readonly AsOf: string
  /** For a former home: the record's `Since` at that time, by which its node still knows the copy. */
  readonly Since?: string | undefined
  /** The numbers of the copy's mark. Absent if it has none, or if its node has not reported it yet. */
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
  /** The user's slot, if the volume's name depends on it. */
  readonly Slot?: number | undefined
  /** The policy in the service's labels when it was last seen. */
  readonly Label?: VolumePolicy | undefined
  /** The path at which a project's service last mounted the volume, or an anchor's folder, for writing. */
  readonly Target?: string | undefined
  /** Set once the service has had a task at the home, after which it must not continue with another copy. */
  readonly AtHome?: true | undefined
  /**
   * Set if another service had the volume first. Leaders before 0.6.0 do not record this, so services that they let
   * share a volume keep sharing it.
   */
  readonly IsLater?: true | undefined
  /** For a writer that could not run at the home: the node with its data. It starts on no other copy. */
  readonly OwnCopy?: string | undefined
  /** For an owner: the slot that stays with the data if the service is scaled up. */
  readonly OwnSlot?: number | undefined
  /** The node on which the service's task last used the volume. */
  readonly Node?: string | undefined
  /**
   * Set once one of the service's tasks was running. `Node` does not show that, because a task that waits has a
   * container too.
   */
  readonly HasRun?: true | undefined
  /** The node on which each slot's task last used the volume, while several replicas mount the same name. */
  readonly Nodes?: Readonly<Record<number, string>> | undefined
  /**
   * The node that has the data, if the service's task started elsewhere without it. Set until the user chooses a copy.
   */
  readonly DataOn?: string | undefined
  /** Set if the user has chosen the copy on `Node`, so that a task that runs elsewhere is to be replaced. */
  readonly Returns?: true | undefined
}

/**
 * The stages of a move. In "waiting", it waits for a target or for the next attempt. The volume's home node changes
 * between "finishing" and "installing".
 */
export type MoveState = "waiting" | "copying" | "stopping" | "finishing" | "installing"

export interface MoveProgress {
  /** The number of the copying pass, from 1. */
  readonly Pass: number
  /** Bytes of the files that this pass has to compare, and how many of them it has done. */
  readonly Bytes: number
  readonly DoneBytes: number
  /** Bytes of all files. */
  readonly Size: number
  /** The duration of the last complete pass. The pass with the task stopped takes about as long. */
  readonly LastPass_ms?: Millis
}

/** Why a volume moves. With "resources", its home cannot hold what its service reserves. */
export type MoveReason = "drain" | "constraints" | "resources" | "request"

/** What all attempts of a move have in common. */
export interface MoveIntent {
  readonly From: string
  readonly Reason: MoveReason
  /** The target that the user has named. */
  readonly Chosen?: string | undefined
  /** Set if `rebalance` has asked for the move. Its tasks then stop only when their service can spare them. */
  readonly IsRebalance?: true | undefined
  /** Set if the last pass rereads every file. */
  readonly Verify?: true | undefined
  readonly StartedAt: string
  /** How many attempts have failed, and why the last one did. */
  readonly Failures: number
  readonly Error?: string | undefined
  /** How many of the failed attempts had stopped the tasks. */
  readonly Outages?: number | undefined
  /** Set if another attempt would only stop the tasks again. None is made until the user asks for it. */
  readonly IsHalted?: true | undefined
  /** Targets that have failed twice, the latest last. */
  readonly Avoid?: ReadonlyArray<string> | undefined
}

export interface VolumeMove extends MoveIntent {
  /** An ID that is new for each attempt, so that late reports do not count. */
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
  /** For an anchor: the state of its host folder, by node. */
  readonly Folders?: Readonly<Record<string, FolderState>> | undefined
  readonly ReportedError?: string | undefined
  /** Set if the same error would end the next attempt. */
  readonly IsPermanent?: true | undefined
  /** While installing: the name for a volume at the target that is in the way. */
  readonly Aside?: string | undefined
  readonly IsInstalled?: true | undefined
  /** Set after an install has failed. The source becomes the home again once it reports that it still has its copy. */
  readonly IsReturning?: true | undefined
  readonly IsSourceIntact?: true | undefined
}

export interface MoveOutcome {
  readonly Result: "moved" | "failed" | "cancelled"
  /** Set if the user has asked for the move. */
  readonly WasRequested?: true | undefined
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
  /**
   * The record's epoch when this was set. Leaders of 0.4.0 change homes without marking them, which voids this
   * identity.
   */
  readonly Epoch: number
  /** When the home's engine created the volume, in milliseconds. It stands in for a mark that the node cannot read. */
  readonly CreatedAt?: number | undefined
  /** The highest revision that the home has reported. */
  readonly Revision?: number | undefined
  /**
   * Which copy on the home node may be marked with this identity: whichever is there ("any"), or only one that has the
   * identity already ("own"). Set until the home's copy carries the mark.
   */
  readonly Adopts?: Exclude<Adoption, "new"> | undefined
}

/** Why the nodes' answers do not show which copy is the newest. */
export interface Doubt {
  /** What the nodes have answered, as a sentence. */
  readonly Found: string
  /** The node with the highest generation among those that have answered. */
  readonly Newest?: string | undefined
  readonly HomeAge?: CopyAge | undefined
  /** Set if the recorded home has reported that it has no files under that name. */
  readonly IsHomeBlank?: true | undefined
  /** Some of the nodes that have not answered. All are asked again when one is back or removed. */
  readonly Silent: ReadonlyArray<string>
}

/** What the cluster knows of a local volume. ID is its name. volume-state.ts says which fields go together. */
export interface VolumeRecord extends Meta {
  readonly Origin?: VolumeOrigin | undefined
  /** For an anchor: the host folder that it stands for. */
  readonly HostFolder?: string | undefined
  /** The project path whose data the volume holds, such as "./uploads". */
  readonly ProjectPath?: string | undefined
  /** For a project path: the last answer to `--path`, for a deploy after its stack was removed. */
  readonly PathAnswer?: string | undefined
  /** The node with the volume's data, and since when. */
  readonly Home?: string | undefined
  readonly Since?: string | undefined
  /** Set if tasks must run at the home. Otherwise `Home` is only where a task last started. */
  readonly Fixed?: true | undefined
  /** A counter that grows with each change of the home. */
  readonly Epoch: number
  /**
   * The last policy that a label gave the volume. It outlasts that label and its service. "per-node" means that
   * protection was given up.
   */
  readonly Policy?: VolumePolicy | undefined
  /** Set if nobody had chosen the policy when the home was last settled. */
  readonly WasImplied?: true | undefined
  readonly Identity?: HomeIdentity | undefined
  /** The highest generation that a copy is known to have. */
  readonly Generation?: number | undefined
  readonly Copies: ReadonlyArray<VolumeCopy>
  /** Former homes whose copies were removed. A script there may still expect the data. */
  readonly Vacated?: ReadonlyArray<string> | undefined
  /**
   * The names of standalone containers that wrote beside the tasks before a node first checked. They may continue to.
   */
  readonly Sharers?: ReadonlyArray<string> | undefined
  readonly Users: ReadonlyArray<VolumeUser>
  /** Who chose a home at which no container has started yet. The volume need not exist there. */
  readonly NewBy?: "scheduler" | "user" | undefined
  /** An open query whether the volume exists, to the home or to all nodes. */
  readonly Query?: { readonly ID: string; readonly Of: "home" | "all" } | undefined
  /** Set once all nodes were asked, so that `Copies` has the candidates for a first home. */
  readonly Surveyed?: true | undefined
  /** Set if the home does not have the volume. The query stays open until it does. */
  readonly Missing?: true | undefined
  /** With `Missing`: the home has another volume of that name. */
  readonly Replaced?: "empty" | "with files" | undefined
  /**
   * With `Replaced`: the age of the volume that the home has, if it is an earlier state of the data, as on a restored
   * disk.
   */
  readonly Older?: CopyAge | undefined
  /**
   * Set if the record is from before a recovery, and the data may have moved since. No task starts until that is known.
   */
  readonly Unconfirmed?: true | undefined
  /** While unconfirmed: a task from before the recovery still runs at the home, so no move has left from there. */
  readonly IsStillInUse?: true | undefined
  readonly Doubt?: Doubt | undefined
  /** The name that the volume had until a move set it aside. */
  readonly AsideOf?: string | undefined
  /** The volume or folder of which this is a rollback's copy. */
  readonly CopyOf?: string | undefined
  /** For a rollback's copy: the release with which it is removed. */
  readonly KeptWith?: CopyKeeper | undefined
  /** Set once the release in `KeptWith` is gone, so that the nodes remove the copy. */
  readonly IsDiscarded?: true | undefined
  /**
   * Set if the volume has a driver or options, which the specs of external volumes do not show. Tasks are not bound to
   * it.
   */
  readonly NotLocal?: true | undefined
  /** For a `NotLocal` volume: what it mounts over the network. */
  readonly Share?: string | undefined
  /** Identifies the engine on which a task last used the volume without protection. Several nodes may share one. */
  readonly Engine?: string | undefined
  /** Why the volume cannot leave its home although it should. */
  readonly Stuck?: string | undefined
  readonly Move?: VolumeMove | undefined
  readonly LastMove?: MoveOutcome | undefined
  /** The import in progress, during which no task runs. */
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
