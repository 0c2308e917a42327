import type { Position, SourceLocation } from "./errors.ts"

/** A YAML float. Go prints 1e6 and 1000000 differently, so it is kept apart from integers. */
export class Float {
  readonly value: number
  constructor(value: number) {
    this.value = value
  }
}

/** A YAML date or timestamp, in both of Go's formats. */
export class Timestamp {
  /** The text of Go's %v, such as `2020-01-02 00:00:00 +0000 UTC`, which labels and variables show. */
  readonly text: string
  /** The text of Go's encoding/json, which is what the schema validates. */
  readonly rfc3339: string
  constructor(text: string, rfc3339: string) {
    this.text = text
    this.rfc3339 = rfc3339
  }
}

/** A scalar value. Integers are numbers if a double is exact, otherwise bigints of up to 64 bits. */
export type Scalar = null | boolean | string | number | bigint | Float | Timestamp

/** Merge instructions of the Compose Specification. `docker stack` does not support them. */
export type Tag = "!reset" | "!override"

export interface ScalarNode {
  readonly kind: "scalar"
  readonly at: Position
  readonly tag?: Tag
  readonly value: Scalar
  /** For the source of a bind mount: its value before it was made absolute. */
  readonly written?: Scalar
}
export interface SequenceNode {
  readonly kind: "sequence"
  readonly at: Position
  readonly tag?: Tag
  readonly items: ReadonlyArray<Node>
}
export interface Field {
  readonly keyAt: Position
  readonly node: Node
}
/** A mapping. Fields are in file order, explicit ones before merged (`<<`) ones. */
export interface MappingNode {
  readonly kind: "mapping"
  readonly at: Position
  readonly tag?: Tag
  readonly fields: ReadonlyMap<string, Field>
}
/** A mapping with a key that is not a string. As in Docker, only the schema check refuses it. */
export interface OpaqueNode {
  readonly kind: "opaque"
  /** The first key that is not a string, as Go prints it. */
  readonly key: string
  readonly at: Position
  readonly tag?: undefined
}
export type Node = ScalarNode | SequenceNode | MappingNode | OpaqueNode

/** A parsed compose file, with the position of every node. */
export interface Document {
  readonly file: string
  readonly lines: ReadonlyArray<string>
  readonly root: MappingNode
}

export type Path = ReadonlyArray<string | number>

export const locationAt = (document: Pick<Document, "file" | "lines">, at: Position): SourceLocation => {
  const { file, lines } = at.source ?? document
  return { file, line: at.line, column: at.column, source: lines[at.line - 1] ?? "" }
}

const childOf = (node: Node | undefined, key: string | number): Node | undefined => {
  if (node?.kind === "mapping") return node.fields.get(String(key))?.node
  if (node?.kind === "sequence") return node.items[Number(key)]
  return undefined
}

export const nodeAt = (root: Node, path: Path): Node | undefined =>
  path.reduce<Node | undefined>((node, key) => childOf(node, key), root)

/** The position of the deepest node on a path that exists: that of its key in a mapping, or else that of its value. */
export const positionOf = (root: Node, path: Path): Position => {
  let node: Node | undefined = root
  let at = root.at
  for (const key of path) {
    const field: Field | undefined = node?.kind === "mapping" ? node.fields.get(String(key)) : undefined
    node = field ? field.node : childOf(node, key)
    if (node === undefined) return at
    at = field ? field.keyAt : node.at
  }
  return at
}

export const mappingOf = (node: Node | undefined): ReadonlyMap<string, Field> =>
  node?.kind === "mapping" ? node.fields : new Map()

export const isNull = (node: Node): boolean => node.kind === "scalar" && node.value === null

/**
 * Rules for reading a file: `swarm` for `docker stack`, `spec` for the Compose Specification as in `docker compose`.
 */
export type Dialect = "swarm" | "spec"
