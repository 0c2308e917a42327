import { type AppHost, type Application, text } from "../../../docker/engine/containers/application.ts"
import type { Server } from "../../../docker/engine/networks/sandbox.ts"
import { OpenFile } from "../../../docker/kernel/open-file.ts"
import type { Process } from "../../../docker/kernel/process.ts"
import type { Dialect, SqlConnection } from "./catalog.ts"
import { loginError, runSql, type SqlLogin, type SqlOutcome } from "./database.ts"
import { ClientLocks, lockTableOf } from "./locks.ts"

/** The containers in which an init script runs. Until it ends, Postgres listens only on its Unix socket. */
export const initialising = new WeakSet<Process["kernel"]>()

/** It has a blank, so that no HTTP request has it. */
const methodOf = (dialect: Dialect): string => `SQL ${dialect}`

/** The session of a command line client. Its process holds it like a socket, so its locks end with that process. */
export class ToolSession extends OpenFile {
  #connection: SqlConnection | undefined
  #locks: ClientLocks | undefined

  run(host: AppHost, dialect: Dialect, { user, database }: SqlLogin, sql: string): SqlOutcome {
    const table = lockTableOf(host)
    if (this.#locks?.table !== table) {
      // The server has restarted, or another one answers.
      this.closed()
      this.#locks = new ClientLocks(table)
      if (this.#connection?.transaction) {
        this.#connection = undefined
        return { results: [], database, error: { code: "", message: "Connection reset by peer" } }
      }
    }

    this.#connection ??= { user }
    const { connection: _, ...outcome } = runSql(
      { ...host, locks: this.#locks },
      dialect,
      database,
      sql,
      [],
      this.#connection,
    )
    return outcome
  }

  protected read(): string {
    return ""
  }

  write(): number {
    return 0
  }

  protected override closed(): void {
    this.#locks?.close()
  }
}

/** Answers the simulated command line clients, which need no wire protocol. */
export const sqlServer =
  (dialect: Dialect): Application =>
  (request, host) => {
    const { method, path: database, headers = {}, body = "" } = request
    const session = "session" in request && request.session
    if (method !== methodOf(dialect) || !(session instanceof ToolSession)) return text("", 400)

    const login = { user: headers.user ?? "", password: headers.password, database }
    const error = loginError(host, dialect, login)
    const outcome: SqlOutcome = error ? { results: [], database, error } : session.run(host, dialect, login, body)
    return { status: 200, headers: { dialect }, body: JSON.stringify(outcome) }
  }

/** Undefined: it is no simulated database of this kind. */
export function askSql(
  server: Server | undefined,
  dialect: Dialect,
  { user, password, database }: SqlLogin,
  sql: string,
  session: ToolSession,
): SqlOutcome | undefined {
  const headers = { user, ...(password !== undefined && { password }) }
  const request = { method: methodOf(dialect), path: database, headers, body: sql, session }
  const response = server?.answer?.(request)
  return response?.headers?.dialect === dialect ? JSON.parse(response.body) : undefined
}
