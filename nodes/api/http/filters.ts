import * as Predicate from "effect/Predicate"
import * as Result from "effect/Result"
import { type Answer, refuse } from "../../../core/errors.ts"
import type { Filters } from "../../manager/controlapi/request.ts"
import { parseJson } from "./decode.ts"

/**
 * Parses the `filters` of a query. The docker CLI writes `{"label":{"a=b":true}}`, and other clients write
 * `{"label":["a=b"]}`.
 */
export function parseFilters(text: string): Answer<Filters> {
  const parsed = Result.getOrUndefined(parseJson(text === "" ? "{}" : text))
  const given = parsed === null ? {} : parsed
  if (!Predicate.isObject(given) || Array.isArray(given)) return invalid
  const filters: Array<[string, ReadonlyArray<string>]> = []
  for (const [key, one] of Object.entries(given)) {
    const values = valuesOf(one ?? {})
    if (!values) return invalid
    filters.push([key, values])
  }
  return Result.succeed(Object.fromEntries(filters))
}

const invalid = refuse(400, "invalid filter")

function valuesOf(given: unknown): ReadonlyArray<string> | undefined {
  if (Array.isArray(given)) return given.every(Predicate.isString) ? given : undefined
  if (!Predicate.isObject(given) || !Object.values(given).every(Predicate.isBoolean)) return undefined
  return Object.entries(given)
    .filter(([, on]) => on)
    .map(([value]) => value)
}
