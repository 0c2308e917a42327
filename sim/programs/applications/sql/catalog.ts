export type Dialect = "postgres" | "mysql"

/** Texts are bytes as latin1. Times, decimals and integers beyond 53 bits are texts. */
export type Value = string | number | boolean | null
export type Row = ReadonlyArray<Value>

/** With PostgreSQL's names. */
export type ColumnType =
  | `int${4 | 8}`
  | "float8"
  | "numeric"
  | "bool"
  | "text"
  | "date"
  | `timestamp${"" | "tz"}`
  | "json"

export interface Column {
  readonly name: string
  readonly type: ColumnType
  /** As it was written: "varchar(20)". Tables of releases before 0.4.0 lack it. */
  readonly declared?: string
  /** Characters, or digits in all. */
  readonly size?: number | undefined
  /** Digits after the point. */
  readonly scale?: number | undefined
}

export interface TableColumn extends Column {
  isRequired?: boolean
  /** The last number that it gave out, if it numbers its rows. */
  serial?: number
  /** In PostgreSQL, the number after which it goes on if the server crashes. */
  logged?: number | undefined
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
  /** Whether it has MySQL's engine MEMORY. */
  isInMemory?: true
  references?: ReadonlyArray<ForeignKey>
  /** The first columns of MySQL's indexes that are not unique. */
  indexed?: ReadonlyArray<string>
  checks?: ReadonlyArray<{ readonly name: string; readonly condition: string }>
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
  /** The tables, databases and users in statements that init scripts have skipped. */
  skipped?: ReadonlyArray<string>
  /** The start of the run that has written it, if the end of that run loses anything. */
  runSince?: number
}

/** What a transaction has done to a table: changed its rows, or created, altered or dropped it. */
export type TableChange =
  | {
      readonly kind: "rows"
      readonly added: ReadonlyArray<Row>
      /** By the IDs of committed rows, which equal rows share: the new versions, or null for deleted ones. */
      readonly successors: ReadonlyMap<string, ReadonlyArray<Row | null>>
    }
  | { readonly kind: "table"; readonly table: Table | undefined }

/** By the IDs of tables. */
export type Changes = ReadonlyMap<string, TableChange>

/** By name: the new password of a user, or null if the name is free again. */
export type UserChanges = ReadonlyMap<string, string | null>

/** What a waiting statement saw at its start, and what others have committed since. */
export interface Snapshot {
  readonly catalog: Catalog
  readonly commits: Array<Changes>
}

/** What a transaction has set `statement_timeout` to. Only `kept_ms` outlasts its commit; SET LOCAL leaves that alone. */
export interface TimeoutChange {
  readonly current_ms: number
  readonly kept_ms: number | undefined
}

interface Savepoint {
  readonly name: string
  readonly changes: Changes
  readonly users: UserChanges | undefined
  readonly locks: number
  readonly timeout: TimeoutChange | undefined
}

export interface Transaction {
  readonly beganAt?: number
  /** It has no BEGIN, and ends with its statement or message. */
  isImplicit: boolean
  changes: Changes
  users?: UserChanges | undefined
  /** For each updated row, the ID that it had before the transaction. */
  readonly origins: WeakMap<Row, string>
  readonly savepoints: Array<Savepoint>
  timeout?: TimeoutChange | undefined
  /** In PostgreSQL, nothing but its end is taken after an error. */
  hasFailed?: boolean
}

/** The process that serves a client library of PostgreSQL. */
export interface Backend {
  readonly pid: number
  /** The `statement_timeout` of the login. 0 is none. */
  readonly defaultTimeout_ms: number
  timeout_ms: number
}

