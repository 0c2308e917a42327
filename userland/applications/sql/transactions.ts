import type { Catalog, Relation, Row, SqlSession, Table, TableChange, Transaction } from "./catalog.ts"
import { SqlError, warn } from "./catalog.ts"
import { execute } from "./statements.ts"
import type { Tokens } from "./tokens.ts"

/** But for the numbers that it has given out, which no rollback takes back. */
const definitionOf = ({ columns, keys, references, checks }: Table): string =>
  JSON.stringify([columns.map((column) => ({ ...column, serial: 0 })), keys, references, checks])

const tablesOf = ({ databases }: Catalog): ReadonlyMap<string, Table> =>
  new Map(
    databases.flatMap(({ name, tables }) =>
      tables.map((table) => [
        `${name}\0${table.name}`,
        { ...table, columns: table.columns.map((one) => ({ ...one })), keys: [...table.keys] },
      ]),
    ),
  )

function changesBetween(
  before: ReadonlyMap<string, Table>,
  after: ReadonlyMap<string, Table>,
): ReadonlyArray<TableChange> {
  const without = (rows: ReadonlyArray<Row>, others: ReadonlySet<Row>) => rows.filter((row) => !others.has(row))
  return [...new Set([...before.keys(), ...after.keys()])].flatMap((key): ReadonlyArray<TableChange> => {
    const [[database = "", name = ""], old, now] = [key.split("\0"), before.get(key), after.get(key)]
    if (!old || !now || definitionOf(old) !== definitionOf(now))
      return [{ database, name, before: old ?? null, added: [], removed: [] }]
    if (old.rows === now.rows) return []
    return [
      { database, name, added: without(now.rows, new Set(old.rows)), removed: without(old.rows, new Set(now.rows)) },
    ]
  })
}

/** Takes back these rows alone, so that what other clients have written meanwhile stays. */
function undo({ databases }: Catalog, { database: place, name, before, added, removed }: TableChange): void {
  const database = databases.find((one) => one.name === place)
  const table = database?.tables.find((one) => one.name === name)
  if (database && before !== undefined)
    database.tables = [...database.tables.filter((one) => one !== table), ...(before ? [before] : [])]
  else if (table) {
    const left = new Map<string, number>()
    for (const key of added.map((row) => JSON.stringify(row))) left.set(key, (left.get(key) ?? 0) + 1)
    const earlier = [...removed]
    const rows = table.rows.flatMap((row) => {
      const key = JSON.stringify(row)
      const count = left.get(key) ?? 0
      if (count === 0) return [row]
      left.set(key, count - 1)
      return earlier.splice(0, 1)
    })
    table.rows = [...rows, ...earlier]
  }
}

function rollBack(catalog: Catalog, transaction: Transaction | undefined, kept: number): void {
  for (const change of transaction?.changes.splice(kept).reverse() ?? []) undo(catalog, change)
  if (transaction) transaction.hasFailed = false
}

/** A statement about the transaction itself, and its tag. Undefined: it is another one. */
function control(tokens: Tokens, { connection, catalog, now }: SqlSession): string | undefined {
  const { transaction } = connection
  const word = tokens.take("begin", "start transaction", "commit", "end", "rollback", "abort", "savepoint", "release")
  if (word === undefined) return undefined
  tokens.take("work", "transaction")
  if (word === "begin" || word === "start transaction")
    connection.transaction ??= { beganAt: now, changes: [], savepoints: [] }
  else if (word === "savepoint") transaction?.savepoints.push([tokens.name(), transaction.changes.length])
  else if (word === "release" || tokens.take("to")) {
    const [, name] = [tokens.take("savepoint"), tokens.name()]
    const [, kept] = transaction?.savepoints.findLast(([one]) => one === name) ?? []
    if (kept === undefined) throw new SqlError("noSavepoint", name)
    if (word !== "release") rollBack(catalog, transaction, kept)
  } else {
    const commits = (word === "commit" || word === "end") && !transaction?.hasFailed
    if (!commits) rollBack(catalog, transaction, 0)
    connection.transaction = undefined
    return commits ? "COMMIT" : "ROLLBACK"
  }
  return word.toUpperCase()
}

/** Executes a statement so that it can be rolled back. Other clients see its changes at once. Errors: SqlError. */
export function executeInTransaction(tokens: Tokens, session: SqlSession): Relation {
  const { connection, catalog, dialect } = session
  const tag = control(tokens, session)
  if (tag !== undefined && tokens.next) warn(session, `the options of ${tag}`)
  if (tag !== undefined) return { tag, columns: [], rows: [] }
  const commitsAtOnce = dialect === "mysql" && ["create", "alter", "drop", "truncate"].some((word) => tokens.sees(word))
  if (commitsAtOnce) connection.transaction = undefined
  else if (connection.beginsItself) connection.transaction ??= { changes: [], savepoints: [] }
  const { transaction } = connection
  if (transaction === undefined) return execute(tokens, session)
  if (transaction.hasFailed) throw new SqlError("aborted")
  const before = tablesOf(catalog)
  try {
    return execute(tokens, session)
  } catch (error) {
    transaction.hasFailed = dialect === "postgres" && error instanceof SqlError && error.kind !== "unsupported"
    throw error
  } finally {
    transaction.changes.push(...changesBetween(before, tablesOf(catalog)))
  }
}
