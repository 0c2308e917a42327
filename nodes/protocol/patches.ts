// Uploading a layer as a patch of an earlier one: see client/shipping/patches/README.md.
import type { ImagePart, ShippedLayer } from "../../core/model/shipped-image.ts"

/** The format number of indexes and patches. A client with another number than its manager uploads whole layers. */
export const patchFormat = 1

/** The body of POST /drydock/images/index, which lists the pieces of some layers of an image. */
export interface IndexRequest {
  readonly Image: string
  readonly Layers: ReadonlyArray<ShippedLayer>
  /** Asks for each layer's fingerprint in place of its index. */
  readonly AsFingerprints?: boolean
}

/** The body of POST /drydock/images/rebuild, which has a manager rebuild a layer from a base layer and a patch. */
export interface RebuildRequest {
  /** The image that has the base layer. */
  readonly Image: string
  readonly Base: ShippedLayer
  /** The chunks of the gzipped patch, which this manager has. */
  readonly Patch: ReadonlyArray<string>
  /** The plain archive that must result. */
  readonly Layer: ImagePart
  /** The name of an announced image record that lists the layer's chunks. */
  readonly Batch: string
  /** The chunks of `Batch` that the manager is to store. */
  readonly Missing: ReadonlyArray<string>
}

/**
 * The response to an IndexRequest or a RebuildRequest. Its status is sent before the work begins, so a failure also has
 * status 200.
 */
export interface PatchResult {
  /** The index of each requested layer. */
  readonly indexes?: ReadonlyArray<string>
  readonly error?: string
}

/** The daemon's first message to the child process that indexes or rebuilds layers. */
export type PatchJob = { readonly index: IndexRequest } | { readonly rebuild: RebuildRequest }

/** A call by which the patching process has the daemon store a gzipped chunk or, without `packed`, asks it for one. */
export interface ChunkCall {
  readonly id: number
  readonly image: string
  readonly hash: string
  readonly packed: Uint8Array | undefined
}

export interface ChunkReply {
  readonly id: number
  readonly packed?: Uint8Array
  readonly error?: string
}
