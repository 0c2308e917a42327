import type { MoveProgress } from "../volume.ts"
import type { FolderFacts, StandaloneServer } from "./folders.ts"
import type { CopyMark, ExpectedCopy } from "./volume-mark.ts"

/** The other node of a move. */
export interface MovePeer {
  readonly nodeId: string
  /** The node's IP address. */
  readonly addr: string
  /** The node's "ip:port", if it is a manager. */
  readonly managerAddr?: string
}

export interface ImageToPull {
  readonly image: string
  readonly auth?: string
}

/** The exceptions to who may write to a volume at the same time. By default, tasks may and other containers may not. */
export interface Sharing {
  /** Pairs of conflicting services, which must not write at the same time. */
  readonly rivals: ReadonlyArray<readonly [string, string]>
  /** Services that may start beside any container. */
  readonly open: ReadonlyArray<string>
  /** Services that wait for no other writer of this volume, although a database may wait for them. */
  readonly exempt?: ReadonlyArray<string>
  /**
   * The standalone containers that may write too: see `VolumeRecord.Sharers`. If absent, the node is to report them.
   */
  readonly containers?: ReadonlyArray<string>
}

export const sharers_max = 20

/** What a node has to do about a volume. An order stands until its report, which has the same `id`, is committed. */
export type VolumeOrder = {
  readonly name: string
  readonly id: string
} & (
  | {
      /** The node has the volume: report if somebody removes it. */
      readonly type: "watch"
      /** Set if no service mounts the volume. */
      readonly isUnused?: true
      /** For a former home: the host name of the present one. */
      readonly home?: string
      /** Set if a service names the volume and this copy may be the last, or if a release keeps it. */
      readonly isNeeded?: true
      /** Set if the volume is needed because it stands for a project's folder. */
      readonly isFolder?: true
      /** Set while a move takes the volume from this node. */
      readonly isLeaving?: true
    }
  /** The node is the home: start tasks of these services only on the expected copy. Without `expected`, start none. */
  | {
      readonly type: "guard"
      readonly services: ReadonlyArray<string>
      readonly expected?: ExpectedCopy
      /** Who may write at the same time. */
      readonly sharing?: Sharing
      /** Set if another host has a copy of this node's disk. A new revision tells the two apart. */
      readonly isCloned?: true
    }
  /** Report whether the volume or host folder exists, and its mark. `repeats`: look again while the order stands. */
  | {
      readonly type: "look"
      readonly repeats: boolean
      /** The folder's path, if it would not fit into a report as `name`. */
      readonly path?: string
      /**
       * Set if somebody may be copying files into the folder. The node then reports them only once they have stopped
       * changing.
       */
      readonly awaitsRest?: true
    }
  /** Report the standalone servers on a share or in a host folder, and list them again while the order stands. */
  | { readonly type: "list-servers"; readonly place: string }
  | {
      readonly type: "send"
      readonly to: MovePeer
      /** The services that will be stopped for the last pass. No other container may use the volume. */
      readonly services: ReadonlyArray<string>
      /** The mark of the copy to send, if it has one. */
      readonly mark?: CopyMark
      /** Make the last pass, once these tasks have ended. */
      readonly last?: { readonly tasks: ReadonlyArray<string>; readonly verify: boolean }
    }
  | {
      readonly type: "receive"
      readonly from: MovePeer
      /** Whether the node's own volume of that name is a kept copy, from which the new one can start. */
      readonly reuse: boolean
      readonly images: ReadonlyArray<ImageToPull>
    }
  /**
   * Merge what was written to this copy of a path into another. The node reports "installed", with any note in `error`.
   */
  | { readonly type: "merge"; readonly into: string }
  /** Once these tasks have ended, set the files aside, and put an unpacked archive or nothing in their place. */
  | {
      readonly type: "import"
      readonly tasks: ReadonlyArray<string>
      readonly labels: Readonly<Record<string, string>>
      readonly isEmpty: boolean
    }
  /** Remove the volume, and report that as "watch" does. */
  | { readonly type: "discard" }
  /** Keep the partial copy for the next attempt. */
  | { readonly type: "hold" }
  /** Give the complete copy the volume's name, and this mark. `aside`: see `VolumeMove.Aside`. */
  | { readonly type: "install"; readonly aside?: string; readonly mark?: CopyMark }
)

export const volumeReportStates = [
  "removed",
  "absent",
  "plain",
  "not-local",
  "receiving",
  "copying",
  "converged",
  "finished",
  "installed",
  "failed",
] as const

/** Longest `error` of a report. */
export const volumeError_max = 500

/** How far a node has got with an order. */
export interface VolumeReport {
  readonly name: string
  readonly id: string
  readonly state: (typeof volumeReportStates)[number]
  /** With "plain": an identifier of the engine, which several nodes may share. */
  readonly engine?: string
  /** With "plain": the volume's mark, if the node can read marks. */
  readonly mark?: CopyMark | "none"
  /** With "plain" and no `mark`: when the engine created the volume, in milliseconds. */
  readonly createdAt?: number
  readonly isEmpty?: boolean
  /** The facts of a host folder that exists. */
  readonly facts?: FolderFacts
  /** With "not-local": what the volume mounts over the network. */
  readonly share?: string
  /** For a "list-servers" order: the servers found. */
  readonly servers?: ReadonlyArray<StandaloneServer>
  /**
   * For a "guard" order: whether the mark is behind the order's. The leader could not tell that from a report that is
   * only late.
   */
  readonly isOlder?: boolean
  /** For a "guard" order: see `VolumeRecord.Sharers`. */
  readonly sharers?: ReadonlyArray<string>
  /** With "removed": whether the data is unwanted, because no service mounted it or the user has removed it by name. */
  readonly wasUnused?: boolean
  readonly progress?: MoveProgress
  /** With "finished": the digest of the listing of all files. */
  readonly digest?: string
  /** With "installed": whether another volume was in the way, and was set aside. */
  readonly isSetAside?: boolean
  readonly error?: string
  /** With "failed": whether another attempt would fail in the same way. */
  readonly isPermanent?: boolean
}
