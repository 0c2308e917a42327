import * as Predicate from "effect/Predicate"

/** An untyped JSON object. */
export type Json = { readonly [key: string]: unknown }

/** The object at a path, or an empty object if there is none. */
export const objectAt = (value: unknown, ...path: ReadonlyArray<string>): Json => {
  let at: unknown = value
  for (const key of path) at = Predicate.isObject(at) && Object.hasOwn(at, key) ? at[key as keyof typeof at] : undefined
  return Predicate.isObject(at) && !Array.isArray(at) ? at : {}
}

export const listAt = (value: Json, key: string): ReadonlyArray<unknown> => {
  const list = value[key]
  return Array.isArray(list) ? list : []
}

/** Omits empty fields like Go's `omitempty`: the named ones, or all. */
export const withoutEmpty = (object: object, names: ReadonlyArray<string> = Object.keys(object)): Json =>
  Object.fromEntries(
    Object.entries(object).filter(
      ([name, value]) =>
        !names.includes(name) || (value && (typeof value !== "object" || Object.keys(value).length > 0)),
    ),
  )
