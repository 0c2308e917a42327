import { textOf } from "../../../core/files/bytes.ts"
import { createHash } from "../../../core/platform/crypto.ts"
import {
  type ColumnType,
  cast,
  compare,
  databaseOf,
  type Row,
  SqlError,
  type SqlLocks,
  type SqlSession,
  type Value,
} from "./catalog.ts"

/** Without a type, it has that of its first argument. */
type SqlFunction<Context> = readonly [run: (values: Row, context: Context) => Value, type?: ColumnType]

const sum = (values: Row): number => values.reduce<number>((all, one) => all + Number(one), 0)
const sorted = (values: Row, type: ColumnType): Row => values.toSorted((a, b) => compare(a, b, type))

/** Each gets the values of a group that are not null. */
export const aggregates: ReadonlyMap<string, SqlFunction<ColumnType>> = new Map<string, SqlFunction<ColumnType>>([
  ["count", [(values) => values.length, "int8"]],
  ["sum", [(values) => (values.length > 0 ? sum(values) : null), "numeric"]],
  ["avg", [(values) => (values.length > 0 ? sum(values) / values.length : null), "numeric"]],
  ["min", [(values, type) => sorted(values, type)[0] ?? null]],
  ["max", [(values, type) => sorted(values, type).at(-1) ?? null]],
])

const ofText = (change: (text: string) => Value, type: ColumnType = "text"): SqlFunction<SqlSession> => [
  ([value = null]) => (value === null ? null : change(String(value))),
  type,
]

const timeOf = ({ now }: SqlSession): string => new Date(now).toISOString().slice(0, 19).replace("T", " ")

/** It follows from what is stored, so that the same run gives the same IDs. */
function uuid(_: Row, session: SqlSession): string {
  const sizes = session.catalog.databases.map(({ tables }) => tables.map(({ rows }) => rows.length))
  const hex = createHash("sha256")
    .update(`${session.now} ${session.work++} ${sizes}`)
    .digest("hex")
  return hex.replace(/^(.{8})(.{4})(.{3})(.{3})(.{12}).*/, "$1-$2-4$3-8$4-$5")
}

const unqualified = (name: Value | undefined): string => String(name).replace(/^.*\.|"/g, "")

/** A sequence is known by the usual name that its column gives it. */
export function setSequence([sequence, value = null, isCalled]: Row, session: SqlSession): Value {
  for (const { name, columns } of databaseOf(session).tables)
    for (const column of columns)
      if (unqualified(sequence) === `${name}_${column.name}_seq`)
        column.serial = Number(value) - Number(isCalled === false)
  return value
}

const forever = Number.POSITIVE_INFINITY

function locksOf({ locks }: SqlSession): SqlLocks {
  if (locks === undefined) throw new SqlError("unsupported", "advisory locks without a client library")
  return locks
}

/** PostgreSQL has the locks of each database apart. */
const advisory = (keys: Row, session: SqlSession, span: "session" | "transaction", timeout_ms: number): boolean =>
  locksOf(session).take(`${session.database} ${keys}`, span, timeout_ms)

const byNames: Readonly<Record<string, SqlFunction<SqlSession>>> = {
  "now current_timestamp": [(_, session) => timeOf(session), "timestamp"],
  "current_date curdate": [(_, session) => timeOf(session).slice(0, 10), "text"],
  "current_database database": [(_, { database }) => database || null, "text"],
  version: [(_, { version }) => version, "text"],
  "current_user user": [(_, { connection }) => connection.user ?? null, "text"],
  current_schema: [() => "public", "text"],
  to_regclass: [
    ([name], session) => databaseOf(session).tables.find((one) => one.name === unqualified(name))?.name ?? null,
    "text",
  ],
  quote_ident: ofText((text) => (/^[a-z_]\w*$/.test(text) ? text : `"${text.replaceAll('"', '""')}"`)),
  obj_description: [() => null, "text"],
  pg_try_advisory_lock: [(keys, session) => advisory(keys, session, "session", 0), "bool"],
  pg_try_advisory_xact_lock: [(keys, session) => advisory(keys, session, "transaction", 0), "bool"],
  pg_advisory_lock: [(keys, session) => (advisory(keys, session, "session", forever) ? "" : null), "text"],
  pg_advisory_xact_lock: [(keys, session) => (advisory(keys, session, "transaction", forever) ? "" : null), "text"],
  pg_advisory_unlock: [(keys, session) => locksOf(session).release(`${session.database} ${keys}`) === true, "bool"],
  pg_advisory_unlock_all: [
    (_, session) => {
      locksOf(session).end("session")
      return ""
    },
    "text",
  ],
  get_lock: [
    ([name, seconds], session) =>
      Number(
        locksOf(session).take(String(name), "session", Number(seconds) < 0 ? forever : 1_000 * (Number(seconds) || 0)),
      ),
    "int4",
  ],
  release_lock: [([name], session) => cast(locksOf(session).release(String(name)), "int4"), "int4"],
  set_config: [([, value = null]) => value, "text"],
  setval: [setSequence, "int8"],
  nullif: [([a = null, b]) => (a === b ? null : a)],
  pg_is_in_recovery: [() => false, "bool"],
  "gen_random_uuid uuid_generate_v4 uuid": [uuid, "text"],
  "coalesce ifnull": [(values) => values.find((one) => one !== null) ?? null],
  concat: [(values) => values.join(""), "text"],
  lower: ofText((text) => text.replace(/[A-Z]+/g, (letters) => letters.toLowerCase())),
  upper: ofText((text) => text.replace(/[a-z]+/g, (letters) => letters.toUpperCase())),
  trim: ofText((text) => text.replace(/^ +| +$/g, "")),
  "length char_length": ofText((text) => [...textOf(text)].length, "int4"),
  abs: ofText((text) => Math.abs(Number(text)), "numeric"),
  round: [([value, digits]) => (value === null ? null : Number(value).toFixed(Number(digits ?? 0))), "numeric"],
}

export const functions: ReadonlyMap<string, SqlFunction<SqlSession>> = new Map(
  Object.entries(byNames).flatMap(([names, one]) => names.split(" ").map((name) => [name, one] as const)),
)
