import { file } from "../keys/file.ts"
import { compileSchema, type Validate } from "./compile.ts"
import type { Schema } from "./shapes.ts"

/** A file format: the minor version of 3.x, or the Compose Specification. */
export type Format = number | "spec"

export const formats: ReadonlyArray<Format> = [...Array.from({ length: 14 }, (_, minor) => minor), "spec"]

const schemas = new Map<Format, Schema>()

export const schemaOf = (format: Format): Schema => {
  const { stack, spec } = file.attributes
  const known = schemas.get(format) ?? (format === "spec" ? spec?.schema : stack?.schema(format)) ?? {}
  schemas.set(format, known)
  return known
}

/** Name of the generated file with a schema's compiled code, next to this one in dist/. */
export const compiledName = (format: Format): string => `compiled/${format === "spec" ? "spec" : `3.${format}`}.cjs`

const validators = new Map<Format, Validate>()

export const validatorOf = (format: Format): Validate => {
  const known = validators.get(format)
  if (known !== undefined) return known
  const made = compileSchema(compiledName(format), schemaOf(format))
  validators.set(format, made)
  return made
}
