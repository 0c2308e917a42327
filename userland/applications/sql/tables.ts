import {
  cast,
  databaseOf,
  type ForeignKey,
  indexOf,
  SqlError,
  type SqlSession,
  type Table,
  type TableColumn,
  typeNamed,
} from "./catalog.ts"
import { setSequence } from "./functions.ts"
import { defaultOf } from "./rows.ts"
import { parserOf, readTable, readTableName } from "./select.ts"
import type { Tokens } from "./tokens.ts"

function addKey(table: Table, kind: string, columns: ReadonlyArray<string>): void {
  table.keys.push({ name: `${table.name}_${kind === "unique" ? `${columns.join("_")}_key` : "pkey"}`, columns })
}

/** What follows REFERENCES. A key that is checked at the end of a transaction is not enforced. */
function readReference(
  tokens: Tokens,
  session: SqlSession,
  table: Table,
  columns: ReadonlyArray<string>,
  name?: string,
): void {
  const parent = readTableName(tokens, session)
  const { skipsForeignKeys, toleratesOrphans } = session.connection
  const isChecked = !skipsForeignKeys && !toleratesOrphans && parent.name !== table.name
  if (isChecked && !parent.table) throw new SqlError("noTable", parent.name)
  const targets = tokens.sees("(") ? tokens.group(() => tokens.name()) : []
  let key: ForeignKey = {
    name: name ?? `${table.name}_${columns.join("_")}_fkey`,
    columns,
    table: parent.name,
    targets,
  }
  tokens.take("match simple", "match full")
  for (let event = tokens.take("on delete", "on update"); event; event = tokens.take("on delete", "on update")) {
    const action = tokens.take("cascade", "set null", "set default", "restrict", "no action")
    if (action === "cascade" || action === "set null")
      key = { ...key, [event === "on delete" ? "onDelete" : "onUpdate"]: action }
  }
  if (!tokens.take("deferrable")) table.references = [...(table.references ?? []), key]
}

function readDefault(tokens: Tokens, session: SqlSession, column: TableColumn): void {
  const start = tokens.at
  if (tokens.take("nextval")) {
    tokens.skip()
    column.serial ??= 0
  } else if (parserOf(tokens, session).operand()) column.default = tokens.since(start)
}

/** A column or a constraint. Checks are taken, and not enforced. */
function readDefinition(tokens: Tokens, session: SqlSession, table: Table): void {
  const name = tokens.take("constraint") && tokens.seesName && !tokens.sees("foreign key") ? tokens.name() : undefined
  const key = tokens.take("primary key", "unique")
  if (key) {
    tokens.skipTo("(")
    addKey(
      table,
      key,
      tokens.group(() => {
        const column = tokens.name()
        // An order, or the length of a prefix.
        tokens.skipTo(",", ")")
        return column
      }),
    )
  }
  const isForeign = tokens.take("foreign key")
  if (isForeign) {
    tokens.skipTo("(")
    const columns = tokens.group(() => tokens.name())
    tokens.expect("references")
    readReference(tokens, session, table, columns, name)
  }
  const isIndex = session.dialect === "mysql" && tokens.take("key", "index", "fulltext")
  if (key || isIndex || isForeign || tokens.take("check")) tokens.skipTo(",", ")")
  else table.columns.push(readColumn(tokens, session, table))
}

function readColumn(tokens: Tokens, session: SqlSession, table: Table): TableColumn {
  const [name, type] = [tokens.name(), tokens.name().toLowerCase()]
  const column: TableColumn = { name, type: typeNamed(type), ...(type.endsWith("serial") && { serial: 0 }) }
  const parser = parserOf(tokens, session)
  if (column.type === "numeric" && tokens.sees("(")) column.scale = Number(tokens.group(parser.read)[1]?.of([]) ?? 0)
  while (tokens.next && !tokens.sees(",") && !tokens.sees(")")) {
    const word = tokens.take(
      "primary key",
      "unique",
      "not null",
      "auto_increment",
      "as identity",
      "by default",
      "default",
      ...(session.dialect === "postgres" || session.isSqlite ? ["references"] : []),
    )
    if (word === "references") readReference(tokens, session, table, [name])
    if (word === undefined) tokens.skip()
    if (word === "primary key" || word === "unique") addKey(table, word, [name])
    if (word === "primary key" || word === "not null") column.isRequired = true
    if (word === "auto_increment" || word === "as identity") column.serial = 0
    if (word === "as identity" && tokens.take("( start with")) {
      column.serial = Number(parser.operand().of([])) - 1
      tokens.skipTo(")")
      tokens.expect(")")
    }
    if (word === "default") readDefault(tokens, session, column)
  }
  return column
}

/** What follows the table option AUTO_INCREMENT: the next number. */
function readNextNumber(tokens: Tokens, { columns }: Table): void {
  tokens.take("=")
  const last = Number(tokens.next?.value) - 1 || 0
  for (const column of columns) if (column.serial !== undefined) column.serial = Math.max(column.serial, last)
}

export function createTable(tokens: Tokens, session: SqlSession): undefined {
  const mayExist = tokens.take("if not exists")
  const { database, name, table: found } = readTableName(tokens, session)
  if (found && !mayExist) throw new SqlError("hasTable", name)
  const table: Table = { name, columns: [], keys: [], rows: [] }
  tokens.group(() => readDefinition(tokens, session, table))
  tokens.skipTo("auto_increment")
  if (tokens.take("auto_increment")) readNextNumber(tokens, table)
  if (!found) database.tables = [...database.tables, table]
}

