import type { Catalog, Relation, SqlSession, Transaction, UserChanges } from "./catalog.ts"
import { SqlError, warn } from "./catalog.ts"
import { draftOf, rowChange, tablesOf, withChanges } from "./changes.ts"
import { lock } from "./isolation.ts"
import { LockWait } from "./locks.ts"
import { execute } from "./statements.ts"
import type { Tokens } from "./tokens.ts"

function begin({ connection, dialect, now }: SqlSession, isImplicit: boolean): Transaction {
  const began = dialect === "postgres" && { beganAt: now }
  connection.transaction ??= { ...began, isImplicit, changes: new Map(), origins: new WeakMap(), savepoints: [] }
  connection.transaction.isImplicit &&= isImplicit
  return connection.transaction
}

const withUserChanges = (users: Catalog["users"], changes: UserChanges = new Map()): Catalog["users"] => [
  ...users.filter(({ name }) => !changes.has(name)),
  ...[...changes].flatMap(([name, password]) => (password === null ? [] : { name, password })),
]

function recordUsers(transaction: Transaction, before: Catalog["users"], after: Catalog["users"]): void {
  const changes = new Map(transaction.users)
  for (const user of before) if (!after.includes(user)) changes.set(user.name, null)
  for (const user of after) if (!before.includes(user)) changes.set(user.name, user.password)
  transaction.users = changes
}

/** Ends the open transaction, if there is one. A commit goes into the session's catalog. */
export function endTransaction(session: SqlSession, how: "COMMIT" | "ROLLBACK"): void {
  const { connection, catalog, locks } = session
  const changes = connection.transaction?.changes
  if (changes?.size && how === "COMMIT") {
    catalog.databases = withChanges(session, changes).databases
    session.hasCommitted = true
    locks?.announce(changes)
  }
  const users = connection.transaction?.users
  if (users && how === "COMMIT") {
    catalog.users = withUserChanges(catalog.users, users)
    session.hasCommitted = true
  }
  const kept_ms = connection.transaction?.timeout?.kept_ms
  if (connection.backend && kept_ms !== undefined && how === "COMMIT") connection.backend.timeout_ms = kept_ms
  connection.transaction = undefined
  locks?.end("transaction")
}

function leaveSavepoint(tokens: Tokens, { connection, dialect, locks }: SqlSession, rollsBack: boolean): void {
  const { transaction } = connection
  const [, name] = [tokens.take("savepoint"), tokens.name()]
  const savepoint = transaction?.savepoints.findLast((saved) => saved.name === name)
  if (!transaction || !savepoint) throw new SqlError("noSavepoint", name)
  transaction.savepoints.splice(transaction.savepoints.indexOf(savepoint) + Number(rollsBack))
  if (!rollsBack) return

  transaction.changes = savepoint.changes
  transaction.users = savepoint.users
  transaction.timeout = savepoint.timeout
  transaction.hasFailed = false
  // InnoDB keeps its row locks.
  if (dialect === "postgres") locks?.end("transaction", savepoint.locks)
}

/** A statement about the transaction itself, and its tag. Undefined: it is another one. */
function control(tokens: Tokens, session: SqlSession): string | undefined {
  const { connection, locks } = session
  const hasFailed = connection.transaction?.hasFailed
  if (hasFailed && !["commit", "end", "rollback", "abort"].some((word) => tokens.sees(word)))
    throw new SqlError("aborted")
  const word = tokens.take("begin", "start transaction", "commit", "end", "rollback", "abort", "savepoint", "release")
  if (word === undefined) return undefined
  tokens.take("work", "transaction")

  if (word === "begin" || word === "start transaction") begin(session, false)
  else if (word === "savepoint") {
    const { savepoints, changes, users, timeout } = begin(session, !connection.beginsItself)
    savepoints.push({ name: tokens.name(), changes, users, timeout, locks: locks?.count ?? 0 })
  } else if (word === "release" || tokens.take("to")) leaveSavepoint(tokens, session, word !== "release")
  else {
    const how = (word === "commit" || word === "end") && !hasFailed ? "COMMIT" : "ROLLBACK"
    endTransaction(session, how)
    return how
  }
  return word.toUpperCase()
}

