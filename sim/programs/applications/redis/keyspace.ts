import type { Instant } from "../../../../core/instant.ts"
import { type AppHost, keep, recall } from "../../../docker/engine/containers/application.ts"
import type { FileSystem } from "../../../docker/files/file-system.ts"
import { pathsOf, type Snapshots, snapshotsOf } from "./persistence.ts"

/** Hashes, sets and sorted sets are all members with a text: a value, nothing, a score. */
export type MapType = "hash" | "set" | "zset"
type Members = ReadonlyArray<readonly [string, string]>
type Value = string | ReadonlyArray<string> | { readonly type: MapType; readonly members: Members }

/** An error reply. */
export class RedisError extends Error {}

/** Of a database, and of one list, hash or set: each command reads and writes the whole file. */
const items_max = 10_000
const full = "OOM command not allowed when used memory > 'maxmemory'."

const mapOf = <A>(stored: unknown): Map<string, A> =>
  new Map(typeof stored === "object" && stored !== null ? Object.entries(stored) : [])

/** One database of a Redis, for one command. It is kept in memory, or with `appendonly` in /data. */
export class Keyspace {
  readonly now: Instant
  /** The keys that this command has changed, or found expired. */
  readonly touched = new Set<string>()
  readonly snapshots: Snapshots | undefined
  readonly #files: FileSystem
  readonly #paths: readonly [values: string, expiries: string]
  readonly #values: Map<string, Value>
  readonly #expiries: Map<string, Instant>
  #isChanged = false

  constructor(host: AppHost, index: number) {
    this.snapshots = snapshotsOf(host)
    this.#files = this.snapshots?.memory ?? host.files
    this.now = host.now
    this.#paths = pathsOf(index)
    this.#values = mapOf(recall(this.#files, this.#paths[0]))
    this.#expiries = mapOf(recall(this.#files, this.#paths[1]))
    for (const [key, at] of this.#expiries) if (at <= this.now) this.delete(key)
  }

  save(): void {
    if (!this.#isChanged) return
    const files = this.#files
    const [values, expiries] = this.#paths
    keep(files, values, Object.fromEntries(this.#values))
    if (this.#expiries.size > 0 || files.find(expiries)) keep(files, expiries, Object.fromEntries(this.#expiries))
    this.snapshots?.noteChanges(this.touched.size)
  }

  keys(): ReadonlyArray<string> {
    return [...this.#values.keys()]
  }

  type(key: string): string {
    const value = this.#values.get(key)
    if (typeof value === "string") return "string"
    if (typeof value !== "object" || value === null) return "none"
    return "type" in value ? value.type : "list"
  }

  string(key: string): string | null {
    const value = this.#typed(key, "string")
    return typeof value === "string" ? value : null
  }

  list(key: string): Array<string> {
    const value = this.#typed(key, "list")
    return Array.isArray(value) ? [...value] : []
  }

  map(key: string, type: MapType): Map<string, string> {
    const value = this.#typed(key, type)
    return new Map(typeof value === "object" && "members" in value ? value.members : [])
  }

  /** An empty list, hash or set does not exist. */
  set(key: string, value: Value): void {
    const size = typeof value === "string" ? 1 : ("members" in value ? value.members : value).length
    if (size > items_max || (this.#values.size >= items_max && !this.#values.has(key))) throw new RedisError(full)
    this.#isChanged = true
    if (size > 0) this.touched.add(key)
    if (size === 0) this.delete(key)
    else this.#values.set(key, value)
  }

  delete(key: string): boolean {
    this.expire(key, undefined)
    return this.#values.delete(key)
  }

  expiry(key: string): Instant | undefined {
    return this.#expiries.get(key)
  }

  expire(key: string, at: Instant | undefined): void {
    this.#isChanged = true
    if (this.#values.has(key)) this.touched.add(key)
    if (at === undefined) this.#expiries.delete(key)
    else this.#expiries.set(key, at)
  }

  #typed(key: string, wanted: string): Value | undefined {
    const type = this.type(key)
    if (type === "none") return undefined
    if (type !== wanted) throw new RedisError("WRONGTYPE Operation against a key holding the wrong kind of value")
    return this.#values.get(key)
  }
}
