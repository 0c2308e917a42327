import type { ForeignKey, Row, SqlSession, Table, TableColumn } from "./catalog.ts"
import { databaseOf, indexOf, isMariaDb, primaryKey, SqlError, warn } from "./catalog.ts"
import { setSequence } from "./functions.ts"
import { tableAtStart } from "./isolation.ts"
import { checkUnique, compile, defaultOf, rowChecker } from "./rows.ts"
import { parserOf, readTable, readTableName } from "./select.ts"
import type { Tokens } from "./tokens.ts"
import { readType } from "./values.ts"

/** Options that ask for what the simulation does anyway, or that change no result. */
const harmless =
  /\b(engine (= )?innodb|(charset|character set) (= )?\W?(utf8|latin1|ascii)\w*\W?|collate (= )?\W?\w+_ci\W?|comment (= )?'([^']|'')*'|encoding (= )?'?utf-?8'?|template (= )?template[01]|owner (= |to )?\S+|using btree|default|null|with|asc|desc|restrict|cascade)(?= |$)/gi

/** Skips the rest of a clause, and warns of what in it would have had an effect. */
export function passOver(tokens: Tokens, session: SqlSession, ...ends: ReadonlyArray<string>): void {
  const start = tokens.at
  tokens.skipTo(...ends)
  const ignored = tokens.since(start).replace(harmless, "").trim()
  if (ignored !== "") warn(session, `${ignored.slice(0, 80)} has no effect`)
}

function addKey(table: Table, kind: string, columns: ReadonlyArray<string>, name?: string): void {
  const unique = name ?? `${table.name}_${columns.join("_")}_key`
  table.keys.push({ name: kind === "unique" ? unique : `${table.name}_pkey`, columns })
}

function readCheck(tokens: Tokens, table: Table, name: string): void {
  table.checks = [...(table.checks ?? []), { name, condition: tokens.parenthesized() }]
}

/** Checks a table's rows against its new definition. A CHECK that is not simulated is dropped, with a warning. */
function completeTable(table: Table, session: SqlSession): void {
  const twice = table.columns.find(({ name }, at) => table.columns.findIndex((other) => other.name === name) < at)
  if (twice) throw new SqlError("hasColumn", twice.name)

  for (const column of table.columns) if (primaryKey(table)?.includes(column.name)) column.isRequired = true
  for (const check of table.checks ?? []) {
    try {
      compile(check.condition, session, table)
    } catch (error) {
      if (!(error instanceof SqlError && error.kind === "unsupported")) throw error
      warn(session, `CHECK ${check.condition} has no effect`)
      table.checks &&= table.checks.filter((other) => other !== check)
    }
  }
  table.rows = table.rows.map(rowChecker(table, session))
  checkUnique(table, table.rows, session)
}

/** What follows REFERENCES. */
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
  const own = name ?? `${table.name}_${columns.join("_")}_fkey`
  let key: ForeignKey = { name: own, columns, table: parent.name, targets }
  tokens.take("match simple")
  for (let event = tokens.take("on delete", "on update"); event; event = tokens.take("on delete", "on update")) {
    const action = tokens.take("cascade", "set null", "restrict", "no action")
    if (action === "cascade" || action === "set null")
      key = { ...key, [event === "on delete" ? "onDelete" : "onUpdate"]: action }
  }
  // Its caller warns of a key that may be checked at the end of a transaction.
  if (!tokens.sees("deferrable")) table.references = [...(table.references ?? []), key]
}

function readDefault(tokens: Tokens, session: SqlSession, column: TableColumn): void {
  const start = tokens.at
  if (tokens.take("nextval")) {
    tokens.skip()
    column.serial ??= 0
  } else if (parserOf(tokens, session).operand()) column.default = tokens.since(start)
}

const readKeyColumns = (tokens: Tokens, session: SqlSession): ReadonlyArray<string> =>
  tokens.group(() => {
    const column = tokens.name()
    passOver(tokens, session, ",", ")")
    return column
  })

/** A column or a constraint. */
function readDefinition(tokens: Tokens, session: SqlSession, table: Table): void {
  if (tokens.sees(")")) throw new SqlError("syntax", ")")

  const name = tokens.take("constraint") && tokens.seesName && !tokens.sees("foreign key") ? tokens.name() : undefined
  const key = tokens.take("primary key", "unique")
  if (key) {
    tokens.skipTo("(")
    addKey(table, key, readKeyColumns(tokens, session), name)
  }
  const isForeign = tokens.take("foreign key")
  if (isForeign) {
    tokens.skipTo("(")
    const columns = tokens.group(() => tokens.name())
    tokens.expect("references")
    readReference(tokens, session, table, columns, name)
  }
  const isIndex = session.dialect === "mysql" && tokens.take("key", "index", "fulltext", "spatial")
  const isCheck = tokens.take("check")
  if (isCheck) readCheck(tokens, table, name ?? `${table.name}_check`)
  if (isIndex) tokens.skipTo("(")
  if (isIndex) table.indexed = [...(table.indexed ?? []), ...readKeyColumns(tokens, session).slice(0, 1)]
  if (isIndex || key || isForeign || isCheck || tokens.take("exclude", "like")) passOver(tokens, session, ",", ")")
  else table.columns.push(readColumn(tokens, session, table))
}

