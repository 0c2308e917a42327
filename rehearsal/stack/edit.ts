import {
  type Document,
  isAlias,
  isMap,
  isNode,
  isPair,
  isScalar,
  isSeq,
  type Node,
  stringify,
  type YAMLMap,
  type YAMLSeq,
} from "yaml"
import { entryOf, offsetOf, parseYaml, resolved } from "./locate.ts"

/** A value to put into a stack file at `path`. A list is appended to the list that is already there. */
export interface StackEdit {
  readonly path: ReadonlyArray<string>
  /** If set, only this word of the present value is replaced, such as the host in a URL. */
  readonly replaces?: string
  readonly value:
    | string
    | number
    | ReadonlyArray<string>
    | Readonly<Record<string, string | number | ReadonlyArray<string>>>
}

/** A part of a text, and what takes its place. */
type Change = readonly [from: number, to: number, text: string]

interface Edited {
  readonly text: string
  /**
   * The edits that were not made, because they would replace a variable or change other services. This is all edits if
   * the file cannot be parsed.
   */
  readonly refused: ReadonlyArray<StackEdit>
}

/**
 * Makes the edits in the text of a stack file and leaves every other character as it is, comments and layout too. What comes from an anchor is changed
 * there if all services that share it get the same edit, and is overridden for the one service otherwise.
 *
 * @example editStack(text, [{ path: ["services", "web", "deploy", "replicas"], value: 2 }])
 */
