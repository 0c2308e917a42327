// Uploading a layer as a patch of an earlier one: see client/shipping/patches/README.md.
import type { ImagePart, ShippedLayer } from "../../core/model/shipped-image.ts"

/** The format number of indexes and patches. A client with another number than its manager uploads whole layers. */
export const patchFormat = 1

/** POST /drydock/images/index lists the pieces of some layers of an image. */
export interface IndexRequest {
  readonly Image: string
  readonly Layers: ReadonlyArray<ShippedLayer>
}

/** POST /drydock/images/rebuild */
export interface RebuildRequest {
  /** The image that has the base layer. */
  readonly Image: string
  readonly Base: ShippedLayer
  /** The chunks of the gzipped patch, which this manager has. */
  readonly Patch: ReadonlyArray<string>
  /** The plain archive that must result. */
  readonly Layer: ImagePart
  /** An announced record with the layer's chunks. */
  readonly Batch: string
  /** The chunks of that record that are to be stored. */
  readonly Missing: ReadonlyArray<string>
}

/** The response to either request. Its status is sent before the work begins, so a failure also has status 200. */
export interface PatchResult {
  /** The index of each requested layer. */
  readonly indexes?: ReadonlyArray<string>
  readonly error?: string
}

/** The daemon's first message to the process that does the work. */
export type PatchJob = { readonly index: IndexRequest } | { readonly rebuild: RebuildRequest }

/** A call by which that process stores a gzipped chunk or, without `packed`, asks for one. */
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
