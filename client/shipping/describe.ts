import { limits } from "../../core/limits.ts"
import { type ImagePart, type ShippedLayer, unreadPrefix } from "../../core/model/shipped-image.ts"
import { createHash } from "../../core/platform/crypto.ts"
import { hashOf } from "../../nodes/shipping/chunk-store.ts"
import { hasPieces, type OnPiece, readPieces } from "./patches/pieces.ts"
import { type Bytes, joined, observed, tarEntries } from "./tar-stream.ts"
import { unpackStream } from "./zstd.ts"

/** Is called with each chunk. Its bytes are overwritten once the call has finished. */
export type OnChunk = (hash: string, content: Uint8Array) => void | Promise<void>

/** Cuts a stream into chunks. */
export class Chunker {
  readonly #onChunk: OnChunk
  readonly #digest = createHash("sha256")
  readonly #buffer = Buffer.allocUnsafe(limits.chunkBytes)
  readonly #hashes: Array<string> = []
  #filled = 0
  #size = 0

  constructor(onChunk: OnChunk) {
    this.#onChunk = onChunk
  }

  async add(bytes: Uint8Array): Promise<void> {
    this.#digest.update(bytes)
    this.#size += bytes.length
    for (let at = 0; at < bytes.length; ) {
      const piece = bytes.subarray(at, at + this.#buffer.length - this.#filled)
      this.#buffer.set(piece, this.#filled)
      this.#filled += piece.length
      at += piece.length
      if (this.#filled === this.#buffer.length) await this.#flush()
    }
  }

  async end(): Promise<ImagePart> {
    if (this.#filled > 0) await this.#flush()
    return { Digest: `sha256:${this.#digest.digest("hex")}`, Size: this.#size, Chunks: this.#hashes }
  }

  async #flush(): Promise<void> {
    const content = this.#buffer.subarray(0, this.#filled)
    const hash = hashOf(content)
    this.#hashes.push(hash)
    this.#filled = 0
    await this.#onChunk(hash, content)
  }
}

export async function describePart(source: Bytes, onChunk: OnChunk): Promise<ImagePart> {
  const chunker = new Chunker(onChunk)
  for await (const bytes of source) await chunker.add(bytes)
  return chunker.end()
}

/** Describes a layer by reading its uncompressed tar archive once. */
export async function describeLayer(source: Bytes, onChunk: OnChunk, onPiece?: OnPiece): Promise<ShippedLayer> {
  const chunker = new Chunker(onChunk)
  const Fingerprint = await layerFingerprint(
    observed(source, (bytes) => chunker.add(bytes)),
    onPiece,
  )
  return { ...(await chunker.end()), Fingerprint }
}

/**
 * Cuts a layer's compressed file into chunks as it is. The diff ID comes from its content, not from its manifest: an engine
 * that already has a layer accepts any file for it. `onUnpacked` gets the chunks that its plain archive would have.
 */
export async function describeCompressedLayer(
  source: Bytes,
  onChunk: OnChunk,
  onPiece?: OnPiece,
  onUnpacked?: (archive: ImagePart) => void,
  isZstd = false,
): Promise<ShippedLayer> {
  const chunker = new Chunker(onChunk)
  const diffId = createHash("sha256")
  const unpacked = onUnpacked && new Chunker(() => {})
  const archive = unpackStream(
    observed(source, (bytes) => chunker.add(bytes)),
    isZstd,
  )
  const Fingerprint = await layerFingerprint(
    observed(archive, (bytes) => (unpacked ? unpacked.add(bytes) : diffId.update(bytes))),
    onPiece,
  )
  const plain = await unpacked?.end()
  if (plain) onUnpacked?.(plain)
  return { ...(await chunker.end()), Fingerprint, DiffID: plain?.Digest ?? `sha256:${diffId.digest("hex")}` }
}

/** Cuts a compressed file into chunks without unpacking it. The engine that unpacks it checks the diff ID. */
export const describeUnreadLayer = async (source: Bytes, DiffID: string, onChunk: OnChunk): Promise<ShippedLayer> => ({
  ...(await describePart(source, onChunk)),
  Fingerprint: unreadPrefix + DiffID,
  DiffID,
})

export async function layerFingerprint(archive: Bytes, onPiece?: OnPiece): Promise<string> {
  const hash = createHash("sha256")
  for await (const entry of tarEntries(archive)) {
    const { header, type, read } = entry
    if (type === "x") {
      hash.update(withoutTimes(await joined(read())))
      continue
    }
    // Clear the modification time and the checksum. GNU tar has two more times where POSIX has the start of a long
    // name.
    header.fill(0, 136, 156)
    if (header.toString("latin1", 257, 263) === "ustar ") header.fill(0, 345, 369)
    hash.update(header)
    if (onPiece && hasPieces(entry)) await readPieces(entry, onPiece, (bytes) => hash.update(bytes))
    else for await (const bytes of read()) hash.update(bytes)
  }
  return hash.digest("hex")
}

/** A PAX header without its times. Its records are "LENGTH KEY=VALUE" and a line feed, and a value may be binary. */
function withoutTimes(records: Buffer): Buffer {
  const kept: Array<Buffer> = []
  for (let at = 0; at < records.length; ) {
    const start = records.toString("latin1", at, at + 32)
    const end = at + (Number(/^\d+/.exec(start)?.[0]) || records.length)
    if (!/^\d+ [mac]time=/.test(start)) kept.push(records.subarray(at, end))
    at = end
  }
  return Buffer.concat(kept)
}

/** The fields of an image's config that matter here. */
export interface ImageConfig {
  readonly os: string
  readonly architecture: string
  readonly variant?: string
  readonly config?: Readonly<Record<string, unknown>> | null
  readonly rootfs: { readonly type: string; readonly diff_ids?: ReadonlyArray<string> | null }
}

/** A hash that is equal for two builds that differ only in times and history. */
export function imageFingerprint(image: ImageConfig, layers: ReadonlyArray<ShippedLayer>): string {
  // The classic builder writes the parent's ID here, which depends on its time.
  const { Image: _, ...settings } = image.config ?? {}
  const sorted = Object.entries(settings).sort(([a], [b]) => (a < b ? -1 : 1))
  const files = layers.map(({ Fingerprint }) => Fingerprint)
  return hashOf(JSON.stringify([image.os, image.architecture, image.variant, sorted, files]))
}
