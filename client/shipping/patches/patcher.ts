import { gzipSync } from "node:zlib"
import { repositoryOf } from "../../../core/image-name.ts"
import { limits } from "../../../core/limits.ts"
import { type ImagePart, isCompressed, type ShippedLayer } from "../../../core/model/shipped-image.ts"
import { reportUnless } from "../../../core/unexpected.ts"
import type { IndexRequest, RebuildRequest } from "../../../nodes/protocol/patches.ts"
import { batchChunks } from "../../../nodes/shipping/batch.ts"
import { blobPath } from "../../../nodes/shipping/load-archive.ts"
import { runPatchJob } from "../../api/shipping.ts"
import { CliError } from "../../errors.ts"
import type { ChunkSender } from "../chunk-sender.ts"
import { Chunker, describePart } from "../describe.ts"
import type { LocalImage, PatchNotes } from "../local-image.ts"
import type { Spool } from "../spool.ts"
import { ByteReader, type Bytes, joined } from "../tar-stream.ts"
import { retrying, type UploadOptions } from "../upload.ts"
import { unpackStream } from "../zstd.ts"
import { type BaseIndexes, chunks_min } from "./bases.ts"
import { type Copy, planCopies, writePatch } from "./patch.ts"
import { decodeIndex, type Piece } from "./pieces.ts"

/**
 * The least share of a layer's chunks that the manager must lack for a patch to pay. A smaller share is uploaded faster
 * than the layer is rebuilt.
 */
const missingShare_min = 0.05
/** A patch is used only if its size is at most this share of what would be uploaded without it. */
const patchShare_max = 0.75

interface PatcherOptions extends UploadOptions {
  readonly bases: IndexRequest
  readonly indexes: BaseIndexes
  readonly isLinkFast?: () => Promise<boolean>
  /** Holds the new layers, and receives their patches. */
  readonly spool: Spool
  readonly sender: ChunkSender
}

interface Plan {
  readonly base: ShippedLayer
  readonly copies: ReadonlyArray<Copy>
}

const totalLength = (parts: ReadonlyArray<Copy | Piece>): number => parts.reduce((sum, { length }) => sum + length, 0)

/** Makes the manager rebuild the new layers of one image from patches. See README.md. */
export class Patcher {
  readonly #options: PatcherOptions
  readonly #closed = new AbortController()
  #indexes: Promise<ReadonlyArray<string>> | undefined

  constructor(options: PatcherOptions) {
    this.#options = options
  }

