import * as Result from "effect/Result"
import { type Lookup, useWith } from "./lookup.ts"

// A variable's name. The long s and the Kelvin sign are included, because Go's case-insensitive matching folds them to
// s and k.
const name = "[a-zA-Z_\\u017f\\u212a][a-zA-Z_0-9\\u017f\\u212a]*"
const expression = `${name}(?::?[-?][^}]*)?`
/** Matches a variable. Operators work without braces too: `$A-rest` reaches to the next `}` or to the end. */
const pattern = new RegExp(`\\$(?:(\\$)|(${expression})|\\{(${expression})\\}|())`, "g")
/**
 * Matches `$$`, `$NAME` or a lone `$` in the text after the last closing brace. There `pattern` would search for a
 * closing brace again at each opening one.
 */
const withoutBraces = new RegExp(`\\$(?:(\\$)|(${expression}))?`, "g")

const split = (text: string, operator: string): readonly [string, string] => {
  const index = text.indexOf(operator)
  return [text.slice(0, index), text.slice(index + operator.length)]
}

/**
 * Evaluates one expression. Operators are tried in a fixed order, wherever they are in it, so `${X:?not-set}` has the
 * default "set".
 */
const evaluate = (text: string, lookup: Lookup): Result.Result<string, string> => {
  for (const operator of [":-", "-", ":?", "?"]) {
    if (!text.includes(operator)) continue
    const [variable, rest] = split(text, operator)
    const value = lookup(variable, useWith(operator, rest, lookup(variable)))
    const given = operator.startsWith(":") ? value !== undefined && value !== "" : value !== undefined
    if (given) return Result.succeed(value ?? "")
    if (operator.endsWith("-")) return Result.succeed(rest)
    return Result.fail(`required variable ${variable} is missing a value: ${rest}`)
  }
  return Result.succeed(lookup(text, "bare") ?? "")
}

/**
 * Expands variables in one string like `docker stack`. As in Docker, a later variable that expands without an error
 * clears earlier errors in the same string. The failure is the text that Docker quotes.
 */
export const substitute = (text: string, lookup: Lookup): Result.Result<string, string> => {
  if (!text.includes("$")) return Result.succeed(text)
  let invalid: string | undefined
  const replace = (escaped: string | undefined, inner: string | undefined): string => {
    if (escaped !== undefined) return escaped
    if (inner === undefined) {
      invalid = text
      return ""
    }
    const value = evaluate(inner, lookup)
    invalid = Result.isFailure(value) ? value.failure : undefined
    return Result.getOrElse(value, () => "")
  }
  const end = text.lastIndexOf("}") + 1
  const replaced =
    text
      .slice(0, end)
      .replace(pattern, (_, escaped?: string, plain?: string, braced?: string) => replace(escaped, plain ?? braced)) +
    text.slice(end).replace(withoutBraces, (_, escaped?: string, plain?: string) => replace(escaped, plain))
  return invalid === undefined ? Result.succeed(replaced) : Result.fail(invalid)
}
