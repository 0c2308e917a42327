import * as Result from "effect/Result"
import {
  functions,
  GoStruct,
  goPrint,
  headerFunctions,
  isTrue,
  NotAString,
  TemplateError,
  type TemplateFunction,
} from "./functions.ts"
import { templateLimits } from "./limits.ts"
import { type Call, type Expression, type Node, type Nodes, type Parsed, type Pipeline, parse } from "./parse.ts"

export { functions, headerFunctions }

export interface RunOptions {
  /** Go's name of the data's type, for messages. */
  readonly type: string
  /** Whether a missing field is an error instead of "<no value>". This applies only to the data's top-level fields. */
  readonly strict?: boolean
  /** The wording of the error for a missing field: that for a Go struct ("type", the default) or for a map ("key"). */
  readonly missing?: "type" | "key"
  /** Nested objects whose missing fields are errors too, each with the name of its Go type. */
  readonly types?: ReadonlyMap<unknown, string>
  /**
   * Whether the data has exactly Go's types, with structs as GoStruct. What Go refuses is then an error: a missing key
   * of a map (`missingkey=error`), a range over a string or struct, arguments for a field.
   */
  readonly isTyped?: boolean
  /** Functions that replace the built-in ones of the same name. */
  readonly functions?: ReadonlyMap<string, TemplateFunction>
}

export interface Template {
  run(data: unknown, options: RunOptions): Result.Result<string, string>
}

export interface CompileOptions {
  /** The template's name in messages. docker's formats have none. */
  readonly name?: string
  /** The functions that the template may use; by default all. */
  readonly functions?: ReadonlyMap<string, TemplateFunction>
}

/** Reads a Go template. Neither this nor running it throws, whatever the source: see `templateLimits`. */
export function compile(source: string, options: CompileOptions = {}): Result.Result<Template, string> {
  const { name = "" } = options
  const known = options.functions ?? functions
  const parsed = parse(source, (word) => known.has(word), name)
  if (Result.isFailure(parsed)) return Result.fail(parsed.failure)
  return Result.succeed({
    run(data, more) {
      try {
        const options = { ...more, functions: more.functions ?? known }
        return Result.succeed(new Run(data, options, { ...parsed.success, source, name }).output())
      } catch (error) {
        if (error instanceof TemplateError) return Result.fail(`template: ${error.message}`)
        throw error
      }
    },
  })
}

interface Variable {
  readonly name: string
  value: unknown
}

/** The `break` or `continue` that ended a list of nodes early, if any. */
type Jump = "break" | "continue" | undefined

type Block = Extract<Node, { readonly otherwise: Nodes }>

class Run {
  readonly #root: unknown
  readonly #options: RunOptions
  readonly #parsed: Parsed
  readonly #source: string
  readonly #name: string
  /** The variables in scope, innermost last. */
  #variables: Array<Variable> = []
  #text = ""
  #depth = 0
  #steps = 0
  #chars = 0

  constructor(
    root: unknown,
    options: RunOptions,
    template: Parsed & { readonly source: string; readonly name: string },
  ) {
    this.#root = root
    this.#options = options
    this.#parsed = template
    this.#source = template.source
    this.#name = template.name
  }

  output(): string {
    this.#template(this.#parsed.nodes, this.#root)
    return this.#text
  }

