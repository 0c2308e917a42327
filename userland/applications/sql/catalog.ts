export type Dialect = "postgres" | "mysql"

/** Texts are bytes as latin1; times are texts. */
export type Value = string | number | boolean | null
export type Row = ReadonlyArray<Value>

/** With PostgreSQL's names. */
export type ColumnType = "int4" | "int8" | "float8" | "numeric" | "bool" | "text" | "timestamp" | "json"

export interface Column {
  readonly name: string
  readonly type: ColumnType
}

export interface TableColumn extends Column {
  /** Digits after the point. */
  scale?: number
  isRequired?: boolean
  /** The last number that it gave out, if it numbers its rows. */
  serial?: number
  /** An expression, as it was written. */
  default?: string
}

export interface ForeignKey {
  readonly name: string
  readonly columns: ReadonlyArray<string>
  readonly table: string
  /** None: that table's primary key. */
  readonly targets: ReadonlyArray<string>
  readonly onDelete?: "cascade" | "set null"
  readonly onUpdate?: "cascade" | "set null"
}

export interface Table {
  readonly name: string
  references?: ReadonlyArray<ForeignKey>
  readonly columns: Array<TableColumn>
  /** Sets of columns that are unique. */
  readonly keys: Array<{ readonly name: string; readonly columns: ReadonlyArray<string> }>
  rows: ReadonlyArray<Row>
}

export interface Database {
  readonly name: string
  tables: ReadonlyArray<Table>
}

/** All that a server stores, as plain JSON. */
export interface Catalog {
  readonly format: 1
  users: ReadonlyArray<{ readonly name: string; readonly password: string }>
  databases: ReadonlyArray<Database>
}

/** What a statement of a transaction did to a table. */
export interface TableChange {
  readonly database: string
  readonly name: string
  /** The whole table, if the statement changed more than rows; null: there was none. */
  readonly before?: Table | null
  readonly added: ReadonlyArray<Row>
  readonly removed: ReadonlyArray<Row>
}

export interface Transaction {
  readonly changes: Array<TableChange>
  /** Each with how many changes there were. */
  readonly savepoints: Array<readonly [name: string, changes: number]>
  /** In PostgreSQL, nothing but its end is taken after an error. */
  hasFailed?: boolean
}

/** What a server remembers of a client between statements, as plain JSON. */
export interface SqlConnection {
  readonly user?: string
  transaction?: Transaction | undefined
  /** MySQL's `SET autocommit = 0`. */
  beginsItself?: boolean
  /** MySQL's `SET foreign_key_checks = 0`. */
  skipsForeignKeys?: boolean
  /** Foreign keys cascade, and refuse nothing. */
  toleratesOrphans?: boolean
  /** MySQL's NO_AUTO_VALUE_ON_ZERO. */
  keepsZero?: boolean
}

/** The advisory locks of a client. */
export interface SqlLocks {
  take(name: string, span: "session" | "transaction", timeout_ms: number): boolean
  release(name: string): boolean | null
  end(span: "session" | "transaction"): void
}

/** What a statement works with. */
export interface SqlSession {
  /** Only a client on a socket has them. */
  readonly locks?: SqlLocks | undefined
  readonly connection: SqlConnection
  readonly dialect: Dialect
  readonly catalog: Catalog
  readonly parameters: ReadonlyArray<string | null>
  readonly now: number
  readonly version: string
  /** MySQL's dialect stands for SQLite's, which divides whole numbers and has references as PostgreSQL does. */
  readonly isSqlite?: boolean
  database: string
  /** Rows that it has looked at, and IDs that it has made. */
  work: number
}

/** What a statement gives. `tag`: as PostgreSQL says it, "INSERT 0 1". */
export interface Relation {
  readonly tag: string
  readonly columns: ReadonlyArray<Column>
  readonly rows: ReadonlyArray<Row>
  /** The number that the first new row got. */
  readonly insertId?: number
}

