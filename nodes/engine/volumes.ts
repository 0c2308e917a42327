import type { Labels } from "../../core/model/common.ts"
import type { FolderFacts } from "../../core/model/data/folders.ts"
import type { CopyMark, ExpectedCopy, FoundMark, MarkedVolume } from "../../core/model/data/volume-mark.ts"
import type { MovePeer } from "../../core/model/data/volume-orders.ts"
import { hasShareLabel } from "../../core/model/labels/volume-labels.ts"
import type { MoveProgress } from "../../core/model/volume.ts"
import type { VolumeContent } from "../protocol/node-volumes.ts"
import type { ServerListing, WriterListing } from "./writers.ts"

/** A volume and the order that a command is for. Events repeat both. */
export interface VolumeJob {
  readonly name: string
  readonly id: string
}

/** A job for a host folder. Details that are costly to get have to be requested. */
export interface FolderJob extends VolumeJob {
  /** The folder's path, if the name is not its path. */
  readonly path?: string | undefined
  readonly wants?: "listing" | undefined
}

/** What an agent asks of its host about volumes. The reply to each command for a job is its event, or `failed`. */
export type VolumeCommand =
  /**
   * Ends all transfers except `transfers`, and deletes the partial copies of other volumes. `watches` sets whether the
   * host reports removed volumes from now on.
   */
  | { readonly op: "retain"; readonly transfers: ReadonlyArray<VolumeJob>; readonly watches: boolean }
  /** Lists the volumes that have marks. There is no reply if none has, or if the engine is down. */
  | { readonly op: "list" }
  /**
   * Inspects a volume, after writing the mark that `markToWrite` returns. It also accepts the path of a host folder.
   */
  | ({ readonly op: "inspect"; readonly expected?: ExpectedCopy; readonly advances?: boolean } & FolderJob)
  /**
   * Lists the containers that may write where a container does. `name` is that container's ID. It needs no order, and
   * the reply is `writers`.
   */
  | ({ readonly op: "list-writers" } & VolumeJob)
  /** Lists the running containers that may be a database on a share or in a host folder. */
  | ({ readonly op: "list-servers"; readonly place: string } & VolumeJob)
  /** Merges what was written to this copy of a path into another. It may be repeated. */
  | ({ readonly op: "merge"; readonly into: string } & VolumeJob)
  /** Accepts passes from one node. The reply is `receiving`, and `sealed` follows the last pass. */
  | ({
      readonly op: "receive"
      readonly from: MovePeer
      readonly reuse: boolean
      readonly images: ReadonlyArray<string>
    } & VolumeJob)
  /** Sends what the target lacks. The last pass fails if anything writes to the volume meanwhile. */
  | ({
      readonly op: "pass"
      readonly to: MovePeer
      readonly isLast: boolean
      readonly verify: boolean
      /** Before the reply to the last pass, the copy with this mark is marked as left. */
      readonly mark?: CopyMark | undefined
    } & VolumeJob)
  /** Replaces the volume's files by those of its unpacked archive. It may be repeated, and the reply is `installed`. */
  | ({
      readonly op: "import"
      readonly labels: Readonly<Record<string, string>>
      readonly isEmpty: boolean
    } & VolumeJob)
  /**
   * Copies what a created container mounts at `target` into the new volume `name`, unless that has files already.
   * `volume` is the mount's volume, if it has a name. It needs no order, and the reply is `copied`.
   */
  | ({
      readonly op: "copy-aside"
      readonly containerId: string
      readonly target: string
      readonly volume?: string
    } & VolumeJob)
  /** Removes the volume, unless a container uses it. The reply is `removed`. */
  | ({ readonly op: "discard" } & VolumeJob)
  /**
   * Gives the sealed copy the volume's name. It may be repeated. Existing files are deleted only if they are an
   * unchanged earlier copy. Any others move to the volume `aside`.
   */
  | ({ readonly op: "install"; readonly aside: string; readonly mark?: CopyMark | undefined } & VolumeJob)

