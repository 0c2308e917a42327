import {
  AwkError,
  type AwkFunction,
  type AwkProgram,
  type Expression,
  type Rule,
  type Statement,
} from "./awk-syntax.ts"
import { keywords, type Token, tokensOf } from "./awk-tokens.ts"

/** Binary operators from the loosest to the tightest; what stands side by side is joined in the middle of them. */
const levels: ReadonlyArray<ReadonlyArray<string>> = [
  ["||"],
  ["&&"],
  ["in"],
  ["~", "!~"],
  ["<", "<=", "!=", "==", ">", ">="],
  [" "],
  ["+", "-"],
  ["*", "/", "%"],
]

const isAssignable = ({ type }: Expression): boolean => /^(variable|element|field)$/.test(type)

/** Reads an awk program. Errors: AwkError. */
export class AwkParser {
  readonly #tokens: ReadonlyArray<Token>
  #at = 0
  /** In the arguments of `print`, ">" is a redirection. */
  #printing = false

  constructor(text: string) {
    this.#tokens = tokensOf(text)
  }

  program(): AwkProgram {
    const rules: Array<Rule> = []
    const functions = new Map<string, AwkFunction>()
    for (this.#newlines(); this.#peek.kind !== "end"; this.#newlines()) {
      if (this.#accept("function")) {
        const name = this.#next().text
        const parameters: Array<string> = []
        this.#expect("(")
        while (!this.#accept(")")) {
          parameters.push(this.#next().text)
          this.#accept(",")
        }
        this.#newlines()
        functions.set(name, { parameters, body: this.#block() })
      } else rules.push(this.#rule())
    }
    return { rules, functions }
  }

  get #peek(): Token {
    return this.#tokens[this.#at] ?? { kind: "end", text: "" }
  }

  #next(): Token {
    const token = this.#peek
    this.#at++
    return token
  }

  #is(...texts: ReadonlyArray<string>): boolean {
    return /^(operator|name)$/.test(this.#peek.kind) && texts.includes(this.#peek.text)
  }

  #accept(text: string): boolean {
    if (!this.#is(text)) return false
    this.#at++
    return true
  }

  #expect(text: string): void {
    if (!this.#accept(text)) throw new AwkError(`syntax error at '${this.#peek.text || "end"}'`)
  }

  #newlines(): void {
    while (this.#is("\n", ";")) this.#at++
  }

  #rule(): Rule {
    const patterns: Array<Expression> = []
    const word = this.#accept("BEGIN") ? "BEGIN" : this.#accept("END") ? "END" : undefined
    if (word === undefined && !this.#is("{")) {
      patterns.push(this.#expression())
      if (this.#accept(",")) patterns.push(this.#expression())
    }
    const body = this.#is("{") ? this.#block() : undefined
    return { pattern: word ?? patterns, body }
  }

  #block(): Statement {
    this.#expect("{")
    const body: Array<Statement> = []
    for (this.#newlines(); !this.#accept("}"); this.#newlines()) {
      if (this.#peek.kind === "end") throw new AwkError("unexpected end of program")
      body.push(this.#statement())
    }
    return { type: "block", body }
  }

  #body(): Statement {
    while (this.#is("\n")) this.#at++
    if (this.#accept(";")) return { type: "block", body: [] }
    return this.#statement()
  }

  #statement(): Statement {
    if (this.#is("{")) return this.#block()
    if (this.#accept("if")) {
      const test = this.#inParentheses()
      const then = this.#body()
      const before = this.#at
      this.#newlines()
      if (this.#accept("else")) return { type: "if", test, then, otherwise: this.#body() }
      this.#at = before
      return { type: "if", test, then }
    }
    if (this.#accept("while")) return { type: "loop", first: false, test: this.#inParentheses(), body: this.#body() }
    if (this.#accept("do")) {
      const body = this.#body()
      this.#newlines()
      this.#expect("while")
      return { type: "loop", first: true, test: this.#inParentheses(), body }
    }
    if (this.#accept("for")) return this.#for()
    const statement = this.#simple()
    if (!this.#is("}", "\n", ";") && this.#peek.kind !== "end")
      throw new AwkError(`syntax error at '${this.#peek.text}'`)
    return statement
  }

  #for(): Statement {
    this.#expect("(")
    const [variable, word, array] = this.#tokens.slice(this.#at, this.#at + 3)
    if (word?.text === "in" && this.#tokens[this.#at + 3]?.text === ")") {
      this.#at += 4
      return { type: "each", variable: variable?.text ?? "", array: array?.text ?? "", body: this.#body() }
    }
    const begin = this.#is(";") ? undefined : this.#simple()
    this.#expect(";")
    const test = this.#is(";") ? undefined : this.#expression()
    this.#expect(";")
    const update = this.#is(")") ? undefined : this.#simple()
    this.#expect(")")
    const loop: Statement = {
      type: "loop",
      first: false,
      ...(test && { test }),
      ...(update && { update }),
      body: this.#body(),
    }
    return { type: "block", body: begin ? [begin, loop] : [loop] }
  }

  #inParentheses(): Expression {
    this.#expect("(")
    const value = this.#expression()
    this.#expect(")")
    return value
  }

  #simple(): Statement {
    for (const type of ["break", "continue", "next"] as const) if (this.#accept(type)) return { type }
    for (const type of ["exit", "return"] as const) {
      if (this.#accept(type)) return this.#is("}", "\n", ";") ? { type } : { type, value: this.#expression() }
    }
    if (this.#accept("delete")) {
      const name = this.#next().text
      return this.#accept("[") ? { type: "delete", name, keys: this.#list("]") } : { type: "delete", name }
    }
    if (this.#is("print", "printf")) return this.#print()
    return { type: "expression", value: this.#expression() }
  }

  #print(): Statement {
    const formatted = this.#next().text === "printf"
    const args: Array<Expression> = []
    const ends = () => this.#is("}", "\n", ";", ">", ">>", "|") || this.#peek.kind === "end"
    this.#printing = true
    // All arguments may stand in parentheses.
    const close = this.#is("(") ? this.#closing() : -1
    const after = this.#tokens[close + 1]
    if (close > 0 && (after?.kind === "end" || ["}", "\n", ";", ">", ">>", "|"].includes(after?.text ?? ""))) {
      this.#at++
      args.push(...this.#list(")"))
    } else {
      while (!ends()) {
        args.push(this.#expression())
        if (!this.#accept(",")) break
      }
    }
    this.#printing = false
    const operator = [">>", ">", "|"].find((one) => this.#accept(one))
    return { type: "print", formatted, args, ...(operator && { to: { operator, target: this.#level(5) } }) }
  }

  #closing(): number {
    for (let at = this.#at, depth = 0; at < this.#tokens.length; at++) {
      const { kind, text } = this.#tokens[at] ?? { kind: "end", text: "" }
      if (kind === "operator" && text === "(") depth++
      if (kind === "operator" && text === ")" && --depth === 0) return at
    }
    return -1
  }

  /** What stands in brackets, up to their end. */
  #list(end: string): ReadonlyArray<Expression> {
    const values: Array<Expression> = []
    const before = this.#printing
    this.#printing = false
    while (!this.#accept(end)) {
      values.push(this.#expression())
      if (!this.#is(end)) this.#expect(",")
      while (this.#is("\n")) this.#at++
    }
    this.#printing = before
    return values
  }

  #expression(): Expression {
    const left = this.#choice()
    const operator = ["=", "+=", "-=", "*=", "/=", "%=", "^="].find((one) => this.#is(one))
    if (operator === undefined || !isAssignable(left)) return left
    this.#at++
    return { type: "assign", operator, target: left, value: this.#expression() }
  }

  #choice(): Expression {
    const test = this.#level(0)
    if (!this.#accept("?")) return test
    const yes = this.#expression()
    this.#expect(":")
    return { type: "choice", test, yes, no: this.#expression() }
  }

  #level(level: number): Expression {
    const operators = levels[level]
    if (operators === undefined) return this.#unary()
    let left = this.#level(level + 1)
    for (;;) {
      if (operators.includes(" ")) {
        if (!this.#beginsValue()) return left
        left = { type: "binary", operator: " ", left, right: this.#level(level + 1) }
        continue
      }
      const isNotMatch = operators.includes("!~") && this.#is("!") && this.#tokens[this.#at + 1]?.text === "~"
      const found = isNotMatch ? "!~" : operators.find((one) => this.#is(one) && !(one === ">" && this.#printing))
      if (found === undefined) return left
      this.#at += isNotMatch ? 2 : 1
      while (/^(&&|\|\|)$/.test(found) && this.#is("\n")) this.#at++
      if (found === "in") left = { type: "in", keys: [left], name: this.#next().text }
      else left = { type: "binary", operator: found, left, right: this.#level(level + 1) }
    }
  }

  #beginsValue(): boolean {
    const { kind, text } = this.#peek
    if (kind === "name") return !keywords.has(text)
    return (
      /^(number|string|regex|call)$/.test(kind) ||
      (kind === "operator" &&
        /^([$(!]|\+\+|--)$/.test(text) &&
        !(text === "!" && this.#tokens[this.#at + 1]?.text === "~"))
    )
  }

  #unary(): Expression {
    const operator = ["!", "-", "+"].find((one) => this.#is(one))
    if (operator) {
      this.#at++
      return { type: "unary", operator, operand: this.#unary() }
    }
    const base = this.#postfix()
    return this.#accept("^") || this.#accept("**")
      ? { type: "binary", operator: "^", left: base, right: this.#unary() }
      : base
  }

  #postfix(): Expression {
    const step = ["++", "--"].find((one) => this.#is(one))
    if (step) {
      this.#at++
      return { type: "step", operator: step, target: this.#primary(), prefix: true }
    }
    const value = this.#primary()
    const after = isAssignable(value) ? ["++", "--"].find((one) => this.#accept(one)) : undefined
    return after ? { type: "step", operator: after, target: value, prefix: false } : value
  }

  #primary(): Expression {
    const { kind, text } = this.#next()
    if (kind === "number") return { type: "number", value: Number(text) }
    if (kind === "string") return { type: "string", value: text }
    if (kind === "regex") return { type: "regex", source: text }
    if (kind === "call") {
      this.#expect("(")
      return { type: "call", name: text, args: this.#list(")") }
    }
    if (kind === "name" && !keywords.has(text)) {
      if (text === "length") return { type: "call", name: text, args: [] }
      return this.#accept("[")
        ? { type: "element", name: text, keys: this.#list("]") }
        : { type: "variable", name: text }
    }
    if (text === "$") return { type: "field", index: this.#is("++", "--", "-") ? this.#unary() : this.#primary() }
    if (text === "(") {
      const values = this.#list(")")
      const [only] = values
      if (values.length > 1 && this.#accept("in")) return { type: "in", keys: values, name: this.#next().text }
      if (only && values.length === 1) return only
    }
    throw new AwkError(`syntax error at '${text || "end"}'`)
  }
}
