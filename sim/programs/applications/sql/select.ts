import type { Database, Relation, Row, SqlSession, Table } from "./catalog.ts"
import { databaseOf, isMariaDb, isNumeric, primaryKey, SqlError, spend, warn } from "./catalog.ts"
import { columnAt, commonType, type Expression, ExpressionParser, type ScopeColumn } from "./expression.ts"
import { functions } from "./functions.ts"
import { idOf, latestVersion, lock, rowLocker, visibleRows } from "./isolation.ts"
import { systemTables } from "./system-tables.ts"
import type { Tokens } from "./tokens.ts"
import { compare, rowKey } from "./values.ts"

export const parserOf = (
  tokens: Tokens,
  session: SqlSession,
  scope: ReadonlyArray<ScopeColumn> = [],
): ExpressionParser => new ExpressionParser(tokens, session, scope, () => select(tokens, session))

export const scopeOf = (table: Table, alias = table.name): ReadonlyArray<ScopeColumn> =>
  table.columns.map((column) => ({ ...column, table: alias, primary: primaryKey(table) }))

/** What stands before a dot is a database for MySQL; PostgreSQL's schemas are all one. */
export function readTableName(
  tokens: Tokens,
  session: SqlSession,
): { readonly database: Database; readonly name: string; readonly table: Table | undefined } {
  const first = tokens.name()
  const second = tokens.take(".") && tokens.name()
  const database = databaseOf(session, second && session.dialect === "mysql" ? first : undefined)
  const name = second || first
  return { database, name, table: database.tables.find((one) => one.name === name) }
}

export function readTable(tokens: Tokens, session: SqlSession): Table {
  tokens.take(session.dialect === "mysql" ? "ignore" : "only")
  const { database, name, table } = readTableName(tokens, session)
  if (table) {
    lock(session, idOf(session, table), "shared", "instant")
    return table
  }

  const isServers =
    session.dialect === "mysql" ? /^(mysql|sys|\w+_schema)$/.test(database.name) : name.startsWith("pg_")
  if (isServers) throw new SqlError("unsupported", `the server's own table ${name}`)
  throw new SqlError("noTable", session.dialect === "mysql" ? `${database.name}.${name}` : name)
}

/** A table of one column. */
export const listing = (column: string, items: ReadonlyArray<{ readonly name: string }>): Table & Relation => ({
  name: "",
  tag: "SHOW",
  keys: [],
  columns: [{ name: column, type: "text" }],
  rows: items.map(({ name }) => [name]).sort(),
})

