import type { FileSystem } from "../../files/file-system.ts"
import { keep, recall } from "../application.ts"
import {
  type Catalog,
  type Column,
  type Dialect,
  SqlError,
  type SqlFailure,
  type SqlSession,
  type Value,
} from "./catalog.ts"
import { execute } from "./statements.ts"
import { splitStatements, Tokens } from "./tokens.ts"

/** The container of a database server. All its data is in one file of its data folder, so that a volume keeps it. */
export interface SqlHost {
  readonly files: FileSystem
  readonly env: ReadonlyMap<string, string>
  readonly now?: number
}

export interface SqlResult {
  readonly tag: string
  readonly columns: ReadonlyArray<Column>
  readonly rows: ReadonlyArray<ReadonlyArray<string | null>>
  readonly insertId?: number | undefined
}

/** The results of the statements before the first that failed, and the database that is chosen after them. */
export interface SqlOutcome {
  readonly results: ReadonlyArray<SqlResult>
  readonly database: string
  readonly error?: SqlFailure
}

export interface SqlLogin {
  readonly user: string
  /** Undefined: it is not asked for. */
  readonly password?: string | undefined
  readonly database: string
}

export const catalogPath = ({ env }: SqlHost, dialect: Dialect): string =>
  `${dialect === "mysql" ? "/var/lib/mysql" : env.get("PGDATA") || "/var/lib/postgresql/data"}/catalog.json`

/** A variable of the image's entrypoint, or the content of the file that its twin names. */
function settingOf({ env, files }: SqlHost, dialect: Dialect, name: string): string | undefined {
  const names = (dialect === "mysql" ? ["MARIADB", "MYSQL"] : ["POSTGRES"]).map((prefix) => `${prefix}_${name}`)
  const values = names.map((one) => {
    const entry = files.find(env.get(`${one}_FILE`) ?? "")
    return entry?.type === "file" ? entry.data.replace(/\n+$/, "") : env.get(one)
  })
  return values.find(Boolean)
}

export const scripts = "/docker-entrypoint-initdb.d"

/**
 * Fills an empty data folder as the image's entrypoint does: the user and the database of the variables, then the SQL scripts. Returns lines for
 * the log; undefined if it was filled before. A statement that fails is passed over, as it may only be beyond the simulation.
 */
export function initialise(host: SqlHost, dialect: Dialect): ReadonlyArray<string> | undefined {
  if (host.files.find(catalogPath(host, dialect))) return undefined
  const setting = (name: string) => settingOf(host, dialect, name)
  const isMysql = dialect === "mysql"
  const user = { name: setting("USER") ?? (isMysql ? "" : "postgres"), password: setting("PASSWORD") ?? "" }
  const root = isMysql ? [{ name: "root", password: setting("ROOT_PASSWORD") ?? "" }] : []
  const own = isMysql ? (setting("DATABASE") ?? "") : (setting("DB") ?? user.name)
  const system = isMysql
    ? ["information_schema", "mysql", "performance_schema", "sys"]
    : ["postgres", "template0", "template1"]
  const databases = [...new Set([...system, own])].filter(Boolean).map((name) => ({ name, tables: [] }))
  const catalog: Catalog = { format: 1, users: [...root, user].filter(({ name }) => name), databases }
  const log: Array<string> = []
  for (const [name, entry] of host.files.find(scripts)?.type === "folder" ? host.files.list(scripts) : []) {
    const isSql = entry.type === "file" && name.endsWith(".sql")
    if (!name.endsWith(".sh")) log.push(`${isSql ? "running" : "not simulated:"} ${scripts}/${name}`)
    const session = sessionOf(host, dialect, catalog, own)
    const text = isSql ? host.files.read(`${scripts}/${name}`).replace(/^\xef\xbb\xbf/, "") : ""
    for (const tokens of statementsOf(text.replace(/^\\c(?:onnect)? +([^\s;]+)/gm, "use $1;"), dialect)) {
      const result = attempt(tokens, session)
      if ("code" in result) log.push(`${name}: ERROR:  ${result.message}`)
    }
  }
  keep(host.files, catalogPath(host, dialect), catalog)
  return log
}