/** What a server remembers of a client between statements. */
export interface SqlConnection {
  readonly user?: string
  readonly backend?: Backend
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

export type LockMode = "shared" | "exclusive"

/** A client's locks: advisory ones, and those on tables, rows and keys. */
export interface SqlLocks {
  readonly hasSocket: boolean
  /** How many its transaction holds. */
  readonly count: number
  snapshot: Snapshot | undefined
  /** False: another client has kept it for `timeout_ms`. Errors: LockWait, SqlError. */
  take(name: string, span: "session" | "transaction" | "instant", timeout_ms: number, mode?: LockMode): boolean
  /** False: it is another session's. Null: it is nobody's. */
  release(name: string): boolean | null
  /** Releases the locks of that span, except for a transaction's first `kept`. */
  end(span: "session" | "transaction", kept?: number): void
  endStatement(): void
  /** Reports a commit to the statements that wait. */
  announce(changes: Changes): void
}

/** What a statement works with. */
export interface SqlSession {
  /** Init scripts run alone, and need none. */
  readonly locks?: SqlLocks | undefined
  readonly connection: SqlConnection
  readonly dialect: Dialect
  readonly catalog: Catalog
  readonly parameters: ReadonlyArray<string | null>
  /** Those that the client has declared. */
  readonly parameterTypes?: ReadonlyArray<ColumnType | undefined> | undefined
  /** Set if the statement is only described, and nothing is evaluated. It collects the types that parameters meet. */
  readonly describing?: Map<number, ColumnType>
  readonly now: number
  readonly version: string
  /** What its statements have passed over. */
  readonly warnings: Set<string>
  database: string
  /** Rows that it has looked at, and IDs that it has made. */
  work: number
  hasCommitted?: boolean
}

/** What a statement gives. `tag`: as PostgreSQL says it, "INSERT 0 1". */
export interface Relation {
  readonly tag: string
  readonly columns: ReadonlyArray<Column>
  readonly rows: ReadonlyArray<Row>
  /** The number that the first new row got. */
  readonly insertId?: number
}

/** Each with its code. % stands for the first name, $2 for the second. */
const postgresErrors = {
  syntax: '42601 syntax error at or near "%"',
  unsupported: "0A000 not simulated: %",
  noTable: '42P01 relation "%" does not exist',
  hasTable: '42P07 relation "%" already exists',
  hasColumn: '42701 column "%" specified more than once',
  noColumn: '42703 column "%" does not exist',
  hasUser: '42710 role "%" already exists',
  noType: '42704 type "%" does not exist',
  noSetting: '42704 unrecognized configuration parameter "%"',
  ambiguous: '42702 column reference "%" is ambiguous',
  ungrouped: '42803 column "%" must appear in the GROUP BY clause or be used in an aggregate function',
  noDatabase: '3D000 database "%" does not exist',
  noneChosen: "3D000 no database selected",
  hasDatabase: '42P04 database "%" already exists',
  duplicate: '23505 duplicate key value violates unique constraint "%"',
  noParent: '23503 insert or update on table violates foreign key constraint "%"',
  hasChild: '23503 update or delete on table violates foreign key constraint "%"',
  check: '23514 new row for relation "$2" violates check constraint "%"',
  aborted: "25P02 current transaction is aborted, commands ignored until end of transaction block",
  noSavepoint: '3B001 savepoint "%" does not exist',
  required: '23502 null value in column "%" of relation "$2" violates not-null constraint',
  count: "42601 INSERT has more %",
  invalid: '22P02 invalid input syntax for type $2: "%"',
  date: '22008 date/time field value out of range: "%"',
  range: "22003 $2 out of range",
  overflow: "22003 numeric field overflow",
  length: "22001 value too long for type character varying($2)",
  manyRows: "21000 more than one row returned by a subquery used as an expression",
  deadlock: "40P01 deadlock detected",
  rowDeadlock: "40P01 deadlock detected",
  locked: '55P03 could not obtain lock on row in relation "%"',
  lockTimeout: "55P03 canceling statement due to lock timeout",
  statementTimeout: "57014 canceling statement due to statement timeout",
  badSetting: '22023 invalid value for parameter "%": "$2"',
  notInScope: '42P01 invalid reference to FROM-clause entry for table "$2"',
  noConflictTarget: "42601 ON CONFLICT DO UPDATE requires inference specification or constraint name",
  unionWidth: "42601 each UNION query must have the same number of columns",
  zero: "22012 division by zero",
  noUser: '28000 role "%" does not exist',
  password: '28P01 password authentication failed for user "%"',
} as const

type ErrorKind = keyof typeof postgresErrors

type OnlyInPostgres =
  | "aborted"
  | "ungrouped"
  | "zero"
  | "hasUser"
  | "noType"
  | "noSetting"
  | "statementTimeout"
  | "badSetting"
  | "notInScope"
  | "noConflictTarget"

const mysqlErrors: Readonly<Record<Exclude<ErrorKind, OnlyInPostgres>, string>> = {
  syntax: "1064 (42000) You have an error in your SQL syntax near '%'",
  unsupported: "1235 (42000) not simulated: %",
  noTable: "1146 (42S02) Table '%' doesn't exist",
  hasTable: "1050 (42S01) Table '%' already exists",
  hasColumn: "1060 (42S21) Duplicate column name '%'",
  noColumn: "1054 (42S22) Unknown column '%' in 'field list'",
  ambiguous: "1052 (23000) Column '%' in field list is ambiguous",
  noDatabase: "1049 (42000) Unknown database '%'",
  noneChosen: "1046 (3D000) No database selected",
  hasDatabase: "1007 (HY000) Can't create database '%'; database exists",
  duplicate: "1062 (23000) Duplicate entry for key '%'",
  noParent: "1452 (23000) Cannot add or update a child row: a foreign key constraint fails (%)",
  hasChild: "1451 (23000) Cannot delete or update a parent row: a foreign key constraint fails (%)",
  check: "3819 (HY000) Check constraint '%' is violated.",
  noSavepoint: "1305 (42000) SAVEPOINT % does not exist",
  required: "1048 (23000) Column '%' cannot be null",
  count: "1136 (21S01) Column count doesn't match value count",
  invalid: "1366 (HY000) Incorrect $2 value: '%'",
  date: "1292 (22007) Incorrect date value: '%'",
  range: "1264 (22003) Out of range value for column '%' at row 1",
  overflow: "1264 (22003) Out of range value for column '%' at row 1",
  length: "1406 (22001) Data too long for column '%' at row 1",
  manyRows: "1242 (21000) Subquery returns more than 1 row",
  deadlock: "3058 (HY000) Deadlock found when trying to get user-level lock",
  rowDeadlock: "1213 (40001) Deadlock found when trying to get lock; try restarting transaction",
  locked: "3572 (HY000) Statement aborted because lock(s) could not be acquired immediately and NOWAIT is set.",
  lockTimeout: "1205 (HY000) Lock wait timeout exceeded; try restarting transaction",
  unionWidth: "1222 (21000) The used SELECT statements have a different number of columns",
  noUser: "1045 (28000) Access denied for user '%'@'localhost'",
  password: "1045 (28000) Access denied for user '%'@'localhost'",
}

export interface SqlFailure {
  readonly code: string
  readonly message: string
  /** PostgreSQL's own parser has found it. */
  readonly isFromGrammar?: true
}

export class SqlError extends Error {
  readonly kind: ErrorKind

