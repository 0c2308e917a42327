import { explicitMembers } from "../core/model/service.ts"

/**
 * Whether two parts of a spec are equal. Zero values (false, 0, "", empty lists and objects) equal missing ones, as in
 * protobuf, except for members that the model calls `explicit`.
 */
export function isEqualSpec(a: unknown, b: unknown): boolean {
  if (a === b) return true
  if (Array.isArray(a) && Array.isArray(b)) {
    return a.length === b.length && a.every((item, i) => isEqualSpec(item, b[i]))
  }
  if (isObject(a) && isObject(b)) {
    for (const key in a) if (a[key] !== b[key] && !sameField(key, a[key], b[key])) return false
    for (const key in b) if (!(key in a) && !sameField(key, undefined, b[key])) return false
    return true
  }
  return saysNothing(a) && saysNothing(b)
}

const sameField = (key: string, a: unknown, b: unknown): boolean =>
  (!explicitMembers.has(key) || isPresent(a) === isPresent(b)) && isEqualSpec(a, b)

const isPresent = (value: unknown): boolean => value !== undefined && value !== null

function saysNothing(value: unknown): boolean {
  if (isObject(value)) return Object.entries(value).every(([key, field]) => sameField(key, undefined, field))
  return Array.isArray(value) ? value.length === 0 : !value
}

const isObject = (value: unknown): value is Record<string, unknown> =>
  typeof value === "object" && value !== null && !Array.isArray(value)
