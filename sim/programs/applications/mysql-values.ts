// How MySQL's client/server protocol writes numbers, texts and rows.
import type { Fields } from "../protocols/fields.ts"
import type { Column, ColumnType } from "./sql/catalog.ts"

/** The lowest byte first. */
export const integer = (value: number, length: number): string =>
  String.fromCharCode(...Array.from({ length }, (_, at) => Number(BigInt.asUintN(8, BigInt(value) >> BigInt(8 * at)))))

export const lengthEncoded = (value: number): string => (value < 251 ? integer(value, 1) : `\xfe${integer(value, 8)}`)

const counted = (text: string): string => lengthEncoded(text.length) + text

export function readCounted(fields: Fields): string {
  const first = fields.littleEndian(1)
  return fields.bytes(first < 251 ? first : fields.littleEndian(first === 254 ? 8 : first - 250))
}

const typeIds: Readonly<Record<ColumnType, number>> = {
  bool: 1,
  int4: 3,
  float8: 5,
  int8: 8,
  timestamp: 12,
  date: 10,
  timestamptz: 12,
  json: 245,
  numeric: 246,
  text: 253,
}
const [utf8, binary] = [45, 63]

export function columnDefinition({ name, type }: Column): string {
  const names = ["def", "", "", "", name, name].map(counted).join("")
  return `${names}\x0c${integer(type === "text" ? utf8 : binary, 2)}${integer(1_020, 4)}${integer(typeIds[type], 1)}${integer(0, 5)}`
}

type Texts = ReadonlyArray<string | null>

export const textRow = (row: Texts): string => row.map((value) => (value === null ? "\xfb" : counted(value))).join("")

function binaryValue(value: string, type: ColumnType | undefined): string {
  if (type === "bool" || type === "int4" || type === "int8")
    return integer(Math.trunc(Number(value)) || 0, { bool: 1, int4: 4, int8: 8 }[type])
  if (type === "float8") return Buffer.from(Float64Array.of(Number(value)).buffer).toString("latin1")
  if (type !== "timestamp" && type !== "date") return counted(value)
  const parts = value.match(/\d+/g) ?? []
  return counted([2, 1, 1, 1, 1, 1].map((length, at) => integer(Number(parts[at] ?? 0), length)).join(""))
}

/** The row of a prepared statement. Its map of nulls begins at the third bit. */
export function binaryRow(row: Texts, columns: ReadonlyArray<Column>): string {
  const nulls = Buffer.alloc((row.length + 9) >> 3)
  for (const [at, value] of row.entries())
    if (value === null) nulls.writeUInt8(nulls.readUInt8((at + 2) >> 3) | (1 << ((at + 2) & 7)), (at + 2) >> 3)
  const values = row.map((value, at) => (value === null ? "" : binaryValue(value, columns[at]?.type)))
  return `\0${nulls.toString("latin1")}${values.join("")}`
}

/** Bytes of whole numbers, by their types. */
const integerLengths: Readonly<Record<number, number>> = { 1: 1, 2: 2, 3: 4, 8: 8 }

function readLiteral(fields: Fields, type: number): string {
  const bytes = (length: number) => Buffer.from(fields.bytes(length).padEnd(length, "\0"), "latin1")
  const length = integerLengths[type]
  if (length) return String(length === 8 ? bytes(8).readBigInt64LE() : bytes(length).readIntLE(0, length))
  if (type === typeIds.float8) return String(bytes(8).readDoubleLE())
  const text = readCounted(fields)
  if (type !== typeIds.timestamp) return `'${text.replace(/['\\]/g, "$&$&")}'`
  const [low = 0, high = 0, ...rest] = Buffer.from(text.padEnd(7, "\0"), "latin1")
  const [month, day, ...time] = rest.slice(0, 5).map((part) => String(part).padStart(2, "0"))
  return `'${high * 256 + low}-${month}-${day} ${time.join(":")}'`
}

/** The values with which a statement is executed, as literals of SQL. */
export function readParameters(fields: Fields, count: number): ReadonlyArray<string> {
  const nulls = fields.bytes((count + 7) >> 3)
  fields.bytes(1)
  const types = Array.from({ length: count }, () => fields.littleEndian(2) & 255)
  return types.map((type, at) => ((nulls.charCodeAt(at >> 3) >> (at & 7)) & 1 ? "NULL" : readLiteral(fields, type)))
}
