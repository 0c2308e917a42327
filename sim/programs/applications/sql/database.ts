import { editDistance } from "../../../../core/edit-distance.ts"
import { keep, recall, type ServerRun } from "../../../docker/engine/containers/application.ts"
import { SystemError } from "../../../docker/files/error.ts"
import type { FileSystem } from "../../../docker/files/file-system.ts"
import type { Catalog, Column, Dialect, SqlConnection, SqlFailure, SqlLocks, SqlSession, Value } from "./catalog.ts"
import { SqlError, warn } from "./catalog.ts"
import { withInserts } from "./copy.ts"
import { checkSyntax, type Syntax } from "./grammar.ts"
import { LockWait } from "./locks.ts"
import { checkpoint, noteRun, restart } from "./restart.ts"
import { noteSkipped, skippedReads, withSkipped } from "./skipped.ts"
import { splitStatements, Tokens } from "./tokens.ts"
import { abort, endTransaction, executeInTransaction } from "./transactions.ts"

/** The container of a database server. All its data is in one file of its data folder, so that a volume keeps it. */
export interface SqlHost {
  readonly files: FileSystem
  readonly env: ReadonlyMap<string, string>
  readonly now?: number
  readonly log?: (line: string) => void
  /** Undefined for init scripts, and in the store of an election. */
  readonly server?: ServerRun | undefined
  /** Those of the client that asks. */
  readonly locks?: SqlLocks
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
  readonly connection?: SqlConnection
  readonly error?: SqlFailure
  readonly warnings?: ReadonlyArray<string>
  /** The statements that are left, of which the first waits for a lock. */
  readonly rest?: string
}

export interface SqlLogin {
  readonly user: string
  /** Undefined: it is not asked for. */
  readonly password?: string | undefined
  readonly database: string
}

const catalogPath = ({ env }: SqlHost, dialect: Dialect): string =>
  `${dialect === "mysql" ? "/var/lib/mysql" : env.get("PGDATA") || "/var/lib/postgresql/data"}/catalog.json`

/** A variable of the image's entrypoint, or the content of the file that its `_FILE` variant names. */
function settingOf({ env, files }: SqlHost, dialect: Dialect, name: string): string | undefined {
  const names = (dialect === "mysql" ? ["MARIADB", "MYSQL"] : ["POSTGRES"]).map((prefix) => `${prefix}_${name}`)
  const values = names.map((one) => {
    const entry = files.find(env.get(`${one}_FILE`) ?? "")
    return entry?.type === "file" ? entry.data.replace(/\n+$/, "") : env.get(one)
  })
  return values.find(Boolean)
}

export const scripts = "/docker-entrypoint-initdb.d"

/** The database in which scripts begin. */
const ownDatabase = (host: SqlHost, dialect: Dialect): string =>
  dialect === "mysql"
    ? (settingOf(host, dialect, "DATABASE") ?? "")
    : (settingOf(host, dialect, "DB") ?? settingOf(host, dialect, "USER") ?? "postgres")

/** Fills an empty data folder with the user and the database of the variables. False: it was filled before. */
export function createCatalog(host: SqlHost, dialect: Dialect): boolean {
  if (host.files.find(catalogPath(host, dialect))) return false
  const setting = (name: string) => settingOf(host, dialect, name)
  const isMysql = dialect === "mysql"
  const user = { name: setting("USER") ?? (isMysql ? "" : "postgres"), password: setting("PASSWORD") ?? "" }
  const root = isMysql ? [{ name: "root", password: setting("ROOT_PASSWORD") ?? "" }] : []
  const own = ownDatabase(host, dialect)
  const system = isMysql
    ? ["information_schema", "mysql", "performance_schema", "sys"]
    : ["postgres", "template0", "template1"]
  const databases = [...new Set([...system, own])].filter(Boolean).map((name) => ({ name, tables: [] }))
  const catalog: Catalog = { format: 1, users: [...root, user].filter(({ name }) => name), databases }
  keep(host.files, catalogPath(host, dialect), catalog)
  return true
}

