import { createHash } from "../../../core/platform/crypto.ts"
import type { StreamHost, StreamServer } from "../../docker/engine/containers/application.ts"
import type { Socket } from "../../docker/kernel/socket.ts"
import { Fields } from "../protocols/fields.ts"
import { MessageQueue } from "./message-queue.ts"
import {
  binaryRow,
  columnDefinition,
  integer,
  lengthEncoded,
  readCounted,
  readParameters,
  textRow,
} from "./mysql-values.ts"
import type { SqlConnection, SqlFailure } from "./sql/catalog.ts"
import { loginError, passwordOf, runSql, type SqlResult } from "./sql/database.ts"
import { type LockTable, lockTableOf } from "./sql/locks.ts"

const connectsWithDatabase = 0x8
/** Also: long passwords, protocol 4.1, transactions, secure connections, several statements and results, plugins. */
const capabilities = connectsWithDatabase | 0x1 | 0x200 | 0x2000 | 0x8000 | 0x1_0000 | 0x2_0000 | 0x8_0000
const [autocommit, moreResults] = [0x2, 0x8]
const commands = { quit: 1, use: 2, query: 3, ping: 14, prepare: 22, execute: 23, close: 25, reset: 31 }
/** Nobody listens in on a simulated network. */
const salt = "simulated-mysql-salt"
const statements_max = 1_000

/** Texts in quotes, and the question marks outside them. */
const placeholders = /'(?:[^'\\]|\\.)*'|"(?:[^"\\]|\\.)*"|`[^`]*`|\?/g

/** What a client that knows the password answers, by mysql_native_password. */
function proofOf(password: string): string {
  const sha1 = (data: string) => createHash("sha1").update(data, "latin1").digest().toString("latin1")
  const [once, mask] = [sha1(password), sha1(salt + sha1(sha1(password)))]
  return password && String.fromCharCode(...[...once].map((byte, at) => byte.charCodeAt(0) ^ mask.charCodeAt(at)))
}

/** One connection to a MySQL or MariaDB: its client/server protocol 4.1, with queries and prepared statements. */
class MysqlClient {
  readonly #socket: Socket
  readonly #server: StreamHost
  readonly #statements = new Map<number, string>()
  #lastStatement = 0
  #sequence = 0
  #connection: SqlConnection = {}
  /** Undefined: it has not logged in. */
  #database: string | undefined
  readonly #queue: MessageQueue

