import type { Relation, Row, SqlSession, Table, TableColumn, Value } from "./catalog.ts"
import { indexOf, SqlError, spend, warn } from "./catalog.ts"
import { inKeyOrder } from "./changes.ts"
import { type Expression, inferParameter, type ScopeColumn } from "./expression.ts"
import { withReferences } from "./foreign-keys.ts"
import { asSuccessor, idOf, lock, rowLocker, targetRows } from "./isolation.ts"
import { nextNumber } from "./restart.ts"
import { parserOf, readOutputs, readTable, scopeOf, select } from "./select.ts"
import { Tokens } from "./tokens.ts"
import { cast, rowKey } from "./values.ts"

/** An expression that a table keeps as text. */
export const compile = (text: string, session: SqlSession, table?: Table): Expression =>
  parserOf(new Tokens(text, session.dialect), session, table && scopeOf(table)).operand()

export const defaultOf = (column: TableColumn, session: SqlSession): Value =>
  column.serial === undefined ? compile(column.default ?? "null", session).of([]) : nextNumber(column, session.dialect)

/** Converts the values of a row, and checks its constraints. Errors: SqlError. */
export function rowChecker(table: Table, session: SqlSession): (row: Row) => Row {
  const checks = (table.checks ?? []).map(({ name, condition }) => ({ ...compile(condition, session, table), name }))
  return (given) => {
    const row = table.columns.map((column, at) => cast(given[at] ?? null, column, session))
    const missing = table.columns.find(({ isRequired }, at) => isRequired && row[at] === null)
    const broken = missing ?? checks.find(({ of }) => Number(of([row]) ?? 1) === 0)
    if (broken) throw new SqlError(missing ? "required" : "check", broken.name, table.name)
    return row
  }
}

/** Every change of a table's definition makes new rows, so a row's keys stay the same. */
const knownKeys = new WeakMap<Row, ReadonlyArray<string>>()

/** What no other row may have: for each key its name and its values. */
function keysOf(table: Table, row: Row, session: SqlSession): ReadonlyArray<string> {
  const keyOf = ({ name, columns }: Table["keys"][number]) => {
    const places = columns.map((column) => indexOf(table, column))
    const values = places.map((at) => row[at] ?? null)
    const types = places.map((at) => table.columns[at])
    return values.includes(null) ? [] : `${name}\n${rowKey(values, types, session)}`
  }
  return knownKeys.get(row) ?? knownKeys.set(row, table.keys.flatMap(keyOf)).get(row) ?? []
}

export function checkUnique(table: Table, rows: ReadonlyArray<Row>, session: SqlSession): void {
  const seen = new Set<string>()
  for (const row of rows)
    for (const key of keysOf(table, row, session))
      if (seen.size === seen.add(key).size) throw new SqlError("duplicate", key.split("\n")[0])
}

/** Whether a key is a duplicate is open while another transaction adds or removes it. */
function lockKeys(session: SqlSession, table: Table, rows: ReadonlyArray<Row>, span?: "instant"): void {
  const id = idOf(session, table)
  for (const key of rows.flatMap((row) => keysOf(table, row, session)))
    lock(session, `${id}\0key ${key}`, "exclusive", span)
}

/** Ends a statement that changes rows. The table gets them only if nothing is wrong. */
function commit(
  tokens: Tokens,
  session: SqlSession,
  table: Table,
  change: { readonly tag: string; readonly all: ReadonlyArray<Row>; readonly changed: ReadonlyArray<Row> },
  alias?: string,
): Relation {
  const { tag, all, changed } = change
  const columns = tokens.take("returning") ? readOutputs(tokens, session, scopeOf(table, alias)) : []
  if (tokens.next) throw tokens.error()
  spend(session, all.length)
  lockKeys(session, table, changed)
  checkUnique(table, all, session)
  const rows = columns.length > 0 ? changed.map((row) => columns.map(({ of }) => of([row]))) : []

  for (const [affected, next] of withReferences(session, table, all, tag === "DELETE" ? [] : changed)) {
    const kept = new Set(next)
    lockKeys(
      session,
      affected,
      affected.rows.filter((row) => !kept.has(row)),
    )
    affected.rows = next
  }

  // Without ORDER BY, PostgreSQL returns those rows last that it wrote last.
  const written = new Set(changed)
  if (session.dialect === "mysql") table.rows = inKeyOrder(table, table.rows, session)
  else table.rows = table.rows.toSorted((a, b) => Number(written.has(a)) - Number(written.has(b)))
  return { tag: `${tag} ${changed.length}`, columns, rows }
}

/** `a = 1, b = 2`, by the places of the columns. */
const readPairs = (tokens: Tokens, session: SqlSession, table: Table, scope?: ReadonlyArray<ScopeColumn>) =>
  tokens.list(() => {
    const at = indexOf(table, tokens.name())
    tokens.expect("=")
    if (tokens.sees("default")) throw tokens.error()
    const value = parserOf(tokens, session, scope).read()
    inferParameter(value, table.columns[at]?.type, session)
    return { ...value, at }
  })

/** What follows SET, as the change of a row. In MySQL an assignment sees those before it. */
function readAssignments(tokens: Tokens, session: SqlSession, table: Table, scope = scopeOf(table)): (row: Row) => Row {
  const pairs = readPairs(tokens, session, table, scope)
  const check = rowChecker(table, session)
  const isMysql = session.dialect === "mysql"
  return (before) => check(pairs.reduce((row, { at, of }) => row.with(at, of([isMysql ? row : before])), before))
}

