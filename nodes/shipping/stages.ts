import { repositoryOf } from "../../core/image-name.ts"
import { diffIdOf, type ShippedImage } from "../../core/model/shipped-image.ts"
import { hashOf } from "./chunk-store.ts"

/** The fewest bytes of layers that are worth a load of their own. */
const stage_bytes_min = 16 * 2 ** 20

/** One load of some of an image's layers. */
export interface Stage {
  readonly image: ShippedImage
  /** The first layer that the engine lacks before this load. */
  readonly firstLayer: number
  /** The content of `image.Config`, if no manager has it. */
  readonly config?: Uint8Array
}

/**
 * Divides a load. An engine unpacks nothing before an archive has ended, so the lower layers go first, as images of their
 * own. It then unpacks each while the next arrives, as in a pull. The last stage is the image itself.
 */
export function stagesOf(image: ShippedImage, shared: number, configText: string): ReadonlyArray<Stage> {
  const { os, architecture, variant } = JSON.parse(configText)
  const bytesOf = (from: number, to?: number): number =>
    image.Layers.slice(from, to).reduce((sum, { Size }) => sum + Size, 0)
  const stages: Array<Stage> = []
  let firstLayer = shared
  for (let end = shared + 1; bytesOf(end) >= stage_bytes_min; end++) {
    if (bytesOf(firstLayer, end) < stage_bytes_min) continue
    const Layers = image.Layers.slice(0, end)
    const rootfs = { type: "layers", diff_ids: Layers.map(diffIdOf) }
    const config = Buffer.from(JSON.stringify({ os, architecture, variant, config: {}, rootfs }))
    const Config = { Digest: `sha256:${hashOf(config)}`, Size: config.length, Chunks: [] }
    const Name = `${repositoryOf(image.Name)}:stage-${hashOf(config)}`
    stages.push({ image: { ...image, Name, Config, Layers }, firstLayer, config })
    firstLayer = end
  }
  return [...stages, { image, firstLayer }]
}

/** The size of an image's layers from `first` on. */
export const bytesFrom = ({ Layers }: ShippedImage, first: number): number =>
  Layers.slice(first).reduce((sum, { Size }) => sum + Size, 0)

export const mayHaveStages = (image: ShippedImage, shared: number): boolean =>
  bytesFrom(image, shared) >= 2 * stage_bytes_min
