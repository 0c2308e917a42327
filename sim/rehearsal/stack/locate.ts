import { isMap, isSeq, type Node } from "yaml"

/** Where a value begins in a file, or for a value in a mapping its key; as much of the path as there is. */
export function offsetOf(root: unknown, path: ReadonlyArray<string>): number {
  let node = root
  let offset = 0
  for (const key of path) {
    const pair = isMap(node) ? node.items.find((item) => keyOf(item.key) === key) : undefined
    const found = isSeq(node) ? node.items[Number(key)] : pair?.key
    if (found === undefined) break
    offset = (found as Node).range?.[0] ?? offset
    node = pair ? pair.value : found
  }
  return offset
}

const keyOf = (key: unknown): string => String((key as { readonly value?: unknown } | null)?.value)