  /** Fetches the index of each base. An early call lets the manager read the bases while the client reads the image. */
  fetchIndexes(): Promise<ReadonlyArray<string>> {
    if (this.#indexes) return this.#indexes
    this.#indexes = this.#options.indexes.of(this.#options.bases, this.#signal)
    // A failure matters only if a layer turns out to need the indexes.
    void Promise.allSettled([this.#indexes])
    return this.#indexes
  }

  /**
   * Patches the layers for which that pays, and returns the image with them in their rebuilt form. The others still
   * have to be uploaded.
   */
  async patch(local: LocalImage): Promise<LocalImage> {
    const { Layers } = local.image
    const rebuilt = new Map<ShippedLayer, ShippedLayer>()
    for (const layer of new Set(Layers)) {
      try {
        rebuilt.set(layer, await this.#patchLayer(layer, local.notes.get(layer.Digest) ?? { pieces: [] }))
      } catch (error) {
        this.#options.signal?.throwIfAborted()
        reportUnless("cannot send only the changed files, so a whole layer is uploaded", error)
      }
    }
    return local.withLayers(Layers.map((layer) => rebuilt.get(layer) ?? layer))
  }

  close(): void {
    this.#closed.abort()
  }

  get #signal(): AbortSignal {
    const { signal } = this.#options
    return signal ? AbortSignal.any([signal, this.#closed.signal]) : this.#closed.signal
  }

  async #patchLayer(layer: ShippedLayer, { pieces, unpacked }: PatchNotes): Promise<ShippedLayer> {
    const { sender, spool, signal, dryRun, isLinkFast } = this.#options
    const { Chunks, Fingerprint } = layer
    const plain = unpacked ? { ...unpacked, Fingerprint, SavedAs: blobPath(layer) } : layer
    // A plain archive above the size limit cannot be stored, so such a layer stays a gzip file.
    if (pieces.length === 0 || Chunks.length < chunks_min || plain.Size >= limits.layerBytes) return layer
    if (!Chunks.every((hash) => spool.has(hash))) return layer

    const findMissing = (part: ImagePart) => retrying(signal, () => sender.findMissing(part.Chunks))
    const missing = await findMissing(layer)
    const missingShare = missing.length / Chunks.length
    if (missing.length < chunks_min || missingShare < missingShare_min || (await isLinkFast?.())) return layer

    // Any change alters the rest of a gzip file. In the plain archive, a small one may alter a single chunk.
    const changed = unpacked && (await findMissing(unpacked))
    if (changed && changed.length < chunks_min) {
      await this.#spoolUnpacked(layer, plain, changed)
      return plain
    }

    const plan = await this.#plan(pieces, missingShare)
    if (plan === undefined) return layer
    const patch = await this.#spoolPatch(layer, plan.copies)
    if (dryRun) sender.assumeSent(plain.Chunks, patch.Size)
    else await retrying(signal, () => this.#send(plan.base, patch, plain))
    return plain
  }

  async #plan(pieces: ReadonlyArray<Piece>, missingShare: number): Promise<Plan | undefined> {
    const indexes = await this.fetchIndexes()
    const plans = this.#options.bases.Layers.map((base, at) => ({
      base,
      copies: planCopies(pieces, decodeIndex(indexes[at] ?? "")),
    }))
    const best = plans.reduce((a, b) => (totalLength(b.copies) > totalLength(a.copies) ? b : a))
    const changedShare = 1 - totalLength(best.copies) / totalLength(pieces)
    return changedShare <= patchShare_max * missingShare ? best : undefined
  }

  #readArchive(layer: ShippedLayer): Bytes {
    const stored = this.#options.spool.stream(layer.Chunks)
    return isCompressed(layer) ? unpackStream(stored, layer.IsZstd) : stored
  }

  #keep(hash: string, content: Uint8Array): void {
    const { spool, signal } = this.#options
    signal?.throwIfAborted()
    spool.add(hash, content)
    if (!spool.has(hash)) throw new CliError("the temporary folder has no room")
  }

  /**
   * Adds these chunks of a gzip file's plain archive to the spool, where the upload finds them. They must be in order.
   */
  async #spoolUnpacked(layer: ShippedLayer, { Chunks }: ImagePart, wanted: ReadonlyArray<string>): Promise<void> {
    const archive = new ByteReader(this.#readArchive(layer))
    for (const hash of wanted) {
      const at = Chunks.indexOf(hash)
      await archive.skipTo(at * limits.chunkBytes)
      this.#keep(hash, await joined(archive.upTo((at + 1) * limits.chunkBytes)))
    }
  }

  async #spoolPatch(layer: ShippedLayer, copies: ReadonlyArray<Copy>): Promise<ImagePart> {
    const packed = new Chunker((hash, content) => this.#keep(hash, content))
    // Compress each chunk of the patch as a gzip member of its own. A single stream would cost a call into zlib for
    // each small write.
    await describePart(writePatch(this.#readArchive(layer), copies), (_, content) => packed.add(gzipSync(content)))
    return packed.end()
  }

  async #send(Base: ShippedLayer, patch: ImagePart, Layer: ImagePart): Promise<void> {
    const { manager, bases, sender, spool, onProgress } = this.#options
    const repository = repositoryOf(bases.Image)
    const total = sender.bytesSent + patch.Size
    const onSent = () => onProgress?.({ phase: "upload", bytes: sender.bytesSent, total })
    for (let at = 0; at < patch.Chunks.length; at += batchChunks)
      await sender.sendBatch(
        repository,
        patch.Chunks.slice(at, at + batchChunks),
        (hashes) => spool.read(hashes),
        onSent,
      )

    const Batch = await sender.announceBatch(repository, Layer.Chunks)
    const Missing = await sender.findMissing(Layer.Chunks)
    const body: RebuildRequest = { Image: bases.Image, Base, Patch: patch.Chunks, Layer, Batch, Missing }
    await runPatchJob(manager, "rebuild", { body, signal: this.#signal })
  }
}
