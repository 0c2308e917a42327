import {
  cast,
  indexOf,
  type Relation,
  type Row,
  SqlError,
  type SqlSession,
  spend,
  type Table,
  type TableColumn,
  type Value,
} from "./catalog.ts"
import type { ScopeColumn } from "./expression.ts"
import { withReferences } from "./foreign-keys.ts"
import { parserOf, readOutputs, readTable, scopeOf, select } from "./select.ts"
import { Tokens } from "./tokens.ts"

export function defaultOf(column: TableColumn, session: SqlSession): Value {
  if (column.serial !== undefined) return ++column.serial
  return parserOf(new Tokens(column.default ?? "null", session.dialect), session)
    .read()
    .of([])
}

const checked = ({ columns }: Table, row: Row): Row =>
  columns.map(({ name, type, scale, isRequired }, at) => {
    const value = cast(row[at] ?? null, type, scale)
    if (value === null && isRequired) throw new SqlError("required", name)
    return value
  })

/** What no other row may have: for each key its name and its values. */
const keysOf = (table: Table, row: Row): ReadonlyArray<string> =>
  table.keys.flatMap(({ name, columns }) => {
    const values = columns.map((column) => row[indexOf(table, column)])
    return values.includes(null) ? [] : `${name}\n${JSON.stringify(values)}`
  })

/** Ends a statement that changes rows. The table gets them only if nothing is wrong. */
function commit(
  tokens: Tokens,
  session: SqlSession,
  table: Table,
  change: { readonly tag: string; readonly all: ReadonlyArray<Row>; readonly changed: ReadonlyArray<Row> },
): Relation {
  const { tag, all, changed } = change
  const columns = tokens.take("returning") ? readOutputs(tokens, session, scopeOf(table)) : []
  if (tokens.next) throw tokens.error()
  spend(session, all.length)
  const seen = new Set<string>()
  for (const key of all.flatMap((row) => keysOf(table, row))) {
    if (seen.has(key)) throw new SqlError("duplicate", key.split("\n")[0])
    seen.add(key)
  }
  const rows = columns.length > 0 ? changed.map((row) => columns.map(({ of }) => of([row]))) : []
  for (const [one, next] of withReferences(session, table, all, tag === "DELETE" ? [] : changed)) one.rows = next
  return { tag: `${tag} ${changed.length}`, columns, rows }
}

/** What follows SET, as the change of a row. */
function readAssignments(
  tokens: Tokens,
  session: SqlSession,
  table: Table,
  scope: ReadonlyArray<ScopeColumn>,
): (row: Row) => Row {
  const assignments = new Map(
    tokens.list(() => {
      const at = indexOf(table, tokens.name())
      tokens.expect("=")
      return [at, parserOf(tokens, session, scope).read().of] as const
    }),
  )
  return (row) =>
    checked(
      table,
      row.map((value, at) => (assignments.get(at) ?? (() => value))([row])),
    )
}

function readNewRows(tokens: Tokens, session: SqlSession, table: Table): ReadonlyArray<Row> {
  if (session.dialect === "mysql" && tokens.take("set")) {
    const given = new Map(
      tokens.list(() => {
        const at = indexOf(table, tokens.name())
        tokens.expect("=")
        return [at, parserOf(tokens, session).read().of([])] as const
      }),
    )
    return [
      checked(
        table,
        table.columns.map((column, at) => (given.has(at) ? (given.get(at) ?? null) : defaultOf(column, session))),
      ),
    ]
  }
  const places = tokens.sees("(") ? tokens.group(() => indexOf(table, tokens.name())) : [...table.columns.keys()]
  const readValue = () => (tokens.take("default") ? undefined : parserOf(tokens, session).read().of([]))
  const source = tokens.take("default values", "select", "values", "value")
  if (source === undefined) throw tokens.error()
  const given =
    source === "select"
      ? select(tokens, session).rows
      : source === "default values"
        ? [[]]
        : tokens.list(() => tokens.group(readValue))
  return given.map((values) => {
    if (values.length > places.length) throw new SqlError("count")
    const row = table.columns.map((column, at) => {
      const value = values[places.indexOf(at)]
      // AUTO_INCREMENT follows the numbers that are given; a sequence does not.
      const follows = session.dialect === "mysql" && column.serial !== undefined
      if (follows) column.serial = Math.max(column.serial ?? 0, Number(value) || 0)
      const isEmpty = value === null || (!value && !session.connection.keepsZero)
      return value === undefined || (follows && isEmpty) ? defaultOf(column, session) : value
    })
    return checked(table, row)
  })
}

export function insert(tokens: Tokens, session: SqlSession): Relation {
  const ignores = tokens.take("ignore")
  tokens.expect("into")
  const table = readTable(tokens, session)
  const added = readNewRows(tokens, session, table)
  if (tokens.take("on conflict")) tokens.skipTo("do")
  const scope = [...scopeOf(table), ...scopeOf(table, "excluded")]
  const merge = tokens.take("do update set", "on duplicate key update")
    ? readAssignments(tokens, session, table, scope)
    : undefined
  const isResolved = merge || ignores || tokens.take("do nothing")
  const all = [...table.rows]
  const holders = new Map(
    isResolved ? all.flatMap((row, at) => keysOf(table, row).map((key) => [key, at] as const)) : [],
  )
  const changed: Array<Row> = []
  for (const row of added) {
    const keys = isResolved ? keysOf(table, row) : []
    const at = keys.flatMap((key) => holders.get(key) ?? [])[0] ?? all.length
    const before = all[at]
    const next = before ? merge?.([...before, ...row]) : row
    if (!next) continue
    for (const key of keys) holders.set(key, at)
    all[at] = next
    changed.push(next)
  }
  const insertId = Number(changed[0]?.[table.columns.findIndex(({ serial }) => serial !== undefined)] ?? 0)
  return { ...commit(tokens, session, table, { tag: "INSERT 0", all, changed }), insertId }
}

export function update(tokens: Tokens, session: SqlSession): Relation {
  const table = readTable(tokens, session)
  tokens.expect("set")
  const change = readAssignments(tokens, session, table, scopeOf(table))
  const isWanted = parserOf(tokens, session, scopeOf(table)).clause("where")
  const all = table.rows.map((row) => (isWanted([row]) ? change(row) : row))
  return commit(tokens, session, table, {
    tag: "UPDATE",
    all,
    changed: all.filter((row, at) => row !== table.rows[at]),
  })
}

export function deleteRows(tokens: Tokens, session: SqlSession): Relation {
  const table = readTable(tokens, session)
  const isWanted = parserOf(tokens, session, scopeOf(table)).clause("where")
  const changed = table.rows.filter((row) => isWanted([row]))
  return commit(tokens, session, table, { tag: "DELETE", all: table.rows.filter((row) => !isWanted([row])), changed })
}
