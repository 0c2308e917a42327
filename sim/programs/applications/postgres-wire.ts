import type { StreamHost } from "../../docker/engine/containers/application.ts"
import type { ClientSocket, LockServer } from "../../docker/lock-store.ts"
import { Fields } from "../protocols/fields.ts"
import { MessageQueue } from "./message-queue.ts"
import { type Column, type SqlConnection, SqlError, type SqlFailure } from "./sql/catalog.ts"
import {
  abortStatement,
  loginError,
  runSql,
  type SqlHost,
  type SqlLogin,
  type SqlOutcome,
  type SqlResult,
} from "./sql/database.ts"
import { type ClientLocks, type LockTable, lockTableOf } from "./sql/locks.ts"
import { describePrepared, type Prepared, prepare } from "./sql/prepared.ts"
import { parseTimeout, timeoutOf } from "./sql/statement-timeout.ts"
import { typeId, typeWithId } from "./sql/type-ids.ts"

const protocol3 = 3 << 16
const message_max = 16 * 2 ** 20

const int16 = (value: number): string => String.fromCharCode((value >> 8) & 255, value & 255)
const int32 = (value: number): string => int16(value >> 16) + int16(value)

/** By the files of a server, which outlast a restart: clients tell by a new process ID that their session has ended. */
const lastPids = new WeakMap<object, number>()

function nextPid({ files }: SqlHost): number {
  const pid = (lastPids.get(files) ?? 100) + 1
  lastPids.set(files, pid)
  return pid
}

/** A statement with its values. */
interface Portal extends Prepared {
  readonly parameters: ReadonlyArray<string | null>
  isDescribed: boolean
}

/** Sees what clients do. `settings` are those of a client's first message. */
export interface PostgresObserver {
  connected(socket: ClientSocket, locks: ClientLocks): void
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
  readonly #statements = new Map<string, Prepared>()
  #login: { readonly user: string; readonly database: string } | undefined
  #isAdmitted = false
  #connection: SqlConnection = {}
  #portal: Portal | undefined
  /** The rest of the message whose first statement waits for a lock. */
  #waiting: Portal | undefined
  /** A statement since the last Sync was committed by itself. A real server commits them together. */
  #hasCommittedEarly = false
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
    observer?.connected(socket, this.#queue.locks)
  }

  take(data: string): void {
    if (data === "") this.#close()
    else this.#queue.take(data)
  }

  get #host(): SqlHost {
    return { ...this.#server.host(), locks: this.#queue.locks }
  }

  get #database(): string {
    return this.#login?.database ?? ""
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

    const timeout = this.#settings.get("statement_timeout") ?? "0"
    const timeout_ms = parseTimeout(timeout)
    if (timeout_ms === undefined)
      return void this.#fail(new SqlError("badSetting", "statement_timeout", timeout).in("postgres"), "FATAL")

