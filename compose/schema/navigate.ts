import type { Schema } from "./shapes.ts"

const isPlain = (value: unknown): value is Schema => typeof value === "object" && value !== null

/** Casts a value to a schema without copying it, because results are cached by object. */
export const asSchema = (value: unknown): Schema | undefined => (isPlain(value) ? value : undefined)

interface Parts {
  readonly properties: ReadonlyMap<string, Schema>
  readonly patterns: ReadonlyArray<readonly [form: RegExp, schema: Schema]>
}

const known = new WeakMap<Schema, Parts>()

const entriesOf = (value: unknown): ReadonlyArray<readonly [string, Schema]> =>
  Object.entries(asSchema(value) ?? {}).flatMap(([name, inner]) => {
    const schema = asSchema(inner)
    return schema === undefined ? [] : [[name, schema] as const]
  })

const partsOf = (schema: Schema): Parts => {
  const found = known.get(schema)
  if (found !== undefined) return found
  const parts: Parts = {
    properties: new Map(entriesOf(schema.properties)),
    patterns: entriesOf(schema.patternProperties).map(([form, inner]) => [new RegExp(form), inner]),
  }
  known.set(schema, parts)
  return parts
}

/** The schemas that apply to the value of this key. */
export const children = (schema: Schema, key: string): ReadonlyArray<Schema> => {
  const { properties, patterns } = partsOf(schema)
  const own = properties.get(key)
  if (patterns.length === 0) return own === undefined ? [] : [own]
  const found = patterns.filter(([form]) => form.test(key)).map(([, inner]) => inner)
  return own === undefined ? found : [own, ...found]
}

/** The value at a path, with its schema. */
export const descend = (schema: Schema, data: unknown, path: ReadonlyArray<string>) => {
  let at: Schema = schema
  let value = data
  for (const key of path) {
    const [child] = Array.isArray(value) ? [asSchema(at.items)] : children(at, key)
    value =
      typeof value === "object" && value !== null && Object.hasOwn(value, key) ? Reflect.get(value, key) : undefined
    at = child ?? {}
  }
  return { schema: at, value }
}
