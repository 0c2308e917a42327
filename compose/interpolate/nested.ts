import * as Result from "effect/Result"
import { isHiddenName } from "../../core/secret-name.ts"
import { depth_max, expressionsIn } from "./expressions.ts"
import { type Lookup, useWith } from "./lookup.ts"

/**
 * Why an expansion failed. `invalid` has a template that cannot be parsed, and `missing` the message for a required
 * variable.
 */
export type ExpansionError = { readonly invalid: string } | { readonly missing: string }

type Operator = ":?" | "?" | ":-" | "-" | ":+" | "+"
const operators: ReadonlyArray<Operator> = [":?", "?", ":-", "-", ":+", "+"]

class Failure extends Error {
  readonly error: ExpansionError
  constructor(error: ExpansionError) {
    super()
    this.error = error
  }
}

/** The first operator in an expression. If two begin at the same index, the longer one wins. */
const operatorOf = (expression: string): Operator | undefined =>
  operators
    .map((operator) => ({ operator, index: expression.indexOf(operator) }))
    .filter(({ index }) => index >= 0)
    .sort((a, b) => a.index - b.index || b.operator.length - a.operator.length)[0]?.operator

type Unset = (variable: string) => void

const expression = (text: string, lookup: Lookup, unset: Unset, depth: number): string => {
  const operator = operatorOf(text)
  if (operator === undefined) return plain(text, lookup, unset)
  const cut = text.indexOf(operator)
  const variable = text.slice(0, cut)
  const rest = text.slice(cut + operator.length)
  // `${TOKEN:+--token $TOKEN}` drops a secret as surely as a plain use does.
  const dropsSecret = operator.endsWith("+") && isHiddenName(variable)
  const value = lookup(variable, dropsSecret ? "bare" : useWith(operator, rest, lookup(variable)))
  const given = operator.startsWith(":") ? value !== undefined && value !== "" : value !== undefined
  if (operator.endsWith("+")) return given ? expand(rest, lookup, unset, depth + 1) : (value ?? "")
  if (given) return value ?? ""
  if (operator.endsWith("-")) return expand(rest, lookup, unset, depth + 1)
  const reason = expand(rest, lookup, unset, depth + 1)
  throw new Failure({
    missing: `required variable ${variable} is missing a value${reason === "" ? "" : `: ${reason}`}`,
  })
}

const plain = (variable: string, lookup: Lookup, unset: Unset): string => {
  const value = lookup(variable, "bare")
  if (value === undefined) unset(variable)
  return value ?? ""
}

const expand = (template: string, lookup: Lookup, unset: Unset, depth = 0): string => {
  if (depth > depth_max) throw new Failure({ invalid: template })
  let expanded = ""
  let at = 0
  for (const found of expressionsIn(template)) {
    if (found.kind === "invalid") throw new Failure({ invalid: found.template })
    expanded += template.slice(at, found.start)
    expanded += found.kind === "dollar" ? "$" : expression(found.text, lookup, unset, depth)
    at = found.end
  }
  return expanded + template.slice(at)
}

/**
 * Expands variables like the Compose Specification: `$A`, `${A}`, `${A:-b}`, `${A-b}`, `${A:?error}`, `${A?error}`,
 * `${A:+b}`, `${A+b}`, nested expressions, and `$$` for a dollar sign. `unset` is called for unset variables without a
 * default.
 */
export const expandNested = (template: string, lookup: Lookup, unset: Unset): Result.Result<string, ExpansionError> => {
  if (!template.includes("$")) return Result.succeed(template)
  try {
    return Result.succeed(expand(template, lookup, unset))
  } catch (error) {
    if (error instanceof Failure) return Result.fail(error.error)
    throw error
  }
}