const numbered = ["auto_increment", "generated always as identity", "generated by default as identity"]
const columnOptions = [...numbered, "constraint", "primary key", "unique", "not null", "default", "check", "references"]

function readColumn(tokens: Tokens, session: SqlSession, table: Table): TableColumn {
  const name = tokens.name()
  const isSerial = /serial[248]?$/i.test(tokens.next?.value ?? "")
  const column: TableColumn = { name, ...readType(tokens, session), ...(isSerial && { serial: 0, isRequired: true }) }
  // MySQL ignores REFERENCES at a column; MariaDB does not.
  const referrer = session.dialect === "mysql" && !isMariaDb(session) ? { ...table } : table
  for (let constraint: string | undefined; ; ) {
    passOver(tokens, session, ",", ")", ...columnOptions)
    const word = tokens.take("unique key", ...columnOptions)?.replace("unique key", "unique")
    if (word === undefined) return column
    if (word === "references") readReference(tokens, session, referrer, [name], constraint)
    if (word === "check") readCheck(tokens, table, constraint ?? `${table.name}_${name}_check`)
    if (word === "primary key" || word === "unique") addKey(table, word, [name], constraint)
    if (word === "not null") column.isRequired = true
    if (word === "default") readDefault(tokens, session, column)
    if (numbered.includes(word)) column.serial = 0
    if (word.includes("always")) warn(session, "GENERATED ALWAYS: the column also takes given values")
    if (word.endsWith("identity") && tokens.take("( start with")) {
      column.serial = Number(parserOf(tokens, session).operand().of([])) - 1
      passOver(tokens, session, ")")
      tokens.expect(")")
    }
    constraint = word === "constraint" ? tokens.name() : undefined
  }
}

/** What follows the table option AUTO_INCREMENT: the next number. */
function readNextNumber(tokens: Tokens, { columns }: Table): void {
  tokens.take("=")
  const last = Number(tokens.next?.value) - 1 || 0
  tokens.skip()
  for (const column of columns) if (column.serial !== undefined) column.serial = Math.max(column.serial, last)
}

const memoryEngines = ["engine = memory", "engine memory", "engine = heap", "engine heap"]

function readOptions(tokens: Tokens, session: SqlSession, table: Table): void {
  while (tokens.next) {
    passOver(tokens, session, "auto_increment", ...memoryEngines)
    if (tokens.take("auto_increment")) readNextNumber(tokens, table)
    else if (tokens.take(...memoryEngines)) {
      table.isInMemory = true
      warn(session, "ENGINE = MEMORY: the table still takes part in transactions")
    }
  }
}

export function createTable(tokens: Tokens, session: SqlSession): undefined {
  const mayExist = tokens.take("if not exists")
  const { database, name, table: found } = readTableName(tokens, session)
  // IF NOT EXISTS does not help the second of two transactions that create a table at once.
  if (found && !tableAtStart(session, found)) throw new SqlError("duplicate", "pg_type_typname_nsp_index")
  if (found && !mayExist) throw new SqlError("hasTable", name)
  const table: Table = { name, columns: [], keys: [], rows: [] }
  tokens.group(() => readDefinition(tokens, session, table))
  if (tokens.sees("create") || tokens.sees("insert")) throw new SqlError("syntax", tokens.next?.source)
  completeTable(table, session)
  readOptions(tokens, session, table)
  if (!found) database.tables = [...database.tables, table]
}

function dropColumn(table: Table, at: number): void {
  const [column] = table.columns.splice(at, 1)
  const isKept = ({ columns }: Pick<ForeignKey, "columns">): boolean => !columns.includes(column?.name ?? "")
  table.keys.splice(0, table.keys.length, ...table.keys.filter(isKept))
  table.references &&= table.references.filter(isKept)
  table.checks &&= table.checks.filter(({ condition }) => isKept({ columns: condition.split(/\W+/) }))
  table.rows = table.rows.map((row) => row.toSpliced(at, 1))
}

function alterColumn(tokens: Tokens, session: SqlSession, table: Table, at: number): void {
  const column = table.columns[at]
  const changes = ["set default", "drop default", "set not null", "drop not null", "set data type", "type"]
  const change = tokens.take(...changes, ...numbered.map((words) => `add ${words}`))
  if (column === undefined || change === undefined) throw new SqlError("unsupported", "this change of a column")
  if (change === "set default") readDefault(tokens, session, column)
  else if (change === "drop default") column.default = "null"
  else if (change.startsWith("add")) column.serial = 0
  else if (change.endsWith("null")) column.isRequired = change.startsWith("set")
  else replaceColumn(table, at, { ...column, size: undefined, scale: undefined, ...readType(tokens, session) })
}

