import * as Result from "effect/Result"
import { quote } from "../../core/go/quote.ts"
import type { Dialect, Field, Node, Tag } from "../document.ts"
import type { Position } from "../errors.ts"
import { goText } from "../scalar-text.ts"
import type { YamlAlias, YamlMapping, YamlNode, YamlScalar } from "./grammar.ts"
import { plainScalar, taggedScalar } from "./scalar.ts"
import { depthMax } from "./tokens.ts"

export interface TreeError {
  readonly message: string
  readonly at: Position
}

/** The most nodes in a document, whether they are written out or come from aliases. */
const nodesMax = 2_000_000
/** The most text in a document's values, or in its services. Anything that prints it has to hold all of it. */
export const expandedText_max = 64 * 2 ** 20
/** The most duplicate keys that an error lists. */
const duplicatesMax = 20

interface State {
  readonly dialect: Dialect
  readonly open: Set<YamlNode>
  /** The errors that yaml.v3 collects while it continues decoding. */
  readonly unmarshal: Array<TreeError>
  fatal: TreeError | undefined
  decoded: number
  aliased: number
  textLength: number
  aliasDepth: number
  depth: number
}

/** Builds the document tree: resolves aliases, `<<` and scalars, and refuses duplicate keys. */
export const buildTree = (contents: YamlNode, dialect: Dialect): Result.Result<Node, readonly [TreeError]> => {
  const state: State = {
    dialect,
    open: new Set(),
    unmarshal: [],
    fatal: undefined,
    decoded: 0,
    aliased: 0,
    textLength: 0,
    aliasDepth: 0,
    depth: 0,
  }
  const node = build(state, contents)
  if (state.fatal !== undefined) return Result.fail([state.fatal])
  const [first] = state.unmarshal
  if (first === undefined) return Result.succeed(node)
  if (dialect === "spec") return Result.fail([{ message: `line ${first.at.line}: ${first.message}`, at: first.at }])
  const lines = state.unmarshal.map((error) => `  line ${error.at.line}: ${error.message}`)
  return Result.fail([{ message: `yaml: unmarshal errors:\n${lines.join("\n")}`, at: first.at }])
}

const nullAt = (position: Position): Node => ({ kind: "scalar", at: position, value: null })

const stop = (state: State, node: YamlNode, message: string): Node => {
  state.fatal ??= { message, at: node.at }
  return nullAt(node.at)
}

/** Whether aliases have expanded the document too much, by the same rule as yaml.v3's guard. */
const tooMuchAliasing = (state: State): boolean => {
  if (state.aliased <= 100 || state.decoded <= 1000) return false
  const span = Math.min(Math.max((state.decoded - 400_000) / 3_600_000, 0), 1)
  return state.aliased / state.decoded > 0.99 - 0.89 * span
}

const build = (state: State, node: YamlNode): Node => {
  if (state.fatal !== undefined) return nullAt(node.at)
  state.decoded++
  if (state.aliasDepth > 0) state.aliased++
  if (tooMuchAliasing(state)) return stop(state, node, "yaml: document contains excessive aliasing")
  if (state.decoded > nodesMax) return stop(state, node, `yaml: document has more than ${nodesMax} values`)
  // Aliases within aliases may nest deeper than the text.
  if (state.depth > depthMax) return stop(state, node, `yaml: exceeded max depth of ${depthMax}`)
  if (node.kind === "alias") return buildAlias(state, node)
  if (node.kind === "scalar") return buildScalar(state, node)
  state.depth++
  state.open.add(node)
  const built: Node =
    node.kind === "mapping"
      ? buildMap(state, node)
      : { kind: "sequence", at: node.at, ...tagOf(node), items: node.items.map((item) => build(state, item)) }
  state.open.delete(node)
  state.depth--
  return built
}

/**
 * A node's `!reset` or `!override` tag, which affect how files are merged. Other tags on mappings and lists are
 * ignored.
 */
const tagOf = (node: YamlNode): { readonly tag?: Tag } =>
  node.tag === "!reset" || node.tag === "!override" ? { tag: node.tag } : {}

const buildAlias = (state: State, alias: YamlAlias): Node => {
  if (state.open.has(alias.target)) return stop(state, alias, `yaml: anchor '${alias.name}' value contains itself`)
  state.aliasDepth++
  const node = build(state, alias.target)
  state.aliasDepth--
  return node
}

