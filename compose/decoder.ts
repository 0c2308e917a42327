import type * as Result from "effect/Result"
import type { Scalar } from "./document.ts"
import {
  type Dialect,
  type Document,
  Float,
  isNull,
  locationAt,
  type MappingNode,
  type Node,
  Timestamp,
} from "./document.ts"
import type { ComposeError, Position } from "./errors.ts"
import type { EnvFile, Lookup } from "./interpolate/lookup.ts"
import { goText } from "./scalar-text.ts"

export type Texts = ReadonlyMap<string, string>
export type OptionalTexts = ReadonlyMap<string, string | null>
export type Lines = ReadonlyArray<string>
/** A whole number of up to 64 bits. */
export type Whole = number | bigint
/** Value of an `x-` key. */
export type Plain = Scalar | ReadonlyArray<Plain> | ReadonlyMap<string, Plain>
export type Extensions = ReadonlyMap<string, Plain>

/** A port whose address was dropped, and the warning about that. */
export interface WidenedPort {
  readonly published: number
  readonly target: number
  readonly warning: string
}

export interface LoadContext {
  /** Whether ports keep their IP addresses: see `LoadInput.keepsAddresses`. */
  readonly keepsAddresses?: boolean
  readonly dialect: Dialect
  readonly document: Document
  readonly workingDir: string
  readonly lookup: Lookup
  readonly onEnvFile?: ((file: EnvFile) => void) | undefined
  /** Reads the file at an absolute path, or returns Go's error message. */
  readonly readFile: (path: string) => Result.Result<Uint8Array, string>
  readonly errors: Array<ComposeError>
  /** The warnings that Docker would log while loading. */
  readonly warnings: Array<string>
  readonly widenedPorts?: Array<WidenedPort>
}

/** A node to decode, with its name in Docker's error messages (`Deploy.Resources.Limits.memory`). */
export interface Cursor {
  readonly node: Node
  readonly name: string
  readonly load: LoadContext
}

/**
 * Decodes a node. Undefined for missing and zero values, which are the same to Docker. Errors are added to the context.
 */
export type Decoder<T> = (cursor: Cursor) => T | undefined

export const fail = (cursor: Cursor, kind: "decode" | "file", message: string, at?: Position): undefined => {
  cursor.load.errors.push({ kind, message, location: locationAt(cursor.load.document, at ?? cursor.node.at) })
  return undefined
}

/** Reports a decoding error under Docker's heading for such errors. */
export const failDecoding = (cursor: Cursor, message: string): undefined =>
  fail(cursor, "decode", `decoding failed due to the following error(s):\n\n${message}`)

const goType = (node: Node): string => {
  if (node.kind === "sequence") return "[]interface {}"
  if (node.kind !== "scalar") return "map[string]interface {}"
  const { value } = node
  if (value instanceof Float) return "float64"
  if (value instanceof Timestamp) return "time.Time"
  if (typeof value === "bigint") return value >= 2n ** 63n ? "uint64" : "int"
  return typeof value === "number" ? "int" : typeof value === "boolean" ? "bool" : "string"
}

export const unconvertible = (cursor: Cursor, expected: string): undefined =>
  failDecoding(
    cursor,
    `'${cursor.name}' expected type '${expected}', got unconvertible type '${goType(cursor.node)}', value: '${goText(cursor.node)}'`,
  )

/** The field names in Docker's decoder that do not follow the rule of `goName`. */
const goNames: ReadonlyMap<string, string> = new Map([
  ["healthcheck", "HealthCheck"],
  ["dns", "DNS"],
  ["uid", "UID"],
  ["gid", "GID"],
  ...["cpus", "memory", "pids", "tty", "isolation", "domainname"].map((key) => [key, key] as const),
])

const goName = (key: string): string => {
  const known = goNames.get(key)
  if (known !== undefined) return known
  return /[_-]/.test(key) ? key : key.charAt(0).toUpperCase() + key.slice(1)
}

