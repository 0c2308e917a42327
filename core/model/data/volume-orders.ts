import type { MoveProgress } from "../volume.ts"
import type { FolderFacts, StandaloneServer } from "./folders.ts"
import type { CopyMark, ExpectedCopy } from "./volume-mark.ts"

/** The other node of a move. */
export interface MovePeer {
  readonly nodeId: string
  /** Its IP address. */
  readonly addr: string
  /** "ip:port", if it is a manager. */
  readonly managerAddr?: string
}

export interface ImageToPull {
  readonly image: string
  readonly auth?: string
}

/** Who may write to a volume at the same time. Tasks may, and other containers may not, except for these. */
export interface Sharing {
  /** Pairs of services that must not. */
  readonly rivals: ReadonlyArray<readonly [string, string]>
  /** Services that start beside any container. */
  readonly open: ReadonlyArray<string>
  /** See `VolumeRecord.Sharers`. Absent: the node is to report them. */
  readonly containers?: ReadonlyArray<string>
}

export const sharers_max = 20

/** What a node has to do about a volume. An order stands until its report is committed; `id` ties the two together. */
export type VolumeOrder = {
  readonly name: string
  readonly id: string
} & (
  | {
      /** The node has the volume: report if somebody removes it. */
      readonly type: "watch"
      /** No service mounts it. */
      readonly isUnused?: true
      /** For a former home: the host name of the present one. */
      readonly home?: string
      /** A service names the volume, and this copy may be the last. Or a release keeps it. */
      readonly isNeeded?: true
      /** It is needed because it stands for a folder of a project. */
      readonly isFolder?: true
    }
  /** The node is the home: start tasks of these services only on the expected copy. Without one, start none. */
  | {
      readonly type: "guard"
      readonly services: ReadonlyArray<string>
      readonly expected?: ExpectedCopy
      /** Leaders before 0.6.0 do not send it, and do not record revisions either. */
      readonly sharing?: Sharing
      /** Another host has a copy of this node's disk. A new revision tells the two apart. */
      readonly isCloned?: true
    }
  /** Report whether the volume or host folder exists, and its mark. `repeats`: look again while the order stands. */
  | {
      readonly type: "look"
      readonly repeats: boolean
      /** That of a folder, if no report could have it as its name. */
      readonly path?: string
      /** Somebody may be copying files into the folder, so report them only once they have stopped changing. */
      readonly awaitsRest?: true
    }
  /** Report the standalone servers on a share or in a host folder, and list them again while the order stands. */
  | { readonly type: "list-servers"; readonly place: string }
  | {
      readonly type: "send"
      readonly to: MovePeer
      /** The services that will be stopped for the last pass. No other container may use the volume. */
      readonly services: ReadonlyArray<string>
      /** That of the copy to send. Absent if it has none yet. */
      readonly mark?: CopyMark
      /** Make the last pass, once these tasks have ended. */
      readonly last?: { readonly tasks: ReadonlyArray<string>; readonly verify: boolean }
    }
  | {
      readonly type: "receive"
      readonly from: MovePeer
      /** The node's own volume of that name is a kept copy, from which the new one can start. */
      readonly reuse: boolean
      readonly images: ReadonlyArray<ImageToPull>
    }
  /** Merge what was written to this copy of a path into another. "installed" answers it, with a note as `error`. */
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
  /** With "plain": identifies the engine, which several nodes may share. */
  readonly engine?: string
  /** With "plain", from a node that can read them. */
  readonly mark?: CopyMark | "none"
  readonly isEmpty?: boolean
  /** Of a host folder that exists. Nodes before 0.12.0 send none if it is empty. */
  readonly facts?: FolderFacts
  /** With "not-local": what the volume mounts over the network. */
  readonly share?: string
  /** For "list-servers". */
  readonly servers?: ReadonlyArray<StandaloneServer>
  /** From a guard: the mark is behind the order's. The leader cannot tell that from a report that is only late. */
  readonly isOlder?: boolean
  /** From a guard: see `VolumeRecord.Sharers`. */
  readonly sharers?: ReadonlyArray<string>
  /** With "removed": no service mounted it at that moment. */
  readonly wasUnused?: boolean
  readonly progress?: MoveProgress
  /** With "finished": of the listing of all files. */
  readonly digest?: string
  /** With "installed": another volume was in the way. */
  readonly isSetAside?: boolean
  readonly error?: string
  /** With "failed": another attempt would fail in the same way. */
  readonly isPermanent?: boolean
}
