// What a database loses between two runs of its server, although all its data is in one file here.
import type { Instant } from "../../../../core/instant.ts"
import type { Catalog, Dialect, TableColumn } from "./catalog.ts"

/** How many numbers of a sequence PostgreSQL writes to its log at once. */
const loggedNumbers = 33

const tablesIn = ({ databases }: Catalog) => databases.flatMap(({ tables }) => tables)
const columnsIn = (catalog: Catalog): ReadonlyArray<TableColumn> => tablesIn(catalog).flatMap(({ columns }) => columns)

/** Makes a catalog what the next run finds: MEMORY tables are empty, and sequences skip the numbers that were logged. */
export function restart(catalog: Catalog): void {
  for (const table of tablesIn(catalog)) {
    if (table.isInMemory) table.rows = []
    for (const column of table.columns) {
      if (column.serial !== undefined) column.serial = table.isInMemory ? 0 : (column.logged ?? column.serial)
    }
  }
  checkpoint(catalog)
}

/** Saves the exact state of PostgreSQL's sequences, as a clean shutdown does. */
export function checkpoint(catalog: Catalog): void {
  for (const column of columnsIn(catalog)) delete column.logged
  delete catalog.runSince
}

/** Takes the next number of a column. */
export function nextNumber(column: TableColumn, dialect: Dialect): number {
  const last = column.serial ?? 0
  if (dialect === "postgres" && last >= (column.logged ?? last)) column.logged = last + loggedNumbers
  column.serial = last + 1
  return column.serial
}

/** Notes the server's run in a catalog that has anything to lose with it. */
export function noteRun(catalog: Catalog, since: Instant): void {
  const hasMemoryTable = tablesIn(catalog).some(({ isInMemory }) => isInMemory)
  if (hasMemoryTable || columnsIn(catalog).some(({ logged }) => logged !== undefined)) catalog.runSince = since
}
