import { type Application, text } from "../../../machine/engine/application.ts"
import type { Server } from "../../../machine/engine/sandbox.ts"
import type { Dialect, SqlConnection } from "./catalog.ts"
import { loginError, runSql, type SqlLogin, type SqlOutcome } from "./database.ts"

/** It has a blank, so that no HTTP request has it. */
const methodOf = (dialect: Dialect): string => `SQL ${dialect}`

/** Answers the simulated command line clients, which need no wire protocol. */
export const sqlServer =
  (dialect: Dialect): Application =>
  ({ method, path: database, headers = {}, body = "" }, host) => {
    if (method !== methodOf(dialect)) return text("", 400)
    const { user = "", password, connection = "{}" } = headers
    const error = loginError(host, dialect, { user, password, database })
    const outcome: SqlOutcome = error
      ? { results: [], database, error }
      : runSql(host, dialect, database, body, [], { ...JSON.parse(connection), user })
    return { status: 200, headers: { dialect }, body: JSON.stringify(outcome) }
  }

/** Undefined: it is no simulated database of this kind. */
export function askSql(
  server: Server | undefined,
  dialect: Dialect,
  { user, password, database }: SqlLogin,
  sql: string,
  connection: SqlConnection = {},
): SqlOutcome | undefined {
  const headers = { user, connection: JSON.stringify(connection), ...(password !== undefined && { password }) }
  const response = server?.answer?.({ method: methodOf(dialect), path: database, headers, body: sql })
  return response?.headers?.dialect === dialect ? JSON.parse(response.body) : undefined
}
