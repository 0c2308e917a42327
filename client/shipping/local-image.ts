import { repositoryOf } from "../../core/image-name.ts"
import type { FileListing } from "../../core/model/data/file-times.ts"
import { diffIdOf, type ImagePart, type ShippedImage, type ShippedLayer } from "../../core/model/shipped-image.ts"
import { imageTag } from "../../nodes/shipping/image-tag.ts"
import { blobPath } from "../../nodes/shipping/load-archive.ts"
import { CliError } from "../errors.ts"
import {
  describeCompressedLayer,
  describeLayer,
  describePart,
  describeUnreadLayer,
  type ImageConfig,
  imageFingerprint,
  type OnChunk,
} from "./describe.ts"
import { type OnPiece, type Piece, pieces_max } from "./patches/pieces.ts"
import {
  type ImagePlatform,
  type ImageSource,
  type LayerSink,
  plainContent,
  type SourceLayer,
  type SourcePart,
} from "./source.ts"
import type { Spool } from "./spool.ts"
import { joined } from "./tar-stream.ts"

/** What a patch of a layer needs. It is recorded while the layer is first read, so that nothing is hashed twice. */
export interface PatchNotes {
  readonly pieces: Array<Piece>
  /** The plain archive, if the layer is a compressed file. */
  unpacked?: ImagePart
}

/** An image on the client's side. */
export interface LocalImage {
  readonly image: ShippedImage
  readonly platform: ImagePlatform
  /** Calls `onChunk` once with each of these chunks. */
  readonly read: (hashes: ReadonlyArray<string>, onChunk: OnChunk) => Promise<void>
  /** The notes of each layer that was read with `takesNotes`, by its digest. */
  readonly notes: ReadonlyMap<string, PatchNotes>
  /** The fingerprint that the image would have with these layers. Absent if its config was not read. */
  readonly fingerprintWith?: (layers: ReadonlyArray<ShippedLayer>) => string
  /** The same image, with plain archives in place of some compressed files. */
  readonly withLayers: (layers: ReadonlyArray<ShippedLayer>) => LocalImage
}

/** Where an image's chunks can be read. */
interface Origin extends Pick<ReadOptions, "spool" | "readAgain"> {
  readonly source: ImageSource
}

/** A smaller file is unpacked in less time than a manager needs to start the program that could do it later. */
const unread_bytes_min = 4 * 2 ** 20

const rebuild = "remove it, and build it again with 'docker build --pull'"

/** The error for an image without all its layers. Containerd's store can save such an image, and report no error. */
const incomplete = (): CliError => new CliError(`the engine saved the image without all its layers: ${rebuild}`)

/** An image that has been described already. It is read only if chunks are missing. */
export const knownImage = (
  origin: Origin,
  image: ShippedImage,
  platform: ImagePlatform,
  notes: LocalImage["notes"] = new Map(),
): LocalImage => ({
  image,
  platform,
  notes,
  read: (hashes, onChunk) => readChunks(origin, image.Layers, new Set(hashes), onChunk),
  withLayers: (Layers) => {
    const Name = `${repositoryOf(image.Name)}:${imageTag({ ...image, Layers })}`
    return knownImage(origin, { ...image, Name, Layers }, platform)
  },
})

export interface ReadOptions {
  /**
   * The cluster's compressed layers, or undefined if it accepts none. One is reused if the source has that very file,
   * and so can supply any missing chunk, or if the source has no file for the layer at all.
   */
  readonly compressed?: ReadonlyArray<ShippedLayer> | undefined
  /** Receives the new chunks. Those that it does not keep are read again for the upload. */
  readonly spool?: Spool | undefined
  /**
   * Reads only the new layers, and is tried before the source. Returns the config if it has found all missing layers.
   */
  readonly readNew?: ((sink: LayerSink) => Promise<Buffer | undefined>) | undefined
  /** Reads layers that the source leaves out. It is the fallback for chunks that the upload needs. */
  readonly readAgain?: ((sink: LayerSink) => Promise<unknown>) | undefined
  readonly listing?: FileListing | undefined
  readonly takesNotes?: boolean
  /** Whether large compressed files stay packed, because there is no image to compare this one with. */
  readonly skipsUnpacking?: boolean
  /** Whether zstd files are shipped as they are. */
  readonly keepsZstd?: boolean | undefined
  readonly onSpooled?: (hash: string) => void
  readonly onRead?: (bytes: number) => void
}