const buildScalar = (state: State, node: YamlScalar): Node => {
  state.textLength += node.value.length
  if (state.textLength > expandedText_max)
    return stop(state, node, `yaml: the aliases in this file expand to more than ${expandedText_max / 2 ** 20} MiB`)
  if (node.tag !== undefined) {
    const tagged = taggedScalar(node.tag, node.value)
    if (Result.isFailure(tagged)) return stop(state, node, `yaml: ${tagged.failure}`)
    return { kind: "scalar", at: node.at, ...tagOf(node), value: tagged.success }
  }
  return { kind: "scalar", at: node.at, value: node.plain ? plainScalar(node.value) : node.value }
}

const isMergeKey = (key: YamlNode): boolean =>
  key.kind === "scalar" && key.value === "<<" && (key.plain || key.tag === "tag:yaml.org,2002:merge")

const keyText = (key: YamlNode): string | undefined => (key.kind === "scalar" ? key.value : undefined)

const refuseDuplicates = (state: State, pairs: YamlMapping["pairs"]): void => {
  const seen = new Map<string, Position>()
  for (const [key] of pairs) {
    const text = keyText(key)
    if (text === undefined) continue
    const first = seen.get(text)
    if (first === undefined) seen.set(text, key.at)
    else if (state.unmarshal.length < duplicatesMax) {
      const message = `mapping key ${quote(text)} already defined at line ${first.line}`
      state.unmarshal.push({ message, at: key.at })
    }
  }
}

const buildMap = (state: State, node: YamlMapping): Node => {
  refuseDuplicates(state, node.pairs)
  const fields = new Map<string, Field>()
  let merged: YamlNode | undefined
  let opaque: string | undefined
  for (const [key, value] of node.pairs) {
    if (isMergeKey(key)) {
      merged = value
      continue
    }
    const keyNode = build(state, key)
    if (keyNode.kind !== "scalar") stop(state, key, `yaml: invalid map key: ${goSyntax(keyNode)}`)
    const built = build(state, value)
    const isEmpty = value.kind === "scalar" && value.plain && value.value === ""
    const keyAt = key.at
    const valueNode = isEmpty ? nullAt(keyAt) : built
    if (keyNode.kind === "scalar" && typeof keyNode.value === "string")
      fields.set(keyNode.value, { keyAt, node: valueNode })
    else opaque ??= goSyntax(keyNode)
  }
  if (merged !== undefined) mergeInto(state, fields, merged)
  return opaque !== undefined
    ? { kind: "opaque", at: node.at, key: opaque }
    : { kind: "mapping", at: node.at, ...tagOf(node), fields }
}

/** Prints a value in Go's syntax, as far as error messages about invalid keys need it. */
const goSyntax = (node: Node): string => {
  if (node.kind === "scalar") return typeof node.value === "string" ? quote(node.value) : goText(node)
  if (node.kind === "sequence") return `[]interface {}{${node.items.map(goSyntax).join(", ")}}`
  const fields = node.kind === "mapping" ? [...node.fields] : []
  return `map[string]interface {}{${fields.map(([key, field]) => `${quote(key)}:${goSyntax(field.node)}`).join(", ")}}`
}

/**
 * Applies `<<`, whose value is an alias, a mapping, or a list of them. Explicit keys win wherever they stand, and in a
 * list the first wins. In a project, `key: !reset` does not win: it removes what earlier files have, and the merged
 * value takes its place. So does an explicit value, if the merged key has `!reset`.
 */
const mergeInto = (state: State, fields: Map<string, Field>, source: YamlNode): void => {
  const built = build(state, source)
  for (const from of built.kind === "sequence" ? built.items : [built]) {
    if (from.kind !== "mapping") {
      stop(state, source, "yaml: map merge requires map or sequence of maps as the value")
      return
    }
    for (const [key, field] of from.fields) {
      const own = fields.get(key)
      if (own === undefined) fields.set(key, field)
      else if (state.dialect === "spec") {
        const [kept, ...others] = [own.node, field.node].filter(({ tag }) => tag !== "!reset")
        if (kept && kept.kind !== "opaque" && others.length === 0)
          fields.set(key, { keyAt: own.keyAt, node: { ...kept, tag: "!override" } })
      }
    }
  }
}
