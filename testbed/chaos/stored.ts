import { tableNames } from "../../core/store/tables.ts"

/**
 * All objects in a manager's database by table and ID, with their version and, where it is not encrypted, their
 * content.
 */
export async function storeOf(databasePath: string): Promise<ReadonlyMap<string, string>> {
  const { openSqlite } = await import("../../raft/storage/sqlite/driver.ts")
  const database = openSqlite(databasePath, { readonly: true })
  try {
    const objects = new Map<string, string>()
    for (const table of tableNames) {
      for (const row of database.prepare(`SELECT id, version, json FROM ${table}`).raw().iterate()) {
        const [id, version, json]: Array<unknown> = Array.isArray(row) ? row : []
        objects.set(`${table} ${id}`, `${version} ${typeof json === "string" ? json : ""}`)
      }
    }
    return objects
  } finally {
    database.close()
  }
}
