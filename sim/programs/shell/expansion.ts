import {
  type ArithmeticExpression,
  type ParameterExpansionPart,
  type ParsedScript,
  parse,
  type Word,
  type WordPart,
} from "unbash"
import type { Run } from "../../docker/kernel/process.ts"
import { NotSimulated } from "../tools/refusal.ts"
import { evaluate } from "./arithmetic.ts"
import { ShellError, UnsetVariable } from "./control.ts"
import { type Dialect, isPosix } from "./dialect.ts"
import { Fields } from "./fields.ts"
import { patternExpression, patternSource, quotePattern } from "./pattern.ts"
import { quoted } from "./quote.ts"
import { type Elements, nextIndex, type Variables } from "./variables.ts"

/** What expansions need of their shell. */
export interface ExpansionScope {
  readonly dialect: Dialect
  readonly variables: Variables
  /** A variable or special parameter; undefined: not set. */
  get(name: string): string | undefined
  set(name: string, value: string): void
  elements(name: string): Elements
  names(): ReadonlyArray<string>
  readonly positional: ReadonlyArray<string>
  /** What commands write, without the line ends after it. */
  substitute(script: ParsedScript): Run<string>
  /** A path from which the output of commands can be read ("<"), or their input written (">"). */
  processFile(script: ParsedScript, direction: "<" | ">"): string
  glob(pattern: string): ReadonlyArray<string> | undefined
  /** -u: what is not set is an error. */
  readonly strict: boolean
  /** Bash's braces. */
  readonly braces: boolean
}

type Mode = "plain" | "quoted" | "operand"

/** The words of a command, after all expansions. */
export function* expandWords(words: ReadonlyArray<Word>, scope: ExpansionScope): Run<ReadonlyArray<string>> {
  const result: Array<string> = []
  for (const whole of words) {
    for (const word of scope.braces ? withoutBraces(whole) : [whole]) {
      if (word.parts === undefined && !word.text.startsWith("~")) {
        result.push(word.value)
        continue
      }
      const fields = new Fields(scope.get("IFS") ?? " \t\n")
      yield* addWord(word, scope, fields, "plain")
      for (const { text, pattern } of fields.take()) {
        const paths = pattern === quotePattern(text) ? undefined : scope.glob(pattern)
        result.push(...(paths ?? [text]))
      }
    }
  }
  return result
}

/** A word that stays one: the value of an assignment, the target of a redirection. */
export function* expandText(word: Word, scope: ExpansionScope): Run<string> {
  return (yield* single(word, scope)).text
}

/** A word as a pattern, for `case` and `[[ a == b* ]]`. */
export function* expandPattern(word: Word, scope: ExpansionScope): Run<string> {
  return (yield* single(word, scope)).pattern
}

/** The parts of a here-document, or of a text in double quotes. */
export function* expandParts(parts: ReadonlyArray<WordPart>, scope: ExpansionScope): Run<string> {
  const fields = new Fields("")
  for (const part of parts) yield* addPart(part, scope, fields, "quoted")
  return (yield* joined(fields)).text
}

export function* evaluateIn(expression: ArithmeticExpression | undefined, scope: ExpansionScope): Run<bigint> {
  return yield* evaluate(expression, {
    get: (name) => scope.get(name),
    set: (name, value) => scope.set(name, value),
    *expand(text) {
      const [statement] = parse(`: "${text}"`).commands
      const [word] = statement?.command.type === "Command" ? statement.command.args : []
      return word?.type === "Word" ? yield* expandText(word, scope) : text
    },
  })
}

function* single(word: Word, scope: ExpansionScope) {
  const fields = new Fields("")
  yield* addWord(word, scope, fields, "plain")
  return yield* joined(fields)
}

function* joined(fields: Fields): Run<{ readonly text: string; readonly pattern: string }> {
  const all = fields.take()
  return { text: all.map(({ text }) => text).join(" "), pattern: all.map(({ pattern }) => pattern).join(" ") }
}

