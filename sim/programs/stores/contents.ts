// What a store holds, in words for the report of a failure.
import { textOf } from "../../../core/files/bytes.ts"
import type { AppHost } from "../../docker/engine/containers/application.ts"
import type { ClientSocket, StoreEntry } from "../../docker/lock-store.ts"
import { Keyspace } from "../applications/redis/keyspace.ts"
import type { Table } from "../applications/sql/catalog.ts"
import { catalogOf } from "../applications/sql/database.ts"
import type { ClientLocks } from "../applications/sql/locks.ts"

type Contents = ReadonlyMap<string, StoreEntry>

const asJson = (value: unknown): string => textOf(JSON.stringify(value))

function valueOfKey(keyspace: Keyspace, key: string): unknown {
  const type = keyspace.type(key)
  if (type === "set") return [...keyspace.map(key, type).keys()]
  if (type === "hash" || type === "zset") return Object.fromEntries(keyspace.map(key, type))
  return type === "list" ? keyspace.list(key) : keyspace.string(key)
}

/** The keys in these databases of a Redis. */
export function redisContents(host: AppHost, databases: Iterable<number>): Contents {
  const contents = new Map<string, StoreEntry>()
  for (const database of databases) {
    const keyspace = new Keyspace(host, database)
    for (const key of keyspace.keys()) {
      contents.set(`${textOf(key)}${database > 0 ? ` in database ${database}` : ""}`, {
        value: asJson(valueOfKey(keyspace, key)),
        expiresAt: keyspace.expiry(key) ?? Number.POSITIVE_INFINITY,
      })
    }
  }
  return contents
}

/** The rows of a table, named by its first unique key, or else by their position. */
function* rowsOf({ name, columns, keys, rows }: Table): Generator<readonly [string, StoreEntry]> {
  for (const [i, row] of rows.entries()) {
    const fields = Object.fromEntries(columns.map((column, at) => [column.name, row[at]]))
    const id = keys[0]?.columns.map((column) => asJson(fields[column] ?? null)).join(", ") ?? i + 1
    yield [`row ${id} of ${name}`, { value: asJson(fields) }]
  }
}

/** The committed rows of a Postgres, and the advisory locks of the sessions that `nameOf` knows. */
export function postgresContents(
  host: AppHost,
  sessions: ReadonlyMap<ClientSocket, ClientLocks>,
  nameOf: (socket: ClientSocket) => string | undefined,
): Contents {
  const tables = catalogOf(host, "postgres").databases.flatMap(({ tables }) => tables)
  const contents = new Map(tables.flatMap((table) => [...rowsOf(table)]))
  for (const [socket, { held }] of sessions) {
    // An advisory lock's name is a database and its keys. Those of tables and rows have a NUL.
    const keys = held.flatMap((name) => /^[^\0]* (-?\d+(,-?\d+)?)$/.exec(name)?.[1] ?? [])
    const holder = keys.length > 0 && nameOf(socket)
    if (holder) for (const key of keys) contents.set(`advisory lock ${key}`, { value: `held by ${holder}` })
  }
  return contents
}
