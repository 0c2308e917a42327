import { type ArithmeticExpression, parse } from "unbash"
import type { Run } from "../../docker/kernel/process.ts"
import { NotSimulated } from "../tools/refusal.ts"
import { ShellError } from "./control.ts"

/** What arithmetic needs of its shell. */
export interface ArithmeticScope {
  get(name: string): string | undefined
  set(name: string, value: string): void
  /** Replaces the `$` expansions of a text. */
  expand(text: string): Run<string>
}

const depth_max = 50

/** The value of `$((...))`: a whole number of 64 bits. */
export function* evaluate(
  expression: ArithmeticExpression | undefined,
  scope: ArithmeticScope,
  depth = 0,
): Run<bigint> {
  if (expression === undefined) return 0n
  switch (expression.type) {
    case "ArithmeticGroup":
      return yield* evaluate(expression.expression, scope, depth)
    case "ArithmeticTernary": {
      const test = yield* evaluate(expression.test, scope, depth)
      return yield* evaluate(test ? expression.consequent : expression.alternate, scope, depth)
    }
    case "ArithmeticCommandExpansion":
      return yield* evaluateText(yield* scope.expand(expression.text), scope, depth)
    case "ArithmeticWord": {
      const text = expression.value
      return yield* evaluateText(/[$`]/.test(text) ? yield* scope.expand(text) : text, scope, depth)
    }
    case "ArithmeticUnary": {
      const { operator, operand, prefix } = expression
      const value = yield* evaluate(operand, scope, depth)
      if (operator === "++" || operator === "--") {
        const changed = value + (operator === "++" ? 1n : -1n)
        scope.set(nameOf(operand), String(changed))
        return prefix ? changed : value
      }
      if (operator === "!") return value ? 0n : 1n
      return operator === "-" ? -value : operator === "~" ? ~value : value
    }
    case "ArithmeticBinary": {
      const { operator, left, right } = expression
      if (operator === "=") return yield* assign(left, yield* evaluate(right, scope, depth), scope)
      const a = yield* evaluate(left, scope, depth)
      if (operator === "&&") return a && (yield* evaluate(right, scope, depth)) ? 1n : 0n
      if (operator === "||") return a || (yield* evaluate(right, scope, depth)) ? 1n : 0n
      const b = yield* evaluate(right, scope, depth)
      if (/^(?:[-+*/%&|^]|<<|>>)=$/.test(operator)) {
        return yield* assign(left, calculate(operator.slice(0, -1), a, b), scope)
      }
      return calculate(operator, a, b)
    }
  }
}

// biome-ignore lint/correctness/useYield: as its callers
function* assign(target: ArithmeticExpression, value: bigint, scope: ArithmeticScope): Run<bigint> {
  scope.set(nameOf(target), String(value))
  return value
}

function nameOf(expression: ArithmeticExpression): string {
  if (expression.type === "ArithmeticWord" && /^[A-Za-z_]\w*$/.test(expression.value)) return expression.value
  if (expression.type === "ArithmeticWord" && /^[\w$]+\[/.test(expression.value))
    throw new NotSimulated("assigning to an array element in arithmetic")
  throw new ShellError("arithmetic syntax error")
}

/** A number, the name of a variable, or an expression that was the value of one. */
function* evaluateText(given: string, scope: ArithmeticScope, depth: number): Run<bigint> {
  const text = given.trim()
  if (text === "") return 0n
  if (/^[-+]?(0[xX][0-9a-fA-F]+|\d+)$/.test(text)) return numberOf(text)
  const [, base, digits = ""] = /^(\d+)#(\w+)$/.exec(text) ?? []
  if (base !== undefined) return BigInt(Number.parseInt(digits, Number(base)) || 0)
  if (depth >= depth_max) throw new ShellError("expression recursion loop detected")
  if (/^[A-Za-z_]\w*$/.test(text)) return yield* evaluateText(scope.get(text) ?? "", scope, depth + 1)
  if (/^\w+\[[^\]]*\]$/.test(text)) return yield* evaluateText(yield* scope.expand(`\${${text}}`), scope, depth + 1)
  const [statement] = parse(`((${text}\n))`).commands
  const expression = statement?.command.type === "ArithmeticCommand" ? statement.command.expression : undefined
  if (expression === undefined || expression.type === "ArithmeticWord") throw new ShellError("arithmetic syntax error")
  return yield* evaluate(expression, scope, depth + 1)
}

function numberOf(text: string): bigint {
  const negative = text.startsWith("-")
  const digits = text.replace(/^[-+]/, "")
  if (/^0[0-7]+$/.test(digits)) return BigInt(`0o${digits.slice(1)}`) * (negative ? -1n : 1n)
  if (/^0\d/.test(digits)) throw new ShellError("arithmetic syntax error")
  return BigInt(digits) * (negative ? -1n : 1n)
}

const truth = (value: boolean): bigint => (value ? 1n : 0n)

function calculate(operator: string, a: bigint, b: bigint): bigint {
  if ((operator === "/" || operator === "%") && b === 0n) throw new ShellError("divide by zero")
  const result = operators.get(operator)
  if (result === undefined) throw new ShellError("arithmetic syntax error")
  return BigInt.asIntN(64, result(a, b))
}

const operators: ReadonlyMap<string, (a: bigint, b: bigint) => bigint> = new Map([
  ["+", (a, b) => a + b],
  ["-", (a, b) => a - b],
  ["*", (a, b) => a * b],
  ["/", (a, b) => a / b],
  ["%", (a, b) => a % b],
  ["**", (a, b) => (b < 0n ? 0n : b > 64n && (a > 1n || a < -1n) ? 0n : a ** b)],
  ["<<", (a, b) => a << (b & 63n)],
  [">>", (a, b) => a >> (b & 63n)],
  ["&", (a, b) => a & b],
  ["|", (a, b) => a | b],
  ["^", (a, b) => a ^ b],
  ["<", (a, b) => truth(a < b)],
  [">", (a, b) => truth(a > b)],
  ["<=", (a, b) => truth(a <= b)],
  [">=", (a, b) => truth(a >= b)],
  ["==", (a, b) => truth(a === b)],
  ["!=", (a, b) => truth(a !== b)],
  [",", (_, b) => b],
])
