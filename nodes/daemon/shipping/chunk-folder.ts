import { randomUUID } from "node:crypto"
import { mkdir, open, readdir, readFile, rename, rm, statfs } from "node:fs/promises"
import { dirname, join } from "node:path"
import * as Schema from "effect/Schema"
import { limits } from "../../../core/limits.ts"
import { isChunkHash } from "../../../core/model/shipped-image.ts"
import { reporting } from "../../../core/unexpected.ts"
import { drydockVersion } from "../../../core/version.ts"
import * as sealing from "../../transport/autolock/sealing.ts"
import { flushFile, flushFolder } from "../files/flush.ts"
import { readPrivateFile } from "../files/private-file.ts"

/**
 * The format in which no chunk is encrypted, as in a folder without a version file. The folder is versioned separately
 * from the data directory, because it may be on another disk or come from a backup.
 */
const plainFormat = 1
/** The format in which chunks may be encrypted. A folder gets it with its first encrypted chunk. */
const format = 2
const versionFile = "version.json"

/** Returns the folder's format if it names one. Throws if that is of a later release. */
export function checkChunkFormat(path: string): number | undefined {
  const schema = Schema.Struct({ format: Schema.Number })
  const advice = "Remove it: each chunk is checked against its hash"
  return readPrivateFile(join(path, versionFile), { format, schema }, advice)?.format
}

export interface ChunkKeys {
  /** The key of the node's storage, which autolock encrypts. */
  readonly dataKey: () => Uint8Array | undefined
  readonly hasAutolock: () => boolean
}

const noKeys: ChunkKeys = { dataKey: () => undefined, hasAutolock: () => false }

const sealedFor = (hash: string): string => `drydock chunk ${hash}`

/**
 * Chunks as files that are named by their hashes. They are read and written off the main thread, which has heartbeats
 * to send.
 */
export class ChunkFolder {
  readonly #path: string
  /** The prefix of this process's temporary files. Temporary files with another prefix are left from a crash. */
  readonly #temporary = `partial-${randomUUID()}`
  #writes = 0
  readonly #keys: ChunkKeys
  /** The format in the version file, or 0 if that has not been read or written yet. */
  #format = 0
  #mayHavePlainChunks = true
  #mayHaveForeignChunks = true
  readonly #writing = new Set<Promise<void>>()
  #wiped: Promise<unknown> = Promise.resolve()

  constructor(path: string, keys: ChunkKeys = noKeys) {
    this.#path = path
    this.#keys = keys
  }

