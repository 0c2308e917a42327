import { Fields } from "../../protocols/fields.ts"

/** As JSON can keep it: texts are bytes as latin1, and `{ $oid }`, `{ $date }`, `{ $binary }` and `{ $regex }` stand for what JSON lacks. */
export type Document = Readonly<Record<string, unknown>>

/** A command has failed. */
export class MongoError extends Error {
  readonly code: number

  constructor(code: number, message: string) {
    super(message)
    this.code = code
  }
}

export const notSimulated = (what: string): MongoError => new MongoError(115, `not simulated: ${what}`)

export const documentOf = (value: unknown): Document =>
  typeof value === "object" && value !== null ? { ...value } : {}
export const listOf = (value: unknown): ReadonlyArray<unknown> => (Array.isArray(value) ? value : [])

const bytes = (fields: Fields, length: number): Buffer =>
  Buffer.from(fields.bytes(length).padEnd(length, "\0"), "latin1")

function readValue(fields: Fields, type: number): unknown {
  switch (type) {
    case 1:
      return bytes(fields, 8).readDoubleLE()
    case 2:
      return fields.bytes(fields.littleEndian(4)).slice(0, -1)
    case 3:
      return readDocument(fields)
    case 4:
      return Object.values(readDocument(fields))
    case 5:
      return { $binary: fields.bytes(fields.littleEndian(4) + 1) }
    case 7:
      return { $oid: bytes(fields, 12).toString("hex") }
    case 8:
      return fields.littleEndian(1) === 1
    case 9:
      return { $date: Number(bytes(fields, 8).readBigInt64LE()) }
    case 10:
      return null
    case 11:
      return { $regex: fields.text(), $options: fields.text() }
    case 16:
      return bytes(fields, 4).readInt32LE()
    case 18:
      return Number(bytes(fields, 8).readBigInt64LE())
    default:
      throw notSimulated(`values of BSON type ${type}`)
  }
}

export function readDocument(outer: Fields): Document {
  const fields = new Fields(outer.bytes(Math.max(0, outer.littleEndian(4) - 4)))
  const members: Array<readonly [string, unknown]> = []
  for (let type = fields.littleEndian(1); type !== 0; type = fields.littleEndian(1))
    members.push([fields.text(), readValue(fields, type)])
  return Object.fromEntries(members)
}

const latin1 = ({ buffer }: Int32Array | Float64Array | BigInt64Array): string => Buffer.from(buffer).toString("latin1")
export const int32 = (value: number): string => latin1(Int32Array.of(value))

function typed(value: unknown): readonly [type: number, data: string] {
  if (typeof value === "string") return [2, `${int32(value.length + 1)}${value}\0`]
  if (typeof value === "boolean") return [8, value ? "\x01" : "\0"]
  if (typeof value === "bigint") return [18, latin1(BigInt64Array.of(value))]
  if (typeof value === "number") return value === (value | 0) ? [16, int32(value)] : [1, latin1(Float64Array.of(value))]
  if (value === null || value === undefined) return [10, ""]
  const { $oid, $date, $binary } = documentOf(value)
  if (typeof $oid === "string") return [7, Buffer.from($oid, "hex").toString("latin1")]
  if (typeof $date === "number") return [9, latin1(BigInt64Array.of(BigInt(Math.trunc($date))))]
  if (typeof $binary === "string") return [5, int32($binary.length - 1) + $binary]
  return [Array.isArray(value) ? 4 : 3, formatDocument(documentOf(value))]
}

export function formatDocument(document: Document): string {
  const members = Object.entries(document).map(([name, value]) => {
    const [type, data] = typed(value)
    return `${String.fromCharCode(type)}${name}\0${data}`
  })
  return `${int32(members.join("").length + 5)}${members.join("")}\0`
}