function* addWord(word: Word, scope: ExpansionScope, fields: Fields, mode: Mode): Run<void> {
  const home = mode === "quoted" ? null : /^~(?=\/|$)/.exec(word.text)
  if (mode !== "quoted" && /^~(root|[-+])(\/|$)/.test(word.text)) throw new NotSimulated(word.text)
  if (home) fields.quoted(scope.get("HOME") ?? "~")
  if (word.parts === undefined) {
    addLiteral(home ? word.value.slice(1) : word.value, fields, mode)
    return
  }
  for (const [at, part] of word.parts.entries()) {
    if (home && at === 0 && part.type === "Literal") fields.quoted(part.value.slice(1))
    else yield* addPart(part, scope, fields, mode)
  }
}

function addLiteral(value: string, fields: Fields, mode: Mode): void {
  if (mode === "operand") fields.split(value)
  else fields.quoted(value)
}

function* addPart(part: WordPart, scope: ExpansionScope, fields: Fields, mode: Mode): Run<void> {
  const result = (text: string): void => (mode === "quoted" ? fields.quoted(text) : fields.split(text))
  switch (part.type) {
    case "Literal":
      addLiteral(part.value, fields, mode)
      return
    case "SingleQuoted":
    case "AnsiCQuoted":
      fields.quoted(mode === "quoted" && part.type === "SingleQuoted" ? part.text : part.value)
      return
    case "DoubleQuoted":
    case "LocaleString":
      // "$@" alone is as many words as there are arguments, even none.
      if (part.parts.length !== 1 || !isList(part.parts[0])) fields.quoted("")
      for (const inner of part.parts) yield* addPart(inner, scope, fields, "quoted")
      return
    case "Glob":
      if (part.kind !== "bracket" || part.parts.every(({ type }) => type === "Literal")) fields.pattern(part.text)
      else {
        const inner = new Fields("")
        for (const one of part.parts) yield* addPart(one, scope, inner, "quoted")
        fields.pattern(`[${(yield* joined(inner)).text.replace(/^\[|\]$/g, "")}]`)
      }
      return
    case "ExtendedGlob":
    case "BraceExpansion":
      fields.pattern(part.text)
      return
    case "SimpleExpansion":
      addParameter(part.text.slice(1), parameterOf(part.text.slice(1), undefined, scope), scope, fields, mode)
      return
    case "ParameterExpansion":
      yield* addExpansion(part, scope, fields, mode)
      return
    case "CommandExpansion":
      result(part.script ? yield* scope.substitute(part.script) : "")
      return
    case "ArithmeticExpansion":
      if (scope.dialect === "dash" && /\*\*|\w(\+\+|--)\s*\)/.test(part.text))
        throw new ShellError(`arithmetic expression: expecting primary: "${part.text.slice(3, -2)}"`)
      result(String(yield* evaluateIn(part.expression, scope)))
      return
    case "ProcessSubstitution":
      fields.quoted(part.script ? scope.processFile(part.script, part.operator) : "")
  }
}

const isList = (part: WordPart | undefined): boolean =>
  (part?.type === "SimpleExpansion" && part.text === "$@") ||
  (part?.type === "ParameterExpansion" && (part.parameter === "@" || part.index?.text === "@") && part.prefix !== "#")

/** One value, or the values of a list: "@" stays many words in quotes, "*" becomes one. */
interface Parameter {
  readonly values: ReadonlyArray<string>
  readonly list?: "@" | "*"
}

function parameterOf(name: string, subscript: string | undefined, scope: ExpansionScope): Parameter {
  if (name === "@" || name === "*") return { values: scope.positional, list: name }
  if (subscript === "@" || subscript === "*") return { values: [...scope.elements(name).values()], list: subscript }
  const value = subscript === undefined ? scope.get(name) : scope.elements(name).get(subscript)
  return { values: value === undefined ? [] : [value] }
}

const unsetError = (name: string, { dialect }: ExpansionScope, why = ""): ShellError =>
  dialect === "bash"
    ? new UnsetVariable(`${name}: ${why || "unbound variable"}`, 1)
    : new UnsetVariable(`${name}: ${why || "parameter not set"}`)

