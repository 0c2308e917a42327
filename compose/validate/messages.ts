import { quote } from "../../core/go/quote.ts"
import type { Schema } from "../schema/shapes.ts"

/** A schema violation. `schema` contains the failed keyword. */
export interface Problem {
  readonly keyword: string
  readonly params: Readonly<Record<string, unknown>>
  readonly path: ReadonlyArray<string>
  readonly schema: Schema
  readonly value: unknown
}

const typeNames: ReadonlyMap<string, string> = new Map([
  ["object", "mapping"],
  ["array", "list"],
])

/**
 * The types that an error names as expected. If the schema has alternatives, only the first alternative's types are
 * named.
 */
const expectedTypes = (schema: Schema): ReadonlyArray<string> =>
  [schema.type]
    .flat()
    .map(String)
    .slice(0, Number(schema.firstOf ?? 9))

const typeText = (types: ReadonlyArray<string>): string => {
  const last = types.at(-1)
  const listed = types.length < 2 ? `${last}` : `${types.slice(0, -1).join(", ")} or ${last}`
  return `must be ${/^[aeiou]/.test(listed) ? "an" : "a"} ${listed}`
}

const swarmDescription = ({ keyword, params, schema }: Problem, field: string): string => {
  switch (keyword) {
    case "type":
      return typeText(expectedTypes(schema).map((type) => typeNames.get(type) ?? type))
    case "additionalProperties":
      return `Additional property ${params.additionalProperty} is not allowed`
    case "required":
      return `${params.missingProperty} is required`
    case "format":
      return `Does not match format '${params.format}'`
    case "uniqueItems":
      return `array items[${params.previous},${params.index}] must be unique`
    case "enum":
      return `${field} must be one of the following: ${[schema.enum]
        .flat()
        .map((word) => JSON.stringify(word))
        .join(", ")}`
    case "minimum":
      return `Must be greater than or equal to ${schema.minimum}`
    default:
      return `does not fit ${keyword}`
  }
}

/** Message in the words of `docker stack`'s schema library. */
export const swarmText = (problem: Problem): string => {
  const field = problem.path.length === 0 ? "(root)" : problem.path.join(".")
  return `${field} ${swarmDescription(problem, field)}`
}

const specType = (schema: Schema): string =>
  typeText(
    expectedTypes(schema)
      .map((type) => (type === "object" ? "mapping" : type))
      .sort(),
  )

const specDescription = ({ keyword, params, schema, value }: Problem): string => {
  // If a later alternative fails, Compose reports that the value is not of the first one's type.
  if (schema.firstOf !== undefined && keyword !== "additionalProperties") return specType(schema)
  switch (keyword) {
    case "type":
      return specType(schema)
    case "additionalProperties":
      return `additional properties '${params.additionalProperty}' not allowed`
    case "required":
      return `missing property '${params.missingProperty}'`
    case "uniqueItems":
      return `items at ${params.previous} and ${params.index} are equal`
    case "enum":
      return `value must be one of ${[schema.enum]
        .flat()
        .map((word) => `'${word}'`)
        .join(", ")}`
    case "pattern":
      return `${quote(String(value)).replace(/^"|"$/g, "'")} does not match pattern '${schema.pattern}'`
    case "minimum":
      return `must be greater than or equal to ${schema.minimum}`
    case "maximum":
      return `must be less than or equal to ${schema.maximum}`
    default:
      return `does not fit ${keyword}`
  }
}

/** Message in the words of `docker compose`'s schema library. */
export const specText = (problem: Problem): string =>
  [problem.path.join("."), specDescription(problem)].filter((part) => part !== "").join(" ")
