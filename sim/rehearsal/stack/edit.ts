import {
  type Document,
  isAlias,
  isMap,
  isScalar,
  isSeq,
  LineCounter,
  type Node,
  parseDocument,
  stringify,
  type YAMLMap,
} from "yaml"
import { offsetOf } from "./locate.ts"

/** A value to be put into a stack file: under these keys, or when it is a list, added to the one that is there. */
export interface StackEdit {
  readonly path: ReadonlyArray<string>
  readonly value:
    | string
    | number
    | ReadonlyArray<string>
    | Readonly<Record<string, string | number | ReadonlyArray<string>>>
}

/** Tells where a value stands in a file, from 1; as much of the path as there is. */
export function positionsIn(
  text: string,
): (path: ReadonlyArray<string>) => { readonly line: number; readonly column: number } {
  const lineCounter = new LineCounter()
  const { contents } = parseDocument(text, { lineCounter, uniqueKeys: false })
  return (path) => {
    const { line, col } = lineCounter.linePos(offsetOf(contents, path))
    return { line, column: col }
  }
}

/** A part of a text, and what takes its place. */
type Change = readonly [from: number, to: number, text: string]

/**
 * Makes the edits in the text of a stack file and leaves every other character as it is, comments and layout too. `refused`: why some cannot be made,
 * e.g. when a value comes from an anchor elsewhere, which others share.
 *
 * @example editStack(text, [{ path: ["services", "web", "deploy", "replicas"], value: 2 }])
 */
export function editStack(
  text: string,
  edits: ReadonlyArray<StackEdit>,
): { readonly text: string; readonly refused: ReadonlyArray<string> } {
  const refused: Array<string> = []
  let edited = text
  for (let left = edits; left.length > 0; ) {
    // Reading a file takes long: one edit of each service is made at a time.
    const first = new Map<string | undefined, StackEdit>()
    for (const edit of left) if (!first.has(edit.path[1])) first.set(edit.path[1], edit)
    const now = new Set(first.values())
    left = left.filter((edit) => !now.has(edit))
    const document = parseDocument(edited, { uniqueKeys: false })
    const changes = [...now].flatMap((edit) => {
      const change = changeFor(edited, document, edit)
      if (typeof change === "string") refused.push(change)
      return typeof change === "string" ? [] : [change]
    })
    for (const [from, to, put] of changes.sort(([a], [b]) => b - a))
      edited = edited.slice(0, from) + put + edited.slice(to)
  }
  return { text: edited, refused }
}

/** Or why it cannot be made. */
function changeFor(text: string, document: Document, { path, value }: StackEdit): Change | string {
  const { contents } = document
  if (!isMap(contents)) return "not a mapping"
  let map: YAMLMap = contents
  for (const [depth, key] of path.entries()) {
    const pair = map.items.find((item) => isScalar(item.key) && item.key.value === key)
    const rest = path.slice(depth + 1)
    const there = pair?.value as Node | null
    // Beside a merged map a new one would hide all that is in it.
    const isHidden =
      (rest.length > 0 || typeof value === "object") && pair === undefined && isMerged(document, map, key)
    if (isAlias(there) || isHidden) return `${path.slice(0, depth + 1).join(".")} comes from an anchor`
    if (pair === undefined) return insert(text, map, key, nested(rest, value))
    if (isMap(there) && there.items.length > 0 && rest.length > 0) map = there
    else if (isSeq(there) && rest.length === 0 && Array.isArray(value)) return append(text, there, value)
    else return replace(text, map, pair.key as Node, there, nested(rest, value))
  }
  return "no path"
}

/** Whether `<<` brings the key into a map. */
const isMerged = (document: Document, map: YAMLMap, key: string): boolean =>
  map.items
    .filter((item) => isScalar(item.key) && item.key.value === "<<")
    .flatMap(({ value }) => (isSeq(value) ? value.items : [value]))
    .map((source) => (isAlias(source) ? source.resolve(document) : source))
    .some((source) => isMap(source) && (source.has(key) || isMerged(document, source, key)))

const nested = (path: ReadonlyArray<string>, value: unknown): unknown =>
  path.reduceRight<unknown>((inner, key) => ({ [key]: inner }), value)

const columnOf = (text: string, offset: number): number => offset - (text.lastIndexOf("\n", offset - 1) + 1)

/** The end of the line on which the node's last character stands. */
function endOfNode(text: string, [start, end]: readonly [number, number, number]): number {
  const last = start + text.slice(start, end).trimEnd().length
  const line = text.indexOf("\n", last)
  return line < 0 ? text.length : line
}

const rangeOf = (node: Node): readonly [number, number, number] => node.range ?? [0, 0, 0]

const lines = (value: unknown, indent: number): string =>
  stringify(value, { lineWidth: 0 }).trimEnd().replace(/^/gm, " ".repeat(indent))

const flow = (value: unknown): string =>
  stringify(value, { collectionStyle: "flow", lineWidth: 0, flowCollectionPadding: true }).trimEnd()

function insert(text: string, map: YAMLMap, key: string, value: unknown): Change {
  const range = rangeOf(map)
  if (map.flow) {
    const end = text.lastIndexOf("}", range[1] - 1)
    const inner = flow({ [key]: value }).replace(/^\{\s*|\s*\}$/g, "")
    const before = text.slice(0, end).trimEnd()
    return [before.length, end, `${map.items.length > 0 && !before.endsWith(",") ? "," : ""} ${inner} `]
  }
  const end = endOfNode(text, range)
  return [end, end, `\n${lines({ [key]: value }, columnOf(text, range[0]))}`]
}

function append(
  text: string,
  list: Node & { flow?: boolean; items: ReadonlyArray<unknown> },
  value: ReadonlyArray<string>,
): Change {
  const range = rangeOf(list)
  if (list.flow) {
    const end = text.lastIndexOf("]", range[1] - 1)
    const inner = flow(value).replace(/^\[\s*|\s*\]$/g, "")
    return [text.slice(0, end).trimEnd().length, end, `${list.items.length > 0 ? ", " : ""}${inner}`]
  }
  const end = endOfNode(text, range)
  return [end, end, `\n${lines(value, columnOf(text, range[0]))}`]
}

/** Puts a value in the place of another one, which may be nothing at all, or begin on a later line. */
function replace(text: string, map: YAMLMap, key: Node, there: Node | null, value: unknown): Change {
  const colon = text.indexOf(":", rangeOf(key)[1]) + 1
  const [start, end] = there === null ? [colon, colon] : rangeOf(there)
  if (start === end && !map.flow && typeof value === "object" && !Array.isArray(value)) {
    const line = endOfNode(text, [colon - 1, colon, colon])
    return [line, line, `\n${lines(value, columnOf(text, rangeOf(key)[0]) + 2)}`]
  }
  const isInline = start < end && !text.slice(colon, start).includes("\n")
  const last = start + text.slice(start, end).trimEnd().length
  return [isInline ? start : colon, start < end ? last : colon, `${isInline ? "" : " "}${flow(value)}`]
}
