import {
  type Document,
  isAlias,
  isMap,
  isScalar,
  isSeq,
  LineCounter,
  type Node,
  type Pair,
  parseDocument,
  type YAMLMap,
} from "yaml"
import type { Position, SourceFile } from "../../compose/index.ts"

/** For files that the stack's loader has accepted: it has the limits. */
export const parseYaml = (text: string, lineCounter = new LineCounter()): Document =>
  parseDocument(text, { lineCounter, uniqueKeys: false, merge: true })

export const resolved = (document: Document, node: unknown): unknown => (isAlias(node) ? node.resolve(document) : node)

const hasKey = ({ key }: Pair, name: string): boolean => isScalar(key) && (key.source ?? String(key.value)) === name

/** The entry of a map with this key, and the map that it stands in: another one if `<<` brings it in. */
export function entryOf(
  document: Document,
  map: YAMLMap,
  key: string,
): { readonly map: YAMLMap; readonly pair: Pair } | undefined {
  const pair = map.items.find((item) => hasKey(item, key))
  if (pair) return { map, pair }
  return map.items
    .filter((item) => hasKey(item, "<<"))
    .flatMap(({ value }) => (isSeq(value) ? value.items : [value]))
    .map((source) => resolved(document, source))
    .flatMap((source) => (isMap(source) && entryOf(document, source, key)) || [])[0]
}

/** Where a value begins, or for a value in a mapping its key, behind aliases too; `depth`: how much of the path there is. */
export function offsetOf(
  document: Document,
  path: ReadonlyArray<string>,
): { readonly offset: number; readonly depth: number } {
  let node: unknown = document.contents
  let [offset, depth] = [0, 0]
  for (const key of path) {
    const pair = isMap(node) ? entryOf(document, node, key)?.pair : undefined
    const found = isSeq(node) ? node.items[Number(key)] : pair?.key
    if (found === undefined) break
    offset = (found as Node).range?.[0] ?? offset
    node = resolved(document, pair ? pair.value : found)
    depth++
  }
  return { offset, depth }
}

export interface Location {
  readonly file: string
  readonly position: Position
}

/** Tells where a value of a stack stands: in the file that has most of its path, and of those in the last, which overrides the others. */
export function locatorOf(files: ReadonlyArray<SourceFile>): (path: ReadonlyArray<string>) => Location {
  const parsed = files.map(({ path, text }) => {
    const lines = new LineCounter()
    return { file: path, lines, document: parseYaml(text, lines) }
  })
  return (path) => {
    const best = parsed
      .map((one) => ({ ...one, ...offsetOf(one.document, path) }))
      .sort((a, b) => a.depth - b.depth)
      .at(-1)
    const { line = 1, col = 1 } = best?.lines.linePos(best.offset) ?? {}
    return { file: best?.file ?? "", position: { line, column: col } }
  }
}