/**
 * A running container that is in the way of a move. A task that only reads is not, because the managers restart it.
 * `service` and `nodeId` are absent if it is not a task.
 */
export interface MountingContainer {
  readonly name: string
  readonly service?: string
  readonly nodeId?: string
  /** Whether the container only reads, or has the label that allows a second writer. */
  readonly allowsWriters?: boolean
}

/** Describes a container that mounts a volume. Undefined for a task that only reads. */
export function mountingContainer(name: string, labels: Labels, writes: boolean): MountingContainer | undefined {
  const service = labels["com.docker.swarm.service.name"]
  const nodeId = labels["com.docker.swarm.node.id"]
  if (service && !writes) return undefined
  const allowsWriters = !writes || hasShareLabel(labels)
  return { name, ...(service && { service }), ...(nodeId && { nodeId }), ...(allowsWriters && { allowsWriters }) }
}

export type PassProgress = Pick<MoveProgress, "Bytes" | "DoneBytes" | "Size">

export type VolumeEvent =
  /** `isWished`: the user has removed the volume by name, through the node's API. The agent adds that. */
  | { readonly type: "removed"; readonly name: string; readonly isWished?: true }
  | (VolumeJob &
      (
        | {
            readonly type: "inspected"
            readonly found: "absent" | "plain" | "not-local"
            /** Identifies the engine, so it is the same for nodes that share one. */
            readonly engine?: string
            readonly mark?: FoundMark
            /** When the engine created the volume, in milliseconds. Only a node that cannot read marks reports it. */
            readonly createdAt?: number
            readonly isEmpty?: boolean
            readonly containers: ReadonlyArray<MountingContainer>
            /** The network share that the volume mounts, if any. */
            readonly share?: string | undefined
            /** What distinguishes a host folder from its copies. Absent for a volume. */
            readonly facts?: FolderFacts
            /** A digest of a host folder's listing, if the job `wants` it. */
            readonly listing?: string
          }
        /** The reply to `list-writers`. It has no listing if the container does not exist. */
        | { readonly type: "writers"; readonly listing: WriterListing | undefined }
        | { readonly type: "servers"; readonly listing: ServerListing }
        | { readonly type: "merged"; readonly note: string | undefined }
        | { readonly type: "copied" }
        | { readonly type: "receiving" }
        | { readonly type: "progress"; readonly progress: PassProgress }
        /** A pass has ended. After the last one, `digest` is that of the source's listing. */
        | { readonly type: "passed"; readonly progress: PassProgress; readonly digest?: string }
        /** The copy is complete and on disk, and nothing changes it any more. */
        | { readonly type: "sealed"; readonly digest: string }
        | { readonly type: "installed"; readonly isSetAside: boolean }
        | { readonly type: "failed"; readonly error: string; readonly isPermanent?: boolean | undefined }
      ))

export interface MarksListed {
  readonly type: "listed"
  readonly marks: ReadonlyArray<MarkedVolume>
}

export type Inspected = Extract<VolumeEvent, { readonly type: "inspected" }>

export type WritersListed = Extract<VolumeEvent, { readonly type: "writers" }>

export const contentOf = ({ isEmpty = false, containers }: Inspected): VolumeContent => ({
  IsEmpty: isEmpty,
  HasWriter: containers.some(({ service, allowsWriters }) => service !== undefined || !allowsWriters),
})

/** Carries out a command. `emit` is never called before this has returned. */
export type VolumeHost = (command: VolumeCommand, emit: (event: VolumeEvent | MarksListed) => void) => void

/** Why a host cannot take a copy of a volume; undefined if it can. */
export function receiveError(name: string, { found, containers }: Inspected): string | undefined {
  if (found === "not-local") return `it has a volume ${name} with a driver or options`
  return containers[0] && `its own volume ${name} is in use by the container ${containers[0].name}`
}
