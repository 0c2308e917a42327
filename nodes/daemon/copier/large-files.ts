import fs from "node:fs"
import { join } from "node:path"
import { block_bytes, blockCount, digestOfHashes, hash_bytes, readBlocks, updateHash } from "./blocks.ts"
import type { Channel, Received } from "./channel.ts"
import type { IncomingFolder } from "./incoming.ts"
import { run } from "./programs.ts"
import { atPath, hasVanished, remove } from "./tree.ts"

const hashesPerMessage_bytes = 512 * 1024

/**
 * The target's large files. It remembers their hashes, 0.2 % of their size, so that it need not read them in every
 * pass.
 */
export class LargeFiles {
  readonly #folder: IncomingFolder
  /** The size and hashes of each file, by inode. */
  readonly #known = new Map<string, { readonly size: number; readonly hashes: Buffer }>()
  /** The large files of the present pass, by path. */
  #listed = new Map<string, string>()

  constructor(folder: IncomingFolder) {
    this.#folder = folder
  }

  beginPass(rereads: boolean): void {
    this.#listed = new Map()
    if (rereads) this.#known.clear()
  }

  /**
   * Records a large file of this pass. A new one starts from the file that a kept copy, or an earlier attempt, has at
   * its path.
   */
  list({ inode, path }: Received<"large">): void {
    this.#listed.set(path, inode)
    if (fs.existsSync(this.#pathOf(inode))) return
    try {
      atPath(this.#folder.data, path, (place) => {
        const stats = fs.lstatSync(place)
        // Blocks are written in place, which would change the file's other names too.
        if (stats.isFile() && stats.nlink === 1) fs.renameSync(place, this.#pathOf(inode))
      })
    } catch (error) {
      if (!hasVanished(error)) throw error
    }
  }

  /** Sends a file's hashes, and writes the blocks that come back. */
  async receive(channel: Channel, { inode, size }: Received<"file">): Promise<void> {
    const path = this.#pathOf(inode)
    const file = fs.openSync(path, fs.constants.O_RDWR | fs.constants.O_CREAT | fs.constants.O_NOFOLLOW, 0o600)
    try {
      const hashes = this.#resize(file, inode, size)
      for (let at = 0; at < hashes.length; at += hashesPerMessage_bytes)
        await channel.send({ type: "hashes" }, hashes.subarray(at, at + hashesPerMessage_bytes))
      for (;;) {
        const message = await channel.receive("blocks", "file-end")
        if (message.type === "blocks") {
          writeBlocks(file, size, hashes, message)
          continue
        }
        // With the source's size and time, rsync leaves the file's content alone. Node cannot set nanoseconds, but
        // `touch` can.
        await run("touch", "-d", `@${message.mtime}`, path)
        this.#known.set(inode, { size, hashes })
        return await channel.send({ type: "digest", digest: digestOfHashes(hashes) })
      }
    } finally {
      fs.closeSync(file)
    }
  }

  /** Deletes the files that the source no longer has. In the last pass, gives the others their paths. */
  endPass(isLast: boolean): void {
    const wanted = new Set(this.#listed.values())
    if (isLast) for (const [path, inode] of this.#listed) this.#place(path, inode)
    for (const inode of fs.readdirSync(this.#folder.blocks)) {
      if (wanted.has(inode) && !isLast) continue
      fs.rmSync(this.#pathOf(inode))
      this.#known.delete(inode)
    }
  }

  #place(path: string, inode: string): void {
    const link = (place: Buffer): void => {
      remove(place)
      fs.linkSync(this.#pathOf(inode), place)
    }
    atPath(this.#folder.data, path, link, true)
  }

  /** Gives the file its new size, and returns its hashes. */
  #resize(file: number, inode: string, size: number): Buffer {
    const known = this.#known.get(inode)
    this.#known.delete(inode)
    const hashes = Buffer.alloc(blockCount(size) * hash_bytes)
    const unchanged = Math.floor(Math.min(known?.size ?? 0, size) / block_bytes)
    known?.hashes.copy(hashes, 0, 0, unchanged * hash_bytes)
    for (const [number, block] of readBlocks(file, unchanged, size)) updateHash(hashes, number, block)
    // The file grows only now, because reading its new hole would fill the page cache with zeros.
    fs.ftruncateSync(file, size)
    return hashes
  }

  #pathOf(inode: string): string {
    return join(this.#folder.blocks, inode)
  }
}

function writeBlocks(file: number, size: number, hashes: Buffer, { numbers, payload }: Received<"blocks">): void {
  if (payload.length !== numbers.length * block_bytes || numbers.some((number) => number >= blockCount(size)))
    throw new Error("the source sent blocks that the file does not have")
  for (const [i, number] of numbers.entries()) {
    const block = payload.subarray(i * block_bytes, (i + 1) * block_bytes)
    const position = number * block_bytes
    const length = Math.min(block_bytes, size - position)
    // On a full disk a write is short, and only the next one fails.
    for (let at = 0; at < length; ) at += fs.writeSync(file, block, at, length - at, position + at)
    updateHash(hashes, number, block)
  }
}
