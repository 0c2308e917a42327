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

const constraintPlace = `constraint_catalog constraint_schema constraint_name ${place}`

/** The keys and foreign keys that a client sees, each with the values of `constraintPlace`. */
const constraints = (session: SqlSession) =>
  visible(session).flatMap(({ table, place }) => {
    const placeOf = (name: string) => [...place.slice(0, 2), name, ...place]
    const primaryOf = (name: string) =>
      visible(session)
        .find((one) => one.table.name === name && one.place[1] === place[1])
        ?.table.keys.find((key) => key.name.endsWith("_pkey"))?.columns ?? []
    return [
      ...table.keys.map(({ name, columns }) => {
        const isPrimary = name.endsWith("_pkey")
        const at = placeOf(isPrimary && session.dialect === "mysql" ? "PRIMARY" : name)
        return { at, type: isPrimary ? "PRIMARY KEY" : "UNIQUE", columns, parent: null, targets: columns }
      }),
      ...(table.references ?? []).map(({ name, columns, table: parent, targets }) => ({
        at: placeOf(name),
        type: "FOREIGN KEY",
        columns,
        parent,
        targets: targets.length > 0 ? targets : primaryOf(parent),
      })),
    ]
  })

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
      `${place} table_type table_comment`,
      visible(session).map((one) => [...one.place, "BASE TABLE", ""]),
    ),
  "information_schema . table_constraints": (session) =>
    tableOf(
      "table_constraints",
      `${constraintPlace} constraint_type is_deferrable initially_deferred`,
      constraints(session).map(({ at, type }) => [...at, type, "NO", "NO"]),
    ),
  "information_schema . key_column_usage": (session) =>
    tableOf(
      "key_column_usage",
      `${constraintPlace} column_name ordinal_position referenced_table_schema referenced_table_name referenced_column_name`,
      constraints(session).flatMap(({ at, columns, parent, targets }) =>
        columns.map((name, index) => [
          ...at,
          name,
          index + 1,
          ...[at[1], parent, targets[index]].map((one) => (parent && one) ?? null),
        ]),
      ),
    ),
  "information_schema . constraint_column_usage": (session) =>
    tableOf(
      "constraint_column_usage",
      `${constraintPlace} column_name`,
      constraints(session).flatMap(({ at, parent, targets }) =>
        targets.map((name) => [...(parent ? at.with(-1, parent) : at), name]),
      ),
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
