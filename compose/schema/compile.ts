import { existsSync } from "node:fs"
import { createRequire } from "node:module"
import { fileURLToPath } from "node:url"
import type { Ajv, ErrorObject, Options } from "ajv"
import type { Schema } from "./shapes.ts"

export interface Validate {
  (data: unknown): boolean
  errors?: ReadonlyArray<ErrorObject> | null
}

/** Options for ajv. It ignores keywords that assertions.ts checks, and does not validate the schemas. */
const ajvOptions: Options = {
  allErrors: true,
  strict: false,
  ownProperties: true,
  meta: false,
  validateSchema: false,
  validateFormats: false,
  inlineRefs: false,
}

/**
 * Moves each schema with nested schemas into `definitions`, so that one that several keys share is compiled only once.
 */
function withDefinitions(root: Schema): Schema {
  const numbers = new Map<string, number>()
  const definitions: Record<string, Schema> = {}
  const eachOf = (group: unknown) =>
    group && Object.fromEntries(Object.entries(group).map(([name, part]) => [name, refer(part)]))
  const refer = (schema: Schema): Schema => {
    const { properties, patternProperties, items } = schema
    if (!properties && !patternProperties && !items) return schema
    const made = {
      ...schema,
      properties: eachOf(properties),
      patternProperties: eachOf(patternProperties),
      items: items && refer({ ...items }),
    }
    const text = JSON.stringify(made)
    const number = numbers.get(text) ?? numbers.size
    numbers.set(text, number)
    definitions[number] = JSON.parse(text)
    return { $ref: `#/definitions/${number}` }
  }
  return { ...refer(root), definitions }
}

const require = createRequire(import.meta.url)

/**
 * Returns a schema's validator. The build precompiles it into the file `name`, which halves the startup time. When run
 * from the sources, ajv compiles it here.
 */
export function compileSchema(name: string, schema: Schema): Validate {
  const compiled = fileURLToPath(new URL(name, import.meta.url))
  if (existsSync(compiled)) return require(compiled) as Validate
  return compileWithAjv(schema).validate
}

/** Compiles a schema with ajv. The build uses this too, and saves the generated code. */
export function compileWithAjv(
  schema: Schema,
  options: Options = {},
): { readonly ajv: Ajv; readonly validate: Validate } {
  const library: { readonly Ajv: typeof Ajv } = require("ajv")
  const ajv = new library.Ajv({ ...ajvOptions, ...options }).removeKeyword("uniqueItems").addKeyword("firstOf")
  return { ajv, validate: ajv.compile(withDefinitions(schema)) }
}
