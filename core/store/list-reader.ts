import type { Reader } from "./reader.ts"
import { keysOf, type TableName, type Tables } from "./tables.ts"

type Lists = { readonly [T in TableName]?: ReadonlyArray<Tables[T]> }

/** Reads plain lists as a store. An index is built when it is first used. */
export function listReader(lists: Lists): Reader {
  const all = <T extends TableName>(table: T): ReadonlyArray<Tables[T]> => lists[table] ?? []
  /** The positions in the list, by table and index, and then by key. */
  const indexes = new Map<string, Map<string, Array<number>>>()

  function find<T extends TableName>(table: T, index: string, key: string): ReadonlyArray<Tables[T]> {
    const objects = all(table)
    let positions = indexes.get(`${table} ${index}`)
    if (positions === undefined) {
      positions = new Map()
      for (const [position, object] of objects.entries()) {
        for (const own of index === "ID" ? [object.ID] : [keysOf(table, index, object)].flat()) {
          if (!positions.has(own)) positions.set(own, [])
          positions.get(own)?.push(position)
        }
      }
      indexes.set(`${table} ${index}`, positions)
    }
    return (positions.get(key) ?? []).map((position) => objects[position]).filter((object) => object !== undefined)
  }

  return { all, find, get: (table, id) => find(table, "ID", id)[0], count: (table) => all(table).length }
}