const isCatalog = (value: unknown): value is Catalog => Object(value).format === 1

function catalogOf(host: SqlHost, dialect: Dialect): Catalog {
  initialise(host, dialect)
  const stored = recall(host.files, catalogPath(host, dialect))
  return isCatalog(stored) ? stored : { format: 1, users: [], databases: [] }
}

function sessionOf(
  { env, now = 0 }: SqlHost,
  dialect: Dialect,
  catalog: Catalog,
  database: string,
  parameters: SqlSession["parameters"] = [],
): SqlSession {
  const version =
    dialect === "mysql"
      ? (env.get("MYSQL_VERSION") ?? env.get("MARIADB_VERSION") ?? "8.0.44")
      : `PostgreSQL ${env.get("PG_VERSION") ?? "17.7"} (simulated)`
  return { dialect, catalog, database, parameters, now, version, work: 0 }
}

function statementsOf(sql: string, dialect: Dialect): ReadonlyArray<Tokens> {
  const { whole, rest } = splitStatements(sql, dialect)
  return [...whole, rest].map((text) => new Tokens(text, dialect)).filter(({ next }) => next)
}

function attempt(tokens: Tokens, session: SqlSession): SqlResult | SqlFailure {
  const shown = (value: Value): string | null =>
    typeof value === "boolean"
      ? (session.dialect === "mysql" ? "01" : "ft").charAt(Number(value))
      : (value?.toString() ?? null)
  try {
    const { tag, columns, rows, insertId } = execute(tokens, session)
    return {
      tag,
      insertId,
      columns: columns.map(({ name, type }) => ({ name, type })),
      rows: rows.map((row) => row.map(shown)),
    }
  } catch (error) {
    if (error instanceof RangeError) return new SqlError("unsupported", "a statement of this size").in(session.dialect)
    if (error instanceof SqlError) return error.in(session.dialect)
    throw error
  }
}

/** Executes statements until one fails. `parameters`: for $1, $2, ... */
export function runSql(
  host: SqlHost,
  dialect: Dialect,
  database: string,
  sql: string,
  parameters: SqlSession["parameters"] = [],
): SqlOutcome {
  const session = sessionOf(host, dialect, catalogOf(host, dialect), database, parameters)
  const results: Array<SqlResult> = []
  let error: SqlFailure | undefined
  for (const tokens of statementsOf(sql, dialect)) {
    const result = attempt(tokens, session)
    if ("code" in result) {
      error = result
      break
    }
    results.push(result)
  }
  if (results.some(({ tag }) => !/^(SELECT|SHOW)/.test(tag)))
    keep(host.files, catalogPath(host, dialect), session.catalog)
  return { results, database: session.database, ...(error && { error }) }
}

export const passwordOf = (host: SqlHost, dialect: Dialect, user: string): string | undefined =>
  catalogOf(host, dialect).users.find(({ name }) => name === user)?.password

/** Why the server does not let somebody in. */
export function loginError(
  host: SqlHost,
  dialect: Dialect,
  { user, password, database }: SqlLogin,
): SqlFailure | undefined {
  const { users, databases } = catalogOf(host, dialect)
  const found = users.find(({ name }) => name === user)
  const isTrusted = password === undefined || host.env.get("POSTGRES_HOST_AUTH_METHOD") === "trust"
  if (!isTrusted && found?.password !== password) return new SqlError("password", user).in(dialect)
  if (found === undefined) return new SqlError("noUser", user).in(dialect)
  const isThere = database === "" || databases.some(({ name }) => name === database)
  return isThere ? undefined : new SqlError("noDatabase", database).in(dialect)
}
