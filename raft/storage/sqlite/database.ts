/**
 * The part of better-sqlite3's `Database` that this package uses, so that its types do not depend on
 * `@types/better-sqlite3`. Where better-sqlite3 is loaded, the object is the real one: with those types installed, cast
 * it for the rest. With Node's own SQLite, it has only this part.
 */
export interface Database {
  /** The path of the file. */
  readonly name: string
  prepare<Parameters extends unknown[] = unknown[]>(sql: string): Statement<Parameters>
  /** Returns a function that runs `act` within a transaction. Its `immediate` takes the write lock first. */
  transaction<Arguments extends unknown[], Result>(
    act: (...given: Arguments) => Result,
  ): ((...given: Arguments) => Result) & { immediate(...given: Arguments): Result }
  exec(sql: string): unknown
  /** Runs a PRAGMA, and returns its rows, or with `simple` the first column of the first row. */
  pragma(source: string, options?: { readonly simple?: boolean }): unknown
  close(): unknown
}

export interface Statement<Parameters extends unknown[] = unknown[]> {
  run(...parameters: Parameters): { readonly changes: number }
  get(...parameters: Parameters): unknown
  all(...parameters: Parameters): unknown[]
  iterate(...parameters: Parameters): Iterable<unknown>
  /** Makes the statement return rows as arrays instead of objects. */
  raw(): this
  /** Makes the statement return only each row's first column. */
  pluck(): this
}

export interface OpenOptions {
  /** How long to wait for another process that writes. Milliseconds. */
  readonly timeout?: number
  readonly readonly?: boolean
}

export type OpenSqlite = (path: string, options?: OpenOptions) => Database
