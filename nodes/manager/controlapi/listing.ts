import type { Reader } from "../../../core/store/reader.ts"
import type { TableName, Tables } from "../../../core/store/tables.ts"
import type { Work } from "../../../core/work.ts"
import { sortedById } from "./filters.ts"

/**
 * The items of a list. A long or costly list is filtered, sorted and rendered while it is read, so read it only once.
 * `undefined` is not an item, but lets the reader pause while there is nothing to show yet.
 */
export type Listing<Item> = Iterable<Item | undefined>

/** Lists of up to this many objects are rendered at once. */
const atOnce_max = 500

export interface ListOptions<Stored, Item> {
  readonly reader: Reader
  readonly objects: Iterable<Stored>
  /** The tables in which `matches` and `render` look up objects by ID. */
  readonly joins?: ReadonlyArray<TableName>
  /** Set if rendering one object reads many others. Even a short list is then rendered while it is read. */
  readonly isCostly?: boolean
  readonly matches: (object: Stored, reader: Reader) => boolean
  readonly render: (object: Stored, reader: Reader) => Item
}

/**
 * Lists objects in the order of their IDs, as they are now, whatever changes while the list is read. Objects are
 * immutable, so copying the references is enough for that.
 */
export function listing<Stored extends { readonly ID: string }, Item>(
  options: ListOptions<Stored, Item>,
): Listing<Item> {
  const { reader, joins = [], matches, render } = options
  const objects = Array.from(options.objects)
  if (objects.length > atOnce_max || options.isCostly)
    return renderLazily({ ...options, objects, reader: freeze(reader, joins) })
  return sortedById(objects.filter((object) => matches(object, reader))).map((object) => render(object, reader))
}

/** All items of a list. */
export function* collectItems<Item>(list: Listing<Item>): Work<ReadonlyArray<Item>> {
  const items: Array<Item> = []
  for (const item of list) {
    if (item !== undefined) items.push(item)
    yield
  }
  return items
}

function* renderLazily<Stored extends { readonly ID: string }, Item>({
  reader,
  objects,
  matches,
  render,
}: ListOptions<Stored, Item>): Listing<Item> {
  // The objects are sorted in buckets, because one large sort could not pause. IDs are random, so their first two
  // characters make small buckets.
  const buckets = new Map<string, Array<Stored>>()
  for (const object of objects) {
    yield undefined
    if (!matches(object, reader)) continue
    const prefix = object.ID.slice(0, 2)
    const bucket = buckets.get(prefix)
    if (bucket) bucket.push(object)
    else buckets.set(prefix, [object])
  }
  for (const prefix of [...buckets.keys()].sort()) {
    for (const object of sortedById(buckets.get(prefix) ?? [])) yield render(object, reader)
  }
}

/** A reader whose `get` returns the objects of these tables as they are now. */
function freeze(reader: Reader, tables: ReadonlyArray<TableName>): Reader {
  const copies = new Map<TableName, ReadonlyMap<string, unknown>>()
  for (const table of tables) {
    const copy = new Map<string, unknown>()
    for (const object of reader.all(table)) copy.set(object.ID, object)
    copies.set(table, copy)
  }
  return {
    get: <T extends TableName>(table: T, id: string) => {
      const copy = copies.get(table)
      // Each copy has the objects of its own table, which the compiler cannot know.
      return copy ? (copy.get(id) as Tables[T] | undefined) : reader.get(table, id)
    },
    all: (table) => reader.all(table),
    find: (table, index, key) => reader.find(table, index, key),
    count: (table) => reader.count(table),
  }
}
