import * as Result from "effect/Result"
import { apiError, refuse } from "../../core/errors.ts"
import type { Instant } from "../../core/instant.ts"
import { limits } from "../../core/limits.ts"
import { chunksOf } from "../../core/model/shipped-image.ts"
import type { Applied } from "../../core/store/change.ts"
import { replicationOf } from "../manager/controlapi/images.ts"
import type { Peer } from "../protocol/peer.ts"
import type { DescribedImage, Fetch, Fetched, UploadQuery, UploadStatus } from "../protocol/shipping.ts"
import { needsImage } from "./access.ts"
import { isIntact } from "./chunk-store.ts"
import type { Done, ShippingContext } from "./host.ts"
import { type LocalManager, Replica } from "./replica.ts"
import { reviewImages } from "./review.ts"
import { Failure, type Routine, Routines } from "./routine.ts"

const statusWait_ms = 1_000
/** The number of workers that get full-sized chunks at a time. Chunks wait in memory until their link has sent them. */
const downloads_max = 6
/** A download counts as ended when its node has not asked for this long. */
const downloadIdle_ms = 2_000
const reads_max = 24
/** An upload counts as ended when its client has been silent for this long. */
const uploadIdle_ms = 10_000

/** A manager's side of shipping: takes chunks from clients, and gives them to the nodes that may have them. */
export class ImageServer {
  readonly replica: Replica
  readonly #context: ShippingContext
  readonly #manager: LocalManager
  readonly #routines: Routines
  readonly #clients = new Set<Done<never>>()
  /** Those who wait for a change of the records, or for a chunk. */
  readonly #watchers = new Set<() => void>()
  /** The size and time of the last chunk that each worker has asked for, by node ID. */
  readonly #downloads = new Map<string, { bytes: number; readonly at: Instant }>()
  #reads = 0
  /** Until when this manager expects chunks from a client. */
  #receivesUntil: Instant = 0

  constructor(context: ShippingContext, manager: LocalManager) {
    this.#context = context
    this.#manager = manager
    this.#routines = new Routines(context)
    this.replica = new Replica(context, manager)
  }

  applied(changes: ReadonlyArray<Applied>): void {
    this.replica.applied(changes)
    for (const watcher of [...this.#watchers]) watcher()
  }

  /** Stops the server. If the whole process stops, clients get no response. */
  stop({ halted }: { readonly halted: boolean }): void {
    this.#routines.stop()
    this.replica.stop()
    if (!halted) for (const done of this.#clients) done(refuse(503, "this node is no longer a manager"))
  }

  status(query: UploadQuery, done: Done<UploadStatus>): void {
    this.#answer(this.#status(query), done)
  }

  /**
   * Stores a gzipped chunk of an announced image. Errors: 400 for a wrong hash, 404 for a chunk that was not announced,
   * 507 if it cannot be written, as on a full disk.
   */
  put(image: string, hash: string, packed: Uint8Array, done: Done<null>): void {
    this.#answer(this.#put(image, hash, packed), done)
  }

  get(image: string, hash: string, done: Done<Uint8Array | null>): void {
    this.#answer(this.replica.find(image, hash), done)
  }

  obtain(image: string, hash: string, done: Done<boolean>): void {
    // The client's upload brings the chunk here, and its fetch waits for that.
    if (this.#isReceiving && this.#manager.store().get("images", image)?.IsAwaited) done(Result.succeed(true))
    else this.#answer(this.replica.obtain(image, hash), done)
  }

  serve(from: Peer, request: Fetch): void {
    this.#routines.run(this.#serve(from, request))
  }

  get #isReceiving(): boolean {
    return this.#context.now() < this.#receivesUntil
  }

  #answer<A>(routine: Routine<A>, done: Done<A>): void {
    this.#clients.add(done)
    this.#routines.run(routine, (answer) => {
      this.#clients.delete(done)
      done(answer)
    })
  }

