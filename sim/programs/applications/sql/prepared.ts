// PostgreSQL's prepared statements: what they take and return, found without running them.
import { type Column, type ColumnType, type SqlConnection, SqlError, type SqlFailure } from "./catalog.ts"
import { draftOf, tablesOf, withChanges } from "./changes.ts"
import { catalogOf, type SqlHost, sessionOf, statementsOf } from "./database.ts"
import { checkSyntax } from "./grammar.ts"
import { execute } from "./statements.ts"
import { Tokens } from "./tokens.ts"
import { typeId, typeWithId } from "./type-ids.ts"

export interface Prepared {
  readonly sql: string
  /** For each parameter, the ID of the type that the client has declared, or 0. */
  readonly typeIds: ReadonlyArray<number>
}

export interface Description {
  readonly typeIds: ReadonlyArray<number>
  readonly columns: ReadonlyArray<Column>
}

const commandsOf = (sql: string): ReadonlyArray<Tokens> =>
  statementsOf(sql, "postgres")
    .map((text) => new Tokens(text, "postgres"))
    .filter(({ next }) => next)

export function prepare(sql: string, declared: ReadonlyArray<number>): Prepared | SqlFailure {
  const [tokens, second] = commandsOf(sql)
  if (second) return { code: "42601", message: "cannot insert multiple commands into a prepared statement" }

  const used = new Set<number>()
  for (; tokens?.next; tokens.at++) {
    if (/^\$\d{1,5}$/.test(tokens.next.source)) used.add(Number(tokens.next.source.slice(1)))
  }
  const typeIds = Array.from({ length: Math.max(declared.length, ...used) }, (_, at) => declared[at] ?? 0)

  // A common cause is a parameter in quotes, as in interval '$1 seconds'.
  const unused = typeIds.findIndex((id, at) => id === 0 && !used.has(at + 1))
  if (unused >= 0) return { code: "42P18", message: `could not determine data type of parameter $${unused + 1}` }
  return { sql, typeIds }
}

/** Compiles the statement against empty copies of the tables. It takes no lock, and calls no function. */
export function describePrepared(
  host: SqlHost,
  database: string,
  connection: SqlConnection,
  { sql, typeIds }: Prepared,
): Description | SqlFailure {
  const session = sessionOf(host, "postgres", catalogOf(host, "postgres"), database, {})
  const syntax = checkSyntax(sql, "message", session.version)
  if (syntax.state === "invalid") return { code: "42601", message: syntax.message }

  const describing = new Map<number, ColumnType>()
  const inferred = () => typeIds.map((id, at) => id || typeId(describing.get(at) ?? "text"))
  const [tokens] = commandsOf(sql)
  if (!tokens || !["select", "insert", "update", "delete", "show", "with"].some((verb) => tokens.sees(verb))) {
    return { typeIds: inferred(), columns: [] }
  }
  if (connection.transaction?.hasFailed) return new SqlError("aborted").in("postgres")

  const catalog = draftOf(withChanges(session, connection.transaction?.changes ?? new Map()))
  for (const table of tablesOf(catalog).values()) table.rows = []
  try {
    const parameterTypes = typeIds.map(typeWithId)
    const { columns } = execute(tokens, { ...session, locks: undefined, catalog, describing, parameterTypes })
    return { typeIds: inferred(), columns }
  } catch (error) {
    if (error instanceof RangeError) return new SqlError("unsupported", "a statement of this size").in("postgres")
    if (error instanceof SqlError) return error.in("postgres")
    throw error
  }
}
