import type { Meta } from "./common.ts"
import type { FileListing, FileTimes } from "./data/file-times.ts"
import { filesImageOf } from "./data/project-files.ts"
import { hooksOf } from "./labels/values/hooks.ts"
import type { TaskSpec } from "./task-spec.ts"

/**
 * The name prefix of images that managers hold in place of a registry. The domain is reserved (RFC 2606), so no pull
 * can succeed.
 */
export const shippedPrefix = "drydock.invalid/"

export const isShipped = (image: string): boolean => image.startsWith(shippedPrefix)

/** Whether a record is drydock.invalid/STACK/NAME/batch:HASH, which only keeps chunks during an upload. */
export const isBatch = ({ ID }: ImageRecord): boolean => ID.split("/")[3]?.startsWith("batch:") === true

/** An image's config, or the archive of a layer. */
export interface ImagePart {
  /** The "sha256:..." digest of the part's bytes. For a plain tar archive, that is the layer's diff ID. */
  readonly Digest: string
  readonly Size: number
  /** The SHA-256 of each chunk of `limits.chunkBytes`, in hexadecimal. Chunks are stored and sent gzipped. */
  readonly Chunks: ReadonlyArray<string>
}

export interface ShippedLayer extends ImagePart {
  /** A hash of the layer's entries without their times. See also `isUnread`. */
  readonly Fingerprint: string
  /** The layer's path in the archive of `docker save`, by which the next upload recognises it without reading it. */
  readonly SavedAs?: string
  /**
   * The digest of the uncompressed tar archive. Set only if the layer is shipped as the compressed file of the engine
   * that built it.
   */
  readonly DiffID?: string
  /** Whether that file is zstd instead of gzip. Engines load it since Docker 23. */
  readonly IsZstd?: boolean
}

export const isCompressed = ({ DiffID }: ShippedLayer): boolean => DiffID !== undefined

export const unreadPrefix = "unread:"

/** Whether nobody has unpacked a layer to compute its `Fingerprint`, which then only stands for its diff ID. */
export const isUnread = ({ Fingerprint }: ShippedLayer): boolean => Fingerprint.startsWith(unreadPrefix)

/**
 * The newest format of an image's record. Format 2 adds zstd layers, unread layers and `IsAwaited`. A record of format 1
 * keeps its meaning, and needs no migration.
 */
export const imageFormat = 2

export const diffIdOf = ({ DiffID, Digest }: ShippedLayer): string => DiffID ?? Digest

export interface ShippedImage {
  /** The image's name, drydock.invalid/STACK/NAME:TAG. The tag comes from nodes/shipping/image-tag.ts. */
  readonly Name: string
  /** A hash of the image's settings and of its layers' fingerprints. */
  readonly Fingerprint: string
  readonly Config: ImagePart
  /** The layers, lowest first. */
  readonly Layers: ReadonlyArray<ShippedLayer>
  /** The listing of the files, if this is an image of a project's files. */
  readonly Files?: FileListing
}

/**
 * The record of a shipped image, whose ID is the image's name. It is written before the upload, so every chunk that is
 * worth keeping has a record.
 */
export interface ImageRecord extends Meta {
  /** Absent in format 1. */
  readonly Format?: number
  readonly Image: ShippedImage
  /** Set from the commit of a release during the image's upload, until a majority of the managers has it. */
  readonly IsAwaited?: true | undefined
  /** The steady time until which the image is kept even if nothing refers to it. */
  readonly KeptUntil: number
  /** The Raft IDs of the managers that have all its chunks on disk. */
  readonly Holders: ReadonlyArray<number>
  /** Why managers cannot store the image. */
  readonly Problems: ReadonlyArray<{ readonly Member: number; readonly Message: string }>
  /** The file times that containers see. Absent until these files have replaced others. */
  readonly Times?: FileTimes
  /** The mounts whose latest files these are, each as "SERVICE TARGET". */
  readonly MountedAt?: ReadonlyArray<string>
}

export const chunksOf = ({ Config, Layers }: ShippedImage): ReadonlyArray<string> =>
  [Config, ...Layers].flatMap(({ Chunks }) => Chunks)

export const isChunkHash = (value: unknown): value is string =>
  typeof value === "string" && /^[0-9a-f]{64}$/.test(value)

/**
 * A cache of each spec's shipped images. The scheduler and the agents need them for every task, and tasks share their
 * specs.
 */
const known = new WeakMap<TaskSpec, ReadonlyArray<string>>()

/** The shipped images that a task needs: its own, those of its `pre_start` steps, and those with project files. */
export function shippedImagesOf(spec: TaskSpec | undefined): ReadonlyArray<string> {
  if (spec === undefined) return []
  const images = known.get(spec) ?? findShippedImages(spec)
  known.set(spec, images)
  return images
}

function findShippedImages(spec: TaskSpec): ReadonlyArray<string> {
  const { Image, Mounts = [] } = spec.ContainerSpec ?? {}
  const steps = (hooksOf(spec).PreStart ?? []).map((step) => step.Image)
  const files = Mounts.map(filesImageOf)
  return [...new Set([Image, ...steps, ...files])].filter((name) => name !== undefined).filter(isShipped)
}

/** Stands for an image that is not built, in specs that are only previewed. */
export const unbuiltImage: string = `drydock.invalid/not/built:${"0".repeat(64)}`
