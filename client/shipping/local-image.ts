import { diffIdOf, type ShippedImage, type ShippedLayer } from "../../core/model/shipped-image.ts"
import { imageTag } from "../../nodes/shipping/image-tag.ts"
import { blobPath } from "../../nodes/shipping/load-archive.ts"
import { CliError } from "../errors.ts"
import {
  describeCompressedLayer,
  describeLayer,
  describePart,
  type ImageConfig,
  imageFingerprint,
  type OnChunk,
} from "./describe.ts"
import { type ImagePlatform, type ImageSource, type LayerSink, plainContent, type SourceLayer } from "./source.ts"
import type { Spool } from "./spool.ts"
import { joined } from "./tar-stream.ts"

/** An image on the client's side. */
export interface LocalImage {
  readonly image: ShippedImage
  readonly platform: ImagePlatform
  /** Hands out each of these chunks once. */
  readonly read: (hashes: ReadonlyArray<string>, onChunk: OnChunk) => Promise<void>
}

const rebuild = "remove it, and build it again with 'docker build --pull'"

/** Containerd's store can save an image without its layers, and report no error. */
const incomplete = (): CliError => new CliError(`the engine saved the image without all its layers: ${rebuild}`)

/** An image that the cluster has described already. It is read only if chunks are missing. */
export const knownImage = (source: ImageSource, image: ShippedImage, platform: ImagePlatform): LocalImage => ({
  image,
  platform,
  read: (hashes, onChunk) => readChunks(source, image.Layers, undefined, new Set(hashes), onChunk),
})

export interface ReadOptions {
  /**
   * The cluster's compressed layers; undefined if it takes none. One is reused only if the source has that very file, so
   * that the source can supply any chunk that is missing.
   */
  readonly compressed?: ReadonlyArray<ShippedLayer> | undefined
  /** Gets the new chunks. Those that it does not keep are read again for the upload. */
  readonly spool?: Spool | undefined
  /** Tried before the source. Returns the config if it has found all layers that were lacking. */
  readonly readNew?: ((sink: LayerSink) => Promise<Buffer | undefined>) | undefined
  readonly onSpooled?: (hash: string) => void
  readonly onRead?: (bytes: number) => void
}

/** Hashes an image, except for the layers that the cluster knows. */
export async function readImage(
  source: ImageSource,
  repository: string,
  known: ReadonlyArray<ShippedLayer>,
  { compressed, spool, readNew, onRead, onSpooled }: ReadOptions = {},
): Promise<LocalImage> {
  const layers = new Map(known.map((layer) => [layer.Digest, layer]))
  const knownChunks = new Set(known.flatMap(({ Chunks }) => Chunks))
  let bytes = 0
  const keep: OnChunk = (hash, content) => {
    if (knownChunks.has(hash)) return
    bytes += content.length
    if (spool?.add(hash, content)) onSpooled?.(hash)
    onRead?.(bytes)
  }
  const describe = async (part: SourceLayer): Promise<ShippedLayer> => {
    if (part.type !== "gzip" || compressed === undefined)
      return { ...(await describeLayer(plainContent(part), keep)), ...(part.savedAs && { SavedAs: part.savedAs }) }

    const layer = await describeCompressedLayer(part.content, keep)
    if (!isFileOf(layer, part)) throw new CliError(`the image has a layer that does not match its digest: ${rebuild}`)
    return layer
  }
  const sink: LayerSink = {
    lacks: (diffId) => !layers.has(diffId),
    add: async (part) => {
      const candidates = [...layers.values(), ...(compressed ?? [])]
      const layer = candidates.find((candidate) => describes(candidate, part)) ?? (await describe(part))
      // The cluster may have it as a plain archive. That one stays, and learns the path.
      const plain = known.find(({ Digest }) => Digest === layer.DiffID)
      layers.set(diffIdOf(layer), plain ? { ...plain, SavedAs: blobPath(layer) } : layer)
    },
  }

  const text = (await readNew?.(sink)) ?? (await readAll(source, sink))
  const config: ImageConfig = JSON.parse(text.toString())
  const Config = await describePart([text], keep)
  const Layers = (config.rootfs.diff_ids ?? []).map((diffId) => layers.get(diffId))
  if (!Layers.every((layer) => layer !== undefined)) throw incomplete()
  const Name = `${repository}:${imageTag({ Config, Layers })}`
  return {
    image: { Name, Fingerprint: imageFingerprint(config, Layers), Config, Layers },
    platform: { OS: config.os, Architecture: config.architecture, ...(config.variant && { Variant: config.variant }) },
    read: (hashes, onChunk) => readChunks(source, Layers, spool, new Set(hashes), onChunk),
  }
}

const isFileOf = (layer: ShippedLayer, { savedAs }: SourceLayer): boolean => blobPath(layer) === savedAs

const describes = (layer: ShippedLayer, part: SourceLayer): boolean =>
  isFileOf(layer, part) || (part.savedAs !== undefined && part.savedAs === layer.SavedAs)

/** Returns the config. */
async function readAll(source: ImageSource, sink: LayerSink): Promise<Buffer> {
  let config: Buffer | undefined
  for await (const part of source()) {
    if (part.type === "config") config = await joined(part.content)
    else await sink.add(part)
  }
  if (config === undefined) throw incomplete()
  return config
}

async function readChunks(
  source: ImageSource,
  layers: ReadonlyArray<ShippedLayer>,
  spool: Spool | undefined,
  wanted: Set<string>,
  onChunk: OnChunk,
): Promise<void> {
  const offer: OnChunk = (hash, content) => (wanted.delete(hash) ? onChunk(hash, content) : undefined)
  for (const [hash, content] of spool?.read(wanted) ?? []) await offer(hash, content)
  if (wanted.size === 0) return
  for await (const part of source()) {
    const staysCompressed = part.type === "gzip" && layers.some((layer) => isFileOf(layer, part))
    await describePart(staysCompressed ? part.content : plainContent(part), offer)
  }
  if (wanted.size > 0) throw incomplete()
}
