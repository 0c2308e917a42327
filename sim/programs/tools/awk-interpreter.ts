import type { Process } from "../../docker/kernel/process.ts"
import { AwkError, type AwkFunction, type AwkProgram, type Expression, type Statement } from "./awk-syntax.ts"
import { calculate, Input, isTrue, numberOf, pureFunctions, textOf, type Value } from "./awk-values.ts"
import { formatted } from "./print.ts"
import { extendedExpression } from "./regular-expression.ts"

type Cells = Map<string, Value>

export class Jump {
  readonly kind: "break" | "continue" | "next" | "exit" | "return"
  readonly value: Value

  constructor(kind: Jump["kind"], value: Value = "") {
    this.kind = kind
    this.value = value
  }
}

/** Statements in one line's turn, and calls in calls. */
const steps_max = 10_000_000

const depth_max = 500

/** Compiled expressions that are kept: a program can make a new one for every line. */
const expressions_max = 1_000

/** The state of an awk program that runs. Its output is gathered, and written after each line. */
export class Interpreter {
  readonly #functions: ReadonlyMap<string, AwkFunction>
  readonly #process: Process
  readonly #globals = new Map<string, Value | Cells>()
  #locals: Map<string, Value | Cells> | undefined
  readonly #expressions = new Map<string, RegExp>()
  #record = ""
  #fields: Array<string> | undefined
  /** Files that this program has begun. */
  readonly #written = new Set<string>()
  #depth = 0
  #steps = 0
  output = ""
  /** What was written to commands, by command line. */
  readonly pipes = new Map<string, string>()

  constructor({ functions }: AwkProgram, process: Process) {
    this.#functions = functions
    this.#process = process
    for (const [name, value] of [
      ["FS", " "],
      ["OFS", " "],
      ["ORS", "\n"],
      ["RS", "\n"],
      ["SUBSEP", "\x1c"],
      ["NR", 0],
      ["FNR", 0],
      ["FILENAME", ""],
    ] as const)
      this.#globals.set(name, value)
    for (const [name, value] of process.env) this.#array("ENVIRON").set(name, new Input(value))
  }

