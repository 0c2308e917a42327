import { WorkMeter } from "../portion.ts"
import { KeyIndex } from "./key-index.ts"
import { storedSizeOf } from "./size.ts"
import { indexNames, keysOf, sameKeysOf, type TableName, type Tables } from "./tables.ts"

/**
 * The slot that holds an object. Indexes refer to the row instead of the ID, because a lookup in a large map is slow.
 */
interface Row<T extends TableName> {
  object: Tables[T]
  bytes: number
}

interface Index<T extends TableName> {
  readonly name: string
  readonly rows: KeyIndex<Row<T>>
  readonly sameKeys: ReturnType<typeof sameKeysOf<T>>
}

/** One table: objects by ID, with secondary indexes. Objects are immutable; put() replaces them. */
export class Table<T extends TableName> {
  readonly name: T
  readonly #rows = new Map<string, Row<T>>()
  readonly #indexes: ReadonlyArray<Index<T>>
  #bytes = 0

  constructor(name: T) {
    this.name = name
    this.#indexes = indexNames(name).map((index) => ({
      name: index,
      rows: new KeyIndex(),
      sameKeys: sameKeysOf(name, index),
    }))
  }

  get size(): number {
    return this.#rows.size
  }

  /** About how many bytes its objects take in a snapshot. */
  get bytes(): number {
    return this.#bytes
  }

  get(id: string): Tables[T] | undefined {
    return this.#rows.get(id)?.object
  }

  has(id: string): boolean {
    return this.#rows.has(id)
  }

  /** Iterates over the objects. `meter` counts them as they are read, because callers may stop early or pause. */
  values(meter = new WorkMeter()): Iterable<Tables[T]> {
    return new RowIterator(this.#rows.values(), meter)
  }

  /** The objects with this key, in the order in which they got it. */
  find(index: string, key: string): Array<Tables[T]> {
    const found: Array<Tables[T]> = []
    for (const { name, rows } of this.#indexes)
      if (name === index) for (const { object } of rows.get(key)) found.push(object)
    return found
  }

  put(object: Tables[T]): Tables[T] | undefined {
    const known = this.#rows.get(object.ID)
    const before = known?.object
    const row = known ?? { object, bytes: 0 }
    for (const { name, rows, sameKeys } of this.#indexes)
      if (!before || !sameKeys?.(before, object)) reindex(this.name, name, rows, row, before, object)
    const bytes = storedSizeOf(object)
    this.#bytes += bytes - row.bytes
    row.object = object
    row.bytes = bytes
    if (!known) this.#rows.set(object.ID, row)
    return before
  }

  delete(id: string): Tables[T] | undefined {
    const row = this.#rows.get(id)
    if (row === undefined) return undefined
    for (const { name, rows } of this.#indexes) reindex(this.name, name, rows, row, row.object, undefined)
    this.#rows.delete(id)
    this.#bytes -= row.bytes
    return row.object
  }
}

class RowIterator<T extends TableName> implements IterableIterator<Tables[T]> {
  readonly #rows: Iterator<Row<T>>
  readonly #meter: WorkMeter

  constructor(rows: Iterator<Row<T>>, meter: WorkMeter) {
    this.#rows = rows
    this.#meter = meter
  }

  next(): IteratorResult<Tables[T]> {
    this.#meter.units++
    const next = this.#rows.next()
    return next.done ? next : { value: next.value.object, done: false }
  }

  [Symbol.iterator](): this {
    return this
  }
}

/** Updates an index for a changed object. `entry` stands for the object in the index. */
export function reindex<T extends TableName, A>(
  table: T,
  name: string,
  index: KeyIndex<A>,
  entry: A,
  before: Tables[T] | undefined,
  after: Tables[T] | undefined,
): void {
  const oldKeys = before === undefined ? none : keysOf(table, name, before)
  const newKeys = after === undefined ? none : keysOf(table, name, after)
  if (typeof oldKeys === "string" && typeof newKeys === "string") {
    if (oldKeys === newKeys) return
    index.delete(oldKeys, entry)
    index.add(newKeys, entry)
    return
  }
  for (const key of asList(oldKeys)) if (!asList(newKeys).includes(key)) index.delete(key, entry)
  for (const key of asList(newKeys)) if (!asList(oldKeys).includes(key)) index.add(key, entry)
}

const none: ReadonlyArray<string> = []

const asList = (keys: string | ReadonlyArray<string>): ReadonlyArray<string> =>
  typeof keys === "string" ? [keys] : keys
