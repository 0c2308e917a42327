import * as Result from "effect/Result"
import { parseDuration } from "../../core/go/duration.ts"
import { parsePorts } from "../../core/go/ports.ts"
import { asSchema, children } from "./navigate.ts"
import type { Schema } from "./shapes.ts"

/** A violation of a rule that Docker's schema library checks in its own way. */
export type Violation =
  | { readonly keyword: "uniqueItems"; readonly previous: number; readonly index: number }
  | { readonly keyword: "format"; readonly format: string }

export interface Assertion {
  readonly path: ReadonlyArray<string>
  readonly violation: Violation
}

const canonical = (value: unknown): string =>
  value === null || typeof value !== "object"
    ? JSON.stringify(value)
    : JSON.stringify(value, (_key, inner: unknown) =>
        inner !== null && typeof inner === "object" && !Array.isArray(inner)
          ? Object.fromEntries(Object.entries(inner).sort(([a], [b]) => (a < b ? -1 : 1)))
          : inner,
      )

/** A violation for each item that equals an earlier one. */
const repeats = (items: ReadonlyArray<unknown>): ReadonlyArray<Violation> => {
  if (items.length < 2) return []
  const seen = new Map<string, number>()
  return items.flatMap((item, index): ReadonlyArray<Violation> => {
    const text = canonical(item)
    const previous = seen.get(text)
    seen.set(text, index)
    return previous === undefined ? [] : [{ keyword: "uniqueItems", previous, index }]
  })
}

const formats: ReadonlyMap<unknown, (text: string) => boolean> = new Map([
  ["duration", (text: string) => Result.isSuccess(parseDuration(text))],
  ["ports", (text: string) => Result.isSuccess(parsePorts(text))],
])

/**
 * The numerator of a number's exact fraction, such as 161 for 80.5. Docker's library checks a number's format on that.
 */
const numerator = (value: number): string => {
  let scaled = value
  while (!Number.isInteger(scaled) && Math.abs(scaled) < 2 ** 53) scaled *= 2
  return String(scaled)
}

const hasFormat = (name: unknown, value: unknown): boolean => {
  const check = formats.get(name)
  if (check === undefined || (typeof value !== "string" && typeof value !== "number")) return true
  return check(typeof value === "number" ? numerator(value) : value)
}

const relevant = new WeakMap<Schema, boolean>()

/** Whether a schema, or one within it, has a format or `uniqueItems` for this module to check. */
const isRelevant = (schema: Schema): boolean => {
  const known = relevant.get(schema)
  if (known !== undefined) return known
  const inner = [schema.properties, schema.patternProperties].flatMap((group) => Object.values(asSchema(group) ?? {}))
  const found =
    schema.format !== undefined ||
    schema.uniqueItems === true ||
    [...inner, schema.items].some((one) => {
      const child = asSchema(one)
      return child !== undefined && isRelevant(child)
    })
  relevant.set(schema, found)
  return found
}

const walk = (schema: Schema, data: unknown, path: ReadonlyArray<string>, violation: Array<Assertion>): void => {
  if (!isRelevant(schema)) return
  if (schema.format !== undefined && !hasFormat(schema.format, data)) {
    violation.push({ path, violation: { keyword: "format", format: String(schema.format) } })
  }
  if (Array.isArray(data)) {
    if (schema.uniqueItems === true) for (const pair of repeats(data)) violation.push({ path, violation: pair })
    const items = asSchema(schema.items)
    if (items === undefined) return
    for (const [index, item] of data.entries()) walk(items, item, [...path, String(index)], violation)
  } else if (typeof data === "object" && data !== null) {
    for (const [key, value] of Object.entries(data)) {
      for (const inner of children(schema, key)) walk(inner, value, [...path, key], violation)
    }
  }
}

export const violations = (root: Schema, data: unknown): ReadonlyArray<Assertion> => {
  const violation: Array<Assertion> = []
  walk(root, data, [], violation)
  return violation
}
