import type { Field, MappingNode, Node } from "../document.ts"
import { isNull } from "../document.ts"
import { goText } from "../scalar-text.ts"
import { child, fieldsOf, itemsOf, mappingNode, mappingOf, scalarNode, sequenceNode } from "./nodes.ts"

/** Merges the values of a key that the Compose Specification has a rule for. `byKey` merges two mappings in the usual way. */
export type MergeRule = (base: Node, over: Node, byKey: (base: MappingNode, over: MappingNode) => Node) => Node

export const override: MergeRule = (_base, over) => over

/** Converts `{k: v}` to a sorted `[k=v]`, and a single value to a list of it. */
const asList = (node: Node): ReadonlyArray<Node> => {
  if (node.kind === "sequence") return node.items
  if (node.kind === "scalar") return isNull(node) ? [] : [node]
  const entries = [...fieldsOf(node)].flatMap(([key, { keyAt, node: value }]): ReadonlyArray<Node> => {
    if (isNull(value)) return [scalarNode(keyAt, key)]
    const values = value.kind === "sequence" ? value.items : [value]
    return values.map((one) => scalarNode(keyAt, `${key}=${goText(one)}`))
  })
  return entries.sort((a, b) => (goText(a) < goText(b) ? -1 : 1))
}

export const asLists: MergeRule = (base, over) => sequenceNode(base.at, [...asList(base), ...asList(over)])

export const hosts: MergeRule = (base, over) => {
  const first = asList(base)
  const known = new Set(first.map(goText))
  return sequenceNode(base.at, [...first, ...asList(over).filter((entry) => !known.has(goText(entry)))])
}

/** Converts `[a, b]` to a mapping in which each name has the same value. */
export const asMapping = (node: Node, value: (at: Node) => Node): MappingNode => {
  if (node.kind === "mapping") return node
  const fields = itemsOf(node).map((item): [string, Field] => [goText(item), { keyAt: item.at, node: value(item) }])
  return mappingNode(node.at, new Map(fields))
}

export const nullOf = (node: Node): Node => scalarNode(node.at, null)
export const startedOf = (node: Node): Node => mappingOf(node.at, { condition: "service_started", required: true })

const namedBy =
  (value: (at: Node) => Node): MergeRule =>
  (base, over, byKey) =>
    byKey(asMapping(base, value), asMapping(over, value))

export const names = namedBy(nullOf)
export const dependencies = namedBy(startedOf)

/** Expands `build: dir` to a mapping with that context. */
const asBuild = (node: Node): MappingNode =>
  node.kind === "mapping" ? node : mappingNode(node.at, new Map([["context", { keyAt: node.at, node }]]))

export const build: MergeRule = (base, over, byKey) => byKey(asBuild(base), asBuild(over))

export const logging: MergeRule = (base, over, byKey) => {
  if (base.kind !== "mapping" || over.kind !== "mapping") return over
  const [first, second] = [child(base, "driver"), child(over, "driver")]
  const joins = first === undefined || second === undefined || goText(first) === goText(second)
  return joins ? byKey(base, over) : over
}

/** Merges IPAM pools, which are identified by their subnet. */
export const pools: MergeRule = (base, over, byKey) => {
  const merged: Array<Node> = []
  const subnet = (node: Node) => goText(child(node, "subnet") ?? scalarNode(node.at, ""))
  const put = (node: Node) => {
    const index = merged.findIndex((one) => subnet(one) === subnet(node))
    if (index < 0) merged.push(node)
    else merged[index] = node
  }
  for (const pool of itemsOf(base)) put(pool)
  for (const pool of itemsOf(over)) {
    const earlier = merged.find((one) => subnet(one) === subnet(pool))
    const both = earlier?.kind === "mapping" && pool.kind === "mapping"
    put(both ? byKey(earlier, pool) : pool)
  }
  return sequenceNode(base.at, merged)
}