function addParameter(name: string, parameter: Parameter, scope: ExpansionScope, fields: Fields, mode: Mode): void {
  const { values, list } = parameter
  if (list === undefined && values.length === 0 && scope.strict) throw unsetError(name, scope)
  if (mode === "quoted" && list !== "@") {
    fields.quoted(values.join(list ? (scope.get("IFS") ?? " ").slice(0, 1) : ""))
    return
  }
  for (const [at, value] of values.entries()) {
    if (at > 0) fields.end()
    if (mode === "quoted") fields.quoted(value)
    else fields.split(value)
  }
}

/** The key that a subscript stands for. That of an indexed array is arithmetic, and counts from the end if it is negative. */
export function* subscriptKey(name: string, subscript: string, scope: ExpansionScope): Run<string> {
  if (/^[@*]$/.test(subscript) || scope.variables.has(name, "isAssociative")) return subscript
  const index = Number(yield* evaluateIn(arithmeticOf(subscript), scope))
  return String(index < 0 ? nextIndex(scope.elements(name)) + index : index)
}

function* addExpansion(part: ParameterExpansionPart, scope: ExpansionScope, fields: Fields, mode: Mode): Run<void> {
  const { parameter, prefix, operation } = part
  const known = scope.dialect === "dash" ? /^(Default|Remove)$/ : /^(Default|Remove|Replace|Slice)$/
  if (isPosix(scope.dialect) && (part.index || prefix === "!" || (operation && !known.test(operation.type))))
    throw new ShellError(scope.dialect === "dash" ? "Bad substitution" : "syntax error: bad substitution")
  const subscript = part.index && (yield* subscriptKey(parameter, yield* expandText(part.index, scope), scope))
  if (prefix === "!" && operation?.type === "Names") {
    const names = scope.names().filter((name) => name.startsWith(parameter))
    return addParameter(parameter, { values: names, list: operation.operator }, scope, fields, mode)
  }
  if (prefix === "!" && (subscript === "@" || subscript === "*"))
    return addParameter(
      parameter,
      { values: [...scope.elements(parameter).keys()], list: subscript },
      scope,
      fields,
      mode,
    )
  const name = prefix === "!" ? (scope.get(parameter) ?? "") : parameter
  if (prefix === "!" && (subscript || name.includes("["))) throw new NotSimulated("indirect expansion with arrays")
  const found = parameterOf(name, subscript, scope)
  if (prefix === "#" && parameter !== "") {
    const length = found.list ? found.values.length : (found.values[0] ?? "").length
    return addParameter(name, { values: [String(length)] }, scope, fields, mode)
  }
  if (operation?.type === "Default") {
    const { operator, operand } = operation
    const isThere = found.values.length > 0 && !(operator.startsWith(":") && found.values.join("") === "")
    const kind = operator.at(-1)
    if (kind === "+" ? isThere : !isThere) {
      if (kind === "?") throw unsetError(name, scope, yield* expandText(operand, scope))
      if (kind !== "=") return yield* addWord(operand, scope, fields, mode === "quoted" ? "quoted" : "operand")
      const value = yield* expandText(operand, scope)
      scope.set(name, value)
      return addParameter(name, { values: [value] }, scope, fields, mode)
    }
    return kind === "+" ? undefined : addParameter(name, found, scope, fields, mode)
  }
  if (found.values.length === 0 && !found.list && scope.strict) throw unsetError(name, scope)
  const values = operation ? yield* changed(found, part, scope) : found.values
  addParameter(name, { ...found, values: values.length === 0 && !found.list ? [""] : values }, scope, fields, mode)
}

