import { limits } from "../../../core/limits.ts"
import { createHash } from "../../../core/platform/crypto.ts"

/** Bytes of all uploads that are under way, or were given up. The oldest make room. */
const held_max = 2 * limits.uploadBytes

interface Upload {
  readonly archive: Buffer
  readonly hash: ReturnType<typeof createHash>
  filled: number
}

/** Archives of layers that arrive in pieces, and are hashed as they do. */
export class Uploads {
  readonly #uploads = new Map<string, Upload>()

  /** False: it is too large. */
  append(id: string, size: number, piece: Buffer): boolean {
    if (!Number.isInteger(size) || size < 0 || size > held_max) return false
    const upload = this.#uploads.get(id) ?? { archive: Buffer.alloc(size), hash: createHash("sha256"), filled: 0 }
    upload.filled += piece.copy(upload.archive, upload.filled)
    upload.hash.update(piece)
    let held = 0
    for (const [key, { archive }] of [...this.#uploads.set(id, upload)].reverse()) {
      held += archive.length
      if (held > held_max) this.#uploads.delete(key)
    }
    return true
  }

  /** Undefined: it has not arrived whole. */
  take(id: string): { readonly archive: Buffer; readonly digest: string } | undefined {
    const upload = this.#uploads.get(id)
    this.#uploads.delete(id)
    if (upload === undefined || upload.filled < upload.archive.length) return undefined
    return { archive: upload.archive, digest: `sha256:${upload.hash.digest("hex")}` }
  }
}
