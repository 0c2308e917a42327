import type { ColumnType, Relation } from "./catalog.ts"
import type { Tokens } from "./tokens.ts"

/** PostgreSQL's object IDs of each type, and of its array. */
const ids: Readonly<Record<ColumnType, readonly [own: number, array: number]>> = {
  bool: [16, 1000],
  int8: [20, 1016],
  int4: [23, 1007],
  text: [25, 1009],
  json: [114, 199],
  float8: [701, 1022],
  date: [1082, 1182],
  timestamp: [1114, 1115],
  timestamptz: [1184, 1185],
  numeric: [1700, 1231],
}
const jsonb = 3802

export const typeId = (type: ColumnType): number => ids[type][0]

export const typeWithId = (id: number): ColumnType | undefined =>
  id === jsonb ? "json" : (Object.keys(ids) as Array<ColumnType>).find((type) => typeId(type) === id)

/** What postgres.js 3 asks when it connects, which is known by its first words. */
export function catalogArrayTypes(tokens: Tokens): Relation {
  tokens.skipTo()
  const rows = Object.values(ids)
  return { tag: `SELECT ${rows.length}`, columns: ["oid", "typarray"].map((name) => ({ name, type: "int4" })), rows }
}
