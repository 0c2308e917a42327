import {
  always,
  bool,
  duration,
  int,
  int64,
  invalid,
  listOf,
  pointer,
  printed,
  struct,
  type TypeOf,
  text,
  texts,
  uint64,
  word,
} from "../go/json/types.ts"
import { Driver, type Meta } from "./common.ts"
import type { RestoredCopy } from "./data/backup.ts"
import type { FolderHome } from "./data/folders.ts"
import type { Checkout } from "./in-place.ts"
import type { Platform } from "./node.ts"
import type { JoinTokens, RootCa, RootRotation } from "./root-ca.ts"
import type { VolumePolicy } from "./volume.ts"

const protocols = ["cfssl"] as const

/** An external CA that signs certificates with the key of the root in `CACert`, by default the current root. */
export const ExternalCa = struct("swarm.ExternalCA", {
  Protocol: always(
    word("swarm.ExternalCAProtocol", protocols, { anyCase: true, needed: true, refusal: invalid("protocol") }),
  ),
  URL: always(text),
  Options: texts,
  CACert: always(text),
})
export interface ExternalCa extends TypeOf<typeof ExternalCa> {}

/** The spec of the swarm. Durations are nanoseconds. */
export const ClusterSpec = struct("swarm.Spec", {
  Name: always({ ...text, read: (value, place) => text.read(value, place) || "default" }),
  Labels: printed(texts),
  Orchestration: always(struct("swarm.OrchestrationConfig", { TaskHistoryRetentionLimit: pointer(int64) })),
  Raft: always(
    struct("swarm.RaftConfig", {
      SnapshotInterval: uint64,
      KeepOldSnapshots: pointer(uint64),
      LogEntriesForSlowFollowers: uint64,
      ElectionTick: int,
      HeartbeatTick: int,
    }),
  ),
  Dispatcher: always(struct("swarm.DispatcherConfig", { HeartbeatPeriod: duration })),
  CAConfig: always(
    struct("swarm.CAConfig", {
      NodeCertExpiry: duration,
      ExternalCAs: listOf(ExternalCa),
      /** The next root certificate and its key, PEM. Neither stored here nor shown. */
      SigningCACert: text,
      SigningCAKey: text,
      /** A counter that requests a new root certificate whenever it changes. */
      ForceRotate: uint64,
    }),
  ),
  TaskDefaults: always(struct("swarm.TaskDefaults", { LogDriver: pointer(Driver) })),
  EncryptionConfig: always(struct("swarm.EncryptionConfig", { AutoLockManagers: printed(bool) })),
})
export interface ClusterSpec extends TypeOf<typeof ClusterSpec> {}

/** What the leader was working on when an assertion failed. With the kind "cluster", the name describes the work. */
export interface AssertionSubject {
  readonly Kind: "cluster" | "stack" | "volume"
  readonly Name: string
}

export interface FailedAssertion {
  readonly Subject: AssertionSubject
  readonly Message: string
  /** When the assertion failed, in milliseconds since 1970. */
  readonly At: number
}

/** The image, with its digest, that a project's service had when it was removed. */
export interface FormerImage {
  readonly Stack: string
  readonly Service: string
  readonly Image: string
  readonly Platforms: ReadonlyArray<Platform>
  readonly IsDatabase: boolean
}

