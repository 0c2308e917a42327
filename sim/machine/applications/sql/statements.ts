import {
  databaseOf,
  type Relation,
  SqlError,
  type SqlSession,
  type Table,
  type TableColumn,
  typeNamed,
  type Value,
} from "./catalog.ts"
import { defaultOf, deleteRows, insert, update } from "./rows.ts"
import { listing, parserOf, readTable, readTableName, select } from "./select.ts"
import type { Tokens } from "./tokens.ts"

function addKey(table: Table, kind: string, columns: ReadonlyArray<string>): void {
  table.keys.push({ name: `${table.name}_${kind === "unique" ? `${columns.join("_")}_key` : "pkey"}`, columns })
}

/** A column or a constraint. Foreign keys and checks are taken, and not enforced. */
function readDefinition(tokens: Tokens, session: SqlSession, table: Table): void {
  if (tokens.take("constraint")) tokens.name()
  const key = tokens.take("primary key", "unique")
  if (key) {
    tokens.skipTo("(")
    addKey(
      table,
      key,
      tokens.group(() => tokens.name()),
    )
  }
  const isIndex = session.dialect === "mysql" && tokens.take("key", "index", "fulltext")
  if (key || isIndex || tokens.take("foreign key", "check")) tokens.skipTo(",", ")")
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
    )
    const start = tokens.at
    if (word === undefined) tokens.skip()
    if (word === "primary key" || word === "unique") addKey(table, word, [name])
    if (word === "primary key" || word === "not null") column.isRequired = true
    if (word === "auto_increment" || word === "as identity") column.serial = 0
    if (word === "as identity" && tokens.take("( start with")) {
      column.serial = Number(parser.operand().of([])) - 1
      tokens.skipTo(")")
      tokens.expect(")")
    }
    if (word === "default" && parser.operand()) column.default = tokens.since(start)
  }
  return column
}

function createTable(tokens: Tokens, session: SqlSession): undefined {
  const mayExist = tokens.take("if not exists")
  const { database, name, table: found } = readTableName(tokens, session)
  if (found && !mayExist) throw new SqlError("hasTable", name)
  const table: Table = { name, columns: [], keys: [], rows: [] }
  tokens.group(() => readDefinition(tokens, session, table))
  if (!found) database.tables = [...database.tables, table]
}

function alterTable(tokens: Tokens, session: SqlSession): undefined {
  tokens.take("only")
  const table = readTable(tokens, session)
  if (tokens.take("owner to")) return
  tokens.list(() => {
    if (!tokens.take("add column", "add")) throw new SqlError("unsupported", "ALTER TABLE without ADD")
    const isThere = tokens.take("if not exists") && table.columns.some(({ name }) => name === tokens.next?.value)
    if (isThere) tokens.skipTo(",")
    else readDefinition(tokens, session, table)
    table.rows = table.rows.map((row) => [
      ...row,
      ...table.columns.slice(row.length).map((one) => defaultOf(one, session)),
    ])
  })
}

function dropTable(tokens: Tokens, session: SqlSession): undefined {
  const mayLack = tokens.take("if exists")
  for (const { database, name, table } of tokens.list(() => readTableName(tokens, session))) {
    if (!table && !mayLack) throw new SqlError("noTable", name)
    database.tables = database.tables.filter((one) => one !== table)
  }
}

function createDatabase(tokens: Tokens, { catalog }: SqlSession): undefined {
  const [mayExist, name] = [tokens.take("if not exists"), tokens.name()]
  if (!catalog.databases.some((one) => one.name === name))
    catalog.databases = [...catalog.databases, { name, tables: [] }]
  else if (!mayExist) throw new SqlError("hasDatabase", name)
}

function dropDatabase(tokens: Tokens, session: SqlSession): undefined {
  const name = tokens.take("if exists") ? tokens.name() : databaseOf(session, tokens.name()).name
  session.catalog.databases = session.catalog.databases.filter((one) => one.name !== name)
}

function setUser(tokens: Tokens, { catalog }: SqlSession): undefined {
  tokens.take("if not exists")
  const name = tokens.name()
  const before = catalog.users.find((one) => one.name === name)
  tokens.skipTo("password", "by")
  const password = tokens.take("password", "by") ? tokens.name() : (before?.password ?? "")
  catalog.users = [...catalog.users.filter((one) => one !== before), { name, password }]
}

