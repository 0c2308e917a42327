import * as Result from "effect/Result"
import { dispose } from "../../core/disposable-bytes.ts"
import { apiError } from "../../core/errors.ts"
import { createHash } from "../../core/platform/crypto.ts"
import type { ShippingHost } from "./host.ts"
import { attempt, call, Failure, type Routine } from "./routine.ts"
import { storedBlocks } from "./stored-gzip.ts"

export const hashOf = (data: Uint8Array | string): string => createHash("sha256").update(data).digest("hex")

/**
 * The content of a chunk that a manager has accepted, in pieces; undefined if it does not have this hash. Chunks of gzip
 * layers are not compressed again, so their content needs no copy.
 */
export function* contentOf(
  host: ShippingHost,
  hash: string,
  packed: Uint8Array,
): Routine<ReadonlyArray<Uint8Array> | undefined> {
  const blocks = storedBlocks(packed)
  if (blocks === undefined) {
    const content = yield* unpackChunk(host, hash, packed)
    return content && [content]
  }
  const digest = createHash("sha256")
  for (const block of blocks) digest.update(block)
  return digest.digest("hex") === hash ? blocks : undefined
}

/** The content of a gzipped chunk; undefined if it does not have this hash. */
function* unpackChunk(host: ShippingHost, hash: string, packed: Uint8Array): Routine<Uint8Array | undefined> {
  const content = yield* attempt(call<Uint8Array>((done) => host.gunzip(packed, done)))
  return Result.isSuccess(content) && hashOf(content.success) === hash ? content.success : undefined
}

/** Whether a gzipped chunk has this hash. */
export function* isIntact(host: ShippingHost, hash: string, packed: Uint8Array): Routine<boolean> {
  const content = yield* unpackChunk(host, hash, packed)
  if (content) dispose(content)
  return content !== undefined
}

/** A manager's chunks, with an index of those that are durable. */
export class ChunkStore {
  readonly #host: ShippingHost
  readonly #onLoss: () => void
  readonly #held = new Set<string>()
  readonly #unreadable = new Set<string>()
  readonly #removing = new Set<string>()
  #isIndexed = false

  /** `onLoss` is called when a chunk turns out to be missing, damaged or unreadable. */
  constructor(host: ShippingHost, onLoss: () => void) {
    this.#host = host
    this.#onLoss = onLoss
  }

  get hashes(): ReadonlySet<string> {
    return this.#held
  }

  /**
   * Chunks whose last read has failed. Their files stay, but they do not count as held until a read or write succeeds.
   */
  get unreadable(): ReadonlySet<string> {
    return this.#unreadable
  }

  /** Builds the index from the files on the disk. Later calls only drop the chunks whose files somebody has deleted. */
  *scan(): Routine<void> {
    const expected = [...this.#held]
    const listed = new Set(yield* call(this.#host.disk.list))
    if (!this.#isIndexed) for (const hash of listed) this.#held.add(hash)
    this.#isIndexed = true
    const lost = expected.filter((hash) => !listed.has(hash) && this.#held.delete(hash))
    if (lost.length > 0) this.#onLoss()
  }

  /**
   * Reads a chunk, or returns undefined if it is not here. A chunk whose file is lost, or fails the check, counts as
   * missing from then on.
   */
  *read(hash: string, verify: boolean): Routine<Uint8Array | undefined> {
    if (!this.#held.has(hash) && !this.#unreadable.has(hash)) return undefined
    const read = yield* attempt(call<Uint8Array>((done) => this.#host.disk.read(hash, done)))
    if (Result.isSuccess(read) && (!verify || (yield* isIntact(this.#host, hash, read.success)))) {
      if (this.#unreadable.delete(hash)) this.#held.add(hash)
      return read.success
    }

    if (Result.isSuccess(read) || read.failure.status === 404) yield* this.remove(hash)
    else if (this.#held.delete(hash)) this.#unreadable.add(hash)
    this.#onLoss()
    return undefined
  }

  /** Stores a chunk. The caller has checked the hash. */
  *write(hash: string, packed: Uint8Array): Routine<void> {
    if (this.#held.has(hash)) return
    if (this.#removing.has(hash)) throw new Failure(apiError(503, `chunk ${hash} is being deleted: try again`))
    yield* call((done) => this.#host.disk.write(hash, packed, done))
    this.#held.add(hash)
    this.#unreadable.delete(hash)
  }

  *remove(hash: string): Routine<void> {
    if (!this.#held.delete(hash) && !this.#unreadable.delete(hash)) return
    this.#removing.add(hash)
    yield* attempt(call((done) => this.#host.disk.remove(hash, done)))
    this.#removing.delete(hash)
  }
}
