import * as Result from "effect/Result"
import { quote } from "../core/go/quote.ts"
import type { Dialect, Document, Field, MappingNode, Node, ScalarNode } from "./document.ts"
import { locationAt, Timestamp } from "./document.ts"
import type { ComposeError } from "./errors.ts"
import { LimitedLookup, type Lookup } from "./interpolate/lookup.ts"
import { expandNested } from "./interpolate/nested.ts"
import { substitute } from "./interpolate/template.ts"
import { file } from "./keys/file.ts"
import { lazyRulesOf, ruleAt } from "./keys/rules.ts"

const casts = {
  swarm: lazyRulesOf(file, ({ stack }) => stack?.cast, "stack"),
  spec: lazyRulesOf(file, ({ spec }) => spec?.cast, "spec"),
}

interface State {
  readonly document: Document
  readonly dialect: Dialect
  readonly variables: LimitedLookup
  readonly errors: Array<ComposeError>
  readonly warnings: Array<string>
}

export interface Interpolated {
  readonly document: Document
  readonly errors: ReadonlyArray<ComposeError>
  /** Warnings about unset variables, if the dialect reports them. */
  readonly warnings: ReadonlyArray<string>
}

/**
 * Expands variables in all string values, but not in keys. Changed strings are converted where the format expects a
 * number or boolean. All errors are collected; the first is one that Docker could report.
 */
export const interpolate = (document: Document, lookup: Lookup, dialect: Dialect): Interpolated => {
  const state: State = { document, dialect, variables: new LimitedLookup(lookup), errors: [], warnings: [] }
  const root = interpolateMapping(state, document.root, [])
  return { document: { ...document, root }, errors: state.errors, warnings: state.warnings }
}

/**
 * Whether interpolation can change a node. Most of a file has no variable, and keeps its tree. Under the Compose
 * Specification, any string may be cast to a number or a boolean.
 */
const mayChange = (node: Node, dialect: Dialect): boolean => {
  if (node.kind === "scalar")
    return dialect === "spec"
      ? typeof node.value === "string" || node.value instanceof Timestamp
      : typeof node.value === "string" && node.value.includes("$")
  if (node.kind === "sequence") return node.items.some((item) => mayChange(item, dialect))
  if (node.kind === "opaque") return false
  for (const field of node.fields.values()) if (mayChange(field.node, dialect)) return true
  return false
}

const interpolateMapping = (state: State, node: MappingNode, path: ReadonlyArray<string>): MappingNode => {
  const fields = new Map<string, Field>()
  for (const [key, field] of node.fields) {
    fields.set(
      key,
      mayChange(field.node, state.dialect)
        ? { keyAt: field.keyAt, node: interpolateNode(state, field.node, [...path, key]) }
        : field,
    )
  }
  return { ...node, fields }
}

const interpolateNode = (state: State, node: Node, path: ReadonlyArray<string>): Node => {
  // Compose drops a value with `!reset` without reading it.
  if (state.dialect === "spec" && node.tag === "!reset") return node
  switch (node.kind) {
    case "mapping":
      return interpolateMapping(state, node, path)
    case "sequence": {
      // Docker writes every index as [], in its messages too.
      const itemPath = [...path, "[]"]
      return { ...node, items: node.items.map((item) => interpolateNode(state, item, itemPath)) }
    }
    case "scalar":
      if (node.value instanceof Timestamp) return interpolateDate(state, node, node.value, path)
      return typeof node.value === "string" ? interpolateText(state, node, node.value, path.join(".")) : node
    case "opaque":
      return node
  }
}

/** Matches the keys of mappings whose values become text, whatever their type. */
const textsByName = /^(environment|labels|args|annotations|driver_opts)$/

/** Turns an unquoted date into the text that docker compose makes of it, where that accepts one. */
const interpolateDate = (
  state: State,
  node: ScalarNode,
  { text }: Timestamp,
  path: ReadonlyArray<string>,
): ScalarNode => {
  const isText = textsByName.test(path.at(-2) ?? "") && path.at(-1) !== "[]"
  if (state.dialect !== "spec" || !isText) return node
  state.warnings.push(
    `${path.join(".")} is read as a date, and becomes ${quote(text)}. To keep it as it is, put it in quotes`,
  )
  return { ...node, value: text }
}

const interpolateText = (state: State, node: ScalarNode, text: string, path: string): ScalarNode => {
  const fail = (message: string): ScalarNode => {
    state.errors.push({ kind: "interpolation", message, location: locationAt(state.document, node.at) })
    return node
  }
  if (state.variables.failure) return node
  const result = state.dialect === "swarm" ? swarmText(state, text, path) : specText(state, text, path)
  if (state.variables.failure) return fail(`error while interpolating ${path}: ${state.variables.failure}`)
  if (Result.isFailure(result)) return fail(result.failure)
  const replaced = result.success
  if (replaced === text && state.dialect === "swarm") return node
  const cast = ruleAt(casts[state.dialect](), path)
  if (cast === undefined) return replaced === text ? node : { ...node, value: replaced }
  const value = cast(replaced)
  if (Result.isFailure(value)) {
    return fail(`error while interpolating ${path}: failed to cast to expected type: ${value.failure}`)
  }
  return { ...node, value: value.success }
}

const swarmText = (state: State, text: string, path: string): Result.Result<string, string> =>
  Result.mapError(
    substitute(text, state.variables.lookup),
    (invalid) =>
      `invalid interpolation format for ${path}: ${quote(invalid)}; you may need to escape any $ with another $`,
  )

const specText = (state: State, text: string, path: string): Result.Result<string, string> => {
  const result = expandNested(text, state.variables.lookup, (variable) => {
    const warning = `The ${quote(variable)} variable is not set. Defaulting to a blank string.`
    if (!state.warnings.includes(warning)) state.warnings.push(warning)
  })
  return Result.mapError(result, (error) =>
    "missing" in error
      ? `error while interpolating ${path}: ${error.missing}`
      : `invalid interpolation format for ${path}.\nYou may need to escape any $ with another $.\n${error.invalid}`,
  )
}
