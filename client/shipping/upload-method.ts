// Chooses how an image gets to the cluster. ship.ts carries the choice out.

import { isCompressed, type ShippedImage } from "../../core/model/shipped-image.ts"
import { patchFormat } from "../../nodes/protocol/patches.ts"
import type { KnownImages } from "../../nodes/protocol/shipping.ts"
import type { InspectedImage } from "../api/index.ts"
import { findBases } from "./patches/bases.ts"

/** A way to upload an image that has to be read. */
export type ReadingMethod =
  /** Its new layers are sent as patches against the layers that they replace. */
  | { readonly type: "patch"; readonly bases: NonNullable<ReturnType<typeof findBases>> }
  | {
      /**
       * - "stream": chunks are sent while the image is still being read.
       * - "spool": chunks are kept until the image is read, because the cluster may have one that differs only in its
       *   times. Then nothing needs to be sent.
       * - "direct": no chunks are kept, because they are in memory already, or because this is a dry run.
       */
      readonly type: "stream" | "spool" | "direct"
      /** Whether large compressed layers stay packed, because there is no image to compare this one with. */
      readonly skipsUnpacking: boolean
    }

/** With "reuse", the cluster knows this very image. It is read only for chunks that the managers lack. */
export type UploadMethod =
  | { readonly type: "reuse"; readonly image: ShippedImage; readonly inspected: InspectedImage }
  | ReadingMethod

interface Circumstances {
  /** The engine's description of the image. Undefined for project files. */
  readonly inspected: InspectedImage | undefined
  readonly dryRun: boolean | undefined
  readonly isLinkFast: (() => Promise<boolean>) | undefined
}

/** The first method that applies, from the one that sends least. */
export async function chooseMethod(known: KnownImages, circumstances: Circumstances): Promise<UploadMethod> {
  const { inspected, dryRun, isLinkFast } = circumstances
  // In the classic image store, an image's ID is the digest of its config, which covers all layers.
  const same = known.Images.find(({ Config, Layers }) => Config.Digest === inspected?.Id && !Layers.some(isCompressed))
  if (inspected && same) return { type: "reuse", image: same, inspected }

  const diffIds = inspected?.RootFS?.Layers ?? []
  const bases = findBases(known, diffIds)
  if (bases && !(inspected && (await isLinkFast?.()))) return { type: "patch", bases }

  const mayBeUnchanged = known.Images.some(({ Layers }) => Layers.length === diffIds.length)
  const skipsUnpacking = !mayBeUnchanged && known.PatchFormat === patchFormat
  if (inspected === undefined || dryRun) return { type: "direct", skipsUnpacking }
  return { type: mayBeUnchanged ? "spool" : "stream", skipsUnpacking }
}
