import { isNull, type MappingNode, type Node } from "../document.ts"
import { file } from "../keys/file.ts"
import { lazyRulesOf, type Rules, rewrite, ruleAt } from "../keys/rules.ts"
import { type Note, type Notes, withoutEmptyDns } from "./canonical.ts"
import { sequenceNode } from "./nodes.ts"
import type { Base } from "./paths.ts"

/* The passes of the Compose Specification over a file's tree. Each applies one attribute of the keys. */

const merges = lazyRulesOf(file, ({ spec }) => spec?.merge)
const identities = lazyRulesOf(file, ({ spec }) => spec?.unique)
const expansions = lazyRulesOf(file, ({ spec }) => spec?.expand)
const defaults = lazyRulesOf(file, ({ spec }) => spec?.fill)
const paths = lazyRulesOf(file, ({ spec }) => spec?.path)

function pass<T>(
  root: MappingNode,
  rules: Rules<T> | undefined,
  apply: (rule: T, node: Node, path: string) => Node,
): MappingNode {
  const changed = rewrite(root, rules, apply)
  return changed.kind === "mapping" ? changed : root
}

/** Merges the values that two files have at a path. A conflict is reported at the second one. */
export function mergeNodes(base: Node, over: Node, path: string, errors: Array<Note>): Node {
  const rule = ruleAt(merges(), path)
  if (rule !== undefined) return rule(base, over, (first, second) => mergeMappings(first, second, path, errors))
  if (isNull(over)) return base
  if (base.kind === "mapping" && over.kind === "mapping") return mergeMappings(base, over, path, errors)
  if (base.kind === "sequence" && over.kind === "sequence") return { ...base, items: [...base.items, ...over.items] }
  if (base.kind !== "mapping" && base.kind !== "sequence") return over
  errors.push({ message: `cannot override ${path}`, node: over })
  return base
}

export function mergeMappings(base: MappingNode, over: MappingNode, path: string, errors: Array<Note>): MappingNode {
  const fields = new Map(base.fields)
  for (const [key, field] of over.fields) {
    const earlier = fields.get(key)
    const next = path === "" ? key : `${path}.${key}`
    const node = earlier === undefined ? field.node : mergeNodes(earlier.node, field.node, next, errors)
    fields.set(key, { keyAt: field.keyAt, node })
  }
  return { ...base, fields }
}

/** Removes duplicates from lists that are sets. Misplaced lists are left for the schema to report. */
export const unique = (root: MappingNode): MappingNode =>
  pass(root, identities(), (identify, node, path) => {
    if (node.kind !== "sequence" || path.includes(".[].")) return node
    const kept = new Map(node.items.map((item, index) => [identify(item, `${path}.[${index}]`), item]))
    return sequenceNode(node.at, [...kept.values()])
  })

/** Writes out every short syntax. */
export const canonical = (root: MappingNode, notes: Notes): MappingNode =>
  withoutEmptyDns(
    pass(root, expansions(), (expand, node, path) => {
      if (isNull(node)) return node
      const errors = notes.lenient ? [] : notes.errors
      const expanded = expand(node, { ...notes, errors }, path)
      return notes.lenient && errors.length > 0 ? node : expanded
    }),
  )

export const withDefaults = (root: MappingNode): MappingNode => pass(root, defaults(), (fill, node) => fill(node))

/** Makes all paths of a canonical tree absolute, except those inside containers. */
export const resolvePaths = (root: MappingNode, base: Base, notes: Notes): MappingNode =>
  pass(root, paths(), (resolve, node) => resolve(node, base, notes))
