import type { Node } from "../document.ts"
import { mapFields } from "../spec/nodes.ts"
import type { AnyKey, Attributes } from "./key.ts"

/**
 * One attribute of a key and of the keys nested in it, as a tree. Branches without the attribute are cut off, so that a
 * pass visits only what it changes.
 */
export interface Rules<T> {
  readonly value: T | undefined
  readonly inner: ReadonlyMap<string, Rules<T>>
}

/** Collects an attribute from a key and the keys nested in it. With `syntax`, only keys of that dialect count. */
export function rulesOf<T>(
  { attributes }: AnyKey,
  pick: (key: Attributes<unknown, unknown>) => T | undefined,
  syntax?: "stack" | "spec",
): Rules<T> | undefined {
  if (syntax !== undefined && attributes[syntax] === undefined) return undefined
  const inner = new Map<string, Rules<T>>()
  for (const [name, key] of Object.entries(attributes.inner ?? {})) {
    const rules = rulesOf(key, pick, syntax)
    if (rules !== undefined) inner.set(name, rules)
  }
  const value = pick(attributes)
  return value === undefined && inner.size === 0 ? undefined : { value, inner }
}

const under = <T>(rules: Rules<T> | undefined, name: string): Rules<T> | undefined =>
  rules?.inner.get(name) ?? rules?.inner.get("*")

/** The rule for a path such as `services.web.ports.[]`. As in Docker, dots within names count as separators. */
export const ruleAt = <T>(rules: Rules<T> | undefined, path: string): T | undefined =>
  path.split(".").reduce(under, rules)?.value

/** Changes each node of a tree that has a rule, from the root down. */
export function rewrite<T>(
  node: Node,
  rules: Rules<T> | undefined,
  apply: (rule: T, node: Node, path: string) => Node,
  path = "",
): Node {
  if (rules === undefined) return node
  const changed = rules.value === undefined ? node : apply(rules.value, node, path)
  const within = (child: Node, name: string) =>
    rewrite(child, under(rules, name), apply, path === "" ? name : `${path}.${name}`)
  if (changed.kind === "mapping") return mapFields(changed, within)
  return changed.kind === "sequence" ? { ...changed, items: changed.items.map((item) => within(item, "[]")) } : changed
}

/**
 * Returns a function that calls `rulesOf` on first use, because a command needs few attributes and should start fast.
 */
export function lazyRulesOf<T>(...given: Parameters<typeof rulesOf<T>>): () => Rules<T> | undefined {
  let rules: Rules<T> | undefined
  return () => (rules ??= rulesOf(...given))
}
