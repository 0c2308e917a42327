import { limits } from "../../../../core/limits.ts"
import { createHash } from "../../../../core/platform/crypto.ts"
import { TarReader } from "../../../../core/tar/tar-reader.ts"
import type { Layer } from "../../files/layer.ts"
import { LayerBuilder } from "../../files/layer-archive.ts"

/** The limit on the bytes of all uploads that are under way or were given up. The oldest are dropped to make room. */
const held_max = 2 * limits.uploadBytes

interface Upload {
  readonly archive: Buffer
  readonly hash: ReturnType<typeof createHash>
  readonly reader: TarReader
  readonly builder: LayerBuilder
  filled: number
}

function uploadOf(size: number): Upload {
  const archive = Buffer.alloc(size)
  return { archive, hash: createHash("sha256"), reader: new TarReader(archive), builder: new LayerBuilder(), filled: 0 }
}

/** The archive of a layer, with its digest and files. */
export interface ReadArchive {
  readonly archive: Buffer
  readonly digest: string
  readonly files: Layer
}

/** Archives of layers that arrive in pieces, and are hashed and read as they do. */
export class Uploads {
  readonly #uploads = new Map<string, Upload>()

  /** Appends a piece to an upload. Returns false if the upload's size is invalid or too large. */
  append(id: string, size: number, piece: Buffer): boolean {
    if (!Number.isInteger(size) || size < 0 || size > held_max) return false
    const upload = this.#uploads.get(id) ?? uploadOf(size)
    upload.filled += piece.copy(upload.archive, upload.filled)
    upload.hash.update(piece)
    for (const member of upload.reader.read(upload.filled)) upload.builder.add(member)
    let held = 0
    for (const [key, { archive }] of [...this.#uploads.set(id, upload)].reverse()) {
      held += archive.length
      if (held > held_max) this.#uploads.delete(key)
    }
    return true
  }

  /** Removes and returns an upload, or undefined if it has not arrived whole. */
  take(id: string): ReadArchive | undefined {
    const upload = this.#uploads.get(id)
    this.#uploads.delete(id)
    if (upload === undefined || upload.filled < upload.archive.length) return undefined
    return { archive: upload.archive, digest: `sha256:${upload.hash.digest("hex")}`, files: upload.builder.layer }
  }
}
