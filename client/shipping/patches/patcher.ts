import { gzipSync } from "node:zlib"
import { repositoryOf } from "../../../core/image-name.ts"
import { diffIdOf, type ImagePart, isCompressed, type ShippedLayer } from "../../../core/model/shipped-image.ts"
import { gunzipStream } from "../../../core/platform/zlib.ts"
import { reportUnless } from "../../../core/unexpected.ts"
import {
  type IndexRequest,
  type PatchResult,
  patchFormat,
  type RebuildRequest,
} from "../../../nodes/protocol/patches.ts"
import type { KnownImages } from "../../../nodes/protocol/shipping.ts"
import { batchChunks } from "../../../nodes/shipping/batch.ts"
import { blobPath } from "../../../nodes/shipping/load-archive.ts"
import { runPatchJob } from "../../api/shipping.ts"
import { CliError } from "../../errors.ts"
import type { ChunkSender } from "../chunk-sender.ts"
import { Chunker, describePart } from "../describe.ts"
import type { LocalImage } from "../local-image.ts"
import type { Spool } from "../spool.ts"
import { observed } from "../tar-stream.ts"
import { retrying, type UploadOptions } from "../upload.ts"
import { type Copy, planCopies, writePatch } from "./patch.ts"
import { decodeIndex, type Piece, type PieceIndex } from "./pieces.ts"

/** A single chunk is uploaded sooner than a layer is rebuilt. */
const chunks_min = 2
/** So is a smaller share of a layer than this. The other chunks of a plain archive may be those of its base. */
const missingShare_min = 0.05
/** A patch is used if it has at most this share of what would be uploaded without it. */
const patchShare_max = 0.75

/** The layers that an image with these diff IDs would replace. Undefined: there is nothing to patch, or the manager cannot. */
export function findBases(known: KnownImages, diffIds: ReadonlyArray<string>): IndexRequest | undefined {
  const [previous] = known.Images
  if (previous === undefined || known.PatchFormat !== patchFormat) return undefined
  const Layers = previous.Layers.filter(
    (layer) => layer.Chunks.length >= chunks_min && !diffIds.includes(diffIdOf(layer)),
  )
  return Layers.length > 0 ? { Image: previous.Name, Layers } : undefined
}

interface PatcherOptions extends UploadOptions {
  readonly bases: IndexRequest
  /** Has the new layers, and gets their patches. */
  readonly spool: Spool
  readonly sender: ChunkSender
}

interface Plan {
  readonly base: ShippedLayer
  readonly copies: ReadonlyArray<Copy>
}

const totalLength = (parts: ReadonlyArray<Copy | Piece>): number => parts.reduce((sum, { length }) => sum + length, 0)

/** Has the manager rebuild the new layers of one image from patches. See README.md. */
export class Patcher {
  readonly #options: PatcherOptions
  readonly #closed = new AbortController()
  #indexes: Promise<ReadonlyArray<PieceIndex>> | undefined

  constructor(options: PatcherOptions) {
    this.#options = options
  }

  /** One for each base. An early call lets the manager read them while the client reads the image. */
  fetchIndexes(): Promise<ReadonlyArray<PieceIndex>> {
    if (this.#indexes) return this.#indexes
    this.#indexes = retrying(this.#signal, () => this.#ask("index", this.#options.bases)).then(({ indexes = [] }) =>
      indexes.map(decodeIndex),
    )
    // A failure matters only if a layer turns out to need them.
    void Promise.allSettled([this.#indexes])
    return this.#indexes
  }

  /** Returns the image with the layers in the form in which they were rebuilt. The others are still to be uploaded. */
  async patch(local: LocalImage): Promise<LocalImage> {
    const { Layers } = local.image
    const rebuilt = new Map<ShippedLayer, ShippedLayer>()
    for (const layer of new Set(Layers)) {
      try {
        const plan = await this.#plan(layer, local.pieces.get(layer.Digest) ?? [])
        if (plan) rebuilt.set(layer, await this.#patchLayer(layer, plan))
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

  async #plan({ Chunks }: ShippedLayer, pieces: ReadonlyArray<Piece>): Promise<Plan | undefined> {
    const { bases, sender, spool, signal } = this.#options
    if (pieces.length === 0 || Chunks.length < chunks_min || !Chunks.every((hash) => spool.has(hash))) return undefined
    const missing = await retrying(signal, () => sender.findMissing(Chunks))
    const missingShare = missing.length / Chunks.length
    if (missing.length < chunks_min || missingShare < missingShare_min) return undefined

    const indexes = await this.fetchIndexes()
    const plans = bases.Layers.map((base, at) => ({
      base,
      copies: planCopies(pieces, indexes[at] ?? new Map()),
    }))
    const best = plans.reduce((a, b) => (totalLength(b.copies) > totalLength(a.copies) ? b : a))
    const changedShare = 1 - totalLength(best.copies) / totalLength(pieces)
    return changedShare <= patchShare_max * missingShare ? best : undefined
  }

  async #patchLayer(layer: ShippedLayer, { base, copies }: Plan): Promise<ShippedLayer> {
    const { sender, signal, dryRun } = this.#options
    const { patch, plain } = await this.#spoolPatch(layer, copies)
    if (dryRun) sender.assumeSent(plain.Chunks, patch.Size)
    else await retrying(signal, () => this.#send(base, patch, plain))
    return plain
  }

  async #spoolPatch(
    layer: ShippedLayer,
    copies: ReadonlyArray<Copy>,
  ): Promise<{ patch: ImagePart; plain: ShippedLayer }> {
    const { spool, signal } = this.#options
    const unpacked = new Chunker(() => {})
    const stored = spool.stream(layer.Chunks)
    const archive = isCompressed(layer) ? observed(gunzipStream(stored), (bytes) => unpacked.add(bytes)) : stored

    const packed = new Chunker((hash, content) => {
      signal?.throwIfAborted()
      spool.add(hash, content)
      if (!spool.has(hash)) throw new CliError("the temporary folder has no room")
    })
    // A gzip file may have many members. One stream would cost a call into zlib for each header.
    await describePart(writePatch(archive, copies), (_, content) => packed.add(gzipSync(content)))
    const patch = await packed.end()

    if (!isCompressed(layer)) return { patch, plain: layer }
    return { patch, plain: { ...(await unpacked.end()), Fingerprint: layer.Fingerprint, SavedAs: blobPath(layer) } }
  }

  async #send(Base: ShippedLayer, patch: ImagePart, Layer: ImagePart): Promise<void> {
    const { bases, sender, spool, onProgress } = this.#options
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
    await this.#ask("rebuild", { Image: bases.Image, Base, Patch: patch.Chunks, Layer, Batch, Missing })
  }

  async #ask(job: "index" | "rebuild", body: IndexRequest | RebuildRequest): Promise<PatchResult> {
    const result = await runPatchJob(this.#options.manager, job, { body, signal: this.#signal })
    if (result.error !== undefined) throw new CliError(result.error)
    return result
  }
}