/** As in MySQL, its numbers go on after the greatest that it has. */
function replaceColumn(table: Table, at: number, column: TableColumn): void {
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
  if (table === undefined && (mayLack || tokens.sees("owner to"))) return void tokens.skipTo()
  if (table === undefined) throw new SqlError("noTable", name)
  tokens.list(() => {
    const change = tokens.take("drop primary", "drop index", "drop key") ? undefined : tokens.take(...alterations)
    if (change === undefined) throw new SqlError("unsupported", `ALTER TABLE ${tokens.next?.source ?? ""}`)
    const condition = tokens.take("if not exists", "if exists")
    const named = tokens.next?.value ?? ""
    const folded = (name: string): string => (session.dialect === "mysql" ? name.toLowerCase() : name)
    const isThere = table.columns.some((column) => folded(column.name) === folded(named))
    if (change.startsWith("add") && !(condition && isThere)) readDefinition(tokens, session, table)
    else if (/constraint|foreign/.test(change)) {
      const gone = tokens.name()
      table.keys.splice(0, table.keys.length, ...table.keys.filter((one) => one.name !== gone))
      table.references &&= table.references.filter((one) => one.name !== gone)
      table.checks &&= table.checks.filter((one) => one.name !== gone)
    } else if (change.startsWith("drop") && (isThere || !condition)) dropColumn(table, indexOf(table, tokens.name()))
    else if (change.startsWith("alter")) alterColumn(tokens, session, table, indexOf(table, tokens.name()))
    else if (change.startsWith("modify"))
      replaceColumn(table, indexOf(table, named), readColumn(tokens, session, table))
    else if (change.startsWith("change")) changeColumn(tokens, session, table)
    else if (change === "auto_increment") readNextNumber(tokens, table)
    if (condition || change === "owner to") tokens.skipTo(",")
    passOver(tokens, session, ",")
    // MySQL fills a new NOT NULL column with its type's empty value.
    const empty = ({ isRequired, type }: TableColumn) =>
      session.dialect === "mysql" && isRequired ? (type === "text" ? "" : 0) : null
    const added = (row: Row): Row => table.columns.slice(row.length).map((one) => defaultOf(one, session) ?? empty(one))
    table.rows = table.rows.map((row) => [...row, ...added(row)])
  })
  completeTable(table, session)
}

/** It changes no result, but its table must exist. */
export function createIndex(tokens: Tokens, session: SqlSession): undefined {
  tokens.skipTo("on")
  tokens.expect("on")
  readTable(tokens, session)
  tokens.skipTo()
}

/** One of expressions, or of some rows only, is not enforced. */
export function createUniqueIndex(tokens: Tokens, session: SqlSession): undefined {
  const name = tokens.take("if not exists") || tokens.seesName ? tokens.name() : undefined
  tokens.skipTo("on")
  tokens.take("on only", "on")
  const table = readTable(tokens, session)
  tokens.skipTo("(")
  const columns = readKeyColumns(tokens, session)
  const isNew = table.keys.every((key) => key.columns.join() !== columns.join())
  const isPlain = columns.every((column) => table.columns.some((one) => one.name === column)) && !tokens.sees("where")
  if (!isPlain) warn(session, "a unique index of expressions or of some rows has no effect")
  else if (isNew) addKey(table, "unique", columns, name)
  completeTable(table, session)
}

/** A real server refuses to drop or empty a table that others refer to. */
function checkUnreferenced(session: SqlSession, tables: ReadonlyArray<Table | undefined>): void {
  if (session.connection.skipsForeignKeys || session.connection.toleratesOrphans || session.database === "") return
  const keys = databaseOf(session).tables.flatMap((child) => (tables.includes(child) ? [] : (child.references ?? [])))
  const key = keys.find((one) => tables.some((table) => table?.name === one.table))
  if (key) throw new SqlError("hasChild", key.name)
}

export function dropTable(tokens: Tokens, session: SqlSession): undefined {
  const mayLack = tokens.take("if exists")
  const all = tokens.list(() => readTableName(tokens, session))
  const tables = all.map(({ table }) => table)
  if (!tokens.take("cascade")) checkUnreferenced(session, tables)
  for (const { database, name, table } of all) {
    if (!table && !mayLack) throw new SqlError("noTable", name)
    database.tables = database.tables.filter((one) => one !== table)
  }
}

export function truncate(tokens: Tokens, session: SqlSession): undefined {
  tokens.take("table")
  const emptied = new Set(tokens.list(() => readTable(tokens, session)))
  const restarts = tokens.take("restart identity", "continue identity") === "restart identity"
  const others = tokens.take("cascade") ? databaseOf(session).tables : []
  if (others.length === 0) checkUnreferenced(session, [...emptied])
  for (const table of emptied) {
    table.rows = []
    for (const column of restarts || session.dialect === "mysql" ? table.columns : []) {
      column.serial &&= 0
      delete column.logged
    }
    for (const child of others) if (child.references?.some((key) => key.table === table.name)) emptied.add(child)
  }
}

/** Only RESTART has an effect. */
export function alterSequence(tokens: Tokens, session: SqlSession): undefined {
  tokens.take("if exists")
  const { name } = readTableName(tokens, session)
  if (tokens.sees("owned by")) tokens.skipTo()
  passOver(tokens, session, "restart")
  if (tokens.take("restart with", "restart")) setSequence([name, Number(tokens.next?.value) || 1, false], session)
  tokens.skip()
}
