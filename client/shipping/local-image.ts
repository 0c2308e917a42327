import type { ShippedImage, ShippedLayer } from "../../core/model/shipped-image.ts"
import { CliError } from "../errors.ts"
import { describeLayer, describePart, type ImageConfig, imageFingerprint, type OnChunk } from "./describe.ts"
import type { ImagePlatform, ImageSource } from "./source.ts"
import { joined } from "./tar-stream.ts"

/** New chunks up to this size are kept from the first reading. For more, the image is read again. */
const kept_bytes_max = 8 * 2 ** 20

/** An image on the client's side. */
export interface LocalImage {
  readonly image: ShippedImage
  readonly platform: ImagePlatform
  /** Hands out each of these chunks once. */
  readonly read: (hashes: ReadonlyArray<string>, onChunk: OnChunk) => Promise<void>
}

/** Containerd's store can save an image without its layers, and report no error. */
const incomplete = (): CliError =>
  new CliError("the engine saved the image without all its layers: remove it, and build it again with --pull")

/** An image that the cluster has described already. It is read only if chunks are missing. */
export const knownImage = (source: ImageSource, image: ShippedImage, platform: ImagePlatform): LocalImage => ({
  image,
  platform,
  read: (hashes, onChunk) => readChunks(source, new Map(), new Set(hashes), onChunk),
})

/** Hashes an image, except for the layers that the cluster knows. */
export async function readImage(
  source: ImageSource,
  repository: string,
  known: ReadonlyArray<ShippedLayer>,
  onRead?: (bytes: number) => void,
): Promise<LocalImage> {
  const layers = new Map(known.map((layer) => [layer.Digest, layer]))
  const knownPaths = new Set(known.flatMap(({ SavedAs }) => SavedAs ?? []))
  const knownChunks = new Set(known.flatMap(({ Chunks }) => Chunks))
  const kept = new Map<string, Uint8Array>()
  let bytes = 0
  const keep: OnChunk = (hash, content) => {
    if (knownChunks.has(hash)) return
    bytes += content.length
    if (bytes <= kept_bytes_max) kept.set(hash, Buffer.from(content))
    else kept.clear()
    onRead?.(bytes)
  }
  let text: Buffer | undefined
  for await (const part of source()) {
    if (part.type === "config") text = await joined(part.content)
    else if (!knownPaths.has(part.savedAs ?? "")) {
      const layer = await describeLayer(part.content, keep)
      layers.set(layer.Digest, { ...layer, ...(part.savedAs && { SavedAs: part.savedAs }) })
    }
  }
  if (text === undefined) throw incomplete()
  const config: ImageConfig = JSON.parse(text.toString())
  const Config = await describePart([text], keep)
  const Layers = (config.rootfs.diff_ids ?? []).map((diffId) => layers.get(diffId))
  if (!Layers.every((layer) => layer !== undefined)) throw incomplete()
  const Name = `${repository}:${Config.Digest.slice("sha256:".length)}`
  return {
    image: { Name, Fingerprint: imageFingerprint(config, Layers), Config, Layers },
    platform: { OS: config.os, Architecture: config.architecture, ...(config.variant && { Variant: config.variant }) },
    read: (hashes, onChunk) => readChunks(source, kept, new Set(hashes), onChunk),
  }
}

async function readChunks(
  source: ImageSource,
  kept: ReadonlyMap<string, Uint8Array>,
  wanted: Set<string>,
  onChunk: OnChunk,
): Promise<void> {
  const offer: OnChunk = (hash, content) => (wanted.delete(hash) ? onChunk(hash, content) : undefined)
  for (const [hash, content] of kept) await offer(hash, content)
  if (wanted.size === 0) return
  for await (const { content } of source()) await describePart(content, offer)
  if (wanted.size > 0) throw incomplete()
}