  constructor(kind: ErrorKind, name = "", second = "") {
    super(name, { cause: second })
    this.kind = kind
  }

  in(dialect: Dialect): SqlFailure {
    const errors = { ...postgresErrors, ...(dialect === "mysql" && mysqlErrors) }
    const [code = "", text = ""] = errors[this.kind].split(/ (?!\()(.*)/)
    return { code, message: text.replace(/%|\$2/g, (mark) => (mark === "%" ? this.message : String(this.cause))) }
  }
}

/** For a statement that goes on without something. */
export const warn = (session: SqlSession, what: string): void => void session.warnings.add(`not simulated: ${what}`)

export const isMariaDb = ({ version }: SqlSession): boolean => version.includes("MariaDB")

export const primaryKey = ({ keys }: Table) => keys.find(({ name }) => name.endsWith("_pkey"))?.columns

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

export const isNumeric = (type: ColumnType): boolean => /^(int|float|numeric)/.test(type)

/** The place of a column. Errors: SqlError. */
export function indexOf({ columns }: Table, name: string): number {
  let at = columns.findIndex((column) => column.name === name)
  if (at < 0) at = columns.findIndex((column) => column.name.toLowerCase() === name.toLowerCase())
  if (at < 0) throw new SqlError("noColumn", name)
  return at
}
