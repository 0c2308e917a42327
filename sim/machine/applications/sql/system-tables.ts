import { type ColumnType, databaseOf, type Row, type SqlSession, type Table } from "./catalog.ts"

const tableOf = (name: string, columns: string, rows: ReadonlyArray<Row>): Table => ({
  name,
  keys: [],
  columns: columns.split(" ").map((one) => ({ name: one, type: one === "ordinal_position" ? "int4" : "text" })),
  rows,
})

const standardNames: Partial<Record<ColumnType, string>> = {
  int4: "integer",
  int8: "bigint",
  float8: "double precision",
  bool: "boolean",
  timestamp: "timestamp without time zone",
}

/** The tables that a client sees, each with its catalog and schema. MySQL's schemas are its databases. */
const visible = (session: SqlSession) =>
  (session.dialect === "mysql" ? session.catalog.databases : [databaseOf(session)]).flatMap(({ name, tables }) =>
    tables.map((table) => ({
      table,
      place: session.dialect === "mysql" ? ["def", name, table.name] : [name, "public", table.name],
    })),
  )

const place = "table_catalog table_schema table_name"
const named = (items: ReadonlyArray<{ readonly name: string }>): ReadonlyArray<Row> =>
  items.map(({ name }) => [name]).sort()

/** What a server tells of itself, by the words of the table's name. */
export const systemTables: Readonly<Record<string, (session: SqlSession) => Table>> = {
  pg_database: ({ catalog }) => tableOf("pg_database", "datname", named(catalog.databases)),
  pg_roles: ({ catalog }) => tableOf("pg_roles", "rolname", named(catalog.users)),
  pg_user: ({ catalog }) => tableOf("pg_user", "usename", named(catalog.users)),
  pg_tables: (session) =>
    tableOf(
      "pg_tables",
      "schemaname tablename",
      named(databaseOf(session).tables).map((row) => ["public", ...row]),
    ),
  "mysql . user": ({ catalog }) =>
    tableOf(
      "user",
      "user host",
      named(catalog.users).map((row) => [...row, "%"]),
    ),
  dual: () => tableOf("dual", "dummy", [["X"]]),
  "information_schema . schemata": ({ dialect, catalog }) =>
    tableOf("schemata", "schema_name", dialect === "mysql" ? named(catalog.databases) : [["public"]]),
  "information_schema . tables": (session) =>
    tableOf(
      "tables",
      `${place} table_type`,
      visible(session).map((one) => [...one.place, "BASE TABLE"]),
    ),
  "information_schema . columns": (session) =>
    tableOf(
      "columns",
      `${place} column_name ordinal_position is_nullable data_type column_default`,
      visible(session).flatMap((one) =>
        one.table.columns.map(({ name, type, isRequired, default: usual = null }, at) => [
          ...one.place,
          name,
          at + 1,
          isRequired ? "NO" : "YES",
          standardNames[type] ?? type,
          usual,
        ]),
      ),
    ),
}
