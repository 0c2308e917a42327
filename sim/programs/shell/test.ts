import type { TestExpression, Word } from "unbash"
import type { Process, Run } from "../../docker/kernel/process.ts"
import { NotSimulated } from "../tools/refusal.ts"
import { ShellError } from "./control.ts"
import { arithmeticOf, type ExpansionScope, evaluateIn, expandParts, expandPattern, expandText } from "./expansion.ts"
import { charactersOf, patternExpression } from "./pattern.ts"

/** Whether `[ -f path ]` and its like hold. Undefined: there is no such operator. */
function unary(process: Process, operator: string, operand: string): boolean | undefined {
  if (operator === "-n") return operand !== ""
  if (operator === "-z") return operand === ""
  if (operator === "-t")
    return process.descriptors.get(Number(operand)) === process.terminal && process.terminal !== undefined
  if (/^-[NRov]$/.test(operator)) throw new NotSimulated(`test ${operator}`)
  if (!/^-[abcdefghkLprsSuwxOG]$/.test(operator)) return undefined
  const letter = operator.charAt(1)
  const path = process.path(operand)
  const entry = operand === "" ? undefined : process.files.find(path, !/[Lh]/.test(operator))
  if (entry === undefined) return false
  const type = { f: "file", d: "folder", L: "symlink", h: "symlink", c: "device", b: "", p: "", S: "" }[letter]
  if (type !== undefined) return entry.type === type
  const access = { r: 4, w: 2, x: 1 }[letter]
  if (access) return process.files.may(path, access as 1 | 2 | 4)
  const bit = { u: 0o4000, g: 0o2000, k: 0o1000 }[letter]
  if (bit) return (entry.mode & bit) !== 0
  if (letter === "s") return entry.type === "folder" || (entry.type === "file" && entry.data !== "")
  return letter === "O" ? entry.uid === process.user.uid : letter !== "G" || entry.gid === process.user.gid
}

const comparisons: ReadonlyMap<string, (a: bigint, b: bigint) => boolean> = new Map([
  ["-eq", (a, b) => a === b],
  ["-ne", (a, b) => a !== b],
  ["-lt", (a, b) => a < b],
  ["-le", (a, b) => a <= b],
  ["-gt", (a, b) => a > b],
  ["-ge", (a, b) => a >= b],
])

function binary(process: Process, left: string, operator: string, right: string): boolean | undefined {
  const compare = comparisons.get(operator)
  if (compare) return compare(numberOf(left), numberOf(right))
  const time = (path: string): number => process.files.find(process.path(path))?.time ?? -1
  switch (operator) {
    case "=":
    case "==":
      return left === right
    case "!=":
      return left !== right
    case "<":
      return left < right
    case ">":
      return left > right
    case "-nt":
      return time(left) > time(right)
    case "-ot":
      return time(left) < time(right)
    case "-ef":
      return (
        time(left) >= 0 && process.files.realPath(process.path(left)) === process.files.realPath(process.path(right))
      )
    default:
      return undefined
  }
}

function numberOf(text: string): bigint {
  if (/^\s*[-+]?\d+\s*$/.test(text)) return BigInt(text.trim().replace(/^\+/, ""))
  throw new ShellError(`${text}: bad number`)
}

/** `test` and `[`, whose words are what they are by how many there are. */
export function testWords(process: Process, words: ReadonlyArray<string>): boolean {
  const [first = "", second = "", third = "", fourth = ""] = words
  if (words.length === 0) return false
  if (words.length === 1) return first !== ""
  if (words.length === 2 && first === "!") return second === ""
  if (words.length === 3) {
    const result = binary(process, first, second, third)
    if (result !== undefined) return result
  }
  if (words.length === 4 && first === "!") return !testWords(process, [second, third, fourth])
  const left = [...words]
  const result = anyOf(process, left)
  if (left.length > 0) throw new ShellError(`${left[0]}: unknown operand`)
  return result
}

function anyOf(process: Process, words: Array<string>): boolean {
  let result = allOf(process, words)
  while (words[0] === "-o") {
    words.shift()
    const other = allOf(process, words)
    result ||= other
  }
  return result
}

function allOf(process: Process, words: Array<string>): boolean {
  let result = primary(process, words)
  while (words[0] === "-a") {
    words.shift()
    const other = primary(process, words)
    result &&= other
  }
  return result
}

function primary(process: Process, words: Array<string>): boolean {
  const word = words.shift()
  if (word === undefined) throw new ShellError("argument expected")
  if (word === "!") return !primary(process, words)
  if (word === "(") {
    const result = anyOf(process, words)
    if (words.shift() !== ")") throw new ShellError("closing paren expected")
    return result
  }
  const [operator = "", right] = words
  const compared = right === undefined ? undefined : binary(process, word, operator, right)
  if (compared !== undefined) {
    words.splice(0, 2)
    return compared
  }
  const result = words.length > 0 ? unary(process, word, operator) : undefined
  if (result === undefined) return word !== ""
  words.shift()
  return result
}

interface TestScope extends ExpansionScope {
  readonly process: Process
}

/** The right side of `=~`, in which quoted parts stand for themselves. */
function* expandExpression({ parts, text }: Word, shell: ExpansionScope): Run<string> {
  let source = parts ? "" : text
  for (const part of parts ?? []) {
    if (/^(Literal|Glob|ExtendedGlob|BraceExpansion)$/.test(part.type)) source += part.text
    else {
      const value = part.type === "SingleQuoted" ? part.value : yield* expandParts([part], shell)
      source += part.type.endsWith("Quoted") ? value.replace(/[\\^$.*+?()[\]{}|]/g, "\\$&") : value
    }
  }
  return source
}

/** `[[ ... ]]` */
export function* evaluateTest(expression: TestExpression, shell: TestScope): Run<boolean> {
  switch (expression.type) {
    case "TestGroup":
      return yield* evaluateTest(expression.expression, shell)
    case "TestNot":
      return (yield* evaluateTest(expression.operand, shell)) !== (expression.negations.length % 2 === 1)
    case "TestLogical": {
      for (const operand of expression.operands)
        if ((yield* evaluateTest(operand, shell)) === (expression.operator === "||"))
          return expression.operator === "||"
      return expression.operator === "&&"
    }
    case "TestUnary": {
      const operand = yield* expandText(expression.operand, shell)
      if (expression.operator === "-v" && !operand.includes("[")) return shell.get(operand) !== undefined
      return unary(shell.process, expression.operator, operand) ?? false
    }
    case "TestBinary": {
      const { operator } = expression
      const left = yield* expandText(expression.left, shell)
      if (operator === "=~") return matches(left, yield* expandExpression(expression.right, shell), shell)
      if (/^(==?|!=)$/.test(operator)) {
        const pattern = yield* expandPattern(expression.right, shell)
        return patternExpression(pattern).test(left) === (operator !== "!=")
      }
      const right = yield* expandText(expression.right, shell)
      const compare = comparisons.get(operator)
      if (compare === undefined) return binary(shell.process, left, operator, right) ?? false
      return compare(yield* evaluateIn(arithmeticOf(left), shell), yield* evaluateIn(arithmeticOf(right), shell))
    }
  }
}

function matches(text: string, source: string, shell: TestScope): boolean {
  let found: RegExpExecArray | null
  try {
    found = new RegExp(source.replace(/\[:\w+:\]/g, charactersOf)).exec(text)
  } catch {
    throw new ShellError(`invalid regular expression: ${source}`)
  }
  if (found) shell.variables.set("BASH_REMATCH", new Map(found.map((group, at) => [String(at), group ?? ""])))
  return found !== null
}
