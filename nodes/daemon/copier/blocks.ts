import { createHash, hash } from "node:crypto"
import fs from "node:fs"

/** The size from which files are sent by blocks. rsync would read the target's whole file again in every pass. */
export const large_bytes = 4 * 1024 * 1024

/** The size of a block. It is PostgreSQL's page size, so that a changed page is one block. */
export const block_bytes = 8 * 1024
export const hash_bytes = 16

/** The number of blocks that are read at a time, and that one message carries. */
export const batch_blocks = 32

const zeros = Buffer.alloc(block_bytes)
const zerosHash = hash("sha256", zeros, "buffer")

export const blockCount = (size: number): number => Math.ceil(size / block_bytes)

/** Stores the hash of a whole block among a file's hashes. Returns whether it differs from the previous one. */
export function updateHash(hashes: Buffer, number: number, block: Buffer): boolean {
  const digest = block.equals(zeros) ? zerosHash : hash("sha256", block, "buffer")
  const at = number * hash_bytes
  if (digest.compare(hashes, at, at + hash_bytes, 0, hash_bytes) === 0) return false
  digest.copy(hashes, at, 0, hash_bytes)
  return true
}

export const digestOfHashes = (hashes: Buffer): string => createHash("sha256").update(hashes).digest("hex")

/**
 * Yields the blocks of a file, starting at `first`. Bytes beyond `size` or the file's end are zeros. Each buffer is
 * only valid until the next is yielded.
 */
export function* readBlocks(file: number, first: number, size: number): Generator<readonly [number, Buffer]> {
  const buffer = Buffer.allocUnsafe(batch_blocks * block_bytes)
  for (let start = first; start < blockCount(size); start += batch_blocks) {
    const position = start * block_bytes
    const wanted = Math.min(buffer.length, size - position)
    let length = 0
    for (let read = 1; read > 0 && length < wanted; length += read)
      read = fs.readSync(file, buffer, length, wanted - length, position + length)
    buffer.fill(0, length)
    for (let i = 0; i < blockCount(wanted); i++)
      yield [start + i, buffer.subarray(i * block_bytes, (i + 1) * block_bytes)]
  }
}
