import { isCompressed, type ShippedImage } from "../../core/model/shipped-image.ts"
import { hashOf } from "./chunk-store.ts"

/**
 * The tag of a shipped image. A record never changes its chunks, so its name has to determine them. The config's digest
 * does that for plain layers. With compressed layers, the tag also covers their digests: many gzip files may claim one
 * diff ID, and one that is wrong, lost or half uploaded must not take the others' name.
 */
export function imageTag({ Config, Layers }: Pick<ShippedImage, "Config" | "Layers">): string {
  if (!Layers.some(isCompressed)) return Config.Digest.slice("sha256:".length)
  return hashOf([Config, ...Layers].map(({ Digest }) => Digest).join())
}
