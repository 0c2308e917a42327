// The types of columns, and how their values are converted, limited and compared.
import { textOf } from "../../../../core/files/bytes.ts"
import type { Column, ColumnType, Row, SqlSession, Value } from "./catalog.ts"
import { isMariaDb, isNumeric, SqlError, warn } from "./catalog.ts"
import { divide, scaleOf } from "./decimal.ts"
import type { Tokens } from "./tokens.ts"

const types: ReadonlyArray<readonly [RegExp, ColumnType]> = [
  [/^(bigint|int8|bigserial|serial8)$/, "int8"],
  [/^((tiny|small|medium)?int(eger|[24])?|(small)?serial[24]?)$/, "int4"],
  [/^(real|float[48]?|double)$/, "float8"],
  [/^(numeric|decimal)$/, "numeric"],
  [/^bool(ean)?$/, "bool"],
  [/^(timestamp|datetime)$/, "timestamp"],
  [/^timestamptz$/, "timestamptz"],
  [/^date$/, "date"],
  [/^jsonb?$/, "json"],
  [/^((tiny|medium|long)?text|varchar|char(acter)?|enum|uuid|regclass)$/, "text"],
]

const onlyInMysql = /^(datetime|double|enum|(tiny|medium)int|(tiny|medium|long)(text|blob))$/

/** Reads the type of a column or of a cast. One that is not implemented keeps any text, with a warning. */
export function readType(tokens: Tokens, session: SqlSession): Omit<Column, "name"> {
  let name = tokens.name().toLowerCase()
  if (session.dialect === "postgres" && onlyInMysql.test(name) && !tokens.sees("precision"))
    throw new SqlError("noType", name)
  if (tokens.take(".")) name = tokens.name()
  if (tokens.take("varying", "precision") === "varying") name = "varchar"
  const sizes = tokens.parenthesized().replace(/ ?([(,)]) ?/g, "$1")
  if (tokens.take("with time zone", "without time zone") === "with time zone") name += "tz"
  if (tokens.take("[ ]")) name += "[]"
  if (session.dialect === "mysql" && name.startsWith("bool")) return { type: "int4", declared: "tinyint(1)" }
  const declared = `${name}${sizes}${tokens.take("unsigned") ? " unsigned" : ""}`
  const [, type] = types.find(([spellings]) => spellings.test(name)) ?? []
  const isPadded = session.dialect === "postgres" && name.startsWith("char")
  if (!type || type === "json" || name === "enum" || isPadded) warn(session, `the type ${declared}: it keeps any text`)
  if (name === (session.dialect === "mysql" ? "float" : "real"))
    warn(session, `the type ${name}: it is as exact as double`)
  const [size, scale = 0] = /^\([\d,]{1,6}\)$/.test(sizes) ? sizes.slice(1, -1).split(",").map(Number) : []
  return { type: type ?? "text", declared, ...(size !== undefined && { size, scale }) }
}

/** The least and the greatest value of an integer type. */
export function integerRange({ type, declared = "" }: Column): readonly [bigint, bigint] {
  const bits = { tin: 8n, sma: 16n, med: 24n }[declared.slice(0, 3)] ?? (type === "int8" ? 64n : 32n)
  return declared.endsWith("unsigned") ? [0n, 2n ** bits - 1n] : [-(2n ** (bits - 1n)), 2n ** (bits - 1n) - 1n]
}

function toNumber(given: string, column: Column): Value {
  const { type, size, scale, name } = column
  if (!/^[-+]?(\d+\.?\d*|\.\d+)(e[-+]?\d{1,2})?$/i.test(given)) throw new SqlError("invalid", given, "integer")
  if (type === "float8") return Number(given)
  if (/e/i.test(given)) throw new SqlError("unsupported", `exact numbers with an exponent: ${given}`)
  const rounded = divide(given, "1", type === "numeric" ? (scale ?? scaleOf(given)) : 0)
  const digits = rounded.replace(/^-?0*|\..*/g, "").length
  if (type === "numeric" && size && digits > size - (scale ?? 0)) throw new SqlError("overflow", name)
  if (type === "numeric") return rounded
  const [least, most] = integerRange(column)
  if (BigInt(rounded) < least || BigInt(rounded) > most) throw new SqlError("range", name, column.declared ?? "integer")
  return Number.isSafeInteger(Number(rounded)) ? Number(rounded) : rounded
}