  async list(): Promise<ReadonlyArray<string>> {
    const key = this.#keys.dataKey()
    if (key && this.#mayHaveForeignChunks) await this.#betweenWrites(() => this.#removeForeign(key))
    await this.#wiped
    return this.#list()
  }

  /**
   * Removes the chunks that another key has encrypted, as the folder may have outlived its node's key. Nothing could
   * read them, and an upload would skip them.
   */
  async #removeForeign(key: Uint8Array): Promise<void> {
    const hashes = checkChunkFormat(this.#path) === format ? await this.#list() : []
    for (const hash of hashes) {
      const head = await readHead(join(this.#path, hash)).catch(reporting("cannot read a chunk", "ENOENT"))
      if (head && sealing.isBox(head) && !sealing.isFor(key, head)) await this.remove(hash)
    }
    this.#mayHaveForeignChunks = false
  }

  async #list(): Promise<ReadonlyArray<string>> {
    const names = await readdir(this.#path).catch((error: NodeJS.ErrnoException) => {
      if (error.code === "ENOENT") return []
      throw error
    })
    for (const name of names)
      if (name.startsWith("partial-") && !name.startsWith(this.#temporary)) await this.remove(name)
    return names.filter(isChunkHash)
  }

  async read(hash: string): Promise<Uint8Array> {
    const stored = await readFile(join(this.#path, hash))
    if (!sealing.isBox(stored)) return stored

    const key = this.#keys.dataKey()
    const packed = key && sealing.open(key, stored, sealedFor(hash))
    if (packed === undefined) throw new Error(`chunk ${hash} is damaged, or was encrypted by another node`)
    return packed
  }

  write(hash: string, packed: Uint8Array): Promise<void> {
    return this.#betweenWipes(async () => {
      if (await mkdir(this.#path, { recursive: true, mode: 0o700 })) await flushFolder(dirname(this.#path))
      await checkSpace(this.#path, packed.length)
      await this.#store(hash, packed)
    })
  }

  /** With autolock, encrypts the chunks that were written without it. Costs nothing once that is done. */
  async encryptRest(): Promise<void> {
    if (!this.#mayHavePlainChunks || !this.#keys.hasAutolock()) return
    this.#mayHavePlainChunks = false
    await Promise.allSettled(this.#writing)

    const encrypt = async (hash: string): Promise<void> => {
      if (!sealing.isBox(await readHead(join(this.#path, hash)))) await this.#store(hash, await this.read(hash))
    }
    for (const hash of await this.list()) {
      await this.#betweenWipes(() => encrypt(hash)).catch(
        reporting("a chunk stays unencrypted until the next start", "ENOENT"),
      )
    }
  }

  #betweenWipes(write: () => Promise<void>): Promise<void> {
    const writing = this.#wiped.then(write).finally(() => this.#writing.delete(writing))
    this.#writing.add(writing)
    return writing
  }

  async #store(hash: string, packed: Uint8Array): Promise<void> {
    const key = this.#keys.hasAutolock() ? this.#keys.dataKey() : undefined
    this.#mayHavePlainChunks ||= key === undefined

    const needed = key ? format : plainFormat
    this.#format ||= checkChunkFormat(this.#path) ?? 0
    if (this.#format < needed) {
      await this.#put(versionFile, `${JSON.stringify({ format: needed, release: drydockVersion })}\n`)
      this.#format = needed
    }

    await this.#put(hash, key ? sealing.seal(key, packed, sealedFor(hash)) : packed)
  }

  async #put(name: string, content: Uint8Array | string): Promise<void> {
    const temporary = join(this.#path, `${this.#temporary}-${++this.#writes}`)
    const file = await open(temporary, "w", 0o600)
    try {
      await file.writeFile(content)
      await flushFile(file)
      await rename(temporary, join(this.#path, name))
    } catch (error) {
      await rm(temporary, { force: true })
      throw error
    } finally {
      await file.close()
    }
    await flushFolder(this.#path)
  }

  remove(name: string): Promise<void> {
    return rm(join(this.#path, name), { force: true })
  }

  /** Removes all chunks. The folder itself stays, because it may be a link or a mount. */
  wipe(): Promise<void> {
    return this.#betweenWrites(async () => {
      for (const hash of await this.#list()) await this.remove(hash)
      await this.remove(versionFile)
      this.#format = 0
    })
  }

  #betweenWrites(wipe: () => Promise<void>): Promise<void> {
    const wiping = Promise.allSettled([this.#wiped, ...this.#writing]).then(wipe)
    this.#wiped = Promise.allSettled([wiping])
    return wiping
  }
}

/** Throws if these bytes would take the space that the Raft log needs. */
export async function checkSpace(folder: string, bytes: number): Promise<void> {
  const { bavail, blocks, bsize } = await statfs(folder)
  const reserve = Math.min(limits.diskReserveBytes, (blocks * bsize) / 4)
  if (bavail * bsize - bytes >= reserve) return
  throw new Error(
    `no space for layers in ${folder}: the last ${Math.round(reserve / 2 ** 20)} MiB are reserved for the Raft log`,
  )
}

async function readHead(path: string): Promise<Uint8Array> {
  const file = await open(path, "r")
  const read = file.read(Buffer.alloc(sealing.box_overhead_bytes))
  const { buffer, bytesRead } = await read.finally(() => file.close())
  return buffer.subarray(0, bytesRead)
}
