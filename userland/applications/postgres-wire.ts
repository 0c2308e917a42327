import type { StreamHost } from "../../machine/engine/application.ts"
import type { ClientSocket, LockServer } from "../../machine/lock-store.ts"
import { Fields } from "../protocols/fields.ts"
import { MessageQueue } from "./message-queue.ts"
import type { SqlConnection, SqlFailure } from "./sql/catalog.ts"
import { loginError, runSql, type SqlLogin, type SqlOutcome, type SqlResult } from "./sql/database.ts"
import { type LockTable, lockTableOf } from "./sql/locks.ts"

const typeIds: Readonly<Record<string, number>> = {
  bool: 16,
  int8: 20,
  int4: 23,
  json: 114,
  float8: 701,
  date: 1082,
  timestamp: 1114,
  timestamptz: 1184,
  numeric: 1700,
}
const textType = 25
const protocol3 = 3 << 16
const message_max = 16 * 2 ** 20

const int16 = (value: number): string => String.fromCharCode((value >> 8) & 255, value & 255)
const int32 = (value: number): string => int16(value >> 16) + int16(value)

/** Sees what clients do. `settings` are those of a client's first message. */
export interface PostgresObserver {
  loggingIn(login: SqlLogin, settings: ReadonlyMap<string, string>): void
  executed(sql: string, outcome: SqlOutcome, settings: ReadonlyMap<string, string>): void
  /** Something is not simulated. */
  refused(message: string): void
}

/** One connection to a Postgres: its frontend/backend protocol 3.0, with simple and extended queries, all values as text. */
class PostgresClient {
  readonly #socket: ClientSocket
  readonly #observer: PostgresObserver | undefined
  readonly #settings = new Map<string, string>()
  readonly #server: StreamHost
  readonly #statements = new Map<string, string>()
  #login: { readonly user: string; readonly database: string } | undefined
  #isAdmitted = false
  #connection: SqlConnection = {}
  #portal: { sql: string; parameters: ReadonlyArray<string | null>; isDescribed: boolean } | undefined
  /** An extended query has failed: messages are skipped until Sync. */
  #skips = false
  readonly #queue: MessageQueue

