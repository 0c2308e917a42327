import type { Process, Run } from "../../docker/kernel/process.ts"
import { ShellError } from "../shell/control.ts"
import { basicExpression } from "./regular-expression.ts"
import { complain } from "./tool.ts"

/** `expr`, from the loosest operators to the tightest. */
const levels: ReadonlyArray<ReadonlyArray<string>> = [
  ["|"],
  ["&"],
  ["=", "==", "!=", "<", "<=", ">", ">="],
  ["+", "-"],
  ["*", "/", "%"],
  [":"],
]

function expression(words: Array<string>, level = 0): string {
  const operators = levels[level]
  if (operators === undefined) return operandOf(words)
  let left = expression(words, level + 1)
  while (operators.includes(words[0] ?? "")) {
    const operator = words.shift() ?? ""
    left = calculated(left, operator, expression(words, level + 1))
  }
  return left
}

function operandOf(words: Array<string>): string {
  const word = words.shift()
  if (word === undefined) throw new ShellError("syntax error")
  if (word === "(") {
    const value = expression(words)
    if (words.shift() !== ")") throw new ShellError("syntax error")
    return value
  }
  if (word === "length" && words.length > 0) return String(operandOf(words).length)
  if (word === "match" && words.length > 1) return calculated(operandOf(words), ":", operandOf(words))
  if (word === "substr" && words.length > 2) {
    const text = operandOf(words)
    const from = Number(operandOf(words)) - 1
    return text.slice(from, from + Number(operandOf(words)))
  }
  return word
}

const isNothing = (text: string): boolean => text === "" || text === "0"

function calculated(left: string, operator: string, right: string): string {
  if (operator === "|") return isNothing(left) ? right : left
  if (operator === "&") return isNothing(left) || isNothing(right) ? "0" : left
  if (operator === ":") {
    const found = new RegExp(`^(?:${basicExpression(right)})`).exec(left)
    return right.includes("\\(") ? (found?.[1] ?? "") : String(found?.[0].length ?? 0)
  }
  const areNumbers = /^-?\d+$/.test(left) && /^-?\d+$/.test(right)
  const [a, b] = areNumbers ? [Number(left), Number(right)] : [left, right]
  if (["=", "==", "!=", "<", "<=", ">", ">="].includes(operator)) {
    const order = a === b ? 0 : a < b ? -1 : 1
    const holds = {
      "=": order === 0,
      "==": order === 0,
      "!=": order !== 0,
      "<": order < 0,
      "<=": order <= 0,
      ">": order > 0,
      ">=": order >= 0,
    }
    return holds[operator as keyof typeof holds] ? "1" : "0"
  }
  if (typeof a !== "number" || typeof b !== "number") throw new ShellError("non-numeric argument")
  if (/[/%]/.test(operator) && b === 0) throw new ShellError("division by zero")
  return String(
    operator === "+"
      ? a + b
      : operator === "-"
        ? a - b
        : operator === "*"
          ? a * b
          : operator === "/"
            ? Math.trunc(a / b)
            : a % b,
  )
}

export function* expr(process: Process, args: ReadonlyArray<string>): Run<number> {
  try {
    const words = [...args]
    const value = expression(words)
    if (words.length > 0) throw new ShellError("syntax error")
    yield* process.write(`${value}\n`)
    return isNothing(value) ? 1 : 0
  } catch (error) {
    if (!(error instanceof ShellError)) throw error
    yield* complain(process, error.message)
    return 2
  }
}
