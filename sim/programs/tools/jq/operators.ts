import { compare, described, isList, isObject, JqError, type Json, length_max } from "./values.ts"

function add(a: Json, b: Json): Json | undefined {
  if (a === null || b === null) return a ?? b
  if (isObject(a) && isObject(b)) return new Map([...a, ...b])
  const joined =
    isList(a) && isList(b) ? [...a, ...b] : typeof a === "string" && typeof b === "string" ? a + b : undefined
  if (joined !== undefined && joined.length > length_max) throw new RangeError("too long")
  return joined
}

function merge(a: Json, b: Json): Json | undefined {
  if (!isObject(a) || !isObject(b)) return undefined
  return new Map([...a, ...[...b].map(([key, one]) => [key, merge(a.get(key) ?? null, one) ?? one] as const)])
}

type Arithmetic = readonly [
  verb: string,
  ofNumbers: (a: number, b: number) => number,
  ofOthers?: (a: Json, b: Json) => Json | undefined,
]

const arithmetic: Readonly<Record<string, Arithmetic>> = {
  "+": ["added", (a, b) => a + b, add],
  "-": [
    "subtracted",
    (a, b) => a - b,
    (a, b) => (isList(a) && isList(b) ? a.filter((one) => b.every((other) => compare(one, other))) : undefined),
  ],
  "*": ["multiplied", (a, b) => a * b, merge],
  "/": [
    "divided",
    (a, b) => a / b,
    (a, b) => (typeof a === "string" && typeof b === "string" ? a.split(b) : undefined),
  ],
  "%": ["divided", (a, b) => Math.trunc(a) % Math.trunc(b)],
}

/** Arithmetic and comparisons. Errors: JqError. */
export function operate(symbol: string, a: Json, b: Json): Json {
  const [verb, ofNumbers, ofOthers] = arithmetic[symbol] ?? []
  if (ofNumbers === undefined) {
    const order = compare(a, b)
    return symbol === "!=" ? order !== 0 : symbol.includes(order === 0 ? "=" : order < 0 ? "<" : ">")
  }
  const isByZero = verb === "divided" && b === 0
  const result = typeof a === "number" && typeof b === "number" ? ofNumbers(a, b) : ofOthers?.(a, b)
  if (result !== undefined && !isByZero) return result
  throw new JqError(
    `${described(a)} and ${described(b)} cannot be ${verb}${isByZero ? " because the divisor is zero" : ""}`,
  )
}
