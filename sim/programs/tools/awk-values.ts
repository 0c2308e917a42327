import { AwkError } from "./awk-syntax.ts"
import { formatted, general } from "./print.ts"

/** A text that came from outside: it counts as a number where it looks like one. */
export class Input extends String {}

export type Value = string | number | Input

export const numberOf = (value: Value): number =>
  typeof value === "number" ? value : Number.parseFloat(String(value)) || 0

export const textOf = (value: Value): string =>
  typeof value !== "number" || Number.isInteger(value) ? String(value) : general(value, 6)

const isNumeric = (value: Value): boolean =>
  typeof value === "number" ||
  (value instanceof Input && /^\s*[-+]?(\d+\.?\d*|\.\d+)([eE][-+]?\d+)?\s*$/.test(String(value)))

export const isTrue = (value: Value): boolean => (isNumeric(value) ? Number(value) !== 0 : String(value) !== "")

/** As numbers, if both can be; else as texts. */
function order(a: Value, b: Value): number {
  const isNumber = (value: Value): boolean => isNumeric(value) || (value instanceof Input && String(value) === "")
  const [x, y] = isNumber(a) && isNumber(b) ? [numberOf(a), numberOf(b)] : [textOf(a), textOf(b)]
  return x === y ? 0 : x < y ? -1 : 1
}

function divisor(value: number): number {
  if (value === 0) throw new AwkError("division by zero")
  return value
}

const operators: Readonly<Record<string, (a: Value, b: Value) => Value>> = {
  " ": (a, b) => textOf(a) + textOf(b),
  "+": (a, b) => numberOf(a) + numberOf(b),
  "-": (a, b) => numberOf(a) - numberOf(b),
  "*": (a, b) => numberOf(a) * numberOf(b),
  "/": (a, b) => numberOf(a) / divisor(numberOf(b)),
  "%": (a, b) => numberOf(a) % divisor(numberOf(b)),
  "^": (a, b) => numberOf(a) ** numberOf(b),
  "<": (a, b) => Number(order(a, b) < 0),
  "<=": (a, b) => Number(order(a, b) <= 0),
  "==": (a, b) => Number(order(a, b) === 0),
  "!=": (a, b) => Number(order(a, b) !== 0),
  ">": (a, b) => Number(order(a, b) > 0),
  ">=": (a, b) => Number(order(a, b) >= 0),
}

export function calculate(operator: string, a: Value, b: Value): Value {
  const operation = operators[operator]
  if (operation === undefined) throw new AwkError(`unknown operator ${operator}`)
  return operation(a, b)
}

/** Functions that depend on their arguments alone. */
export const pureFunctions = new Map<string, (...args: ReadonlyArray<Value>) => Value>([
  [
    "substr",
    (text: Value = "", first: Value = 0, length?: Value) => {
      const from = Math.round(numberOf(first)) - 1
      const end = length === undefined ? undefined : Math.max(0, from + Math.round(numberOf(length)))
      return textOf(text).slice(Math.max(0, from), end)
    },
  ],
  ["index", (text: Value = "", part: Value = "") => textOf(text).indexOf(textOf(part)) + 1],
  ["toupper", (text: Value = "") => textOf(text).toUpperCase()],
  ["tolower", (text: Value = "") => textOf(text).toLowerCase()],
  ["sprintf", (format: Value = "", ...args: ReadonlyArray<Value>) => formatted(textOf(format), args.map(textOf)).text],
  ["int", (value: Value = 0) => Math.trunc(numberOf(value))],
  ["atan2", (y: Value = 0, x: Value = 0) => Math.atan2(numberOf(y), numberOf(x))],
  ...(["sqrt", "exp", "log", "sin", "cos"] as const).map(
    (name) => [name, (value: Value = 0) => Math[name](numberOf(value))] as const,
  ),
  ...["srand", "close", "fflush"].map((name) => [name, () => 0] as const),
])