function dropColumn(table: Table, at: number): void {
  const [column] = table.columns.splice(at, 1)
  const isKept = ({ columns }: Pick<ForeignKey, "columns">): boolean => !columns.includes(column?.name ?? "")
  table.keys.splice(0, table.keys.length, ...table.keys.filter(isKept))
  if (table.references) table.references = table.references.filter(isKept)
  table.rows = table.rows.map((row) => row.toSpliced(at, 1))
}

function alterColumn(tokens: Tokens, session: SqlSession, table: Table, at: number): void {
  const column = table.columns[at]
  const change = tokens.take(
    "set default",
    "drop default",
    "set not null",
    "drop not null",
    "add generated",
    "set data type",
    "type",
  )
  if (column === undefined || change === undefined) throw new SqlError("unsupported", "this change of a column")
  if (change === "set default") readDefault(tokens, session, column)
  else if (change === "drop default") column.default = "null"
  else if (change === "add generated") column.serial = 0
  else if (change.endsWith("null")) column.isRequired = change.startsWith("set")
  else replaceColumn(table, at, { ...column, type: typeNamed(tokens.name()) })
}

/** As in MySQL, its numbers go on after the greatest that it has. */
function replaceColumn(table: Table, at: number, column: TableColumn): void {
  table.rows = table.rows.map((row) => row.with(at, cast(row[at] ?? null, column.type, column.scale)))
  if (column.serial === 0) column.serial = table.rows.reduce((most, row) => Math.max(most, Number(row[at])), 0)
  table.columns[at] = column
}

/** MySQL's CHANGE, under the same name. */
function changeColumn(tokens: Tokens, session: SqlSession, table: Table): void {
  const name = tokens.name()
  if (tokens.next?.value.toLowerCase() !== name.toLowerCase())
    throw new SqlError("unsupported", "a new name for a column")
  replaceColumn(table, indexOf(table, name), readColumn(tokens, session, table))
}

const alterations =
  "add column,add,drop constraint,drop foreign key,drop column,drop,alter column,alter,modify column,modify,change column,change,owner to,auto_increment".split(
    ",",
  )

export function alterTable(tokens: Tokens, session: SqlSession): undefined {
  const [mayLack] = [tokens.take("if exists"), tokens.take("only")]
  const { name, table } = readTableName(tokens, session)
  if (table === undefined && (mayLack || tokens.sees("owner to"))) return
  if (table === undefined) throw new SqlError("noTable", name)
  tokens.list(() => {
    const change = tokens.take(...alterations)
    if (change === undefined) throw new SqlError("unsupported", `ALTER TABLE ${tokens.next?.source ?? ""}`)
    const condition = tokens.take("if not exists", "if exists")
    const named = tokens.next?.value ?? ""
    const isThere = table.columns.some((one) => one.name === named)
    if (change.startsWith("add") && !(condition && isThere)) readDefinition(tokens, session, table)
    else if (/constraint|foreign/.test(change)) {
      const gone = tokens.name()
      table.keys.splice(0, table.keys.length, ...table.keys.filter((one) => one.name !== gone))
      if (table.references) table.references = table.references.filter((one) => one.name !== gone)
    } else if (change.startsWith("drop") && (isThere || !condition)) dropColumn(table, indexOf(table, tokens.name()))
    else if (change.startsWith("alter")) alterColumn(tokens, session, table, indexOf(table, tokens.name()))
    else if (change.startsWith("modify"))
      replaceColumn(table, indexOf(table, named), readColumn(tokens, session, table))
    else if (change.startsWith("change")) changeColumn(tokens, session, table)
    else if (change === "auto_increment") readNextNumber(tokens, table)
    tokens.skipTo(",")
    table.rows = table.rows.map((row) => [
      ...row,
      ...table.columns.slice(row.length).map((one) => defaultOf(one, session)),
    ])
  })
}

/** One of expressions, or of some rows only, is not enforced. */
export function createUniqueIndex(tokens: Tokens, session: SqlSession): undefined {
  tokens.skipTo("on")
  tokens.take("on only", "on")
  const table = readTable(tokens, session)
  tokens.skipTo("(")
  const columns = tokens.group(() => {
    const name = tokens.name()
    const isColumn = !tokens.sees("(")
    tokens.skipTo(",", ")")
    return isColumn ? name : ""
  })
  const isNew = table.keys.every((key) => key.columns.join() !== columns.join())
  if (isNew && !columns.includes("") && !tokens.sees("where")) addKey(table, "unique", columns)
}

export function dropTable(tokens: Tokens, session: SqlSession): undefined {
  const mayLack = tokens.take("if exists")
  for (const { database, name, table } of tokens.list(() => readTableName(tokens, session))) {
    if (!table && !mayLack) throw new SqlError("noTable", name)
    database.tables = database.tables.filter((one) => one !== table)
  }
}

export function truncate(tokens: Tokens, session: SqlSession): undefined {
  tokens.take("table")
  const emptied = new Set(tokens.list(() => readTable(tokens, session)))
  const restarts = tokens.take("restart identity", "continue identity") === "restart identity"
  const others = tokens.take("cascade") ? databaseOf(session).tables : []
  for (const table of emptied) {
    table.rows = []
    if (restarts || session.dialect === "mysql") for (const column of table.columns) column.serial &&= 0
    for (const child of others) if (child.references?.some((key) => key.table === table.name)) emptied.add(child)
  }
}

/** Only RESTART has an effect. */
export function alterSequence(tokens: Tokens, session: SqlSession): undefined {
  tokens.take("if exists")
  const { name } = readTableName(tokens, session)
  tokens.skipTo("restart")
  if (tokens.take("restart with", "restart")) setSequence([name, Number(tokens.next?.value) || 1, false], session)
}