/** Hashes an image, except for the layers that the cluster knows. */
export async function readImage(
  source: ImageSource,
  repository: string,
  known: ReadonlyArray<ShippedLayer>,
  options: ReadOptions = {},
): Promise<LocalImage> {
  const { compressed, spool, readNew, readAgain, listing, takesNotes, skipsUnpacking, onRead, onSpooled } = options
  const layers = new Map(known.map((layer) => [layer.Digest, layer]))
  const knownChunks = new Set(known.flatMap(({ Chunks }) => Chunks))
  let bytes = 0
  const keep: OnChunk = (hash, content) => {
    if (knownChunks.has(hash)) return
    bytes += content.length
    if (spool?.add(hash, content)) onSpooled?.(hash)
    onRead?.(bytes)
  }

  const notes = new Map<string, PatchNotes>()
  let room = pieces_max
  const describe = async (part: SourceLayer): Promise<ShippedLayer> => {
    const isKept =
      compressed !== undefined && (part.type !== "compressed" || !part.isZstd || options.keepsZstd === true)
    const stated = skipsUnpacking && isKept && part.type === "compressed" ? part.stated : undefined
    if (stated && stated.size >= unread_bytes_min)
      return checked(await describeUnreadLayer(part.content, stated.diffId, keep), part)
    if (!takesNotes) return describeSourceLayer(part, isKept, keep)
    const noted: PatchNotes = { pieces: [] }
    const onPiece = (piece: Piece) => room-- > 0 && noted.pieces.push(piece)
    const layer = await describeSourceLayer(part, isKept, keep, onPiece, (archive) => {
      noted.unpacked = archive
    })
    notes.set(layer.Digest, noted)
    return layer
  }
  const sink: LayerSink = {
    lacks: (diffId) => !layers.has(diffId),
    add: async (part) => {
      const candidates = [...layers.values(), ...(compressed ?? [])]
      const layer = candidates.find((candidate) => describes(candidate, part)) ?? (await describe(part))
      // If the cluster has the layer as a plain archive, use that, and record the compressed file's path in its `SavedAs`.
      const plain = known.find(({ Digest }) => Digest === layer.DiffID)
      layers.set(diffIdOf(layer), plain ? { ...plain, SavedAs: blobPath(layer) } : layer)
    },
  }

  const text = (await readNew?.(sink)) ?? (await readAll(source, sink))
  const config: ImageConfig = JSON.parse(text.toString())
  const Config = await describePart([text], keep)
  const Layers = (config.rootfs.diff_ids ?? []).map(
    (diffId) => layers.get(diffId) ?? compressed?.find(({ DiffID }) => DiffID === diffId),
  )
  if (!Layers.every((layer) => layer !== undefined)) throw incomplete()
  const Name = `${repository}:${imageTag({ Config, Layers })}`
  const image = {
    Name,
    Fingerprint: imageFingerprint(config, Layers),
    Config,
    Layers,
    ...(listing && { Files: listing }),
  }
  const platform = {
    OS: config.os,
    Architecture: config.architecture,
    ...(config.variant && { Variant: config.variant }),
  }
  const fingerprintWith = (others: ReadonlyArray<ShippedLayer>): string => imageFingerprint(config, others)
  return { ...knownImage({ source, spool, readAgain }, image, platform, notes), fingerprintWith }
}

async function describeSourceLayer(
  part: SourceLayer,
  staysCompressed: boolean,
  onChunk: OnChunk,
  onPiece?: OnPiece,
  onUnpacked?: (archive: ImagePart) => void,
): Promise<ShippedLayer> {
  if (part.type !== "compressed" || !staysCompressed)
    return {
      ...(await describeLayer(plainContent(part), onChunk, onPiece)),
      ...(part.savedAs && { SavedAs: part.savedAs }),
    }

  return checked(await describeCompressedLayer(part.content, onChunk, onPiece, onUnpacked, part.isZstd), part)
}

function checked(layer: ShippedLayer, part: SourceLayer): ShippedLayer {
  if (!isFileOf(layer, part)) throw new CliError(`the image has a layer that does not match its digest: ${rebuild}`)
  return part.type === "compressed" && part.isZstd ? { ...layer, IsZstd: true } : layer
}

const isFileOf = (layer: ShippedLayer, { savedAs }: SourceLayer): boolean => blobPath(layer) === savedAs

const describes = (layer: ShippedLayer, part: SourceLayer): boolean =>
  isFileOf(layer, part) || (part.savedAs !== undefined && part.savedAs === layer.SavedAs)

/** Passes all layers of the source to the sink, and returns the config. */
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
  { source, spool, readAgain }: Origin,
  layers: ReadonlyArray<ShippedLayer>,
  wanted: Set<string>,
  onChunk: OnChunk,
): Promise<void> {
  const offer: OnChunk = (hash, content) => (wanted.delete(hash) ? onChunk(hash, content) : undefined)
  for (const [hash, content] of spool?.read(wanted) ?? []) await offer(hash, content)

  const add = async (part: SourcePart): Promise<void> => {
    const staysCompressed = part.type === "compressed" && layers.some((layer) => isFileOf(layer, part))
    await describePart(staysCompressed ? part.content : plainContent(part), offer)
  }
  const lacks = (diffId: string): boolean =>
    layers.some((layer) => diffIdOf(layer) === diffId && layer.Chunks.some((hash) => wanted.has(hash)))
  if (wanted.size > 0) for await (const part of source()) await add(part)
  if (wanted.size > 0) await readAgain?.({ lacks, add })
  if (wanted.size > 0) throw incomplete()
}