  constructor(socket: Socket, server: StreamHost, locks: LockTable) {
    this.#queue = new MessageQueue(locks, server.after, {
      lengthOf: (received) => (received.length < 4 ? undefined : 4 + new Fields(received.slice(0, 3)).littleEndian(3)),
      handle: (packet) => this.#receive(packet),
      fail: ({ message }) => this.#fail({ code: "1026 (HY000)", message: `Error writing file: ${message}` }),
    })
    this.#socket = socket
    this.#server = server
    const version = server.host().env.get("MYSQL_VERSION") ?? "8.0.44"
    const flags = `${integer(capabilities, 2)}\x2d${integer(autocommit, 2)}${integer(capabilities >> 16, 2)}`
    this.#send(
      `\x0a${version}\0${integer(1, 4)}${salt.slice(0, 8)}\0${flags}\x15${integer(0, 10)}${salt.slice(8)}\0mysql_native_password\0`,
    )
  }

  take(data: string): void {
    if (data === "") this.#close()
    else this.#queue.take(data)
  }

  #receive(packet: string): void {
    this.#sequence = packet.charCodeAt(3) + 1
    if (this.#database === undefined) this.#admit(new Fields(packet.slice(4)))
    else this.#handle(packet.charCodeAt(4), packet.slice(5))
  }

  #close(): void {
    this.#queue.close()
    this.#socket.close()
  }

  #admit(fields: Fields): void {
    const host = this.#server.host()
    const [flags, , user, proof] = [fields.littleEndian(4), fields.bytes(28), fields.text(), readCounted(fields)]
    const database = flags & connectsWithDatabase ? fields.text() : ""
    const stored = passwordOf(host, "mysql", user) ?? ""
    const password = proofOf(stored) === proof ? stored : `not ${stored}`
    const refusal = loginError(host, "mysql", { user, password, database })
    if (refusal) {
      this.#fail(refusal)
      this.#socket.close()
    } else {
      this.#database = database
      this.#connection = { user }
      this.#succeed()
    }
  }

  #handle(command: number, body: string): void {
    if (command === commands.quit) this.#close()
    else if (command === commands.use) this.#run(`use \`${body}\``, textRow)
    else if (command === commands.query) this.#run(body, textRow)
    else if (command === commands.ping || command === commands.reset) this.#succeed()
    else if (command === commands.prepare) this.#prepare(body)
    else if (command === commands.execute) this.#execute(new Fields(body))
    else if (command === commands.close) this.#statements.delete(new Fields(body).littleEndian(4))
    else this.#fail({ code: "1235 (42000)", message: "this part of the protocol is not simulated" })
  }

  /** Its columns are told when it is executed. */
  #prepare(sql: string): void {
    if (this.#statements.size >= statements_max)
      return void this.#fail({ code: "1461 (42000)", message: `Can't create more than ${statements_max} statements` })
    const marks = marksOf(sql)
    this.#statements.set(++this.#lastStatement, sql)
    this.#send(`\0${integer(this.#lastStatement, 4)}${integer(0, 2)}${integer(marks.length, 2)}${integer(0, 3)}`)
    for (const name of marks) this.#send(columnDefinition({ name, type: "text" }))
    if (marks.length > 0) this.#endList(autocommit)
  }

  #execute(fields: Fields): void {
    const [sql = ""] = [this.#statements.get(fields.littleEndian(4)), fields.bytes(5)]
    const values = [...readParameters(fields, marksOf(sql).length)]
    this.#run(
      sql.replace(placeholders, (found) => (found === "?" ? (values.shift() ?? "") : found)),
      binaryRow,
    )
  }

  #run(sql: string, formatRow: typeof binaryRow): void {
    const { results, database, error, rest } = runSql(
      { ...this.#server.host(), locks: this.#queue.locks },
      "mysql",
      this.#database ?? "",
      sql,
      [],
      this.#connection,
    )
    this.#database = database
    for (const result of results)
      this.#sendResult(
        result,
        formatRow,
        error || rest || result !== results.at(-1) ? autocommit | moreResults : autocommit,
      )
    if (rest) this.#queue.wait(() => this.#run(rest, formatRow))
    else if (error) this.#fail(error)
    else if (results.length === 0) this.#fail({ code: "1065 (42000)", message: "Query was empty" })
  }

  #sendResult({ tag, columns, rows, insertId }: SqlResult, formatRow: typeof binaryRow, status: number): void {
    if (columns.length === 0) return void this.#succeed(Number(/\d+$/.exec(tag)?.[0] ?? 0), insertId, status)
    this.#send(lengthEncoded(columns.length))
    for (const column of columns) this.#send(columnDefinition(column))
    this.#endList(status)
    for (const row of rows) this.#send(formatRow(row, columns))
    this.#endList(status)
  }

  #succeed(affected = 0, insertId = 0, status = autocommit): void {
    this.#send(`\0${lengthEncoded(affected)}${lengthEncoded(insertId)}${integer(status, 4)}`)
  }

  #endList(status: number): void {
    this.#send(`\xfe\0\0${integer(status, 2)}`)
  }

  #fail({ code, message }: SqlFailure): void {
    this.#send(`\xff${integer(Number.parseInt(code, 10), 2)}#${code.slice(-6, -1)}${message}`)
  }

  #send(packet: string): void {
    this.#socket.send(integer(packet.length, 3) + integer(this.#sequence++, 1) + packet)
  }
}

const marksOf = (sql: string): ReadonlyArray<string> => (sql.match(placeholders) ?? []).filter((one) => one === "?")

/** MySQL on a socket, for client libraries. */
export const mysqlServer: StreamServer = (server) => {
  const locks = lockTableOf(server.host())
  return (socket) => {
    const client = new MysqlClient(socket, server, locks)
    return (data) => client.take(data)
  }
}