function describe(tokens: Tokens, session: SqlSession): Relation {
  const rows = readTable(tokens, session).columns.map((one) => [
    one.name,
    one.type,
    one.isRequired ? "not null" : "",
    one.default ?? "",
  ])
  return {
    tag: "SHOW",
    columns: ["Column", "Type", "Nullable", "Default"].map((name) => ({ name, type: "text" })),
    rows,
  }
}

/** For pg_dump and mysqldump: the statements that make the tables again. */
function dump(_: Tokens, session: SqlSession): Relation {
  const isMysql = session.dialect === "mysql"
  const quoted = (name: string) => (isMysql ? `\`${name}\`` : `"${name}"`)
  const literal = (value: Value) =>
    typeof value === "string" ? `'${value.replace(isMysql ? /['\\]/g : /'/g, "$&$&")}'` : String(value)
  const definition = (one: TableColumn) =>
    [
      `${quoted(one.name)} ${one.type}${one.scale ? `(30, ${one.scale})` : ""}`,
      one.isRequired && "NOT NULL",
      one.default && `DEFAULT ${one.default}`,
      one.serial !== undefined &&
        (isMysql ? "AUTO_INCREMENT" : `GENERATED BY DEFAULT AS IDENTITY (START WITH ${one.serial + 1})`),
    ]
      .filter(Boolean)
      .join(" ")
  const rows = databaseOf(session).tables.flatMap(({ name, columns, keys, rows }) => {
    const constraints = keys.map(
      (key) => `${key.name.endsWith("_pkey") ? "PRIMARY KEY" : "UNIQUE"} (${key.columns.map(quoted).join(", ")})`,
    )
    return [
      [`CREATE TABLE ${quoted(name)} (${[...columns.map(definition), ...constraints].join(", ")})`],
      ...rows.map((row) => [`INSERT INTO ${quoted(name)} VALUES (${row.map(literal).join(", ")})`]),
    ]
  })
  return { ...listing("Statement", []), rows }
}

/** By their first words. Those that give nothing take any options after what they read. */
const statements: Readonly<Record<string, (tokens: Tokens, session: SqlSession) => Relation | undefined>> = {
  select,
  insert,
  update,
  "delete from": deleteRows,
  "create table": createTable,
  "alter table": alterTable,
  "drop table": dropTable,
  "create database": createDatabase,
  "create schema": (tokens, session) => (session.dialect === "mysql" ? createDatabase(tokens, session) : undefined),
  "drop database": dropDatabase,
  "create user": setUser,
  "create role": setUser,
  "alter user": setUser,
  "alter role": setUser,
  describe,
  desc: describe,
  "show dump": dump,
  "show databases": (_, { catalog }) => listing("Database", catalog.databases),
  "show tables": (_, session) => listing(`Tables_in_${session.database}`, databaseOf(session).tables),
  truncate(tokens, session): undefined {
    tokens.take("table")
    for (const table of tokens.list(() => readTable(tokens, session))) table.rows = []
  },
  use(tokens, session): undefined {
    session.database = databaseOf(session, tokens.name()).name
  },
}

/** Every user may do everything, and each statement is committed at once. */
const withoutEffect =
  "begin,start transaction,commit,set,grant,revoke,flush,lock,unlock,comment,analyze,vacuum,create index,create unique index,create extension".split(
    ",",
  )
const unsupported = "create alter drop show rollback savepoint copy explain do call replace listen".split(" ")

/** Errors: SqlError. */
export function execute(tokens: Tokens, session: SqlSession): Relation {
  const words = tokens.take(...Object.keys(statements), ...withoutEffect)
  if (words === undefined) {
    if (!tokens.take(...unsupported)) throw tokens.error()
    tokens.skip()
    throw new SqlError("unsupported", tokens.since(0))
  }
  const relation = statements[words]?.(tokens, session)
  if (relation && tokens.next) throw tokens.error()
  const tag = words.toUpperCase().replace("USER", "ROLE").replace("TRUNCATE", "TRUNCATE TABLE")
  return relation ?? { tag, columns: [], rows: [] }
}
