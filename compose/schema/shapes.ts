/** A JSON Schema, or one with the keywords of validate.ts. */
export type Schema = { readonly [keyword: string]: unknown }

export const type = (...types: ReadonlyArray<string>): Schema => ({ type: types.length === 1 ? types[0] : types })

/**
 * Joins alternatives of different types into one schema, so that errors are those of the intended alternative.
 * `firstOf` is the number of types of the first alternative, whose error Docker reports if no type matches.
 */
export const firstOf = (...types: ReadonlyArray<string>): Schema => ({ type: types, firstOf: 1 })

export const text = type("string")
export const numberOrText = type("number", "string")
export const duration: Schema = { ...text, format: "duration" }

export const listOf = (items: Schema): Schema => ({ type: "array", items })
export const unique = (list: Schema): Schema => ({ ...list, uniqueItems: true })

/** Refuses unknown keys. */
export const closed = (schema: Schema): Schema => ({ ...schema, additionalProperties: false })
export const open = ({ additionalProperties: _, ...schema }: Schema): Schema => schema
/** Leaves a key of an open object out of the schema, so that only the decoder checks it. */
export const unchecked = (): undefined => undefined

export const object = (properties: Readonly<Record<string, Schema>>): Schema => closed({ type: "object", properties })
export const mappingOf = (value: Schema, names = "^.+$"): Schema => ({
  type: "object",
  patternProperties: { [names]: value },
})

/** Allows `x-` keys. */
export const extensible = (schema: Schema): Schema => ({ ...schema, patternProperties: { "^x-": {} } })
export const inextensible = ({ patternProperties: _, ...schema }: Schema): Schema => schema
export const extensibleSince =
  (first: number) =>
  (schema: Schema, minor: number): Schema =>
    minor >= first ? extensible(schema) : schema

export const required =
  (...names: ReadonlyArray<string>) =>
  (schema: Schema): Schema => ({ ...schema, required: names })

export const without =
  (...names: ReadonlyArray<string>) =>
  (schema: Schema): Schema => ({
    ...schema,
    properties: Object.fromEntries(Object.entries(schema.properties ?? {}).filter(([name]) => !names.includes(name))),
  })

export const orNull = (schema: Schema): Schema => ({ ...schema, type: [schema.type, "null"] })
export const orText = (schema: Schema): Schema => ({ ...schema, ...firstOf("string", String(schema.type)) })
export const textOrTexts = orText(listOf(text))

/** A mapping that may also be written as a list of its names. */
export const orNames = (mapping: Schema): Schema => ({
  ...mapping,
  ...unique(listOf(text)),
  ...firstOf("array", "object"),
})

/** The schema of pairs that are written as `{k: v}` or `[k=v]`. */
export const mappingOrList = (value: Schema): Schema => ({
  ...orNames(closed(mappingOf(value, ".+"))),
  ...firstOf("object", "array"),
})
