// The data that a backup saves: the copies of volumes and host folders that services write to.

import { isWithin } from "./databases.ts"
import { type FolderFacts, isFolderName } from "./folders.ts"

/**
 * To whom a copy belongs. With "cluster", it is the home of a protected volume. With "node", it is one node's own volume
 * or host folder. With "share", it is a host folder on network storage, which several nodes may see.
 */
export const copyScopes = ["cluster", "node", "share"] as const

/** A mount through which a service uses a copy. */
export interface CopyMount {
  readonly Service: string
  readonly Stack?: string | undefined
  /** The replica that has the mount. Absent for a global service, a job and a service without replicas. */
  readonly Slot?: number | undefined
  readonly Target: string
}

/** A volume or host folder on one node. */
export interface DataCopy {
  /** The volume's name, or the folder's absolute path. */
  readonly Name: string
  /** The ID and the host name of the node. Both are empty if the copy is on no particular node. */
  readonly NodeID: string
  readonly Node: string
  readonly Scope: (typeof copyScopes)[number]
  readonly Mounts: ReadonlyArray<CopyMount>
  /** The identity of a protected volume's data, which stays the same when the volume moves. */
  readonly Identity?: string | undefined
  /** Set if the path is a single file. */
  readonly IsFile?: true | undefined
  readonly IsEmpty?: true | undefined
}

/** A copy that a backup has saved. */
export interface SavedCopy extends DataCopy {
  /** The name of its archive in the backup's folder. */
  readonly File: string
}

/** What a node has under the name of a volume or host folder. */
export interface CopyState {
  /**
   * "driver" is a volume with a driver or options, and "special" is a socket, a FIFO or a device. "unknown" means that
   * the node cannot see the files.
   */
  readonly State: (typeof copyStates)[number]
  readonly IsFile?: true | undefined
  /** How long ago the oldest part of the copy was created, if the file system knows that. */
  readonly Age_ms?: number | undefined
  /** The disk space that the copy takes. It is only measured on request. */
  readonly Bytes?: number | undefined
  /** For a folder that is missing, these are the facts of the nearest folder above it. */
  readonly Facts?: Pick<FolderFacts, "RealPath" | "Inode" | "Storage"> | undefined
}

export const copyStates = ["missing", "empty", "filled", "driver", "special", "unknown"] as const

/** The cluster's note that a restore has installed an archive. It lets an interrupted restore go on. */
export interface RestoredCopy {
  readonly Name: string
  readonly NodeID: string
  /** Identifies the backup, and the archive within it. */
  readonly BackupAt: number
  readonly File: string
  /** For a protected volume: the ID of the import, which has become the identity of its data. */
  readonly ImportID?: string | undefined
  /** Set until the restore has installed all its archives. */
  readonly IsOpen?: true | undefined
}

/** Whether two names stand for the same volume, or for folders of which one contains the other. */
export const overlap = (a: string, b: string): boolean => isWithin(a, b) || isWithin(b, a)

/** A copy's name as messages have it: "volume shop_data", or the path of a host folder. */
export const describeCopy = (name: string): string => (isFolderName(name) ? name : `volume ${name}`)
