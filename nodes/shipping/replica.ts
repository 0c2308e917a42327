import * as Result from "effect/Result"
import { earliest, type Instant, type Millis } from "../../core/instant.ts"
import type { Node } from "../../core/model/node.ts"
import { chunksOf, type ImageRecord } from "../../core/model/shipped-image.ts"
import type { Applied } from "../../core/store/change.ts"
import type { Reader } from "../../core/store/reader.ts"
import { isHolder } from "../manager/controlapi/images.ts"
import type { ControlRequest } from "../manager/controlapi/request.ts"
import type { Peer } from "../protocol/peer.ts"
import { ChunkStore } from "./chunk-store.ts"
import { Fetcher, fetchWindow } from "./fetcher.ts"
import type { Done, ShippingContext } from "./host.ts"
import { attempt, call, type Routine, Routines } from "./routine.ts"

/** The manager on this node. */
export interface LocalManager {
  readonly member: number
  readonly store: () => Reader
  /**
   * Whether the manager serves reads from its own store. If not, the leader serves them, and a finished read does not
   * show that this manager's store is up to date.
   */
  readonly readsLocally: () => boolean
  readonly isManager: (peer: Peer) => boolean
  readonly request: (request: ControlRequest, done: Done<unknown>) => void
}

/** A failed attempt to copy an image. `problem` is set if this manager's disk was at fault. */
interface Setback {
  readonly retryAt: Instant
  readonly delay_ms: Millis
  readonly problem: string | undefined
}

const retry_ms_min = 1_000
const retry_ms_max = 60_000

/**
 * Keeps a manager's disk in step with the records of shipped images: copies missing chunks from other managers, reports
 * which images are complete, and deletes chunks that no record has.
 */
export class Replica {
  readonly chunks: ChunkStore
  readonly fetcher: Fetcher
  readonly #context: ShippingContext
  readonly #manager: LocalManager
  readonly #routines: Routines
  readonly #setAlarm: (at: Instant | undefined) => void
  /** The images that are known to be complete, so that a step does not look at all chunks. */
  readonly #complete = new Set<string>()
  readonly #setbacks = new Map<string, Setback>()
  /** By chunk: the callbacks that wait for each copy in progress. */
  readonly #copies = new Map<string, Array<Done<void>>>()
  #needsScan = true
  #needsSweep = true
  #isTending = false
  #isCopying = false
  #isRetrying = false