  *#status({ image, chunks, wait }: UploadQuery): Routine<UploadStatus> {
    const { store, member } = this.#manager
    yield* this.replica.catchUp()
    yield* this.replica.chunks.scan()
    const Missing = chunks.filter((hash) => !this.replica.chunks.hashes.has(hash))
    if (wait && Missing.length === 0) yield* this.#waitUntil(() => replicationOf(store(), image).IsHeld)
    const { IsHeld, Managers } = replicationOf(store(), image)
    const isOutdated = Missing.length > 0 && store().get("images", image)?.Holders.includes(member)
    return { IsHeld: IsHeld && !isOutdated, Managers, Missing }
  }

  *#waitUntil(isMet: () => boolean): Routine<void> {
    let watcher = (): void => {}
    yield* this.#routines.within<void>(statusWait_ms, (deliver) => {
      watcher = () => {
        if (isMet()) deliver()
      }
      this.#watchers.add(watcher)
      watcher()
    })
    this.#watchers.delete(watcher)
  }

  *#put(image: string, hash: string, packed: Uint8Array): Routine<null> {
    const record = this.#manager.store().get("images", image)
    if (record === undefined || !chunksOf(record.Image).includes(hash))
      throw new Failure(apiError(404, `no upload of ${image} with this chunk has been announced`))
    if (!(yield* isIntact(this.#context, hash, packed)))
      throw new Failure(apiError(400, `the body is not the gzipped chunk ${hash}`))
    yield* this.replica.chunks.write(hash, packed)
    this.#receivesUntil = this.#context.now() + uploadIdle_ms
    for (const watcher of [...this.#watchers]) watcher()
    this.replica.wake()
    return null
  }

  *#serve(from: Peer, request: Fetch): Routine<void> {
    const found = yield* request.review ? this.#review(from, request.review) : this.#find(from, request)
    const key = request.chunk ?? request.image
    const answer: Fetched =
      typeof found === "string"
        ? { key, outcome: found, data: new Uint8Array() }
        : { key, outcome: "found", data: found }
    this.#context.send(from.id, { kind: "fetched", answer })
  }

  *#review(from: Peer, images: ReadonlyArray<string>): Routine<Uint8Array | Fetched["outcome"]> {
    if (this.#manager.store().get("nodes", from.id) === undefined) return "forbidden"
    const review = yield* reviewImages(this.#context, this.#manager, this.replica, images)
    return review ? Buffer.from(JSON.stringify(review)) : "missing"
  }

  *#find(from: Peer, { image, chunk, verify = false }: Fetch): Routine<Uint8Array | Fetched["outcome"]> {
    const store = this.#manager.store()
    const isManager = this.#manager.isManager(from)
    if (!isManager && !needsImage(store, from.id, image)) return "forbidden"
    const record = store.get("images", image)
    if (record === undefined) return "missing"
    const { Image, IsAwaited, Format } = record
    if (chunk === undefined) {
      const isWhole = this.replica.holds(record)
      // An image that lacks chunks for good is not described, so that it does not hold up the node's queue of loads.
      const described: DescribedImage = { ...Image, IsAwaited, ...(Format && { Format }) }
      return IsAwaited || isWhole ? Buffer.from(JSON.stringify(described)) : "missing"
    }
    if (!chunksOf(Image).includes(chunk)) return "forbidden"
    const isHere = (): boolean => this.replica.chunks.hashes.has(chunk)
    if (IsAwaited && !isHere() && this.#isReceiving) yield* this.#waitUntil(isHere)
    // The node asks again until the upload has brought the chunk, even if that has to be started again.
    if (IsAwaited && !isHere()) return "busy"
    if (!isManager && !this.#hasRoomFor(from.id)) return "busy"
    const download: { bytes: number; at: Instant } = { bytes: limits.chunkBytes, at: this.#context.now() }
    if (!isManager) this.#downloads.set(from.id, download)
    this.#reads++
    const packed = yield* this.replica.chunks.read(chunk, verify)
    this.#reads--
    download.bytes = packed?.length ?? 0
    return packed ?? "missing"
  }

  #hasRoomFor(nodeId: string): boolean {
    const now = this.#context.now()
    let others = 0
    for (const [id, { bytes, at }] of this.#downloads) {
      if (now - at > downloadIdle_ms) this.#downloads.delete(id)
      else if (id !== nodeId) others += bytes
    }
    return this.#reads < reads_max && others < downloads_max * limits.chunkBytes
  }
}