function readNewRows(tokens: Tokens, session: SqlSession, table: Table): ReadonlyArray<Row> {
  const pairs = session.dialect === "mysql" && tokens.take("set") ? readPairs(tokens, session, table) : undefined
  const named = tokens.sees("(") ? tokens.group(() => indexOf(table, tokens.name())) : pairs?.map(({ at }) => at)
  const places = named ?? [...table.columns.keys()]
  const check = rowChecker(table, session)
  const readValue = () => (tokens.take("default") ? undefined : parserOf(tokens, session).read())
  const readRow = () =>
    tokens.group(readValue).map((value, at) => {
      if (value) inferParameter(value, table.columns[places[at] ?? -1]?.type, session)
      return value?.of([])
    })
  const source = pairs ? "set" : tokens.take("default values", "select", "values", "value")
  if (source === undefined) throw tokens.error()
  const given =
    source === "select"
      ? select(tokens, session).rows
      : source.startsWith("value")
        ? tokens.list(readRow)
        : [pairs?.map(({ of }) => of([])) ?? []]
  if (session.describing) return []

  return given.map((values) => {
    if (values.length > places.length) throw new SqlError("count", "expressions than target columns")
    if (values.length > 0 && values.length < places.length && (named || session.dialect === "mysql"))
      throw new SqlError("count", "target columns than expressions")
    const row = table.columns.map((column, at) => {
      const value = values[places.indexOf(at)]
      // AUTO_INCREMENT follows the numbers that are given; a sequence does not.
      const follows = session.dialect === "mysql" && column.serial !== undefined
      if (follows) column.serial = Math.max(column.serial ?? 0, Number(value) || 0)
      const isEmpty = value === null || (!value && !session.connection.keepsZero)
      return value === undefined || (follows && isEmpty) ? defaultOf(column, session) : value
    })
    return check(row)
  })
}

export function insert(tokens: Tokens, session: SqlSession): Relation {
  const ignores = tokens.take("ignore")
  tokens.expect("into")
  const table = readTable(tokens, session)
  const alias = session.dialect === "postgres" && tokens.take("as") ? tokens.name() : undefined
  const added = readNewRows(tokens, session, table)
  if (session.dialect === "postgres" && tokens.sees("on conflict do update")) throw new SqlError("noConflictTarget")
  if (tokens.take("on conflict") && !tokens.sees("do")) {
    tokens.skipTo("do")
    if (table.keys.length !== 1) warn(session, "the target of ON CONFLICT: a conflict on any key counts")
  }
  const scope = [...scopeOf(table, alias), ...scopeOf(table, "excluded")]
  const merge = tokens.take("do update set", "on duplicate key update")
    ? readAssignments(tokens, session, table, scope)
    : undefined
  const mayMerge =
    merge && session.dialect === "postgres" ? parserOf(tokens, session, scope).clause("where") : () => true
  const isResolved = merge || ignores || tokens.take("do nothing")

  const lockRow = rowLocker(session, table)
  lockKeys(session, table, added, "instant")

  const all = [...table.rows]
  const holders = new Map(
    isResolved ? all.flatMap((row, at) => keysOf(table, row, session).map((key) => [key, at] as const)) : [],
  )
  const changed: Array<Row> = []
  for (const row of added) {
    const keys = isResolved ? keysOf(table, row, session) : []
    const at = keys.flatMap((key) => holders.get(key) ?? [])[0] ?? all.length
    const before = all[at]
    if (before && merge) lockRow(before)
    if (before && !mayMerge([[...before, ...row]])) continue
    const next = before ? merge?.([...before, ...row]) : row
    if (!next) continue
    for (const key of keys) holders.set(key, at)
    all[at] = before ? asSuccessor(session, before, next) : next
    changed.push(next)
  }
  const insertId = Number(changed[0]?.[table.columns.findIndex(({ serial }) => serial !== undefined)] ?? 0)
  return { ...commit(tokens, session, table, { tag: "INSERT 0", all, changed }, alias), insertId }
}

export function update(tokens: Tokens, session: SqlSession): Relation {
  const table = readTable(tokens, session)
  tokens.expect("set")
  const change = readAssignments(tokens, session, table)
  const isWanted = parserOf(tokens, session, scopeOf(table)).clause("where")
  const targets = targetRows(session, table, isWanted)

  // PostgreSQL checks a new row before it waits for the old one.
  if (session.dialect === "mysql") targets.forEach(rowLocker(session, table))
  const all = table.rows.map((row) => (targets.has(row) ? asSuccessor(session, row, change(row)) : row))
  if (session.dialect === "postgres") targets.forEach(rowLocker(session, table))

  const changed = all.filter((row, at) => row !== table.rows[at])
  return commit(tokens, session, table, { tag: "UPDATE", all, changed })
}

export function deleteRows(tokens: Tokens, session: SqlSession): Relation {
  const table = readTable(tokens, session)
  const isWanted = parserOf(tokens, session, scopeOf(table)).clause("where")
  const targets = targetRows(session, table, isWanted)
  targets.forEach(rowLocker(session, table))
  const all = table.rows.filter((row) => !targets.has(row))
  return commit(tokens, session, table, { tag: "DELETE", all, changed: [...targets] })
}
