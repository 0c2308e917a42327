import type { MappingNode, Node } from "../document.ts"
import { mapFields } from "./nodes.ts"

export interface Untagged {
  readonly root: MappingNode
  /** Paths with `!reset` or `!override`, where the values of earlier files are dropped. */
  readonly replaced: ReadonlySet<string>
}

const under = (path: string, key: string): string => (path === "" ? key : `${path}.${key}`)

/**
 * Removes `!reset` values from a tree, and returns the key paths of the `!reset` and `!override` tags. It does not look
 * inside a tagged value.
 */
export const takeTags = (root: MappingNode): Untagged => {
  const replaced = new Set<string>()
  const take = (node: Node, path: string): Node | undefined => {
    if (node.tag !== undefined) replaced.add(path)
    if (node.tag === "!reset") return undefined
    if (node.tag === "!override") return node
    if (node.kind === "mapping") return mapFields(node, (inner, key) => take(inner, under(path, key)))
    if (node.kind !== "sequence") return node
    return { ...node, items: node.items.flatMap((item, index) => take(item, under(path, String(index))) ?? []) }
  }
  const taken = take(root, "")
  return { root: taken?.kind === "mapping" ? taken : root, replaced }
}

/** Removes values of earlier files that a later file replaces or resets. */
export const withoutReplaced = (node: Node, replaced: ReadonlySet<string>, path = ""): Node => {
  if (replaced.size === 0 || node.kind !== "mapping") return node
  return mapFields(node, (inner, key) => {
    const at = under(path, key)
    return replaced.has(at) ? undefined : withoutReplaced(inner, replaced, at)
  })
}
