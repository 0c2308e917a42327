import { BinaryReader, BinaryWriter, WireType } from "@bufbuild/protobuf/wire"

interface Scalars {
  readonly string: string
  readonly bytes: Uint8Array
  /** All kinds of whole numbers; beyond 2^53 they lose digits. */
  readonly int: number
  readonly bool: boolean
}
type Type = keyof Scalars | Fields
type Field = readonly [number: number, type: Type, count?: "many" | "map"]

/** The description of a message: the numbers and types of its fields, as in its .proto file. */
export interface Fields {
  readonly [name: string]: Field
}

type ValueOf<T> = T extends keyof Scalars ? Scalars[T] : T extends Fields ? MessageOf<T> : never
type DraftOf<T> = T extends keyof Scalars ? Scalars[T] : T extends Fields ? Draft<T> : never

/** A decoded message. Absent fields are 0, "" or empty, and absent messages are undefined. */
export type MessageOf<F extends Fields> = {
  readonly [Name in keyof F]: F[Name] extends readonly [number, infer T, "many"]
    ? ReadonlyArray<ValueOf<T>>
    : F[Name] extends readonly [number, infer T, "map"]
      ? ReadonlyMap<string, ValueOf<T>>
      : F[Name][1] extends keyof Scalars
        ? Scalars[F[Name][1]]
        : ValueOf<F[Name][1]> | undefined
}

/** A message to be sent: what is left out has its default. */
export type Draft<F extends Fields> = {
  readonly [Name in keyof F]?: F[Name] extends readonly [number, infer T, "many"]
    ? ReadonlyArray<DraftOf<T>>
    : F[Name] extends readonly [number, infer T, "map"]
      ? ReadonlyMap<string, DraftOf<T>>
      : DraftOf<F[Name][1]> | undefined
}

const defaults: Scalars = { string: "", bytes: new Uint8Array(), int: 0, bool: false }

const entryOf = (type: Type): Fields => ({ key: [1, "string"], value: [2, type] })

/** Decodes an untrusted message. Throws if it is invalid. */
export function decode<F extends Fields>(fields: F, bytes: Uint8Array): MessageOf<F> {
  const message: Record<string, unknown> = {}
  const byNumber = new Map<number, readonly [name: string, field: Field]>()
  for (const [name, field] of Object.entries(fields)) {
    const [number, type, count] = field
    byNumber.set(number, [name, field])
    message[name] = count === "many" ? [] : count === "map" ? new Map() : defaults[type as keyof Scalars]
  }
  const reader = new BinaryReader(bytes)
  while (reader.pos < reader.len) {
    const [number, wireType] = reader.tag()
    const [name, [, type, count] = []] = byNumber.get(number) ?? []
    if (name === undefined || type === undefined || wireType !== wireTypeOf(type)) {
      reader.skip(wireType, number)
      continue
    }
    const before = message[name]
    if (before instanceof Map) {
      const { key, value } = decode(entryOf(type), reader.bytes())
      before.set(String(key), value)
    } else if (count === "many" && Array.isArray(before)) before.push(read(reader, type))
    else message[name] = read(reader, type)
  }
  return message as MessageOf<F>
}

const wireTypeOf = (type: Type): WireType =>
  type === "int" || type === "bool" ? WireType.Varint : WireType.LengthDelimited

function read(reader: BinaryReader, type: Type): unknown {
  if (typeof type === "object") return decode(type, reader.bytes())
  if (type === "int") return Number(reader.int64())
  return type === "bool" ? reader.bool() : type === "bytes" ? reader.bytes() : reader.string()
}

export function encode<F extends Fields>(fields: F, message: Draft<F>): Uint8Array {
  const writer = new BinaryWriter()
  for (const [name, [number, type, count]] of Object.entries(fields)) {
    const value: unknown = message[name]
    if (value instanceof Map)
      for (const [key, one] of value) write(writer, number, "bytes", encode(entryOf(type), { key, value: one }))
    else if (count === "many" && Array.isArray(value)) for (const one of value) write(writer, number, type, one)
    else if (value !== undefined && value !== defaults[type as keyof Scalars]) write(writer, number, type, value)
  }
  return writer.finish()
}

function write(writer: BinaryWriter, number: number, type: Type, value: unknown): void {
  writer.tag(number, wireTypeOf(type))
  if (typeof type === "object") writer.bytes(encode(type, value as Draft<Fields>))
  else if (type === "int") writer.int64(Math.trunc(Number(value)))
  else if (type === "bool") writer.bool(value === true)
  else if (type === "string") writer.string(String(value))
  else writer.bytes(value as Uint8Array)
}