/** Each with PostgreSQL's code and words, and MySQL's; % stands for the name. */
const errors = {
  syntax: ["42601", 'syntax error at or near "%"', "1064 (42000)", "You have an error in your SQL syntax near '%'"],
  unsupported: ["0A000", "not simulated: %", "1235 (42000)", "not simulated: %"],
  noTable: ["42P01", 'relation "%" does not exist', "1146 (42S02)", "Table '%' doesn't exist"],
  hasTable: ["42P07", 'relation "%" already exists', "1050 (42S01)", "Table '%' already exists"],
  noColumn: ["42703", 'column "%" does not exist', "1054 (42S22)", "Unknown column '%' in 'field list'"],
  noDatabase: ["3D000", 'database "%" does not exist', "1049 (42000)", "Unknown database '%'"],
  noneChosen: ["3D000", "no database selected", "1046 (3D000)", "No database selected"],
  hasDatabase: ["42P04", 'database "%" already exists', "1007 (HY000)", "Can't create database '%'; database exists"],
  duplicate: [
    "23505",
    'duplicate key value violates unique constraint "%"',
    "1062 (23000)",
    "Duplicate entry for key '%'",
  ],
  noParent: [
    "23503",
    'insert or update on table violates foreign key constraint "%"',
    "1452 (23000)",
    "Cannot add or update a child row: a foreign key constraint fails (%)",
  ],
  hasChild: [
    "23503",
    'update or delete on table violates foreign key constraint "%"',
    "1451 (23000)",
    "Cannot delete or update a parent row: a foreign key constraint fails (%)",
  ],
  aborted: ["25P02", "current transaction is aborted, commands ignored until end of transaction block", "", ""],
  noSavepoint: ["3B001", 'savepoint "%" does not exist', "1305 (42000)", "SAVEPOINT % does not exist"],
  required: [
    "23502",
    'null value in column "%" violates not-null constraint',
    "1048 (23000)",
    "Column '%' cannot be null",
  ],
  count: [
    "42601",
    "INSERT has more expressions than target columns",
    "1136 (21S01)",
    "Column count doesn't match value count",
  ],
  number: ["22P02", 'invalid input syntax for type integer: "%"', "1366 (HY000)", "Incorrect integer value: '%'"],
  deadlock: ["40P01", "deadlock detected", "3058 (HY000)", "Deadlock found when trying to get user-level lock"],
  unionWidth: [
    "42601",
    "each UNION query must have the same number of columns",
    "1222 (21000)",
    "The used SELECT statements have a different number of columns",
  ],
  zero: ["22012", "division by zero", "1365 (22012)", "Division by 0"],
  noUser: ["28000", 'role "%" does not exist', "1045 (28000)", "Access denied for user '%'@'localhost'"],
  password: [
    "28P01",
    'password authentication failed for user "%"',
    "1045 (28000)",
    "Access denied for user '%'@'localhost'",
  ],
} as const

export interface SqlFailure {
  readonly code: string
  readonly message: string
}

export class SqlError extends Error {
  readonly kind: keyof typeof errors

  constructor(kind: keyof typeof errors, name = "") {
    super(name)
    this.kind = kind
  }

  in(dialect: Dialect): SqlFailure {
    const [code = "", text = ""] = errors[this.kind].slice(dialect === "postgres" ? 0 : 2)
    return { code, message: text.replace("%", () => this.message) }
  }
}

export function databaseOf({ catalog, database }: SqlSession, name = database): Database {
  const found = catalog.databases.find((one) => one.name === name)
  if (found === undefined) throw new SqlError(name === "" ? "noneChosen" : "noDatabase", name)
  return found
}

const work_max = 1_000_000

/** Counts rows that are looked at: the whole simulation waits for a statement. */
export function spend(session: SqlSession, rows: number): void {
  session.work += rows
  if (session.work > work_max) throw new SqlError("unsupported", `statements that look at more than ${work_max} rows`)
}

const types: ReadonlyArray<readonly [RegExp, ColumnType]> = [
  [/^(bigint|int8|bigserial)$/, "int8"],
  [/^((tiny|small|medium)?int(eger|[24])?|(small)?serial)$/, "int4"],
  [/^(real|float|double)/, "float8"],
  [/^(numeric|decimal)$/, "numeric"],
  [/^bool/, "bool"],
  [/^(timestamp|datetime)/, "timestamp"],
  [/^json/, "json"],
]

export const typeNamed = (name: string): ColumnType => types.find(([pattern]) => pattern.test(name))?.[1] ?? "text"

export const isNumeric = (type: ColumnType): boolean => /^(int|float|numeric)/.test(type)

export function cast(value: Value, type: ColumnType, scale?: number): Value {
  if (value === null) return null
  if (type === "bool") return /^(t|true|y|yes|on|1)$/i.test(String(value))
  if (!isNumeric(type)) return String(value)
  const number = value === "" ? Number.NaN : Number(value)
  if (!Number.isFinite(number)) throw new SqlError("number", String(value))
  return type.startsWith("int") ? Math.round(number) : scale ? number.toFixed(Math.min(scale, 20)) : number
}

/** Null is the greatest. */
export function compare(a: Value, b: Value, type: ColumnType): number {
  const [x, y] = [a, b].map((value) => cast(value, isNumeric(type) ? "float8" : type))
  if (x === y) return 0
  return y === null || y === undefined || (x !== null && x !== undefined && x < y) ? -1 : 1
}

/** The place of a column. Errors: SqlError. */
export function indexOf({ columns }: Table, name: string): number {
  const at = columns.findIndex((one) => one.name.toLowerCase() === name.toLowerCase())
  if (at < 0) throw new SqlError("noColumn", name)
  return at
}