const isoTime = /^(\d{4}-\d\d-(\d\d))(?:[T ](\d\d:\d\d(?::\d\d)?)(\.\d+)? ?(?:Z|([-+]\d\d):?(\d\d)?)?)?$/

function toTime(text: string, { type, size }: Column, { dialect }: SqlSession): string {
  const [, date, day, clock = "00:00", fraction = "", hours = "+00", minutes = "00"] = isoTime.exec(text) ?? []
  if (date === undefined) throw new SqlError("unsupported", `dates that are not in ISO format: "${text}"`)
  const time = new Date(`${date}T${clock}${type === "timestamptz" ? `${hours}:${minutes}` : "Z"}`).toJSON()
  if (time === null || new Date(date).getUTCDate() !== Number(day)) throw new SqlError("date", text)
  const kept = fraction.slice(0, 1 + (size ?? (dialect === "mysql" ? 0 : 6))).replace(/\.?0*$/, "")
  return type === "date" ? date : `${time.slice(0, 19).replace("T", " ")}${kept}${type === "timestamptz" ? "+00" : ""}`
}

/** A value as a column of this type holds it. Errors: SqlError, if it does not fit. */
export function cast(value: Value, column: Column, session: SqlSession): Value {
  const { type, size, declared } = column
  if (value === null) return null
  const isMysql = session.dialect === "mysql"
  const text = String(typeof value === "boolean" && (isMysql || isNumeric(type)) ? Number(value) : value)
  if (isNumeric(type)) return toNumber(text.trim(), column)
  if (type === "bool" && isMysql) return Boolean(Number.parseFloat(text))
  const shape = type === "bool" ? /^(t|true|y|yes|on|1|f|false|no?|off|0)$/i : /^([\da-f]{4}-?){8}$/i
  if ((type === "bool" || declared === "uuid") && !shape.test(text)) throw new SqlError("invalid", text, declared)
  if (type === "bool") return /^(t|y|on|1)/i.test(text)
  if (type !== "text" && type !== "json") return toTime(text, column, session)
  if (size && [...textOf(text)].length > size) throw new SqlError("length", column.name, String(size))
  return text
}

/** MySQL's default collations ignore case and accents. */
export function collated(given: string, { dialect }: SqlSession): string {
  const text = /[\x80-\xff]/.test(given) ? textOf(given) : given
  return dialect === "mysql" ? text.normalize("NFD").replace(/\p{M}/gu, "").toUpperCase() : text
}

/** What a value is ordered by. Equal values have the same. */
function sortKey(value: Value, type: ColumnType, session: SqlSession): Value | bigint {
  if (value === null) return null
  // MariaDB also ignores blanks at the end.
  if (/text|json/.test(type)) return collated(isMariaDb(session) ? `${value}`.trimEnd() : `${value}`, session)
  if (!isNumeric(type)) return cast(value, { name: "", type, size: 6 }, session)
  if (typeof value !== "string") return Number(value)
  if (/^-?\d+$/.test(value) && !Number.isSafeInteger(Number(value))) return BigInt(value)
  return session.dialect === "mysql" ? Number.parseFloat(value) || 0 : toNumber(value, { name: "", type: "float8" })
}

/** A text that rows with equal values share. */
export const rowKey = (values: Row, columns: ReadonlyArray<Column | undefined>, session: SqlSession): string =>
  JSON.stringify(values.map((value, at) => sortKey(value, columns[at]?.type ?? "text", session)?.toString()))

/** Null is the greatest in PostgreSQL, and the least in MySQL. */
export function compare(a: Value, b: Value, type: ColumnType, session: SqlSession): number {
  if (typeof a === "number" && typeof b === "number" && type !== "text") return Math.sign(a - b)
  const [x = null, y = null] = [a, b].map((value) => sortKey(value, type, session))
  if (x === y) return 0
  if (x === null || y === null) return (x === null) === (session.dialect === "mysql") ? -1 : 1
  return x < y ? -1 : Number(x > y)
}