const inside = (cursor: Cursor, key: string, node: Node): Cursor => {
  const name = cursor.load.dialect === "spec" ? key : goName(key)
  return { ...cursor, node, name: cursor.name === "" ? name : `${cursor.name}.${name}` }
}

export const item = (cursor: Cursor, index: number | string, node: Node): Cursor => ({
  ...cursor,
  node,
  name: `${cursor.name}[${index}]`,
})

/**
 * Finds a mapping's field by its exact key, or else regardless of case. The latter only matters for objects with an
 * open schema.
 */
export const fieldOf = (mapping: Node | undefined, key: string): Node | undefined => {
  if (mapping?.kind !== "mapping") return undefined
  const exact = mapping.fields.get(key)
  if (exact !== undefined) return exact.node
  for (const [name, field] of mapping.fields) if (name.toLowerCase() === key) return field.node
  return undefined
}

/** Removes undefined fields. */
export const defined = <T extends object>(given: { readonly [K in keyof T]?: T[K] | undefined }): T =>
  Object.fromEntries(Object.entries(given).filter(([, value]) => value !== undefined)) as T

/** The object or list itself, or undefined if it is empty. */
export const orNone = <T extends object>(given: T | undefined): T | undefined =>
  given && Object.keys(given).length > 0 ? given : undefined

/** Decoder for an object with the given fields, in this order. */
export const struct = (fields: Readonly<Record<string, Decoder<unknown>>>): Decoder<Record<string, unknown>> => {
  const entries = Object.entries(fields)
  return (cursor) => {
    const { node } = cursor
    if (isNull(node)) return undefined
    if (node.kind !== "mapping") return unconvertible(cursor, "map")
    const decoded: Record<string, unknown> = {}
    // Only the keys that are written are decoded, since a service has a hundred possible ones and sets few.
    const written = new Set([...node.fields.keys()].flatMap((name) => [name, name.toLowerCase()]))
    for (const [key, decode] of entries) {
      if (!written.has(key)) continue
      const field = fieldOf(node, key)
      const value = field && decode(inside(cursor, key, field))
      if (value !== undefined) decoded[key] = value
    }
    return decoded
  }
}

/** Decoder for a list. Empty lists and items are left out. */
export const list =
  <T>(decode: Decoder<T>): Decoder<ReadonlyArray<T>> =>
  (cursor) => {
    const { node } = cursor
    if (isNull(node)) return undefined
    if (node.kind !== "sequence") return unconvertible(cursor, "list")
    const items = node.items.flatMap((child, index) => decode(item(cursor, index, child)) ?? [])
    return items.length === 0 ? undefined : items
  }

/** Decoder for a mapping of names to objects. A value that decodes to undefined becomes `empty`. */
export const mapOf =
  <T, E>(decode: Decoder<T>, empty: E): Decoder<ReadonlyMap<string, T | E>> =>
  (cursor) => {
    const { node } = cursor
    if (node.kind !== "mapping" || node.fields.size === 0) return undefined
    const decoded = new Map<string, T | E>()
    for (const [key, field] of node.fields) decoded.set(key, decode(item(cursor, key, field.node)) ?? empty)
    return decoded
  }

const plainOf = (node: Node): Plain => {
  switch (node.kind) {
    case "scalar":
      return node.value
    case "sequence":
      return node.items.map(plainOf)
    case "mapping":
      return plainFields(node)
    case "opaque":
      return null
  }
}

export const plainFields = (node: MappingNode): ReadonlyMap<string, Plain> =>
  new Map([...node.fields].map(([key, field]) => [key, plainOf(field.node)]))

/** The `x-` keys of a mapping; undefined if it has none. */
export const extensionsOf = (node: Node): Extensions | undefined => {
  if (node.kind !== "mapping") return undefined
  const found = [...node.fields].flatMap(([key, field]) =>
    key.startsWith("x-") ? [[key, plainOf(field.node)] as const] : [],
  )
  return found.length === 0 ? undefined : new Map(found)
}
