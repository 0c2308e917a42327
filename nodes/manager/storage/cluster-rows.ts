import type { Task } from "../../../core/model/index.ts"
import { specId } from "../../../core/model/task.ts"
import type { ClusterStore } from "../../../core/store/store.ts"
import { type TableName, type Tables, tableNames } from "../../../core/store/tables.ts"
import type { Database } from "../../../raft/storage/sqlite.ts"
import { type Cell, columnsOf } from "./schema.ts"

/** An object as it is after the changes; undefined if it was deleted. */
export interface RowChange {
  readonly table: TableName
  readonly id: string
  readonly after: Tables[TableName] | undefined
}

interface Statements {
  put(object: Tables[TableName]): void
  delete(id: string): void
}

/**
 * The cluster's objects as SQL tables, for people and tools; a manager never loads its state from them. Write only
 * within a transaction of the storage.
 */
export class ClusterRows {
  readonly #database: Database
  readonly #open: boolean
  readonly #statements: ReadonlyMap<TableName, Statements>

  /** With `open`, whole objects are stored as JSON, not only the columns of schema.ts. */
  constructor(database: Database, { open }: { readonly open: boolean }) {
    this.#database = database
    this.#open = open
    this.#statements = new Map(tableNames.map((table) => [table, statementsOf(database, table, open)]))
  }

  /** Writes changes, of which there is at most one for each object. */
  write(changes: Iterable<RowChange>): void {
    // A task's name is looked up in its spec, which therefore comes first.
    const inOrder = [...changes].sort((a, b) => order(a.table) - order(b.table))
    for (const { table, id, after } of inOrder) {
      if (after === undefined) this.#statements.get(table)?.delete(id)
      else this.#statements.get(table)?.put(after)
    }
  }

  clear(): void {
    for (const table of tableNames) this.#database.exec(`DELETE FROM ${table}`)
  }

  /** Replaces all rows by the store's objects. */
  replace(store: ClusterStore): void {
    this.clear()
    for (const table of tableNames) {
      for (const object of store.all(table)) this.#statements.get(table)?.put(object)
    }
  }

  /** The rows that differ from the store. */
  differences(store: ClusterStore): ReadonlyArray<RowChange> {
    return tableNames.flatMap((table) => {
      const wanted = new Map(Array.from(store.all(table), (object) => [object.ID, object]))
      const columns = ["id", "version", "json", ...columnsOf(table).map(([column]) => column)]
      const gone: RowChange[] = []
      for (const row of this.#database.prepare(`SELECT ${columns.join()} FROM ${table}`).raw().iterate()) {
        const cells: unknown[] = Array.isArray(row) ? row : []
        const object = wanted.get(String(cells[0]))
        if (object === undefined) gone.push({ table, id: String(cells[0]), after: undefined })
        else if (cellsOf(table, object, this.#open).every((cell, at) => cell === cells[at])) wanted.delete(object.ID)
      }
      return [...gone, ...Array.from(wanted.values(), (after) => ({ table, id: after.ID, after }))]
    })
  }
}

/** The cells of an object's row, except its name: id, version, json, and the table's own columns. */
const cellsOf = <T extends TableName>(table: T, object: Tables[T], open: boolean): ReadonlyArray<Cell> => [
  object.ID,
  object.Version.Index,
  open ? JSON.stringify(object) : null,
  ...columnsOf(table).map(([, of]) => of(object) ?? null),
]

function statementsOf(database: Database, table: TableName, open: boolean): Statements {
  const remove = database.prepare<[string]>(`DELETE FROM ${table} WHERE id = ?`)
  const columns = ["id", "version", "json", ...columnsOf(table).map(([column]) => column)]
  // A task's name is its service's name and its slot.
  const name = table === "tasks" ? "(SELECT name FROM specs WHERE id = ?) || '.' || ?" : "?"
  const put = database.prepare<Cell[]>(
    `INSERT OR REPLACE INTO ${table} (${columns.join()}, name) VALUES (${columns.map(() => "?").join()}, ${name})`,
  )
  return {
    put: (object) => void put.run(...cellsOf(table, object, open), ...nameCells(table, object)),
    delete: (id) => void remove.run(id),
  }
}

function nameCells<T extends TableName>(table: T, object: Tables[T]): ReadonlyArray<Cell> {
  if (table !== "tasks") return [nameOf(table, object) ?? null]
  // The table's name is known only at runtime, so the compiler does not know the object's type.
  const { ServiceID, SpecVersion, Slot, NodeID } = object as Task
  return [specId(ServiceID, SpecVersion), String(Slot ?? NodeID)]
}

const places = new Map(tableNames.map((table, place) => [table, place]))
const order = (table: TableName): number => places.get(table) ?? 0

/** The name column of an object. Undefined for a task, whose name ClusterRows derives from its spec and slot. */
export function nameOf<T extends TableName>(table: T, object: Tables[T]): string | undefined {
  return names[table](object)
}

const names: { readonly [T in TableName]: (object: Tables[T]) => string | undefined } = {
  clusters: (cluster) => cluster.Spec.Name,
  nodes: (node) => node.Spec.Name ?? node.Description.Hostname,
  services: (service) => service.Spec.Name,
  specs: (spec) => spec.ServiceName,
  tasks: () => undefined,
  attachments: ({ Names }) => Names[0],
  networks: (network) => network.Spec.Name,
  secrets: (secret) => secret.Spec.Name,
  configs: (config) => config.Spec.Name,
  volumes: ({ ID }) => ID,
  requests: () => undefined,
  releases: ({ Stack }) => Stack,
  images: ({ ID }) => ID,
  revisions: (revision) => revision.Spec.Name,
  history: ({ Event }) => ("Service" in Event ? Event.Service : "Node" in Event ? Event.Node : undefined),
}