/** Errors that a real server has too, unless something before them was not simulated. */
const certain = /^(42P0[147]|3D000|4270[14]|42710|1060|2350[35]|23514|1146|1050|1007|104[69]|1062|145[12])/

/** Our own parser knows just a part of SQL. Of its errors, only a last comma, a missing semicolon and a misspelt verb are certain. */
function isCertain({ code, message, isFromGrammar }: SqlFailure, sql: string): boolean {
  if (isFromGrammar) return true
  // A subquery may miss its row, because several types are compared as text.
  if (code === "23502") return !/\bselect\b/i.test(sql)
  if (!/^(42601|1064)/.test(code)) return certain.test(code)

  const [, near = ""] = /near ["'](.*)["']$/.exec(message.toLowerCase()) ?? []
  return near === ")" || ["create", "insert", "alter", "update"].some((verb) => editDistance(near, verb) <= 1)
}

/**
 * After these warnings, and after what MySQL's dumps have in comments, keys, numbers or tables may differ from a real server's.
 * After an escaped quote or a nested comment, statements may be split at the wrong place.
 */
const approximate =
  /^not simulated: (?!privileges|the type|GENERATED ALWAYS:|the collation)|\/\*!5000[13] |drop table .*cascade|create sequence|\se'[^']*\\'|^\s*\/\*[^*]*\/\*/i

