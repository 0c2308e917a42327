import type { Answer } from "../../core/errors.ts"
import type { Instant } from "../../core/instant.ts"
import type { Envelope } from "../protocol/envelope.ts"

/** A callback that is called once, possibly before the call that it was given to has returned. */
export type Done<A> = (answer: Answer<A>) => void

/** A manager's gzipped chunks, by hash. */
export interface ChunkDisk {
  readonly list: (done: Done<ReadonlyArray<string>>) => void
  readonly read: (hash: string, done: Done<Uint8Array>) => void
  /**
   * Writes a chunk, and is done when it is durable. A crash leaves all of it or nothing. Fails rather than take the
   * space that Raft needs. It may dispose of the bytes afterwards.
   */
  readonly write: (hash: string, packed: Uint8Array, done: Done<unknown>) => void
  readonly remove: (hash: string, done: Done<unknown>) => void
  readonly wipe: () => void
}

/** The archive of a `docker load` that is in progress. */
export interface ImageLoad {
  /** Sends the next bytes of the archive, and may then dispose of them. `done` is called once they are sent. */
  readonly write: (pieces: ReadonlyArray<Uint8Array>, done: Done<unknown>) => void
  readonly end: (done: Done<unknown>) => void
  readonly abort: () => void
  /** Begins a file of the archive that is written as zstd, and that the engine gets unpacked. */
  readonly unpacked?: (path: string) => Pick<ImageLoad, "write" | "end">
}

/** The images of a node's engine. */
export interface EngineImages {
  /** Whether the engine has the image, and shows its config. */
  readonly has: (image: string, done: Done<boolean>) => void
  /** The diff IDs of the images that may share layers with this one. */
  readonly layers: (image: string, done: Done<ReadonlyArray<ReadonlyArray<string>>>) => void
  /** Whether the engine can load a zstd layer. Absent in a simulation, which gets none. */
  readonly readsZstd?: (done: Done<boolean>) => void
  readonly load: (image: string) => ImageLoad
  /** The names of the engine's shipped images, whichever cluster they are from. */
  readonly shipped: (done: Done<ReadonlyArray<string>>) => void
  /**
   * Removes the name, and the image if it has no other. The result is false if the image stays because a container uses
   * it.
   */
  readonly remove: (image: string, done: Done<boolean>) => void
}

/** The shipped images that a node has to remove some day. */
export interface OwnImages {
  readonly nodeId: string
  readonly images: ReadonlyArray<string>
  /** The last restore of the cluster that the list takes into account. */
  readonly restoredAt?: number | undefined
}

export interface OwnImagesStorage {
  readonly read: () => OwnImages | undefined
  /** Stores the list, and returns whether that has succeeded. */
  readonly write: (own: OwnImages) => boolean
}

/** What shipping needs from a real or simulated host. */
export interface ShippingHost {
  readonly disk: ChunkDisk
  readonly images: EngineImages
  readonly ownImages: OwnImagesStorage
  /** Writes to the host's log, if it has one. A reason that repeats is written once. */
  readonly warn?: (what: string, reason: string) => void
  /** Decompresses a chunk. Fails if the result would be larger than a chunk can be. */
  readonly gunzip: (packed: Uint8Array, done: Done<Uint8Array>) => void
}

/** A `ShippingHost` with the node's clock and links. */
export interface ShippingContext extends ShippingHost {
  readonly now: () => Instant
  readonly alarm: (ring: () => void) => (at: Instant | undefined) => void
  readonly send: (nodeId: string, envelope: Envelope) => void
}