    const backend = { pid: nextPid(host), defaultTimeout_ms: timeout_ms, timeout_ms }
    this.#isAdmitted = true
    this.#connection = { user: this.#login.user, backend }
    this.#send("R", int32(0))
    const settings = {
      server_version: host.env.get("PG_VERSION") ?? "17.7",
      client_encoding: "UTF8",
      DateStyle: "ISO, MDY",
      standard_conforming_strings: "on",
      default_transaction_read_only: "off",
      in_hot_standby: "off",
    }
    for (const pair of Object.entries(settings)) this.#send("S", `${pair.join("\0")}\0`)
    this.#send("K", int32(backend.pid) + int32(0))
    this.#send("Z", "I")
  }

  #handle(type: string, fields: Fields): void {
    if (type === "Q")
      this.#execute({ sql: fields.text(), typeIds: [], parameters: [], isDescribed: true }, () => this.#sendReady())
    else if (type === "S") this.#sendReady()
    else if (type === "X") this.#close()
    else if (this.#skips || type === "H") return
    else if (type === "P") this.#parse(fields)
    else if (type === "B") this.#bind(fields)
    else if (type === "C") this.#send("3")
    else if (type === "D" && fields.bytes(1) === "S") this.#describe(fields.text())
    else if (type === "D" && this.#portal) this.#portal.isDescribed = true
    else if (type === "E" && this.#portal) this.#execute(this.#portal)
    else this.#fail({ code: "0A000", message: "this part of the protocol is not simulated" })
  }

  #sendReady(): void {
    this.#skips = false
    this.#hasCommittedEarly = false
    const { transaction } = this.#connection
    this.#send("Z", transaction ? (transaction.hasFailed ? "E" : "T") : "I")
  }

  #parse(fields: Fields): void {
    const [name, sql] = [fields.text(), fields.text()]
    const declared = Array.from({ length: fields.integer(2) }, () => fields.integer(4))
    const prepared = prepare(sql, declared)
    if ("code" in prepared) return void this.#abort(prepared)
    this.#statements.set(name, prepared)
    this.#send("1")
  }

  /** Fails the query if there is none. */
  #findStatement(name: string): Prepared | undefined {
    const prepared = this.#statements.get(name)
    if (!prepared) this.#abort({ code: "26000", message: `prepared statement "${name}" does not exist` })
    return prepared
  }

  #describe(name: string): void {
    const prepared = this.#findStatement(name)
    if (!prepared) return
    const description = describePrepared(this.#host, this.#database, this.#connection, prepared)
    if ("code" in description) {
      this.#observer?.executed(
        prepared.sql,
        { results: [], database: this.#database, error: description },
        this.#settings,
      )
      return void this.#abort(description)
    }

    const { typeIds, columns } = description
    this.#send("t", int16(typeIds.length) + typeIds.map(int32).join(""))
    if (columns.length > 0) this.#sendColumns(columns)
    else this.#send("n")
  }

  #bind(fields: Fields): void {
    const [, statement] = [fields.text(), fields.text(), fields.bytes(2 * fields.integer(2))]
    const parameters = Array.from({ length: fields.integer(2) }, () => {
      const length = fields.integer(4)
      return length < 0 ? null : fields.bytes(length)
    })
    const prepared = this.#findStatement(statement)
    if (!prepared) return
    if (parameters.length !== prepared.typeIds.length) {
      const message = `bind message supplies ${parameters.length} parameters, but prepared statement "${statement}" requires ${prepared.typeIds.length}`
      return void this.#abort({ code: "08P01", message })
    }
    this.#portal = { ...prepared, parameters, isDescribed: false }
    this.#send("2")
  }

  #execute(portal: Portal, done?: () => void): void {
    const { sql, parameters, typeIds, isDescribed } = portal
    if (this.#hasCommittedEarly) this.#observer?.refused("a batch of statements outside a transaction")
    const types = typeIds.map(typeWithId)
    const outcome = runSql(this.#host, "postgres", this.#database, sql, parameters, this.#connection, types)
    this.#observer?.executed(sql, outcome, this.#settings)

    const { results, error, rest } = outcome
    for (const result of results) this.#sendResult(result, isDescribed)
    if (rest) {
      const waitsOn = portal === this.#waiting && results.length === 0
      return void this.#wait(waitsOn ? portal : { ...portal, sql: rest }, done)
    }

    this.#waiting = undefined
    this.#hasCommittedEarly = !this.#connection.transaction
    if (error) this.#fail(error)
    else if (results.length === 0) this.#send("I")
    done?.()
  }

  /** A statement's timeout counts from its first wait, however often it is woken. */
  #wait(portal: Portal, done?: () => void): void {
    this.#queue.wait(() => this.#execute(portal, done))
    if (portal === this.#waiting) return
    this.#waiting = portal

    const cancel = (): void => {
      this.#abort(new SqlError("statementTimeout").in("postgres"))
      done?.()
    }
    const timeout_ms = timeoutOf(this.#connection)
    if (timeout_ms > 0) this.#server.after(timeout_ms, () => portal === this.#waiting && this.#queue.interrupt(cancel))
  }

  #sendColumns(columns: ReadonlyArray<Column>): void {
    const described = columns.map(
      ({ name, type }) => `${name}\0${int32(0)}${int16(0)}${int32(typeId(type))}${int16(-1)}${int32(-1)}${int16(0)}`,
    )
    this.#send("T", int16(columns.length) + described.join(""))
  }

  #sendResult({ tag, columns, rows }: SqlResult, describes: boolean): void {
    if (describes && columns.length > 0) this.#sendColumns(columns)
    for (const row of rows)
      this.#send("D", int16(row.length) + row.map((value) => int32(value?.length ?? -1) + (value ?? "")).join(""))
    this.#send("C", `${tag}\0`)
  }

  #abort(failure: SqlFailure): void {
    abortStatement(this.#host, this.#connection)
    this.#fail(failure)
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