function* changed(
  { values, list }: Parameter,
  { operation, index, text }: ParameterExpansionPart,
  scope: ExpansionScope,
): Run<ReadonlyArray<string>> {
  switch (operation?.type) {
    case "Remove": {
      const pattern = yield* expandPattern(operation.operand, scope)
      return values.map((value) => removed(value, pattern, operation.operator))
    }
    case "Replace": {
      const pattern = patternSource(yield* expandPattern(operation.pattern, scope))
      const replacement = yield* expandText(operation.replacement, scope)
      if (pattern === "") return values
      const { operator } = operation
      const source = operator === "/#" ? `^(?:${pattern})` : operator === "/%" ? `(?:${pattern})$` : pattern
      const expression = new RegExp(source, operator === "//" ? "g" : "")
      return values.map((value) => value.replace(expression, () => replacement))
    }
    case "Slice": {
      const offset = Number(yield* evaluateIn(arithmeticOf(yield* expandText(operation.offset, scope)), scope))
      const length =
        operation.length && Number(yield* evaluateIn(arithmeticOf(yield* expandText(operation.length, scope)), scope))
      if (list) {
        // $0 is before the first argument.
        const all = index ? values : [scope.get("0") ?? "", ...values]
        const from = offset < 0 ? Math.max(0, all.length + offset) : offset
        return all.slice(from, length === undefined ? undefined : from + length)
      }
      return values.map((value) => {
        const from = offset < 0 ? Math.max(0, value.length + offset) : offset
        return value.slice(from, length === undefined ? undefined : length < 0 ? length : from + length)
      })
    }
    case "CaseModification": {
      if (operation.operand?.text) throw new NotSimulated(text)
      const { operator } = operation
      const convert = (text: string) => (operator.startsWith("^") ? text.toUpperCase() : text.toLowerCase())
      return values.map((value) => (operator.length > 1 ? convert(value) : convert(value.slice(0, 1)) + value.slice(1)))
    }
    case "Transform":
      if (operation.operand.text !== "Q") throw new NotSimulated(text)
      return values.map((value) => quoted(value))
    default:
      throw new ShellError("syntax error: bad substitution")
  }
}

export function arithmeticOf(text: string): ArithmeticExpression | undefined {
  const [statement] = parse(`((${text}\n))`).commands
  return statement?.command.type === "ArithmeticCommand" ? statement.command.expression : undefined
}

function removed(value: string, pattern: string, operator: "#" | "##" | "%" | "%%"): string {
  const expression = patternExpression(pattern)
  const lengths = Array.from({ length: value.length + 1 }, (_, length) => length)
  if (operator === "##" || operator === "%%") lengths.reverse()
  for (const length of lengths) {
    if (operator.startsWith("#") && expression.test(value.slice(0, length))) return value.slice(length)
    if (operator.startsWith("%") && expression.test(value.slice(value.length - length)))
      return value.slice(0, value.length - length)
  }
  return value
}

/** `a{b,c}` as the words that it stands for. */
function withoutBraces(word: Word): ReadonlyArray<Word> {
  if (!word.parts?.some(({ type }) => type === "BraceExpansion")) return [word]
  const [statement] = parse(`: ${alternatives(word.text).join(" ")}`).commands
  const args = statement?.command.type === "Command" ? statement.command.args : []
  return args.flatMap((one) => (one.type === "Word" ? [one] : []))
}

const alternatives_max = 10_000

function alternatives(text: string): ReadonlyArray<string> {
  const found = /^((?:[^{\\]|\\.|\$\{[^}]*\})*?)\{((?:[^{}]|\{[^{}]*\})*)\}(.*)$/s.exec(text)
  if (found === null) return [text]
  const [, before = "", inner = "", after = ""] = found
  const [, from, to, step = 1] = /^(-?\d+|[A-Za-z])\.\.(-?\d+|[A-Za-z])(?:\.\.-?([1-9]\d*))?$/.exec(inner) ?? []
  const middle =
    from !== undefined && to !== undefined
      ? range(from, to).filter((_, at) => at % Number(step) === 0)
      : inner.split(/,(?![^{]*\})/)
  const rest = alternatives(after)
  return middle
    .flatMap(alternatives)
    .flatMap((one) => rest.map((end) => `${before}${one}${end}`))
    .slice(0, alternatives_max)
}

function range(from: string, to: string): ReadonlyArray<string> {
  const letters = /[A-Za-z]/.test(from)
  const [first, last] = letters ? [from.charCodeAt(0), to.charCodeAt(0)] : [Number(from), Number(to)]
  const length = Math.abs(last - first) + 1
  if (length > alternatives_max) throw new NotSimulated(`a range of more than ${alternatives_max} words`)
  const step = last < first ? -1 : 1
  const width = /^-?0\d/.test(from) ? from.length : 0
  return Array.from({ length }, (_, i) =>
    letters ? String.fromCharCode(first + i * step) : String(first + i * step).padStart(width, "0"),
  )
}