  constructor(socket: ClientSocket, server: StreamHost, locks: LockTable, observer?: PostgresObserver) {
    this.#observer = observer
    this.#queue = new MessageQueue(locks, server.after, {
      lengthOf: (received) => this.#lengthOf(received),
      handle: (message) => this.#receive(message),
      fail: ({ message }) => {
        this.#queue.close()
        this.#fail({ code: "58030", message: `could not write to file: ${message}` }, "FATAL")
      },
    })
    this.#socket = socket
    this.#server = server
  }

  take(data: string): void {
    if (data === "") this.#close()
    else this.#queue.take(data)
  }

  /** Messages before the login have no type. */
  get #typeLength(): number {
    return this.#login ? 1 : 0
  }

  /** A length that no message has ends the connection. */
  #lengthOf(received: string): number | undefined {
    const at = this.#typeLength
    if (received.length < at + 4) return undefined
    const length = new Fields(received.slice(at, at + 4)).integer(4)
    return length < 4 || length > message_max ? void this.#close() : at + length
  }

  #receive(message: string): void {
    const [type, fields] = [message.slice(0, this.#typeLength), new Fields(message.slice(this.#typeLength + 4))]
    if (this.#isAdmitted) this.#handle(type, fields)
    else this.#admit(type, fields)
  }

  #close(): void {
    this.#queue.close()
    this.#socket.close()
  }

  #admit(type: string, fields: Fields): void {
    const host = this.#server.host()
    if (this.#login === undefined) {
      // It asks for encryption.
      if (fields.integer(4) !== protocol3) {
        this.#observer?.refused("TLS, and requests to cancel a query")
        return void this.#socket.send("N")
      }
      const given = this.#settings
      for (let name = fields.text(); name !== ""; name = fields.text()) given.set(name, fields.text())
      const user = given.get("user") ?? ""
      this.#login = { user, database: given.get("database") || user }
      this.#observer?.loggingIn(this.#login, given)
      if (host.env.get("POSTGRES_HOST_AUTH_METHOD") !== "trust") return void this.#send("R", int32(3))
    }
    const refusal = loginError(host, "postgres", { ...this.#login, password: type === "p" ? fields.text() : "" })
    if (refusal) return void this.#fail(refusal, "FATAL")
    this.#isAdmitted = true
    this.#connection = { user: this.#login.user }
    this.#send("R", int32(0))
    const settings = {
      server_version: host.env.get("PG_VERSION") ?? "17.7",
      client_encoding: "UTF8",
      DateStyle: "ISO, MDY",
      standard_conforming_strings: "on",
    }
    for (const pair of Object.entries(settings)) this.#send("S", `${pair.join("\0")}\0`)
    this.#send("Z", "I")
  }

  #handle(type: string, fields: Fields): void {
    if (type === "Q") this.#execute(fields.text(), [], true, () => this.#sendReady())
    else if (type === "S") this.#sendReady()
    else if (type === "X") this.#close()
    else if (this.#skips || type === "H") return
    else if (type === "P") {
      this.#statements.set(fields.text(), fields.text())
      this.#send("1")
    } else if (type === "B") this.#bind(fields)
    else if (type === "C") this.#send("3")
    else if (type === "D" && fields.bytes(1) === "P" && this.#portal) this.#portal.isDescribed = true
    else if (type === "E" && this.#portal)
      this.#execute(this.#portal.sql, this.#portal.parameters, this.#portal.isDescribed)
    else this.#fail({ code: "0A000", message: "this part of the protocol is not simulated" })
  }

  #sendReady(): void {
    this.#skips = false
    const { transaction } = this.#connection
    this.#send("Z", transaction ? (transaction.hasFailed ? "E" : "T") : "I")
  }

  #bind(fields: Fields): void {
    const [, statement] = [fields.text(), fields.text(), fields.bytes(2 * fields.integer(2))]
    const parameters = Array.from({ length: fields.integer(2) }, () => {
      const length = fields.integer(4)
      return length < 0 ? null : fields.bytes(length)
    })
    this.#portal = { sql: this.#statements.get(statement) ?? "", parameters, isDescribed: false }
    this.#send("2")
  }

  #execute(sql: string, parameters: ReadonlyArray<string | null>, describes: boolean, done?: () => void): void {
    const outcome = runSql(
      { ...this.#server.host(), locks: this.#queue.locks },
      "postgres",
      this.#login?.database ?? "",
      sql,
      parameters,
      this.#connection,
    )
    this.#observer?.executed(sql, outcome, this.#settings)

    const { results, error, rest } = outcome
    for (const result of results) this.#sendResult(result, describes)
    if (rest) this.#queue.wait(() => this.#execute(rest, parameters, describes, done))
    else if (error) this.#fail(error)
    else if (results.length === 0) this.#send("I")
    if (!rest) done?.()
  }

  #sendResult({ tag, columns, rows }: SqlResult, describes: boolean): void {
    const described = columns.map(
      ({ name, type }) =>
        `${name}\0${int32(0)}${int16(0)}${int32(typeIds[type] ?? textType)}${int16(-1)}${int32(-1)}${int16(0)}`,
    )
    if (describes && columns.length > 0) this.#send("T", int16(columns.length) + described.join(""))
    for (const row of rows)
      this.#send("D", int16(row.length) + row.map((value) => int32(value?.length ?? -1) + (value ?? "")).join(""))
    this.#send("C", `${tag}\0`)
  }

  #fail({ code, message }: SqlFailure, severity = "ERROR"): void {
    if (code === "0A000") this.#observer?.refused(message)
    this.#skips = true
    this.#send("E", `S${severity}\0C${code}\0M${message}\0\0`)
    if (severity === "FATAL") this.#socket.close()
  }

  #send(type: string, body = ""): void {
    this.#socket.send(type + int32(body.length + 4) + body)
  }
}

/** Postgres on a socket, for client libraries. */
export function postgresServer(server: StreamHost, observer?: PostgresObserver): LockServer {
  const locks = lockTableOf(server.host())
  return (socket) => {
    const client = new PostgresClient(socket, server, locks, observer)
    return (data) => client.take(data)
  }
}