  constructor(context: ShippingContext, manager: LocalManager) {
    this.#context = context
    this.#manager = manager
    this.#routines = new Routines(context)
    this.#setAlarm = context.alarm(() => this.wake())
    this.fetcher = new Fetcher(context, this.#routines)
    this.chunks = new ChunkStore(context, () => {
      this.#complete.clear()
      this.wake()
      if (!this.#isRetrying) this.#routines.run(this.#retryUnreadable())
    })
  }

  /** Handles changes to the store. An empty list means that the store may have been replaced by a snapshot. */
  applied(changes: ReadonlyArray<Applied>): void {
    let isConcerned = changes.length === 0
    this.#needsSweep ||= isConcerned
    for (const change of changes) {
      if (change.table !== "images") continue
      const { before, after } = change
      isConcerned = true
      const isAnnounced = after !== undefined && before?.KeptUntil !== after.KeptUntil
      this.#needsScan ||= isAnnounced
      this.#needsSweep ||= after === undefined
      if (before && (isAnnounced || before.Holders.length !== after?.Holders.length)) this.#setbacks.delete(before.ID)
    }
    if (isConcerned) this.wake()
  }

  wake(): void {
    if (this.#isTending) return
    this.#isTending = true
    this.#routines.run(this.#tend())
  }

  stop(): void {
    this.#routines.stop()
    this.#setAlarm(undefined)
  }

  holds({ ID, Image }: ImageRecord): boolean {
    if (!this.#complete.has(ID) && chunksOf(Image).every((hash) => this.chunks.hashes.has(hash))) this.#complete.add(ID)
    return this.#complete.has(ID)
  }

  /**
   * Waits for a read from the cluster. If the manager reads locally, its store afterwards has every write that was
   * committed before.
   */
  catchUp(): Routine<unknown> {
    return call((done) => this.#manager.request({ op: "swarm.inspect" }, done))
  }

  /** A gzipped and checked chunk from this manager, or else from another. Null if none that responds has it. */
  *find(image: string, chunk: string): Routine<Uint8Array | null> {
    if (this.#needsScan) yield* this.chunks.scan()
    const own = yield* this.chunks.read(chunk, true)
    if (own !== undefined || this.#holdersOf(image).length === 0) return own ?? null
    const sources = { managers: () => this.#holdersOf(image), retry_ms: retry_ms_min }
    const fetched = yield* attempt(this.fetcher.fetch({ image, chunk }, sources))
    return Result.isSuccess(fetched) ? fetched.success.packed : null
  }

  /** Copies a chunk ahead of its turn, unless it is here. Returns false if no manager is known to have it. */
  *obtain(image: string, chunk: string): Routine<boolean> {
    if (this.chunks.hashes.has(chunk)) return true
    if (this.#sourcesOf(image).length === 0) return false
    yield* this.#copyOnce(image, chunk, retry_ms_min)
    this.#needsSweep ||= this.#manager.store().get("images", image) === undefined
    this.wake()
    return true
  }

  /** Retries the unreadable chunks, because an error of the disk may pass, and no other manager may have them. */
  *#retryUnreadable(): Routine<void> {
    this.#isRetrying = true
    for (
      let delay_ms = retry_ms_min;
      this.chunks.unreadable.size > 0;
      delay_ms = Math.min(2 * delay_ms, retry_ms_max)
    ) {
      yield* this.#routines.sleep(delay_ms)
      for (const hash of [...this.chunks.unreadable]) yield* this.chunks.read(hash, true)
      this.wake()
    }
    this.#isRetrying = false
  }

  *#tend(): Routine<void> {
    for (let chore = this.#nextChore(); chore; chore = this.#nextChore())
      if (Result.isFailure(yield* attempt(chore))) yield* this.#routines.sleep(retry_ms_min)
    this.#isTending = false
    this.#copyNext()
  }

  #nextChore(): Routine<void> | undefined {
    if (this.#needsScan) return this.#scan()
    const { member, store } = this.#manager
    for (const record of store().all("images")) {
      const holds = this.holds(record)
      const problem = holds ? undefined : this.#setbacks.get(record.ID)?.problem
      const isNewProblem = problem !== undefined && !record.Problems.some(({ Member }) => Member === member)
      if (isNewProblem || holds !== record.Holders.includes(member)) return this.#report(record, holds, problem)
    }
    return this.#needsSweep && this.chunks.hashes.size > 0 ? this.#sweep() : undefined
  }

  *#scan(): Routine<void> {
    yield* this.chunks.scan()
    this.#needsScan = false
  }

  *#report(
    { ID: name, CreatedAt: createdAt }: ImageRecord,
    holds: boolean,
    problem: string | undefined,
  ): Routine<void> {
    const { member, request } = this.#manager
    yield* call((done) =>
      request({ op: "image.report", name, createdAt, member, holds, ...(problem && { problem }) }, done),
    )
    yield* this.catchUp()
  }

  /**
   * Deletes the chunks that no record names. No image is reported during a sweep, so a chunk that a new record names
   * meanwhile is at worst copied again.
   */
  *#sweep(): Routine<void> {
    // After a restart or a promotion, the store may lack records for which the others count on this manager.
    const wasLocal = this.#manager.readsLocally()
    if (wasLocal) yield* this.catchUp()
    if (!wasLocal || !this.#manager.readsLocally()) {
      yield* this.#routines.sleep(retry_ms_min)
      return
    }
    this.#needsSweep = false
    const unused = new Set([...this.chunks.hashes, ...this.chunks.unreadable])
    for (const { Image } of this.#manager.store().all("images")) for (const hash of chunksOf(Image)) unused.delete(hash)
    for (const hash of unused) {
      yield* this.chunks.remove(hash)
      this.#complete.clear()
      // The sweep is postponed if an upload has begun, because that upload waits for this manager.
      this.#needsSweep ||= this.#needsScan
      if (this.#needsScan) return
    }
  }

  /** Copies a few chunks of the newest incomplete image, which is the one that a deploy may be waiting for. */
  #copyNext(): void {
    if (this.#isCopying) return
    let newest: ImageRecord | undefined
    let wakeAt: Instant | undefined
    for (const record of this.#manager.store().all("images")) {
      if (this.holds(record) || this.#holdersOf(record.ID).length === 0) continue
      const retryAt = this.#setbacks.get(record.ID)?.retryAt
      if (retryAt !== undefined && retryAt > this.#context.now()) wakeAt = earliest(wakeAt, retryAt)
      else if (newest === undefined || record.KeptUntil > newest.KeptUntil) newest = record
    }
    this.#setAlarm(wakeAt)
    if (newest === undefined) return
    this.#isCopying = true
    this.#routines.run(this.#copySome(newest), () => {
      this.#isCopying = false
      this.wake()
    })
  }

  *#copySome({ ID, Image }: ImageRecord): Routine<void> {
    const missing = new Set(chunksOf(Image).filter((hash) => !this.chunks.hashes.has(hash)))
    const delay_ms = Math.min(retry_ms_max, 2 * (this.#setbacks.get(ID)?.delay_ms ?? retry_ms_min / 2))
    const copies = [...missing].slice(0, fetchWindow).map((hash) => this.#copyOnce(ID, hash, delay_ms))
    this.#setbacks.delete(ID)
    for (const copy of copies) {
      const copied = yield* attempt(copy)
      if (Result.isSuccess(copied)) continue
      const problem = copied.failure.status === 503 ? undefined : copied.failure.message
      this.#setbacks.set(ID, { retryAt: this.#context.now() + delay_ms, delay_ms, problem })
    }
    if (this.#manager.store().get("images", ID) !== undefined) return
    this.#setbacks.delete(ID)
    this.#needsSweep = true
  }

  /** Starts to copy a chunk, or joins the copy in progress. */
  #copyOnce(image: string, chunk: string, delay_ms: Millis): Routine<void> {
    return call((done) => {
      const waiting = this.#copies.get(chunk) ?? []
      this.#copies.set(chunk, waiting)
      if (waiting.push(done) > 1) return
      this.#routines.run(this.#copy(image, chunk, delay_ms), (answer) => {
        this.#copies.delete(chunk)
        for (const waiter of waiting) waiter(answer)
      })
    })
  }

  /**
   * Copies a chunk from another manager. Each new attempt waits longer, in case the link is slow, but must not keep
   * other images waiting for long.
   */
  *#copy(image: string, chunk: string, delay_ms: Millis): Routine<void> {
    const sources = { managers: () => this.#sourcesOf(image), retry_ms: delay_ms / 4 }
    const { packed } = yield* this.fetcher.fetch({ image, chunk }, sources)
    yield* this.chunks.write(chunk, packed)
  }

  /** The managers to copy from. While an awaited image is being uploaded, any of them may be receiving it. */
  #sourcesOf(image: string): ReadonlyArray<string> {
    const holders = this.#holdersOf(image)
    const isAwaited = holders.length === 0 && this.#manager.store().get("images", image)?.IsAwaited
    return isAwaited ? this.#others.map(({ ID }) => ID) : holders
  }

  #holdersOf(image: string): ReadonlyArray<string> {
    const record = this.#manager.store().get("images", image)
    return this.#others.filter((node) => isHolder(record, node)).map(({ ID }) => ID)
  }

  get #others(): ReadonlyArray<Node> {
    const { store, member } = this.#manager
    return store()
      .find("nodes", "group", "member")
      .filter(({ RaftID }) => RaftID !== member)
  }
}