export function editStack(text: string, edits: ReadonlyArray<StackEdit>): Edited {
  if (edits.length > 0 && !isEditable(text)) return { text, refused: edits }
  const whole = edits.filter(({ replaces }) => replaces === undefined)
  const edited = /[\s[,]\*[\w.-]/.test(text) ? editWithAliases(text, whole) : editPlain(text, whole)
  return edits.filter(({ replaces }) => replaces !== undefined).reduce(replaceWord, edited)
}

export const isEditable = (text: string): boolean => parseYaml(text).errors.length === 0

function replaceWord({ text, refused }: Edited, edit: StackEdit): Edited {
  const { path, replaces = "", value } = edit
  const { offset, depth, node } = offsetOf(parseYaml(text), path)
  const [start, end] = isNode(node) && depth === path.length ? rangeOf(node) : [0, 0]
  // The search includes the key, since a variable's name may be what is wrong. An anchored value may come before its
  // key.
  const from = Math.min(offset, start)
  const placesOf = (word: string): ReadonlyArray<number> => {
    const pattern = new RegExp(`(?<![\\w.-])${word.replace(/\W/g, "\\$&")}(?![\\w-])`, "g")
    return [...text.slice(from, end).matchAll(pattern)].map(({ index }) => from + index)
  }
  const places = placesOf(replaces)
  // The host's place in a URL is preferred, because the user and the database may have the same name as the host.
  const at = places.find((i) => text[i - 1] === "@") ?? places.find((i) => text.endsWith("//", i)) ?? places.at(-1)
  if (at !== undefined) return { text: applied(text, [at, at + replaces.length, String(value)]), refused }
  // An edit that is already in place is not refused: another service that shares the anchor has made it.
  return { text, refused: placesOf(String(value)).length > 0 ? refused : [...refused, edit] }
}

function editPlain(text: string, edits: ReadonlyArray<StackEdit>): Edited {
  const refused: Array<StackEdit> = []
  let edited = text
  for (let left = edits; left.length > 0; ) {
    // Parsing the file is slow, so each parse serves a batch of edits, with at most one edit per service.
    const first = new Map<string | undefined, StackEdit>()
    // A key of the last service and a top-level key would both go to the end of the file, so services come first.
    const ofServices = left.filter(({ path }) => path[0] === "services")
    for (const edit of ofServices.length > 0 ? ofServices : left)
      if (!first.has(edit.path[1])) first.set(edit.path[1], edit)
    const now = new Set(first.values())
    left = left.filter((edit) => !now.has(edit))
    const document = parseYaml(edited)
    const changes = [...now].flatMap((edit) => {
      const change = changeFor(edited, document, edit, "anchor")
      if (change === undefined) refused.push(edit)
      return change ? [change] : []
    })
    edited = changes.sort(([a], [b]) => b - a).reduce(applied, edited)
  }
  return { text: edited, refused }
}

function editWithAliases(text: string, edits: ReadonlyArray<StackEdit>): Edited {
  const read = (own: string) => {
    const document = parseYaml(own)
    return { text: own, document, json: document.errors.length > 0 ? {} : jsonOf(document) }
  }
  const refused: Array<StackEdit> = []
  let now = read(text)
  for (const edit of edits) {
    const before = now
    if (isEqual(before.json, withValue(before.json, edit))) continue
    const alike = edits.filter(({ path, value }) => isEqual([path.slice(2), value], [edit.path.slice(2), edit.value]))
    const allowed = [withValue(before.json, edit), alike.reduce(withValue, before.json)]
    const services = Object.keys(at(before.json, ["services"]) ?? {}).map((name) => ["services", name])
    for (const where of ["anchor", "service"] as const) {
      const change = now === before ? changeFor(before.text, before.document, edit, where) : undefined
      const after = change && read(applied(before.text, change))
      if (after && services.every((path) => allowed.some((one) => isEqual(at(one, path), at(after.json, path)))))
        now = after
    }
    if (now === before) refused.push(edit)
  }
  return { text: now.text, refused }
}

const applied = (text: string, [from, to, put]: Change): string =>
  text.slice(0, from) + (text.includes("\r\n") ? put.replaceAll("\n", "\r\n") : put) + text.slice(to)

const isRecord = (json: unknown): json is Readonly<Record<string, unknown>> =>
  typeof json === "object" && json !== null && !Array.isArray(json)

const jsonOf = (document: Document): unknown => document.toJS({ maxAliasCount: -1 })

const at = (json: unknown, path: ReadonlyArray<string>): unknown =>
  path.reduce((inner, key) => (isRecord(inner) ? inner[key] : undefined), json)

const isEqual = (a: unknown, b: unknown): boolean =>
  isRecord(a) && isRecord(b)
    ? Object.keys({ ...a, ...b }).every((key) => isEqual(a[key], b[key]))
    : JSON.stringify(a) === JSON.stringify(b)

function withValue(json: unknown, { path: [key, ...path], value }: StackEdit): unknown {
  if (key === undefined) return Array.isArray(json) && Array.isArray(value) ? [...new Set([...json, ...value])] : value
  return { ...(isRecord(json) && json), [key]: withValue(at(json, [key]), { path, value }) }
}

/**
 * The change to the text for one edit, or undefined if it cannot be made. `where` decides whether a value that comes
 * from an anchor is changed there, or overridden in the service.
 */
function changeFor(text: string, document: Document, edit: StackEdit, where: "anchor" | "service"): Change | undefined {
  const { path, value } = edit
  if (!isMap(document.contents)) return undefined
  const copy = (depth: number): unknown => at(withValue(jsonOf(document), edit), path.slice(0, depth + 1))
  if (where === "service" && String(at(jsonOf(document), path)).includes("$")) return undefined
  let map: YAMLMap = document.contents
  for (const [depth, key] of path.entries()) {
    const entry = entryOf(document, map, key)
    const rest = path.slice(depth + 1)
    if (entry === undefined) return insert(text, map, key, nested(rest, value))
    const written = entry.pair.value as Node | null
    const there = resolved(document, written)
    // `<<` merges only one level, so a key that overrides a merged one has to repeat everything under it.
    if (entry.map !== map && (where === "service" || entry.map.anchor === undefined))
      return insert(text, map, key, copy(depth))
    if (where === "service" && isAlias(written)) {
      const [from, to] = rangeOf(written)
      const [next] = rest
      return [
        from,
        to,
        next === undefined
          ? flow(copy(depth))
          : `{ <<: *${written.source},${flow({ [next]: copy(depth + 1) }).slice(1)}`,
      ]
    }
    if (isMap(there) && there.items.length > 0 && rest.length > 0) map = there
    else if (isSeq(there) && rest.length === 0 && Array.isArray(value)) return append(text, there, value)
    else if (isMap(there) && there.items.length > 0 && Array.isArray(value)) {
      // Networks and labels may also be written as a mapping.
      const [name = "", assigned = {}] = String(value.at(-1)).split("=")
      return insert(text, there, name, assigned)
    } else if (isScalar(there) && /\$[{\w]/.test(String(there.value))) return undefined
    else return replace(text, entry.map, entry.pair.key as Node, written, nested(rest, value))
  }
  return undefined
}

const nested = (path: ReadonlyArray<string>, value: unknown): unknown =>
  path.reduceRight<unknown>((inner, key) => ({ [key]: inner }), value)

const columnOf = (text: string, offset: number): number => offset - (text.lastIndexOf("\n", offset - 1) + 1)

/** The end of the line that has the node's last character. */
function endOfNode(text: string, [start, end]: readonly [number, number, number]): number {
  const last = start + text.slice(start, end).trimEnd().length
  const line = text.indexOf("\n", last)
  return line < 0 ? text.length : line - Number(text[line - 1] === "\r")
}

const rangeOf = (node: Node): readonly [number, number, number] => node.range ?? [0, 0, 0]

const lines = (value: unknown, indent: number): string =>
  stringify(value, { lineWidth: 0 }).trimEnd().replace(/^/gm, " ".repeat(indent))

const flow = (value: unknown): string =>
  stringify(value, { collectionStyle: "flow", lineWidth: 0, flowCollectionPadding: true }).trimEnd()

/**
 * Adds items to a flow collection, right after its last one, because a comma or a comment may come before the closing
 * bracket.
 */
function addToFlow(collection: YAMLMap | YAMLSeq, items: unknown): Change {
  const last = collection.items.at(-1)
  const node = (isPair(last) ? (last.value ?? last.key) : last) as Node | undefined
  const end = node ? rangeOf(node)[1] : rangeOf(collection)[0] + 1
  return [end, end, `${node ? ", " : ""}${flow(items).slice(1, -1).trim()}`]
}

function insert(text: string, map: YAMLMap, key: string, value: unknown): Change {
  const range = rangeOf(map)
  if (map.flow) return addToFlow(map, { [key]: value })
  const end = endOfNode(text, range)
  return [end, end, `\n${lines({ [key]: value }, columnOf(text, range[0]))}`]
}

function append(text: string, list: YAMLSeq, value: ReadonlyArray<string>): Change {
  const range = rangeOf(list)
  if (list.flow) return addToFlow(list, value)
  const end = endOfNode(text, range)
  return [end, end, `\n${lines(value, columnOf(text, range[0]))}`]
}

/** Replaces a value, which may be empty, or begin on a later line. */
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
