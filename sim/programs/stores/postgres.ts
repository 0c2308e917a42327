import type { StreamHost } from "../../docker/engine/containers/application.ts"
import type { ClientSocket, LockStore, LockStoreHost } from "../../docker/lock-store.ts"
import { type PostgresObserver, postgresServer } from "../applications/postgres-wire.ts"
import { addLogin, type SqlLogin, type SqlOutcome } from "../applications/sql/database.ts"
import type { ClientLocks } from "../applications/sql/locks.ts"
import { postgresContents } from "./contents.ts"
import { asContainer, emptyFiles } from "./host.ts"
import { describePostgresRequest } from "./requests.ts"

type Settings = ReadonlyMap<string, string>

/** Differences that do not decide who gets a lock. */
const harmless = /^not simulated: (privileges|the type (json|char|real)|the collation|schemas)/

const systemColumn = /^column .*\b([xc]min|[xc]max|ctid|tableoid)"? does not exist/

/** These have only some of their real columns here. */
const systemTable = /\b(?:from|join)\s+(?:"?pg_catalog"?\.)?"?(pg_\w+|information_schema)/i
const undefinedColumn = "42703"

/** Reports what the simulated Postgres only approximates. An election that relied on it would get a wrong verdict. */
class Strictness implements PostgresObserver {
  readonly sessions = new Map<ClientSocket, ClientLocks>()
  readonly #host: LockStoreHost
  readonly #container: StreamHost

  constructor(host: LockStoreHost, container: StreamHost) {
    this.#host = host
    this.#container = container
  }

  connected(socket: ClientSocket, locks: ClientLocks): void {
    this.sessions.set(socket, locks)
  }

  refused(message: string): void {
    this.#host.notSimulated(message.replace("not simulated: ", ""))
  }

  loggingIn(login: SqlLogin, settings: Settings): void {
    addLogin(this.#container.host(), "postgres", login)
    const options = settings.get("options") ?? ""
    if (/timeout|keepalive|isolation/.test(options)) this.refused(`the options ${options}`)
  }

  executed(sql: string, { warnings = [], connection = {}, rest, error }: SqlOutcome, settings: Settings): void {
    for (const warning of warnings) if (!harmless.test(warning)) this.refused(warning)
    const [, column] = systemColumn.exec(error?.message ?? "") ?? []
    if (column) this.refused(`the system column ${column}`)
    const table = error?.code === undefinedColumn && systemTable.exec(sql)?.[1]
    if (table) this.refused(`some columns of ${table} (${error.message})`)
    if (/\bset_config\s*\((?!\s*'(application_name|search_path|\w+\.\w+)')/i.test(sql)) this.refused("set_config")

    // Statements take no time, so a timeout matters only while one waits or a transaction is open.
    const timeouts = rest ? ["lock_timeout"] : []
    if (connection.transaction?.isImplicit === false) timeouts.push("idle_in_transaction_session_timeout")
    for (const name of timeouts) if ((settings.get(name) ?? "0") !== "0") this.refused(name)
  }
}

export function createPostgres(): LockStore {
  const files = emptyFiles()
  let last: { readonly container: StreamHost; readonly observer: Strictness } | undefined
  return {
    describeRequest: describePostgresRequest,
    contents: (nameOf) => (last ? postgresContents(last.container.host(), last.observer.sessions, nameOf) : new Map()),
    start(host) {
      const container = asContainer(host, files)
      last = { container, observer: new Strictness(host, container) }
      return postgresServer(container, last.observer)
    },
  }
}
