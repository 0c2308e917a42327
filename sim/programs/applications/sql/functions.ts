import { bytesOf, textOf } from "../../../../core/files/bytes.ts"
import { createHash } from "../../../../core/platform/crypto.ts"
import type { ColumnType, Row, SqlLocks, SqlSession, Value } from "./catalog.ts"
import { databaseOf, SqlError, warn } from "./catalog.ts"
import { calculate, divide } from "./decimal.ts"
import { hashText } from "./hash-text.ts"
import { timeAt } from "./intervals.ts"
import { cast, compare } from "./values.ts"

/** Without a type, it has that of its arguments. */
type SqlFunction<Context> = readonly [run: (values: Row, context: Context) => Value, type?: ColumnType]

/** With the type of the argument. */
type Group = SqlSession & { readonly type: ColumnType }

const exact = (value: Value, session: SqlSession): string => String(cast(value, { name: "", type: "numeric" }, session))

function sum(values: Row, group: Group, isMean = false): Value {
  if (values.length === 0) return null
  if (group.type === "float8") return values.map(Number).reduce((a, b) => a + b) / (isMean ? values.length : 1)
  const all = values.map((value) => exact(value, group)).reduce((a, b) => calculate("+", a, b, group.dialect))
  return isMean ? calculate("/", all, String(values.length), group.dialect) : all
}

const sorted = (values: Row, group: Group): Row => values.toSorted((a, b) => compare(a, b, group.type, group))

/** Each gets the values of a group that are not null. */
export const aggregates: ReadonlyMap<string, SqlFunction<Group>> = new Map<string, SqlFunction<Group>>([
  ["count", [(values) => values.length, "int8"]],
  ["sum", [sum]],
  ["avg", [(values, group) => sum(values, group, true), "numeric"]],
  ["min", [(values, group) => sorted(values, group)[0] ?? null]],
  ["max", [(values, group) => sorted(values, group).at(-1) ?? null]],
])

function concat(values: Row, { dialect }: SqlSession): Value {
  const shown = (value: Value) => (typeof value === "boolean" ? (dialect === "mysql" ? "01" : "ft")[+value] : value)
  return dialect === "mysql" && values.includes(null) ? null : values.map(shown).join("")
}

function round([value = null, digits = 0]: Row, session: SqlSession): Value {
  if (!/^\d\d?$/.test(String(digits))) throw new SqlError("unsupported", `rounding to ${digits} digits`)
  // Floats are rounded to the even neighbour.
  if (typeof value === "number" && (value * 10 ** Number(digits)) % 1 === 0.5) warn(session, "rounding a float's half")
  return value === null ? null : divide(exact(value, session), "1", Number(digits))
}

const ofText = (change: (text: string, session: SqlSession) => Value, type?: ColumnType): SqlFunction<SqlSession> => [
  ([value = null], session) => (value === null ? null : change(String(value), session)),
  type ?? "text",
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
        Object.assign(column, { serial: Number(value) - Number(isCalled === false), logged: undefined })
  return value
}

const forever = Number.POSITIVE_INFINITY

function locksOf({ locks }: SqlSession): SqlLocks {
  if (!locks?.hasSocket) throw new SqlError("unsupported", "advisory locks without a client library")
  return locks
}

/** PostgreSQL has the locks of each database apart. A key is one bigint, or two integers. */
function lockName(keys: Row, session: SqlSession): string {
  const type = keys.length === 1 ? "int8" : "int4"
  return `${session.database} ${keys.map((key) => cast(key, { name: "", type }, session))}`
}

const advisory = (
  keys: Row,
  session: SqlSession,
  span: "session" | "transaction",
  timeout_ms: number,
): boolean | null => (keys.includes(null) ? null : locksOf(session).take(lockName(keys, session), span, timeout_ms))

const byNames: Readonly<Record<string, SqlFunction<SqlSession>>> = {
  "now current_timestamp": [(_, session) => timeOf(session), "timestamp"],
  "current_date curdate": [(_, session) => timeOf(session).slice(0, 10), "date"],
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
  pg_advisory_unlock: [(keys, session) => locksOf(session).release(lockName(keys, session)) === true, "bool"],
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
  release_lock: [([name], session) => locksOf(session).release(String(name)), "bool"],
  set_config: [([, value = null]) => value, "text"],
  setval: [setSequence, "int8"],
  nullif: [([a = null, b = null], session) => (compare(a, b, "text", session) === 0 ? null : a)],
  pg_is_in_recovery: [() => false, "bool"],
  "gen_random_uuid uuid_generate_v4 uuid": [uuid, "text"],
  "coalesce ifnull": [(values) => values.find((one) => one !== null) ?? null],
  concat: [concat, "text"],
  lower: ofText((text) => bytesOf(textOf(text).toLowerCase())),
  upper: ofText((text) => bytesOf(textOf(text).toUpperCase())),
  trim: ofText((text) => text.replace(/^ +| +$/g, "")),
  length: ofText((text, { dialect }) => (dialect === "mysql" ? text : [...textOf(text)]).length, "int4"),
  char_length: ofText((text) => [...textOf(text)].length, "int4"),
  abs: [([value = null]) => (typeof value === "string" ? value.replace("-", "") : value && Math.abs(Number(value)))],
  round: [round, "numeric"],
}

export const functions: ReadonlyMap<string, SqlFunction<SqlSession>> = new Map(
  Object.entries(byNames).flatMap(([names, one]) => names.split(" ").map((name) => [name, one] as const)),
)

const transactionTime: SqlFunction<SqlSession> = [
  (_, session) => timeAt(session.connection.transaction?.beganAt ?? session.now, "timestamptz", session),
  "timestamptz",
]

function backendPid(_: Row, { connection }: SqlSession): number {
  if (!connection.backend) throw new SqlError("unsupported", "function pg_backend_pid without a client library")
  return connection.backend.pid
}

export const postgresFunctions: typeof functions = new Map([
  ...functions,
  ["now", transactionTime],
  ["current_timestamp", transactionTime],
  ["clock_timestamp", [(_, session) => timeAt(session.now, "timestamptz", session), "timestamptz"]],
  ["pg_backend_pid", [backendPid, "int4"]],
  ["hashtext", ofText(hashText, "int4")],
])
