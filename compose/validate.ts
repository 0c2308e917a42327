import type { ErrorObject } from "ajv"
import { closestMatch } from "../core/edit-distance.ts"
import { type Document, Float, locationAt, type Node, type Path, positionOf, Timestamp } from "./document.ts"
import type { ComposeError, Position } from "./errors.ts"
import { noBreakSpaceHint } from "./hints.ts"
import { service } from "./keys/service.ts"
import { violations } from "./schema/assertions.ts"
import { descend } from "./schema/navigate.ts"
import type { Schema } from "./schema/shapes.ts"
import { type Format, schemaOf, validatorOf } from "./schema/validators.ts"
import { supportInSpec } from "./spec-support.ts"
import { type Problem, specText, swarmText } from "./validate/messages.ts"

interface Unusable {
  readonly message: string
  readonly at: Position
  readonly hint?: string
}

/** The path of a node in a tree. This searches the whole tree, so it is used only for rare values and errors. */
const pathTo = (root: Node, target: Node): ReadonlyArray<string> | undefined => {
  if (root === target) return []
  const inner: Iterable<readonly [string, Node]> =
    root.kind === "mapping"
      ? [...root.fields].map(([key, field]) => [key, field.node] as const)
      : root.kind === "sequence"
        ? root.items.map((item, index) => [String(index), item] as const)
        : []
  for (const [key, node] of inner) {
    const path = pathTo(node, target)
    if (path !== undefined) return [key, ...path]
  }
  return undefined
}

/**
 * Converts the document to JSON. What JSON cannot hold is reported in the words of Go's encoder, or of the
 * specification's schema library.
 */
const toJson = (node: Node, unusable: Array<Unusable>, root: Node, format: Format): unknown => {
  switch (node.kind) {
    case "mapping": {
      const object: Record<string, unknown> = Object.create(null)
      for (const [key, field] of node.fields) object[key] = toJson(field.node, unusable, root, format)
      return object
    }
    case "sequence":
      return node.items.map((item) => toJson(item, unusable, root, format))
    case "opaque":
      unusable.push({ message: "json: unsupported type: map[interface {}]interface {}", at: node.at })
      return null
    case "scalar": {
      const { value } = node
      if (value instanceof Timestamp) {
        const path = format === "spec" ? (pathTo(root, node) ?? []) : []
        // Values under `x-` keys are not checked.
        if (format === "spec" && !path.some((key) => key.startsWith("x-"))) {
          unusable.push({
            message: `${path.join(".")} invalid jsonType time.Time`,
            at: node.at,
            hint: "YAML reads this as a date: put it in quotes",
          })
        }
        return value.rfc3339
      }
      if (typeof value === "bigint") return Number(value)
      if (!(value instanceof Float)) return value
      if (Number.isFinite(value.value)) return value.value
      const text = Number.isNaN(value.value) ? "NaN" : value.value > 0 ? "+Inf" : "-Inf"
      unusable.push({ message: `json: unsupported value: ${text}`, at: node.at })
      return null
    }
  }
}

const pathOf = (instancePath: string): ReadonlyArray<string> =>
  instancePath
    .split("/")
    .slice(1)
    .map((part) => part.replaceAll("~1", "/").replaceAll("~0", "~"))

const problemOf = (root: Schema, data: unknown, error: ErrorObject): Problem => {
  const path = pathOf(error.instancePath)
  return {
    keyword: error.keyword,
    params: error.params,
    path,
    ...descend(root, data, path),
  }
}

interface Finding {
  readonly error: ComposeError
  /**
   * The number of dot-separated parts in the error's path, including dots inside names. Docker shows the error with the
   * most.
   */
  readonly parts: number
  readonly isType: boolean
}

const knownKeys = (schema: Schema): ReadonlyArray<string> => Object.keys(Object(schema.properties ?? {}))

/** The keys that Compose 5.7 has added to a service or to its networks, with what to write instead. */
const newerKeys: ReadonlyMap<string, string> = new Map([
  ["umask", "run umask in the container's entrypoint"],
  ["networks.use_service_name_alias", "remove it, and rename the service if its name must not resolve there"],
])

function unknownKeyHint(key: string, { path, schema }: Problem): string | undefined {
  const isOfService = path[0] === "services" || path[0] === "jobs"
  const instead = isOfService ? newerKeys.get([...path.slice(2, 3), key].join(".")) : undefined
  if (instead !== undefined) return `Drydock does not support ${key} of Compose 5.7: ${instead}`
  if (path.length === 2 && path[0] === "services" && key === "triggers") return "move it to the top-level jobs"
  if (path.length === 2 && path[0] === "jobs" && Object.hasOwn(service.attributes.inner ?? {}, key))
    return `a job has no ${key}${key === "deploy" ? ". Drydock's labels go into its labels" : ""}`

  const serviceKeys = (path.length === 2 && path[0] === "services" && service.attributes.inner) || {}
  const isSpecKey = Object.hasOwn(serviceKeys, key)
  if (!isSpecKey && Object.hasOwn(serviceKeys.deploy?.attributes.inner ?? {}, key))
    return `${key} belongs under deploy:`

  const suggestion = nearest(key, knownKeys(schema))
  if (suggestion === undefined) return undefined
  if (isSpecKey && supportInSpec(key) !== "honoured") return undefined
  return isSpecKey ? `${key} is a key of the Compose Specification: use --compat spec` : `did you mean ${suggestion}?`
}

