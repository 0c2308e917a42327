import type { Version } from "../model/common.ts"
import { WorkMeter } from "../portion.ts"
import { withFields } from "../with-fields.ts"
import type { Applied, Change, ChangeSet } from "./change.ts"
import type { Reader } from "./reader.ts"
import { SnapshotReader, SnapshotWriter } from "./snapshot.ts"
import { Table } from "./table.ts"
import type { IndexName, TableName, Tables } from "./tables.ts"
import { Transaction } from "./transaction.ts"

type TableMap = { readonly [T in TableName]: Table<T> }

/**
 * The cluster's committed objects. It changes only by applying change sets in the order of the log, so that all
 * managers have the same objects and versions.
 */
export class ClusterStore implements Reader {
  readonly #tables: TableMap = {
    clusters: new Table("clusters"),
    nodes: new Table("nodes"),
    services: new Table("services"),
    specs: new Table("specs"),
    tasks: new Table("tasks"),
    attachments: new Table("attachments"),
    networks: new Table("networks"),
    secrets: new Table("secrets"),
    configs: new Table("configs"),
    requests: new Table("requests"),
    releases: new Table("releases"),
    images: new Table("images"),
    revisions: new Table("revisions"),
    history: new Table("history"),
    volumes: new Table("volumes"),
  }
  #index = 0
  #meter = new WorkMeter()

  /** Counts all later reads and writes on this meter. */
  chargeTo(meter: WorkMeter): void {
    this.#meter = meter
  }

  /** Log index of the last applied change set. */
  get index(): number {
    return this.#index
  }

  /** About how many bytes a snapshot of the store has, as sizeOf() counts them. */
  get bytes(): number {
    return Object.values(this.#tables).reduce((sum, { bytes }) => sum + bytes, 0)
  }

  get<T extends TableName>(table: T, id: string): Tables[T] | undefined {
    this.#meter.units++
    return this.table(table).get(id)
  }

  all<T extends TableName>(table: T): Iterable<Tables[T]> {
    return this.table(table).values(this.#meter)
  }

  find<T extends TableName>(table: T, index: IndexName<T>, key: string): ReadonlyArray<Tables[T]> {
    const found = this.table(table).find(index, key)
    this.#meter.units += 1 + found.length
    return found
  }

  count(table: TableName): number {
    return this.#tables[table].size
  }

  table<T extends TableName>(name: T): Table<T> {
    return this.#tables[name]
  }

  begin(now: number): Transaction {
    return new Transaction(this, now)
  }

  /** Applies a change set. Written objects get the entry's index as their version, unless they already have it. */
  apply(changes: ChangeSet, index: number): ReadonlyArray<Applied> {
    const version = { Index: index }
    this.#meter.units += changes.length * write_units
    const applied = changes.map((change) => this.#applyOne(change, version))
    this.#index = index
    return applied
  }

  #applyOne(change: Change, version: Version): Applied {
    if (change.op === "delete") {
      const before = this.table(change.table).delete(change.id)
      return { table: change.table, id: change.id, before, after: undefined } as Applied
    }
    // The compiler does not know that table and object of a change belong together.
    const table = this.table(change.table) as Table<TableName>
    const isVersioned = change.object.Version?.Index === version.Index
    const after = isVersioned ? change.object : withFields(change.object, { Version: version })
    const before = table.put(after)
    return { table: change.table, id: after.ID, before, after } as Applied
  }

  /** Encodes all objects with their versions, for a snapshot. */
  encode(): Uint8Array {
    return this.snapshot().write(Number.POSITIVE_INFINITY) ?? new Uint8Array()
  }

  /** A snapshot that is written in portions. */
  snapshot(): SnapshotWriter {
    return new SnapshotWriter(this, this.#index, this.bytes)
  }

  static decode(bytes: Uint8Array): ClusterStore {
    return new SnapshotLoader(bytes).load(Number.POSITIVE_INFINITY) ?? new ClusterStore()
  }

  /** Adds objects of a snapshot, with the versions that they have. `index` is the snapshot's log index. */
  load(changes: ChangeSet, index: number): void {
    for (const change of changes)
      if (change.op === "put") (this.table(change.table) as Table<TableName>).put(change.object)
    this.#index = index
  }
}

/** What it costs to decode and store an object, in reads. */
const write_units = 5

/** Makes a store from a snapshot, in portions. */
export class SnapshotLoader {
  readonly #reader: SnapshotReader
  readonly #store = new ClusterStore()

  constructor(bytes: Uint8Array) {
    this.#reader = new SnapshotReader(bytes)
  }

  /** Reads about this many more bytes. Returns the store once it is complete. */
  load(bytes: number): ClusterStore | undefined {
    const until = this.#store.bytes + bytes
    while (this.#store.bytes < until) {
      const changes = this.#reader.read()
      if (changes === undefined) return this.#store
      this.#store.load(changes, this.#reader.index)
    }
    return undefined
  }
}