function readSource(tokens: Tokens, session: SqlSession): Table {
  if (session.dialect === "mysql" && tokens.take("dual")) return { name: "dual", keys: [], columns: [], rows: [[]] }
  if (tokens.take("( select")) {
    const { columns, rows } = select(tokens, session)
    tokens.expect(")")
    return { name: "", keys: [], columns: columns.map(({ name, type }) => ({ name, type })), rows }
  }
  tokens.take("pg_catalog .")
  const [start, next] = [tokens.at, tokens.next?.value.toLowerCase() ?? ""]
  if (functions.has(next) && tokens.sees(`${next} (`)) {
    const { name, type, of } = parserOf(tokens, session).operand()
    return { name, keys: [], columns: [{ name, type }], rows: [[of([])]] }
  }
  const words = tokens.seesName
    ? [tokens.name(), ...(tokens.take(".") ? [tokens.name()] : [])].join(" . ").toLowerCase()
    : ""
  const system = Object.hasOwn(systemTables, words) && systemTables[words]
  if (system) return system(session)
  tokens.at = start
  if (/^(pg_|(information|performance)_schema$|mysql$|\()/.test(next) || tokens.sees(`${next} (`))
    throw new SqlError("unsupported", `FROM ${next}`)
  return readTable(tokens, session)
}

const joins = [",", "join", "inner join", "cross join", "left join", "left outer join"]

function readFrom(tokens: Tokens, session: SqlSession) {
  let scope: ReadonlyArray<ScopeColumn> = []
  let rows: ReadonlyArray<Row> = session.describing ? [] : [[]]
  const tables: Array<Table> = []
  for (let join = tokens.take("from"); join; join = tokens.take(...joins)) {
    const table = readSource(tokens, session)
    const visible = visibleRows(session, table)
    tables.push(table)
    scope = [...scope, ...scopeOf(table, tokens.take("as") || tokens.seesName ? tokens.name() : undefined)]
    const matches = parserOf(tokens, session, scope).clause("on")
    const keepsLeft = join.startsWith("left")
    spend(session, rows.length * table.rows.length)
    rows = rows.flatMap((left) => {
      const found = visible
        .map((right) => (left.length === 0 ? right : [...left, ...right]))
        .filter((row) => matches([row]))
      return found.length === 0 && keepsLeft ? [[...left, ...table.columns.map(() => null)]] : found
    })
  }
  return { scope, rows, tables }
}

/** What follows SELECT or RETURNING. */
export const readOutputs = (
  tokens: Tokens,
  session: SqlSession,
  scope: ReadonlyArray<ScopeColumn>,
  parser = parserOf(tokens, session, scope),
): ReadonlyArray<Expression> =>
  tokens
    .list(() => {
      const { at: start, next } = tokens
      const star = tokens.take("*", `${next?.source.toLowerCase()} . *`)
      if (star) return scope.flatMap((one, at) => (star === "*" || one.table === next?.value ? columnAt(one, at) : []))
      const output = parser.read()
      const isQuoted = session.dialect === "mysql" && !scope.some(({ name }) => name === output.name)
      const written = tokens.written(start)
      // MySQL names a column in the case in which the query has it.
      const [spelt = ""] = session.dialect === "mysql" ? (/\w+(?=`?$)/.exec(written) ?? []) : []
      const own = spelt.toLowerCase() === output.name.toLowerCase() ? spelt : output.name
      const name = isQuoted ? (written === next?.source && next.kind === "text" ? next.value : written) : own
      return [{ ...output, name: tokens.take("as") || tokens.seesName ? tokens.name() : name }]
    })
    .flat()

function groupsOf(rows: ReadonlyArray<Row>, keyOf: (row: Row) => string): ReadonlyArray<ReadonlyArray<Row>> {
  const groups = new Map<string, Array<Row>>()
  for (const row of rows) {
    const key = keyOf(row)
    const group = groups.get(key) ?? []
    groups.set(key, group)
    group.push(row)
  }
  return [...groups.values()]
}

/** A SELECT before its order and its limit: each group gives a row. */
interface Selection {
  readonly columns: ReadonlyArray<Expression>
  readonly groups: ReadonlyArray<ReadonlyArray<Row>>
  readonly parser: ExpressionParser
  readonly isDistinct: boolean
  /** If each group is one row of a stored table. */
  readonly source?: { readonly table: Table; readonly isWanted: (group: ReadonlyArray<Row>) => boolean }
}

function rowsOf({ columns, groups, isDistinct }: Selection, session: SqlSession): ReadonlyArray<Row> {
  if (session.describing) return []
  const rows = groups.map((group) => columns.map(({ of }) => of(group)))
  return isDistinct ? groupsOf(rows, (row) => rowKey(row, columns, session)).map(([row = []]) => row) : rows
}

/** A column has one value for a group if it, or the primary key of its table, is among the keys. MariaDB takes any row's. */
function checkGrouped(columns: ReadonlyArray<Expression>, keys: ReadonlyArray<Expression>, session: SqlSession): void {
  const grouped = keys.flatMap(({ uses = [] }) => uses)
  for (const { table, name, primary } of columns.flatMap(({ uses = [] }) => uses)) {
    const isKey = (column: string): boolean => grouped.some((one) => one.table === table && one.name === column)
    if (isKey(name) || primary?.every(isKey) || isMariaDb(session)) continue
    if (session.dialect === "postgres") throw new SqlError("ungrouped", `${table}.${name}`)
    warn(session, `only_full_group_by, which may reject ${name}`)
  }
}

/** What to group or order by: also the name or the number of a column of the result. */
function readKey(tokens: Tokens, { columns, parser }: Pick<Selection, "columns" | "parser">): Expression {
  const word = tokens.next?.value
  const isAlone = !["(", ".", "+", "-", "*", "/"].some((symbol) => tokens.sees(`${word} ${symbol}`))
  const named = isAlone && (columns[Number(word) - 1] ?? columns.find(({ name }) => name === word))
  if (named) tokens.skip()
  return named || parser.read()
}

function sortGroups(groups: Array<ReadonlyArray<Row>>, { of, type }: Expression, sign: number, session: SqlSession) {
  groups.sort((a, b) => sign * compare(of(a), of(b), type, session))
  const texts = session.dialect === "postgres" && type === "text" ? groups.flatMap((group) => of(group) ?? []) : []
  const isMixed = [/^[a-z]/, /^[A-Z\x80-\xff]/].every((start) => texts.some((text) => start.test(String(text))))
  if (isMixed) warn(session, "the collation en_US.utf8: texts are sorted by their bytes")
}

function readSelection(tokens: Tokens, session: SqlSession): Selection {
  const isDistinct = tokens.take("distinct") !== undefined
  // The tables first, which give names their meaning.
  const start = tokens.at
  tokens.skipTo("from", "where", "order", "limit", "union", ")")
  const from = tokens.at
  const { scope, rows, tables } = readFrom(tokens, session)
  const end = tokens.at
  const parser = parserOf(tokens, session, scope)
  tokens.at = start
  const columns = readOutputs(tokens, session, scope, parser)
  if (tokens.at !== from) throw tokens.error()
  tokens.at = end

  const isWanted = parser.clause("where")
  const wanted = rows.filter((row) => isWanted([row]))
  const keys = tokens.take("group by") ? tokens.list(() => readKey(tokens, { columns, parser })) : undefined
  const isKept = parser.clause("having")
  const ungrouped = parser.hasAggregate ? [wanted] : wanted.map((row) => [row])
  const valuesIn = (row: Row): Row => keys?.map(({ of }) => of([row])) ?? []
  const groups = (keys ? groupsOf(wanted, (row) => rowKey(valuesIn(row), keys, session)) : ungrouped).filter(isKept)
  if (keys || parser.hasAggregate) checkGrouped(columns, keys ?? [], session)
  if (keys && isMariaDb(session)) for (const key of keys.toReversed()) sortGroups(groups, key, 1, session)

  const [table] = tables
  const isPlain = table?.name && tables.length === 1 && !keys && !parser.hasAggregate && !isDistinct
  return { columns, groups, parser, isDistinct, ...(isPlain && { source: { table, isWanted } }) }
}

/** Reads what follows FOR UPDATE, and locks the first `count` rows that still meet the condition. */
function lockGroups(
  tokens: Tokens,
  session: SqlSession,
  { source, groups }: Selection,
  count: number,
): Selection["groups"] {
  const option = tokens.take("nowait", "skip locked")
  if (source === undefined) {
    if (option) throw new SqlError("unsupported", `${option.toUpperCase()} in a join or a derived table`)
    warn(session, "row locks in a join or a derived table")
    return groups
  }

  const lockRow = rowLocker(session, source.table, option)
  const locked: Array<ReadonlyArray<Row>> = []
  for (const [row = []] of groups) {
    if (locked.length >= count) break
    const latest = latestVersion(session, source.table, row)
    if (latest && lockRow(latest) && (latest === row || source.isWanted([latest]))) locked.push([latest])
  }
  return locked
}

/** Reads the SELECT after a UNION. A column gets a type that holds the values of both. */
function readUnion(tokens: Tokens, session: SqlSession, left: Selection, keepsAll: boolean): Selection {
  const right = readSelection(tokens, session)
  if (left.columns.length !== right.columns.length) throw new SqlError("unionWidth")
  const sides = [left, right].map((side) => ({ columns: side.columns, rows: rowsOf(side, session) }))
  const scope = left.columns.map(({ name, type }, at): ScopeColumn => {
    // NULL has no type of its own.
    const types = sides.flatMap(
      ({ columns, rows }) => (rows.some((row) => row[at] !== null) && columns[at]?.type) || [],
    )
    const [a = type, b = a] = types
    const wider = isNumeric(a) && isNumeric(b) ? commonType(a, b) : "text"
    return { name, table: "", type: a === b ? a : wider }
  })
  const all = sides.flatMap(({ rows }) => rows)
  spend(session, all.length)
  const groups = keepsAll ? all.map((row) => [row]) : groupsOf(all, (row) => rowKey(row, scope, session))
  return { columns: scope.map(columnAt), groups, parser: parserOf(tokens, session, scope), isDistinct: false }
}

/** Reads and executes what follows the word SELECT. */
export function select(tokens: Tokens, session: SqlSession): Relation {
  const takeUnion = () => tokens.take("union all select", "union distinct select", "union select")
  let selection = readSelection(tokens, session)
  for (let kind = takeUnion(); kind; kind = takeUnion())
    selection = readUnion(tokens, session, selection, kind === "union all select")
  const { columns, parser } = selection
  const order = tokens.take("order by")
    ? tokens.list(() => ({ ...readKey(tokens, selection), sign: tokens.take("asc", "desc") === "desc" ? -1 : 1 }))
    : []
  const groups = [...selection.groups]
  for (const key of order.reverse()) sortGroups(groups, key, key.sign, session)

  const counts = tokens.take("limit") ? tokens.list(() => Number(parser.read().of([]) ?? groups.length)) : []
  const limit = counts.pop() ?? groups.length
  const offset = tokens.take("offset") ? Number(parser.read().of([])) : (counts[0] ?? 0)
  const shown = tokens.take("for update")
    ? lockGroups(tokens, session, { ...selection, groups }, offset + limit)
    : groups
  const page = rowsOf({ ...selection, groups: shown }, session).slice(offset, offset + limit)
  return { tag: `SELECT ${page.length}`, columns, rows: page }
}
