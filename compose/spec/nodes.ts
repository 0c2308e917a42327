import type { Document, Field, MappingNode, Node, Scalar, SequenceNode } from "../document.ts"
import type { Position, Source } from "../errors.ts"
import { goText } from "../scalar-text.ts"

/*
 * Builds and changes YAML trees. They are immutable: every change makes a new tree, in which each node keeps its
 * position in the file it came from.
 */

export const scalarNode = (at: Position, value: Scalar): Node => ({ kind: "scalar", at, value })

export const sequenceNode = (at: Position, items: ReadonlyArray<Node>): SequenceNode => ({
  kind: "sequence",
  at,
  items,
})

export const mappingNode = (at: Position, fields: ReadonlyMap<string, Field> = new Map()): MappingNode => ({
  kind: "mapping",
  at,
  fields,
})

/** A mapping of plain values that share a position. */
export const mappingOf = (at: Position, values: Readonly<Record<string, Scalar>>): MappingNode =>
  mappingNode(
    at,
    new Map(Object.entries(values).map(([key, value]) => [key, { keyAt: at, node: scalarNode(at, value) }])),
  )

export const fieldsOf = (node: Node | undefined): ReadonlyMap<string, Field> =>
  node?.kind === "mapping" ? node.fields : new Map()

export const itemsOf = (node: Node | undefined): ReadonlyArray<Node> => (node?.kind === "sequence" ? node.items : [])

export const child = (node: Node | undefined, key: string): Node | undefined => fieldsOf(node).get(key)?.node

export const textOf = (node: Node | undefined): string | undefined =>
  node?.kind === "scalar" && typeof node.value === "string" ? node.value : undefined

export const has = (node: Node | undefined, key: string): boolean => fieldsOf(node).has(key)

export const withField = (node: MappingNode, key: string, value: Node): MappingNode => {
  const keyAt = node.fields.get(key)?.keyAt ?? value.at
  return { ...node, fields: new Map([...node.fields, [key, { keyAt, node: value }]]) }
}

export const withoutField = (node: MappingNode, key: string): MappingNode => {
  const fields = new Map(node.fields)
  fields.delete(key)
  return { ...node, fields }
}

/** Maps the fields of a mapping. Fields for which `change` returns undefined are removed. */
export const mapFields = (node: MappingNode, change: (node: Node, key: string) => Node | undefined): MappingNode => ({
  ...node,
  fields: new Map(
    [...node.fields].flatMap(([key, field]) => {
      const changed = change(field.node, key)
      return changed === undefined ? [] : [[key, { keyAt: field.keyAt, node: changed }]]
    }),
  ),
})

/** Changes one field if it exists. */
export const changeField = (node: MappingNode, key: string, change: (node: Node) => Node | undefined): MappingNode => {
  const present = child(node, key)
  if (present === undefined) return node
  const changed = change(present)
  return changed === undefined ? withoutField(node, key) : withField(node, key, changed)
}

/** Whether two trees are equal, regardless of positions. */
export const isSame = (a: Node, b: Node): boolean => {
  if (a.kind === "mapping" && b.kind === "mapping") {
    const inner = [...a.fields].every(([key, { node }]) => {
      const other = child(b, key)
      return other !== undefined && isSame(node, other)
    })
    return inner && a.fields.size === b.fields.size
  }
  if (a.kind === "sequence" && b.kind === "sequence") {
    return a.items.length === b.items.length && a.items.every((item, i) => isSame(item, b.items[i] ?? b))
  }
  return a.kind === b.kind && typeof textOf(a) === typeof textOf(b) && goText(a) === goText(b)
}

/** The first key that is not a string, with docker compose's error. */
export const oddKey = (node: Node, path = ""): { readonly message: string; readonly node: Node } | undefined => {
  if (node.kind === "opaque") {
    return { message: `non-string key ${path === "" ? "at top level" : `in ${path}`}: ${node.key}`, node }
  }
  const inner: ReadonlyArray<readonly [string, Node]> =
    node.kind === "sequence"
      ? node.items.map((item, index) => [`${path}[${index}]`, item])
      : [...fieldsOf(node)].map(([key, field]) => [path === "" ? key : `${path}.${key}`, field.node])
  for (const [at, one] of inner) {
    const found = oddKey(one, at)
    if (found !== undefined) return found
  }
  return undefined
}

const locateAt = (source: Source, at: Position): Position => ({ line: at.line, column: at.column, source })

const locate = (source: Source, node: Node): Node => {
  const at = locateAt(source, node.at)
  if (node.kind === "sequence") return { ...node, at, items: node.items.map((item) => locate(source, item)) }
  if (node.kind === "mapping") return locateMapping(source, node)
  return { ...node, at }
}

const locateMapping = (source: Source, node: MappingNode): MappingNode => ({
  ...node,
  at: locateAt(source, node.at),
  fields: new Map(
    [...node.fields].map(([key, field]) => [
      key,
      { keyAt: locateAt(source, field.keyAt), node: locate(source, field.node) },
    ]),
  ),
})

/** Adds the file to every position, so that the tree can be merged with others. */
export const located = (document: Document): Document => ({
  ...document,
  root: locateMapping({ file: document.file, lines: document.lines }, document.root),
})
