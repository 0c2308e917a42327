import { textOf } from "../../../core/files/bytes.ts"
import { serverOf } from "../../docker/http/stream.ts"
import { callServer, connectTo } from "../../docker/kernel/connect.ts"
import type { Process, Run } from "../../docker/kernel/process.ts"
import { type Dialect, isNumeric } from "../applications/sql/catalog.ts"
import { copyStart, withInserts } from "../applications/sql/copy.ts"
import { isExactOutcome, type SqlLogin, type SqlOutcome, type SqlResult } from "../applications/sql/database.ts"
import { askSql, ToolSession } from "../applications/sql/server.ts"
import { splitStatements } from "../applications/sql/tokens.ts"
import { noteGap } from "../tools/refusal.ts"
import { readCommand } from "./prompt.ts"

/** How often a statement that waits for a lock is tried again. */
const retry_ms = 100

/** What psql and mysql have in common. */
export class SqlClient {
  readonly #process: Process
  readonly #dialect: Dialect
  readonly host: string
  readonly port: number
  login: SqlLogin
  /** It uses TCP, but its server listens only on a Unix socket. */
  isRefused = false
  readonly #session: ToolSession

  constructor(process: Process, dialect: Dialect, host: string, port: number, login: SqlLogin) {
    this.#process = process
    this.#dialect = dialect
    this.host = host
    this.port = port
    this.login = login
    this.#session = process.adopt(new ToolSession())
  }

  /** An error without a code is the connection's. Undefined: the server is no simulated database. */
  *query(sql: string): Run<SqlOutcome | undefined> {
    if (this.isRefused) return { results: [], database: "", error: { code: "", message: "Connection refused" } }

    let outcome = yield* this.#send(sql)
    while (outcome?.rest) {
      const { results, rest } = outcome
      yield* this.#process.sleep(retry_ms)
      const next = yield* this.#send(rest)
      outcome = next && { ...next, results: [...results, ...next.results] }
    }

    // Another container's server may have skipped a part of its own init scripts.
    const isOwn = /^(localhost$|127\.)/.test(this.host)
    if (!(isOwn && outcome && isExactOutcome(sql, outcome))) noteGap(this.#process)
    return outcome
  }

  *#send(sql: string): Run<SqlOutcome | undefined> {
    const connection = yield* connectTo(this.#process, this.host, this.port, 10_000)
    if (connection.error) return { results: [], database: "", error: { code: "", message: connection.error } }
    const reply = yield* callServer(this.#process, connection, () => ({
      outcome: askSql(serverOf(connection), this.#dialect, this.login, sql, this.#session),
    }))
    if (reply === undefined)
      return { results: [], database: "", error: { code: "", message: "Connection reset by peer" } }
    const { outcome } = reply
    for (const text of outcome?.warnings ?? []) yield* this.#process.write(`WARNING:  ${text}\n`, 2)
    if (outcome) this.login = { ...this.login, database: outcome.database }
    return outcome
  }

  /** The statement for the rows that follow a COPY. */
  *#copied(first: string): Run<string> {
    let text = `${first}\n`
    for (let line = yield* this.#process.readLine(); line; line = yield* this.#process.readLine()) {
      text += line
      yield* this.#process.hold(text.length)
      yield* this.#process.step()
      if (line.startsWith("\\.")) break
    }
    return withInserts(text)
  }

  /** Gives each statement of standard input to `run`, until that returns an exit code other than 0. */
  *each(prompt: (isContinued: boolean) => string, run: (sql: string) => Run<number>): Run<number> {
    for (let begun = ""; ; ) {
      const typed = yield* readCommand(this.#process, prompt(begun.trim() !== ""))
      if (typed === undefined) return yield* run(begun)
      const line = copyStart.test(typed) ? yield* this.#copied(typed) : typed
      const isWhole = /^\\|^use \w+$/i.test(line)
      const { whole, rest } =
        isWhole || !line.includes(";")
          ? { whole: isWhole ? [line] : [], rest: isWhole ? begun : `${begun}${line}\n` }
          : splitStatements(`${begun}${line}\n`, this.#dialect)
      begun = rest
      yield* this.#process.hold(begun.length)
      for (const sql of whole) {
        const exitCode = yield* run(sql)
        if (exitCode !== 0) return exitCode
      }
    }
  }

  /** Writes statements that make the tables of its database again, with their rows. */
  *dump(): Run<number> {
    for (const [statement] of (yield* this.query("show dump"))?.results[0]?.rows ?? [])
      yield* this.#process.write(`${statement};\n`)
    return 0
  }
}

/** The widths of a result's columns, and its cells padded to them. */
export function aligned(
  { columns, rows }: SqlResult,
  nothing: string,
): { readonly widths: ReadonlyArray<number>; readonly cells: ReadonlyArray<ReadonlyArray<string>> } {
  const widthOf = (cell: string | null | undefined): number => textOf(cell ?? nothing).length
  const widths = columns.map(({ name }, at) =>
    rows.reduce((most, row) => Math.max(most, widthOf(row[at])), name.length),
  )
  const cells = rows.map((row) =>
    columns.map(({ type }, at) => {
      const [cell, room] = [row[at] ?? nothing, " ".repeat((widths[at] ?? 0) - widthOf(row[at]))]
      return isNumeric(type) ? room + cell : cell + room
    }),
  )
  return { widths, cells }
}

export const rowCount = (count: number): string => `${count} ${count === 1 ? "row" : "rows"}`