/** The swarm itself, the only object in the table "clusters". */
export interface Cluster extends Meta {
  readonly Spec: ClusterSpec
  readonly DefaultAddrPool: ReadonlyArray<string>
  readonly SubnetSize: number
  readonly DataPathPort: number
  readonly RootRotationInProgress: boolean
  /** The IDs of the nodes that were removed last (not shown by the Engine API). */
  readonly RemovedNodes?: ReadonlyArray<string>
  /** The join IDs of the nodes that were removed last (not shown by the Engine API). */
  readonly RemovedJoins?: ReadonlyArray<string>
  /** The root CA. Absent only in tests. Its key is never shown. */
  readonly RootCA?: RootCa
  readonly RootRotation?: RootRotation
  readonly JoinTokens?: JoinTokens
  /** The key that unlocks managers ("SWMKEY-1-..."), if autolock is on. */
  readonly UnlockKey?: string
  /** The highest ID that any Raft member has had. */
  readonly LastRaftID?: number
  /** The sum of all steps of the leaders' wall clocks, in milliseconds (not shown by the Engine API). */
  readonly ClockStepSum?: number
  /**
   * When the cluster was last restored from a backup or forced to be a new cluster, in milliseconds (not shown by the
   * Engine API).
   */
  readonly RestoredAt?: number
  /**
   * Set if the cluster was recovered, so that nodes with its certificates may be missing from the store (not shown by
   * the Engine API).
   */
  readonly MayLackNodes?: true
  /**
   * How long the nodes that a recovered store may lack have to reconnect, in seconds. It is set only during that time,
   * in which new protected volumes wait (not shown by the Engine API).
   */
  readonly ReconnectWait_s?: number | undefined
  /** The store format that managers may write, 1 by default (not shown by the Engine API). */
  readonly StoreFormat?: number
  /** Set in a simulation that behaves like Docker's swarm. See core/store/policy.ts. */
  readonly Imitates?: "swarm"
  /**
   * Set once a leader of 0.14.0 or later has migrated the cluster (not shown by the Engine API). A leader of 0.14.0
   * protects no stack's data without it.
   */
  readonly HasSafeDefaults?: true
  /**
   * The policy for volumes whose services have no label. Without it, a volume follows its owners (not
   * shown by the Engine API).
   */
  readonly VolumePolicy?: VolumePolicy
  /** The projects that run in place. An entry outlasts its stack (not shown by the Engine API). */
  readonly Checkouts?: ReadonlyArray<{ readonly Stack: string; readonly Checkout: Checkout }>
  /** The last images of removed services whose data may have been kept, oldest first (not shown by the Engine API). */
  readonly FormerImages?: ReadonlyArray<FormerImage>
  /** Where removed databases had their host folders, the oldest first (not shown by the Engine API). */
  readonly FormerFolders?: ReadonlyArray<{ readonly Service: string; readonly Home: FolderHome }>
  /** The data whose first import is known to be cut, the oldest first (not shown by the Engine API). */
  readonly CutImports?: ReadonlyArray<CutImport>
  /** The archives that have been restored since the last recovery (not shown by the Engine API). */
  readonly RestoredCopies?: ReadonlyArray<RestoredCopy> | undefined
  /** The latest failed assertions, oldest first (not shown by the Engine API). */
  readonly FailedAssertions?: ReadonlyArray<FailedAssertion>
}

/** The default address pool for the subnets of networks. */
export const defaultPool: ReadonlyArray<string> = ["10.0.0.0/8"]
export const defaultSubnetSize = 24

/** The spec of a new swarm. */
export const defaultClusterSpec: ClusterSpec = {
  Name: "default",
  Labels: {},
  Orchestration: { TaskHistoryRetentionLimit: 5 },
  Raft: {
    SnapshotInterval: 10_000,
    KeepOldSnapshots: 0,
    LogEntriesForSlowFollowers: 500,
    ElectionTick: 10,
    HeartbeatTick: 1,
  },
  Dispatcher: { HeartbeatPeriod: 5_000_000_000 },
  CAConfig: { NodeCertExpiry: 7_776_000_000_000_000 },
  TaskDefaults: {},
  EncryptionConfig: { AutoLockManagers: false },
}

/** What a client sends to `swarm init` if no setting is given. */
export const emptyClusterSpec: ClusterSpec = {
  Name: "default",
  Labels: {},
  Orchestration: {},
  Raft: { ElectionTick: 0, HeartbeatTick: 0 },
  Dispatcher: {},
  CAConfig: {},
  TaskDefaults: {},
  EncryptionConfig: { AutoLockManagers: false },
}

/** A database's data whose first container ended before its init scripts did. */
export interface CutImport {
  /** The name of the volume, or the path of the host folder. */
  readonly Data: string
  readonly NodeID: string
  /** Whether the node had evidence. A node of 0.15.0 took any log without the official last line for a cut. */
  readonly HasEvidence?: true
}