const findingOf = (document: Document, problem: Problem, format: Format): Finding => {
  const { path, params } = problem
  const extra: unknown = params.additionalProperty
  const repeat: unknown = params.index
  const pointed: Path =
    typeof extra === "string" ? [...path, extra] : typeof repeat === "number" ? [...path, repeat] : path
  const position = positionOf(document.root, pointed)
  const hint =
    noBreakSpaceHint((position.source ?? document).lines, position.line) ??
    (typeof extra === "string" ? unknownKeyHint(extra, problem) : undefined)
  const field = path.length === 0 ? "(root)" : path.join(".")
  return {
    error: {
      kind: "schema",
      message: format === "spec" ? specText(problem) : swarmText(problem),
      path: pointed,
      location: locationAt(document, position),
      ...(hint === undefined ? {} : { hint }),
    },
    parts: field.split(".").length,
    isType: problem.keyword === "type",
  }
}

/**
 * Type errors to report in place of the errors of an object that is one of several alternatives. When all alternatives
 * fail, Docker's library shows the one that fits best, by points: an object has three, four more for each valid entry,
 * one for each required one, and loses two for each that is unknown, wrong or missing. If it scores below the first
 * alternative, the error names that alternative's type instead.
 */
const asFirstAlternative = (problems: ReadonlyArray<Problem>): ReadonlyArray<Problem> => {
  const byObject = new Map<string, Array<Problem>>()
  for (const problem of problems) {
    if (problem.schema.firstOf === undefined || !/additionalProp|required/.test(problem.keyword)) continue
    const at = problem.path.join("/")
    byObject.set(at, [...(byObject.get(at) ?? []), problem])
  }
  return [...byObject].flatMap(([at, found]): ReadonlyArray<Problem> => {
    const [first] = found
    if (first === undefined || [first.schema.type].flat()[0] === "object") return []
    const { schema, value, path } = first
    const within = problems.filter((problem) => problem.path.join("/").startsWith(`${at}/`))
    const wrong = new Set(within.map((problem) => problem.path[path.length])).size
    const missing = found.filter(({ keyword }) => keyword === "required").length
    const unknown = found.length - missing
    const valid = Object.keys(Object(value)).length - unknown - wrong
    const required = [schema.required ?? []].flat().length - missing
    const points = 3 + 4 * valid + required - 2 * (unknown + wrong + missing)
    return points < -2 ? [{ keyword: "type", params: {}, path, schema, value }] : []
  })
}

/**
 * Orders errors so that the one Docker would show comes first. On a tie, wrong types come first, and then the order of
 * the file.
 */
const byWeight = (a: Finding, b: Finding): number =>
  b.parts - a.parts ||
  Number(b.isType) - Number(a.isType) ||
  a.error.location.line - b.error.location.line ||
  a.error.location.column - b.error.location.column

/** Validates an interpolated document. Returns no errors if it is valid. */
export const validate = (document: Document, format: Format): ReadonlyArray<ComposeError> => {
  const unusable: Array<Unusable> = []
  const data = toJson(document.root, unusable, document.root, format)
  if (unusable.length > 0) {
    return unusable.map(({ at, ...error }) => ({ kind: "schema", ...error, location: locationAt(document, at) }))
  }
  const root = schemaOf(format)
  const check = validatorOf(format)
  const errors = check(data) ? [] : (check.errors ?? [])
  const problems: ReadonlyArray<Problem> = [
    ...errors.map((error) => problemOf(root, data, error)),
    ...violations(root, data).map(({ path, violation }) => ({
      keyword: violation.keyword,
      params: { ...violation },
      path,
      schema: {},
      value: undefined,
    })),
  ]
  if (problems.length === 0) return []
  const preferred = format === "spec" ? [] : asFirstAlternative(problems)
  return [...preferred, ...problems]
    .map((problem) => findingOf(document, problem, format))
    .sort(byWeight)
    .map((finding) => finding.error)
}

const squashed = (word: string): string => word.toLowerCase().replace(/[^a-z0-9]/g, "")

/** The known word closest to a misspelt one: equal except for case and separators, or with one or two typos. */
const nearest = (word: string, known: ReadonlyArray<string>): string | undefined => {
  if (word.length > 60) return undefined
  const letters = squashed(word)
  const same = known.find((candidate) => squashed(candidate) === letters)
  return same ?? closestMatch(word.toLowerCase(), known)
}