/** Adds what a statement has made of its copy of the catalog to the transaction. Errors: LockWait, SqlError. */
function record(session: SqlSession, transaction: Transaction, before: Catalog, after: Catalog, isDdl: boolean): void {
  const { catalog } = session
  const [committed, oldTables, newTables] = [tablesOf(catalog), tablesOf(before), tablesOf(after)]
  const changes = new Map(transaction.changes)
  for (const id of new Set([...oldTables.keys(), ...newTables.keys()])) {
    const [base, old, table] = [committed.get(id), oldTables.get(id), newTables.get(id)]
    // A change of the definition makes new rows too.
    if (old && old.rows === table?.rows) continue

    if (isDdl || !base || !table || changes.get(id)?.kind === "table") {
      lock(session, id, "exclusive")
      changes.set(id, { kind: "table", table })
    } else changes.set(id, rowChange(base, table, transaction.origins))
  }
  transaction.changes = changes
  if (after.users !== before.users) recordUsers(transaction, before.users, after.users)

  // Databases are outside of transactions.
  catalog.databases = after.databases.map(
    ({ name }) => catalog.databases.find((database) => database.name === name) ?? { name, tables: [] },
  )
}

/** Other clients must not get the numbers that a statement has used, whatever becomes of it. */
function keepSerials({ catalog }: SqlSession, { changes }: Transaction, after: Catalog): void {
  const committed = tablesOf(catalog)
  for (const [id, { columns }] of tablesOf(after)) {
    const change = changes.get(id)
    const table = change?.kind === "table" ? change.table : committed.get(id)
    columns.forEach(({ serial, logged }, at) => {
      const column = table?.columns[at]
      if (column && serial !== undefined) Object.assign(column, { serial, logged })
    })
  }
}

export function abort(session: SqlSession, transaction: Transaction, { kind }: SqlError): void {
  if (session.dialect === "mysql") {
    if (kind === "rowDeadlock") endTransaction(session, "ROLLBACK")
  } else if (kind !== "unsupported") {
    transaction.hasFailed = true
    session.locks?.end("transaction", transaction.savepoints.at(-1)?.locks)
  }
}

/** Executes a statement in the open transaction, or in an implicit one that the caller ends. Errors: LockWait, SqlError. */
export function executeInTransaction(tokens: Tokens, session: SqlSession): Relation {
  const { connection, dialect, locks } = session
  const sees = (...words: ReadonlyArray<string>): boolean => words.some((word) => tokens.sees(word))
  const isDdl = sees("create", "alter", "drop", "truncate")
  const commitsFirst =
    dialect === "mysql" && (isDdl || sees("begin", "start", "lock", "unlock", "grant", "flush", "analyze"))
  if (commitsFirst && !connection.transaction?.isImplicit) endTransaction(session, "COMMIT")

  const tag = control(tokens, session)
  if (tag !== undefined && tokens.next) warn(session, `the options of ${tag}`)
  if (tag !== undefined) return { tag, columns: [], rows: [] }

  const transaction = begin(session, commitsFirst || !connection.beginsItself)
  const users = withUserChanges(session.catalog.users, transaction.users)
  const before = { ...withChanges(session, transaction.changes), users }
  const draft = { ...session, catalog: draftOf(before) }
  try {
    const relation = execute(tokens, draft)
    record(session, transaction, before, draft.catalog, isDdl)
    keepSerials(session, transaction, draft.catalog)
    session.database = draft.database
    return relation
  } catch (error) {
    // MySQL's writers go on with the latest rows instead.
    if (error instanceof LockWait && locks && dialect === "postgres")
      locks.snapshot ??= { catalog: before, commits: [] }
    if (error instanceof SqlError) {
      if (!isDdl) keepSerials(session, transaction, draft.catalog)
      abort(session, transaction, error)
    }
    throw error
  } finally {
    session.work = draft.work
  }
}