  /** Runs a template in a new scope, so that it sees none of its caller's variables. */
  #template(nodes: Nodes, dot: unknown): void {
    const outer = this.#variables
    this.#variables = [{ name: "$", value: dot }]
    this.#nodes(nodes, dot)
    this.#variables = outer
  }

  #nodes(nodes: Nodes, dot: unknown): Jump {
    this.#enter()
    let jump: Jump
    for (const node of nodes) {
      jump = this.#node(node, dot)
      if (jump !== undefined) break
    }
    this.#depth--
    return jump
  }

  #node(node: Node, dot: unknown): Jump {
    this.#step()
    switch (node.kind) {
      case "text":
        this.#write(node.text)
        return undefined
      case "print": {
        const value = this.#pipeline(node.pipeline, dot)
        if (node.pipeline.variables.length === 0) this.#write(goPrint(value))
        return undefined
      }
      case "break":
      case "continue":
        return node.kind
      case "template": {
        const nodes = this.#parsed.templates.get(node.name)
        if (nodes === undefined) throw this.#failure(`template ${JSON.stringify(node.name)} not defined`)
        this.#template(nodes, node.pipeline && this.#pipeline(node.pipeline, dot))
        return undefined
      }
      default: {
        const declared = this.#variables.length
        const jump = node.kind === "range" ? this.#range(node, dot) : this.#branch(node, dot)
        this.#variables.length = declared
        return jump
      }
    }
  }

  #branch({ kind, pipeline, then, otherwise }: Block, dot: unknown): Jump {
    const value = this.#pipeline(pipeline, dot)
    return isTrue(value) ? this.#nodes(then, kind === "with" ? value : dot) : this.#nodes(otherwise, dot)
  }

  #range({ pipeline, then, otherwise }: Block, dot: unknown): Jump {
    const value = this.#pipeline(pipeline, dot)
    const isScalar = typeof value === "string" || typeof value === "boolean"
    if (this.#options.isTyped && (isScalar || value instanceof GoStruct))
      throw this.#failure(`range can't iterate over ${goPrint(value)}`)
    const declared = this.#variables.length
    let isEmpty = true
    for (const [key, item] of entriesOf(value)) {
      isEmpty = false
      const [first, second] = pipeline.variables
      if (first !== undefined) this.#variable(first).value = second === undefined ? item : key
      if (second !== undefined) this.#variable(second).value = item
      const jump = this.#nodes(then, item)
      this.#variables.length = declared
      if (jump === "break") break
    }
    return isEmpty ? this.#nodes(otherwise, dot) : undefined
  }

  #pipeline({ calls, variables, declares }: Pipeline, dot: unknown): unknown {
    this.#enter()
    let piped: ReadonlyArray<unknown> = []
    for (const call of calls) piped = [this.#call(call, dot, piped)]
    const [value] = piped
    for (const name of variables) {
      if (declares) this.#variables.push({ name, value })
      else this.#variable(name).value = value
    }
    this.#depth--
    return value
  }

  #call(call: Call, dot: unknown, piped: ReadonlyArray<unknown>): unknown {
    const name = call.head.kind === "function" ? call.head.name : undefined
    const args: Array<unknown> = []
    for (const arg of call.args) {
      const value = this.#value(arg, dot, [])
      // `and` and `or` evaluate no argument after the one that decides.
      if ((name === "and" || name === "or") && isTrue(value) === (name === "or")) return value
      args.push(value)
    }
    return this.#value(call.head, dot, [...args, ...piped], call)
  }

  #value(expression: Expression, dot: unknown, args: ReadonlyArray<unknown>, call?: Call): unknown {
    this.#step()
    try {
      const { kind, path } = expression
      if (this.#options.isTyped && args.length > 0 && (kind !== "function" || path.length > 0))
        throw new TemplateError(`can't give argument to non-function ${nameOf(expression)}`)
      const last = path.length - 1
      const start = this.#start(expression, dot, last < 0 ? args : [])
      const value = path.reduce((inner: unknown, field, i) => this.#field(inner, field, i === last ? args : []), start)
      if (typeof value === "string") this.#count(value)
      return value
    } catch (error) {
      // Functions throw a RangeError for a count or length that JavaScript cannot handle.
      const isUnplaced = error instanceof RangeError || (error instanceof TemplateError && !error.isPlaced)
      if (!isUnplaced) throw error
      const argument = error instanceof NotAString ? call?.args[error.position] : undefined
      const at = call && !argument ? textOf(call) : nameOf(argument ?? expression)
      throw new TemplateError(
        `${this.#name}${this.#place(argument ?? expression)}: executing ${JSON.stringify(this.#name)} at <${at}>: ${error.message}`,
        true,
      )
    }
  }

  #variable(name: string): Variable {
    const found = this.#variables.findLast((one) => one.name === name)
    if (found === undefined) throw this.#failure(`undefined variable: ${name}`)
    return found
  }

  #write(text: string): void {
    this.#count(text)
    this.#text += text
  }

  #count(text: string): void {
    this.#chars += text.length
    if (this.#chars > templateLimits.chars) throw this.#failure("the template produces too much text")
  }

  #step(): void {
    if (++this.#steps > templateLimits.steps)
      throw this.#failure(`the template takes more than ${templateLimits.steps} steps`)
  }

  #enter(): void {
    this.#step()
    if (++this.#depth > templateLimits.depth)
      throw this.#failure(`exceeded maximum template depth (${templateLimits.depth})`)
  }

  /** An error that belongs to no expression. */
  #failure(message: string): TemplateError {
    return new TemplateError(`${this.#name}: ${message}`, true)
  }

  /** An expression's position as ":LINE:COLUMN". As in Go, lines count from 1 and columns from 0. */
  #place(expression: Expression): string {
    const before = this.#source.slice(0, this.#source.length - expression.left + chained(expression)).split("\n")
    return `:${before.length}:${before.at(-1)?.length ?? 0}`
  }

  #start(expression: Expression, dot: unknown, args: ReadonlyArray<unknown>): unknown {
    switch (expression.kind) {
      case "dot":
        return dot
      case "literal":
        return expression.value
      case "variable":
        return this.#variable(expression.name).value
      case "group":
        return this.#pipeline(expression.pipeline, dot)
      case "function": {
        const run = this.#options.functions?.get(expression.name) ?? functions.get(expression.name)
        return run?.(...args)
      }
    }
  }

  #field(value: unknown, name: string, args: ReadonlyArray<unknown>): unknown {
    if (typeof value !== "object" || value === null) {
      if (value === undefined || value === null) return undefined
      throw new TemplateError(`can't evaluate field ${name} in type ${typeof value}`)
    }
    const isThere = Object.prototype.propertyIsEnumerable.call(value, name)
    if (this.#options.isTyped && !isThere && !(value instanceof GoStruct))
      throw new TemplateError(`map has no entry for key ${JSON.stringify(name)}`)
    const own = value === this.#root && this.#options.strict === true ? this.#options.type : undefined
    const type = own ?? this.#options.types?.get(value)
    if (!isThere && type !== undefined) {
      const isKey = this.#options.missing === "key"
      throw new TemplateError(
        isKey ? `map has no entry for key ${JSON.stringify(name)}` : `can't evaluate field ${name} in type ${type}`,
      )
    }
    const field: unknown = isThere ? Reflect.get(value, name) : undefined
    return typeof field === "function" ? field(...args) : field
  }
}

/** The offset to add to an expression's position: Go reports a chain of fields at its second one. */
const chained = ({ kind, path }: Expression): number =>
  kind === "dot" && path[0] !== undefined && path.length > 1 ? path[0].length + 1 : 0

/** A call as an error message quotes it: a function with its arguments, or otherwise only the head. */
const textOf = ({ head, args }: Call): string =>
  head.kind === "function" ? [head, ...args].map(nameOf).join(" ") : nameOf(head)

function nameOf(expression: Expression): string {
  const fields = expression.path.map((field) => `.${field}`).join("")
  if (expression.kind === "literal") return JSON.stringify(expression.value ?? null)
  if (expression.kind === "dot") return fields === "" ? "." : fields
  return expression.kind === "variable" || expression.kind === "function" ? expression.name + fields : fields
}

function* entriesOf(value: unknown): Iterable<readonly [key: unknown, item: unknown]> {
  if (Array.isArray(value)) yield* value.entries()
  else if (typeof value === "number") for (let i = 0; i < value; i++) yield [i, i]
  else if (typeof value === "object" && value !== null)
    yield* Object.entries(value).sort(([a], [b]) => (a < b ? -1 : a > b ? 1 : 0))
}
