import { statSync } from "node:fs"
import { NewerDataError } from "../../../core/format.ts"
import { storeFormat } from "../../../core/store/migrations.ts"
import { type TableName, type Tables, tableNames } from "../../../core/store/tables.ts"
import type { Database } from "../../../raft/storage/sqlite.ts"

/** The version of the tables below. Tables of another version are rebuilt from the snapshot and the log. */
const rowsFormat = 8

export type Cell = string | number | null | undefined

type Columns = { readonly [T in TableName]?: Readonly<Record<string, (object: Tables[T]) => Cell>> }

/**
 * Columns beside ID, version and name. They are readable in an encrypted database, too, so a field is shown only if it
 * is listed here.
 */
const shown: Columns = {
  nodes: {
    role: (node) => node.Spec.Role,
    availability: (node) => node.Spec.Availability,
    state: (node) => node.Status.State,
  },
  services: {
    image: (service) => service.Spec.TaskTemplate.ContainerSpec?.Image,
    replicas: (service) => service.Spec.Mode?.Replicated?.Replicas,
  },
  tasks: {
    service_id: (task) => task.ServiceID,
    slot: (task) => task.Slot,
    node_id: (task) => task.NodeID,
    desired_state: (task) => task.DesiredState,
    state: (task) => task.Status.State,
  },
  networks: { driver: (network) => network.Spec.Driver },
  volumes: { home: (volume) => volume.Home, move: (volume) => volume.Move?.State },
  history: { kind: (record) => record.Event.Kind, at: (record) => record.CreatedAt },
}

/** Columns that hold whole numbers: sqlite would print them as 1.0 otherwise. */
const counts: ReadonlySet<string> = new Set(["replicas", "slot"])

/** The columns of a table beyond id, version, name and json, and what each holds. */
export function columnsOf<T extends TableName>(table: T): ReadonlyArray<Column<T>> {
  const known: Array<Column<T>> | undefined = columnLists[table]
  return known ?? []
}

type Column<T extends TableName> = readonly [column: string, of: (object: Tables[T]) => Cell]

/** The columns of each table. They are computed once, because they are needed for every row. */
const columnLists: { readonly [T in TableName]?: Array<Column<T>> } = Object.fromEntries(
  Object.entries(shown).map(([table, columns]) => [table, Object.entries(columns)]),
)

/**
 * The SQL that creates a table. `version` is the index of the entry that last wrote the object. `json` is the whole
 * object, or null where the storage is sealed.
 */
function definitionOf(table: TableName): string {
  const more = columnsOf(table).map(([column]) => `, ${column} ${counts.has(column) ? "INTEGER" : "TEXT"}`)
  return `CREATE TABLE ${table} (
    id TEXT PRIMARY KEY, version INTEGER NOT NULL, name TEXT, json TEXT${more.join("")}
  ) STRICT, WITHOUT ROWID;`
}

/** Tables of earlier releases. */
const formerTables = ["answers"]

/**
 * Records the release and store format that use the database. Throws NewerDataError if it has a newer format. Returns
 * whether the file is a copy of the one that was used last.
 */
export function claimFor(release: string, database: Database, path: string): boolean {
  // A copy has another inode number.
  const file = String(statSync(path).ino)
  return database
    .transaction(() => {
      database.exec(
        "CREATE TABLE IF NOT EXISTS drydock (id INTEGER PRIMARY KEY CHECK (id = 1), format INTEGER, release TEXT, file TEXT)",
      )
      const row = database.prepare("SELECT format, release, file FROM drydock").raw().get()
      const [format, by, used]: unknown[] = Array.isArray(row) ? row : []
      if (typeof format === "number" && format > storeFormat) {
        throw new NewerDataError(path, { format, release: by }, storeFormat)
      }
      if (format !== storeFormat || by !== release || used !== file) {
        database.prepare("INSERT OR REPLACE INTO drydock VALUES (1, ?, ?, ?)").run(storeFormat, release, file)
      }
      return row !== undefined && used !== file
    })
    .immediate()
}

/** Creates the tables unless they exist in this version. Returns whether it did; they are empty then. */
export function prepareTables(database: Database): boolean {
  return database
    .transaction(() => {
      database.exec("CREATE TABLE IF NOT EXISTS cluster_rows (id INTEGER PRIMARY KEY CHECK (id = 1), format INTEGER)")
      const format = database.prepare("SELECT format FROM cluster_rows").pluck().get()
      if (format === rowsFormat) return false
      // Columns that an earlier version showed must not stay readable in free pages.
      database.pragma("secure_delete = ON")
      for (const table of formerTables) database.exec(`DROP TABLE IF EXISTS ${table}`)
      for (const table of tableNames) database.exec(`DROP TABLE IF EXISTS ${table}; ${definitionOf(table)}`)
      database.pragma("secure_delete = OFF")
      database.prepare("INSERT OR REPLACE INTO cluster_rows VALUES (1, ?)").run(rowsFormat)
      return true
    })
    .immediate()
}
