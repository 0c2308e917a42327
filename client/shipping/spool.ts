import { randomUUID } from "node:crypto"
import { closeSync, openSync, readSync, statfsSync, unlinkSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { limits } from "../../core/limits.ts"
import { reportUnless, unreadable } from "../../core/unexpected.ts"

const memory_bytes_max = 8 * 2 ** 20
/**
 * The free space that the spool leaves, or a quarter of the disk if that is less. Other programs need the temporary
 * folder too, and a manager may have its log on the same disk.
 */
const free_bytes_min = 2 * 2 ** 30

/** Keeps an image's new chunks until they are uploaded: a few in memory, and the rest in a file, while there is room. */
export class Spool {
  readonly #inMemory = new Map<string, Uint8Array>()
  readonly #inFile = new Map<string, { readonly position: number; readonly length: number }>()
  #memory_bytes = 0
  #file_bytes = 0
  #file: number | undefined
  #isFull = false

  has(hash: string): boolean {
    return this.#inMemory.has(hash) || this.#inFile.has(hash)
  }

  /** Adds a chunk. Returns whether it is new and was kept. */
  add(hash: string, content: Uint8Array): boolean {
    if (this.#isFull || this.has(hash)) return false
    if (this.#memory_bytes + content.length <= memory_bytes_max) {
      this.#inMemory.set(hash, Buffer.from(content))
      this.#memory_bytes += content.length
      return true
    }

    try {
      const { bavail, bsize, blocks } = statfsSync(tmpdir())
      // The spool's size counts a second time, because on a manager the uploaded chunks need room on the same disk.
      if (bavail * bsize - this.#file_bytes < Math.min(free_bytes_min, (blocks * bsize) / 4)) return false
      this.#file ??= openUnnamedFile()
      writeFileSync(this.#file, content)
      this.#inFile.set(hash, { position: this.#file_bytes, length: content.length })
      this.#file_bytes += content.length
      return true
    } catch (error) {
      this.#isFull = true
      reportUnless("cannot keep layers in a temporary file", error, "ENOSPC", "EDQUOT", "EROFS", ...unreadable)
      return false
    }
  }

  /** Yields those of these chunks that the spool has. A chunk's bytes are overwritten by the next. */
  *read(hashes: Iterable<string>): Generator<readonly [hash: string, content: Uint8Array]> {
    const buffer = Buffer.allocUnsafe(limits.chunkBytes)
    for (const hash of hashes) {
      const content = this.#inMemory.get(hash)
      const place = this.#inFile.get(hash)
      if (content) yield [hash, content]
      else if (place && this.#file !== undefined) yield [hash, buffer.subarray(0, readSync(this.#file, buffer, place))]
    }
  }

  /** Yields copies of those of these chunks that the spool has, for a reader that reads ahead. */
  async *stream(hashes: Iterable<string>): AsyncGenerator<Uint8Array> {
    for (const [, content] of this.read(hashes)) {
      yield Buffer.from(content)
      // Nothing else here waits for I/O, and Ctrl-C must get its turn.
      await new Promise(setImmediate)
    }
  }

  close(): void {
    if (this.#file !== undefined) closeSync(this.#file)
    this.#file = undefined
  }
}

/** Opens a temporary file without a name, so that nothing is left even if the process is killed. */
function openUnnamedFile(): number {
  const path = join(tmpdir(), `drydock-layers-${randomUUID()}`)
  const file = openSync(path, "wx+", 0o600)
  unlinkSync(path)
  return file
}