/** What the simulation only resembles: the server's own tables, its settings, and changes to users. */
const aboutServer = /\b(pg_(?!catalog\.set)|information_schema|show\s|version\(|rename to)|@@/i

/** Whether a real server would have had the same outcome. */
export function isExactOutcome(sql: string, { error, warnings = [], database }: SqlOutcome): boolean {
  if (aboutServer.test(sql) || [sql, ...warnings].some((text) => approximate.test(text))) return false
  // Connection strings are not read, and some images bring templates of their own.
  if (/=|^template/.test(database)) return false
  return error === undefined || error.code === "28000" || isCertain(error, sql)
}

/** The commands of psql that a script may have. */
const connect = /^\\c(?:onnect)? +(["']?)(\w[\w.-]*|(?<=["'])[\w .-]+)\1(?: +[\w"-]+)?[ \t;]*$/gm
const restrict = /^\\(un)?restrict .*/gm

/** Clauses that name roles, tables or columns which the simulation does not look up. */
const withUncheckedNames =
  /^[ \t]*(grant|comment on|create index|analyze|vacuum)\b|\b(owner to|references|owner(?<=create database\s[^(]{1,200}))\b/im

/** The scripts of a first start, one after the other. */
export class InitScripts {
  readonly log: Array<string> = []
  /** Something was passed over, so that later errors may be the simulation's own. */
  isIncomplete = false
  readonly #host: SqlHost
  readonly #dialect: Dialect

  constructor(host: SqlHost, dialect: Dialect) {
    this.#host = host
    this.#dialect = dialect
  }

  get names(): ReadonlyArray<string> {
    const { files } = this.#host
    return files.find(scripts)?.type === "folder" ? files.list(scripts).map(([name]) => name) : []
  }

  /** False: a statement is wrong, which ends the real entrypoint. One that may only be beyond the simulation is passed over. */
  run(name: string, checksSyntax = true): boolean {
    const [host, dialect, path] = [this.#host, this.#dialect, `${scripts}/${name}`]
    const isSql = host.files.find(path)?.type === "file" && name.endsWith(".sql")
    this.log.push(`${isSql ? "running" : "not simulated:"} ${path}`)
    this.isIncomplete ||= /\.(sh|sql\.\w+)$/.test(name)
    const text = withInserts(isSql ? host.files.read(path).replace(/^\xef\xbb\xbf/, "") : "")
    const user = dialect === "mysql" ? "root" : (settingOf(host, dialect, "USER") ?? "postgres")
    const session = sessionOf(host, dialect, catalogOf(host, dialect), ownDatabase(host, dialect), { user })
    const syntax = isSql && checksSyntax ? this.#checkSyntax(name, text, session) : undefined

    // The statements before a syntax error take effect, and a restart on the same volume finds them.
    const wrong = syntax?.state === "invalid" ? syntax : undefined
    const plain = text
      .slice(0, wrong?.offset)
      .replace(connect, dialect === "postgres" ? 'use "$2";' : "use $2;")
      .replace(restrict, "")
    let isRight = true
    for (const sql of wrong ? splitStatements(plain, dialect).whole : statementsOf(plain, dialect)) {
      session.work = 0
      this.isIncomplete ||= approximate.test(sql)
      // What refers to something that was passed over is not lost with it.
      session.connection.toleratesOrphans = this.isIncomplete
      const result = attempt(sql, session)
      if (session.connection.transaction?.isImplicit) endTransaction(session, "COMMIT")
      for (const text of session.warnings) this.log.push(`${name}: WARNING:  ${text}`)
      this.isIncomplete ||= [...session.warnings].some((text) => approximate.test(text))
      session.warnings.clear()
      if (result === undefined || !("code" in result)) continue
      this.log.push(`${name}: ERROR:  ${result.message}`)
      isRight = this.isIncomplete || !isCertain(result, sql)
      if (!isRight) break
      this.isIncomplete = true
      endTransaction(session, "COMMIT")
      noteSkipped(session.catalog, sql)
    }
    keep(host.files, catalogPath(host, dialect), session.catalog)
    if (wrong && isRight) this.log.push(`${name}: ERROR:  ${wrong.message}`)
    return isRight && !wrong
  }

  /** Notes that a shell script has failed for what may be a gap, so that any of its statements may be missing. */
  skip(name: string): void {
    const { files } = this.#host
    const entry = files.find(`${scripts}/${name}`)
    const catalog = catalogOf(this.#host, this.#dialect)
    if (entry?.type === "file") noteSkipped(catalog, entry.data)
    keep(files, catalogPath(this.#host, this.#dialect), catalog)
  }

  /** Also logs what stays unchecked. */
  #checkSyntax(name: string, text: string, { dialect, version }: SqlSession): Syntax {
    const blanks = (command: string): string => " ".repeat(command.length)
    const sql = text.replace(connect, blanks).replace(restrict, blanks)
    const syntax: Syntax = dialect === "postgres" ? checkSyntax(sql, "script", version) : { state: "unchecked" }

    const clause = withUncheckedNames.exec(sql.replaceAll(";", "\n"))?.[0].trim().toUpperCase()
    if (syntax.state === "unchecked") this.log.push(`${name}: not simulated: a full check of its syntax`)
    else if (syntax.state === "valid" && clause) this.log.push(`${name}: not simulated: a full check of ${clause}`)
    return syntax
  }
}

/** Fills an empty data folder for a server without a process, whatever fails. Returns lines for the log; undefined if it was filled before. */
export function initialise(host: SqlHost, dialect: Dialect): ReadonlyArray<string> | undefined {
  if (!createCatalog(host, dialect)) return undefined
  const all = new InitScripts(host, dialect)
  all.isIncomplete = true
  for (const name of all.names) all.run(name, false)
  shutDown(host, dialect)
  return all.log
}

const isCatalog = (value: unknown): value is Catalog => Object(value).format === 1

export function catalogOf(host: SqlHost, dialect: Dialect): Catalog {
  initialise(host, dialect)
  const stored = recall(host.files, catalogPath(host, dialect))
  if (!isCatalog(stored)) return { format: 1, users: [], databases: [] }
  if (host.server && stored.runSince !== undefined && stored.runSince !== host.server.since) restart(stored)
  return stored
}

function keepCatalog(host: SqlHost, dialect: Dialect, catalog: Catalog): void {
  const { files, server } = host
  if (server) noteRun(catalog, server.since)
  keep(files, catalogPath(host, dialect), catalog)
  if (server && dialect === "postgres" && catalog.runSince !== undefined) checkpointAtShutdown(server)
}

function checkpointAtShutdown(server: ServerRun): void {
  server.process.onShutdown = () => shutDown(server.host(), "postgres")
  server.process.onResume = checkpointAtShutdown
}

/** Stops a server cleanly, as the image's entrypoint also does after its init scripts. */
export function shutDown(host: SqlHost, dialect: Dialect): void {
  try {
    const catalog = recall(host.files, catalogPath(host, dialect))
    if (!isCatalog(catalog)) return
    checkpoint(catalog)
    restart(catalog)
    keep(host.files, catalogPath(host, dialect), catalog)
  } catch (error) {
    // Without a checkpoint, the next run recovers as from a crash.
    if (!(error instanceof SystemError)) throw error
  }
}

export function sessionOf(
  { env, now = 0, locks }: SqlHost,
  dialect: Dialect,
  catalog: Catalog,
  database: string,
  connection: SqlConnection,
  parameters: SqlSession["parameters"] = [],
): SqlSession {
  const version =
    dialect === "mysql"
      ? (env.get("MYSQL_VERSION") ?? env.get("MARIADB_VERSION")?.concat("-MariaDB") ?? "8.0.44")
      : `PostgreSQL ${env.get("PG_VERSION") ?? "17.7"} (simulated)`
  return { locks, connection, dialect, catalog, database, parameters, now, version, work: 0, warnings: new Set() }
}

export function statementsOf(sql: string, dialect: Dialect): ReadonlyArray<string> {
  const { whole, rest } = splitStatements(sql, dialect)
  return [...whole, rest]
}

/** MySQL's settings of a connection, which its dumps have in comments. */
function readSettings(sql: string, session: SqlSession): void {
  const { connection } = session
  if (!/^[ \t]*set\s|\/\*!\d+ +set\s/im.test(sql.slice(0, 20_000))) return
  if (/sql_mode *=/i.test(sql)) connection.keepsZero = /no_auto_value_on_zero/i.test(sql)
  const isOff = (name: string): boolean | undefined => {
    const [, value] = new RegExp(`\\b${name} *= *(\\S+)`, "i").exec(sql) ?? []
    return value === undefined ? undefined : /^'?(0|off|false)/i.test(value)
  }
  connection.skipsForeignKeys = isOff("foreign_key_checks") ?? connection.skipsForeignKeys ?? false
  const beginsItself = isOff("autocommit")
  if (beginsItself === false && connection.beginsItself) endTransaction(session, "COMMIT")
  connection.beginsItself = beginsItself ?? connection.beginsItself ?? false
}

/** What mysqldump writes in comments that a server executes, and that makes a difference here. */
const conditional = /(?<=database )\/\*!\d+ (if not exists) ?\*\/|^\/\*!\d+ (drop database if exists \S+?) ?\*\/$/gim

/** Undefined: there is nothing but comments. */
function attempt(sql: string, session: SqlSession): SqlResult | SqlFailure | undefined {
  if (session.dialect === "mysql") readSettings(sql, session)
  const tokens = new Tokens(session.dialect === "mysql" ? sql.replace(conditional, "$1$2") : sql, session.dialect)
  if (tokens.next === undefined) return undefined

  const shown = (value: Value): string | null =>
    typeof value === "boolean"
      ? (session.dialect === "mysql" ? "01" : "ft").charAt(Number(value))
      : (value?.toString() ?? null)
  try {
    const { tag, columns, rows, insertId } = executeInTransaction(tokens, session)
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

/** The simulated psql sends its own commands as MySQL's statements, after a backslash. */
const psqlCommand = /^\\(?=use |describe )/

/** PostgreSQL parses a whole message before it runs any of it. */
function syntaxOf(sql: string, { dialect, locks, version }: SqlSession): Syntax {
  if (dialect === "mysql" || psqlCommand.test(sql)) return { state: "valid" }
  return checkSyntax(sql, locks?.hasSocket ? "message" : "statement", version)
}

/** Executes statements until one fails. `parameters`: for $1, $2, ... */
export function runSql(
  host: SqlHost,
  dialect: Dialect,
  database: string,
  sql: string,
  parameters: SqlSession["parameters"] = [],
  connection: SqlConnection = {},
  parameterTypes?: SqlSession["parameterTypes"],
): SqlOutcome {
  const catalog = catalogOf(host, dialect)
  const session = { ...sessionOf(host, dialect, catalog, database, connection, parameters), parameterTypes }
  const results: Array<SqlResult> = []
  let error: SqlFailure | undefined
  let rest: string | undefined
  const statements = statementsOf(sql.replace(psqlCommand, ""), dialect)

  const syntax = syntaxOf(sql, session)
  if (syntax.state === "invalid") {
    error = { code: "42601", message: syntax.message, isFromGrammar: true }
    if (connection.transaction) abort(session, connection.transaction, new SqlError("syntax"))
  }

  for (let at = 0; at < statements.length && !error && !rest; at++) {
    try {
      const result = attempt(statements[at] ?? "", session)
      if (result && "code" in result) error = withSkipped(session.catalog, result)
      else if (result) results.push(result)
      host.locks?.endStatement()

      // PostgreSQL runs the statements of one message in one transaction.
      const isLast = error || dialect === "mysql" || at === statements.length - 1
      if (isLast && connection.transaction?.isImplicit) endTransaction(session, error ? "ROLLBACK" : "COMMIT")
    } catch (thrown) {
      if (!(thrown instanceof LockWait)) throw thrown
      rest = statements.slice(at).join("\n;")
    }
  }

  if (syntax.state === "unchecked" && !error) warn(session, "a full check of this statement's syntax")

  const hasChanged = session.hasCommitted || results.some(({ tag }) => !/^(SELECT|SHOW)/.test(tag))
  // An INSERT that fails has used up its numbers.
  if (hasChanged || /\b(setval|insert)\b/i.test(sql)) keepCatalog(host, dialect, session.catalog)
  const warnings = [...session.warnings]
  for (const text of warnings) host.log?.(`WARNING:  ${text}`)
  // Only for the client: the log has already named the skipped statements.
  if (!error) warnings.push(...skippedReads(session.catalog, sql))
  return { results, connection, warnings, database: session.database, ...(error && { error }), ...(rest && { rest }) }
}

/** Fails a statement of PostgreSQL that is not running: it waits for a lock, or could not be prepared. */
export function abortStatement(host: SqlHost, connection: SqlConnection): void {
  const { transaction } = connection
  host.locks?.endStatement()
  if (transaction === undefined) return

  const session = sessionOf(host, "postgres", catalogOf(host, "postgres"), "", connection)
  if (transaction.isImplicit) endTransaction(session, "ROLLBACK")
  else abort(session, transaction, new SqlError("aborted"))
}

export const passwordOf = (host: SqlHost, dialect: Dialect, user: string): string | undefined =>
  catalogOf(host, dialect).users.find(({ name }) => name === user)?.password

/** Creates the user and the database of a login, unless they exist. */
export function addLogin(host: SqlHost, dialect: Dialect, { user, database }: SqlLogin): void {
  const catalog = catalogOf(host, dialect)
  const users = [...catalog.users]
  const databases = [...catalog.databases]
  if (!users.some(({ name }) => name === user)) users.push({ name: user, password: "" })
  if (!databases.some(({ name }) => name === database)) databases.push({ name: database, tables: [] })
  keep(host.files, catalogPath(host, dialect), { ...catalog, users, databases })
}

/** Why the server does not let somebody in. */
export function loginError(
  host: SqlHost,
  dialect: Dialect,
  { user, password, database }: SqlLogin,
): SqlFailure | undefined {
  const catalog = catalogOf(host, dialect)
  const { users, databases } = catalog
  const found = users.find(({ name }) => name === user)
  const isTrusted = password === undefined || host.env.get("POSTGRES_HOST_AUTH_METHOD") === "trust"
  if (!found) return withSkipped(catalog, new SqlError(isTrusted ? "noUser" : "password", user).in(dialect))
  if (!isTrusted && found.password !== password) return new SqlError("password", user).in(dialect)
  const isThere = database === "" || databases.some(({ name }) => name === database)
  return isThere ? undefined : withSkipped(catalog, new SqlError("noDatabase", database).in(dialect))
}