  /** Where a name is found: among the parameters of the function that runs, or everywhere. */
  #scope(name: string): Map<string, Value | Cells> {
    return this.#locals?.has(name) ? this.#locals : this.#globals
  }

  get(name: string): Value {
    if (name === "NF") return this.#split().length
    const value = this.#scope(name).get(name)
    return value === undefined || value instanceof Map ? new Input("") : value
  }

  set(name: string, value: Value): void {
    if (name === "NF") {
      this.#fields = Array.from({ length: numberOf(value) }, (_, at) => this.#split()[at] ?? "")
      this.#join()
    } else this.#scope(name).set(name, value)
  }

  set record(text: string) {
    this.#record = text
    this.#fields = undefined
  }

  #array(name: string): Cells {
    const scope = this.#scope(name)
    const known = scope.get(name)
    if (known instanceof Map) return known
    const array: Cells = new Map()
    scope.set(name, array)
    return array
  }

  #isArray(value: Expression | undefined): value is Extract<Expression, { readonly type: "variable" }> {
    return value?.type === "variable" && this.#scope(value.name).get(value.name) instanceof Map
  }

  #split(): Array<string> {
    this.#fields ??= this.#fieldsOf(this.#record, textOf(this.get("FS")))
    return this.#fields
  }

  #fieldsOf(text: string, separator: string): Array<string> {
    if (text === "") return []
    if (separator === " ") return text.trim().split(/\s+/).filter(Boolean)
    return text.split(separator.length === 1 && separator !== "|" ? separator : this.#compiled(separator))
  }

  #join(): void {
    this.#record = this.#split().join(textOf(this.get("OFS")))
  }

  #expression(value: Expression, flags = ""): RegExp {
    return this.#compiled(value.type === "regex" ? value.source : textOf(this.evaluate(value)), flags)
  }

  #compiled(source: string, flags = ""): RegExp {
    const key = `${flags}/${source}`
    const known = this.#expressions.get(key)
    if (known) return known
    if (this.#expressions.size >= expressions_max) this.#expressions.clear()
    const made = new RegExp(extendedExpression(source), flags)
    this.#expressions.set(key, made)
    return made
  }

  #key(keys: ReadonlyArray<Expression>): string {
    return keys.map((key) => textOf(this.evaluate(key))).join(textOf(this.get("SUBSEP")))
  }

  #assign(target: Expression, value: Value): Value {
    if (target.type === "variable") this.set(target.name, value)
    else if (target.type === "element") this.#array(target.name).set(this.#key(target.keys), value)
    else if (target.type === "field") {
      const index = numberOf(this.evaluate(target.index))
      if (index === 0) this.record = textOf(value)
      else {
        const fields = this.#split()
        while (fields.length < index) fields.push("")
        fields[index - 1] = textOf(value)
        this.#join()
      }
    } else throw new AwkError("this cannot be assigned to")
    return value
  }

  evaluate(expression: Expression): Value {
    switch (expression.type) {
      case "number":
      case "string":
        return expression.value
      case "regex":
        return this.#expression(expression).test(this.#record) ? 1 : 0
      case "variable":
        return this.get(expression.name)
      case "element": {
        const array = this.#array(expression.name)
        const key = this.#key(expression.keys)
        const value = array.get(key) ?? new Input("")
        array.set(key, value)
        return value
      }
      case "field": {
        const index = numberOf(this.evaluate(expression.index))
        return new Input(index === 0 ? this.#record : (this.#split()[index - 1] ?? ""))
      }
      case "in":
        return this.#array(expression.name).has(this.#key(expression.keys)) ? 1 : 0
      case "unary": {
        const value = this.evaluate(expression.operand)
        if (expression.operator === "!") return isTrue(value) ? 0 : 1
        return expression.operator === "-" ? -numberOf(value) : numberOf(value)
      }
      case "step": {
        const before = numberOf(this.evaluate(expression.target))
        const after = before + (expression.operator === "++" ? 1 : -1)
        this.#assign(expression.target, after)
        return expression.prefix ? after : before
      }
      case "assign": {
        const value = this.evaluate(expression.value)
        if (expression.operator === "=") return this.#assign(expression.target, value)
        const before = this.evaluate(expression.target)
        return this.#assign(expression.target, calculate(expression.operator.charAt(0), before, value))
      }
      case "choice":
        return this.evaluate(isTrue(this.evaluate(expression.test)) ? expression.yes : expression.no)
      case "binary":
        return this.#binary(expression)
      case "call":
        return this.#call(expression.name, expression.args)
    }
  }

  #binary({ operator, left, right }: Extract<Expression, { readonly type: "binary" }>): Value {
    if (operator === "&&") return isTrue(this.evaluate(left)) && isTrue(this.evaluate(right)) ? 1 : 0
    if (operator === "||") return isTrue(this.evaluate(left)) || isTrue(this.evaluate(right)) ? 1 : 0
    const a = this.evaluate(left)
    if (operator === "~" || operator === "!~")
      return this.#expression(right).test(textOf(a)) === (operator === "~") ? 1 : 0
    return calculate(operator, a, this.evaluate(right))
  }

  #call(name: string, args: ReadonlyArray<Expression>): Value {
    const own = this.#functions.get(name)
    if (own) return this.#callOwn(own, args)
    const pure = pureFunctions.get(name)
    if (pure) return pure(...args.map((arg) => this.evaluate(arg)))
    const [first, second, third] = args
    const text = (value: Expression | undefined): string => (value ? textOf(this.evaluate(value)) : this.#record)
    switch (name) {
      case "length":
        return this.#isArray(first) ? this.#array(first.name).size : text(first).length
      case "rand":
        return this.#process.kernel.random.next()
      case "systime":
        return Math.floor(this.#process.kernel.wallClock / 1_000)
      case "split": {
        const array = this.#array(second?.type === "variable" ? second.name : "")
        const separator = third?.type === "regex" ? third.source : third ? text(third) : textOf(this.get("FS"))
        const parts = this.#fieldsOf(text(first), separator)
        array.clear()
        for (const [at, part] of parts.entries()) array.set(String(at + 1), new Input(part))
        return parts.length
      }
      case "match": {
        const found = second && this.#expression(second).exec(text(first))
        this.set("RSTART", found ? found.index + 1 : 0)
        this.set("RLENGTH", found ? found[0].length : -1)
        return found ? found.index + 1 : 0
      }
      case "sub":
      case "gsub": {
        const target: Expression = third ?? { type: "field", index: { type: "number", value: 0 } }
        const expression = first ? this.#expression(first, name === "gsub" ? "g" : "") : /(?!)/
        const replacement = text(second)
        let count = 0
        const changed = text(target).replace(expression, (match) => {
          count++
          return replacement.replace(/\\\\&|\\&|&/g, (all) => (all === "&" ? match : "&"))
        })
        if (count > 0) this.#assign(target, changed)
        return count
      }
      default:
        throw new AwkError(`undefined function ${name}`)
    }
  }

  #callOwn({ parameters, body }: AwkFunction, args: ReadonlyArray<Expression>): Value {
    if (this.#depth >= depth_max) throw new AwkError("functions call each other too deep")
    const locals = new Map<string, Value | Cells>()
    for (const [at, name] of parameters.entries()) {
      const arg = args[at]
      locals.set(
        name,
        this.#isArray(arg) ? this.#array(arg.name) : arg === undefined ? new Input("") : this.evaluate(arg),
      )
    }
    const before = this.#locals
    this.#locals = locals
    this.#depth++
    try {
      this.execute(body)
      return new Input("")
    } catch (error) {
      if (error instanceof Jump && error.kind === "return") return error.value
      throw error
    } finally {
      this.#locals = before
      this.#depth--
    }
  }

  execute(statement: Statement): void {
    if (++this.#steps > steps_max) throw new AwkError("the program does not end")
    switch (statement.type) {
      case "expression":
        this.evaluate(statement.value)
        return
      case "block":
        for (const one of statement.body) this.execute(one)
        return
      case "if":
        if (isTrue(this.evaluate(statement.test))) this.execute(statement.then)
        else if (statement.otherwise) this.execute(statement.otherwise)
        return
      case "loop": {
        const { test, update, body, first } = statement
        for (let isFirst = first; isFirst || test === undefined || isTrue(this.evaluate(test)); isFirst = false) {
          if (!this.#round(body)) return
          if (update) this.execute(update)
        }
        return
      }
      case "each":
        for (const key of [...this.#array(statement.array).keys()]) {
          this.set(statement.variable, new Input(key))
          if (!this.#round(statement.body)) return
        }
        return
      case "delete":
        if (statement.keys) this.#array(statement.name).delete(this.#key(statement.keys))
        else this.#array(statement.name).clear()
        return
      case "print":
        this.#print(statement)
        return
      case "exit":
      case "return":
        throw new Jump(statement.type, statement.value ? String(textOf(this.evaluate(statement.value))) : "")
      default:
        throw new Jump(statement.type)
    }
  }

  /** False: the loop ends. */
  #round(body: Statement): boolean {
    try {
      this.execute(body)
    } catch (error) {
      if (!(error instanceof Jump) || (error.kind !== "break" && error.kind !== "continue")) throw error
      return error.kind === "continue"
    }
    return true
  }

  #print({ formatted: isFormatted, args, to }: Extract<Statement, { readonly type: "print" }>): void {
    const values = args.map((arg) => textOf(this.evaluate(arg)))
    const [format = "", ...rest] = values
    const text = isFormatted
      ? formatted(format, rest).text
      : `${args.length === 0 ? this.#record : values.join(textOf(this.get("OFS")))}${textOf(this.get("ORS"))}`
    const target = to && textOf(this.evaluate(to.target))
    if (to === undefined || target === undefined || target === "/dev/stdout") this.output += text
    else if (to.operator === "|") this.pipes.set(target, (this.pipes.get(target) ?? "") + text)
    else if (target === "/dev/stderr") this.#process.descriptor(2).write(text)
    else {
      const isNew = to.operator === ">" && !this.#written.has(target)
      this.#written.add(target)
      this.#process.files.write(this.#process.path(target), text, { append: !isNew })
    }
  }
}
