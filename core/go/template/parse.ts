import * as Result from "effect/Result"
import { lex, type Piece, syntaxError, type Token } from "./lex.ts"
import { templateLimits } from "./limits.ts"

/** An expression with a value. `path` lists the fields taken from it, and `left` is its position (see Token). */
export type Expression = ExpressionKind & { readonly left: number }

type ExpressionKind =
  | { readonly kind: "dot" | "literal"; readonly value?: unknown; readonly path: ReadonlyArray<string> }
  | { readonly kind: "variable"; readonly name: string; readonly path: ReadonlyArray<string> }
  | { readonly kind: "function"; readonly name: string; readonly path: ReadonlyArray<string> }
  | { readonly kind: "group"; readonly pipeline: Pipeline; readonly path: ReadonlyArray<string> }

/** A function or field and its arguments. */
export interface Call {
  readonly head: Expression
  readonly args: ReadonlyArray<Expression>
}

/** Commands separated by |, each with the one before as its last argument; the result may be kept in variables. */
export interface Pipeline {
  readonly variables: ReadonlyArray<string>
  readonly declares: boolean
  readonly calls: ReadonlyArray<Call>
}

export type Node =
  | { readonly kind: "text"; readonly text: string }
  | { readonly kind: "print"; readonly pipeline: Pipeline }
  | { readonly kind: "break" | "continue" }
  | { readonly kind: "template"; readonly name: string; readonly pipeline: Pipeline | undefined }
  | {
      readonly kind: "if" | "with" | "range"
      readonly pipeline: Pipeline
      readonly then: Nodes
      readonly otherwise: Nodes
    }

export type Nodes = ReadonlyArray<Node>

export interface Parsed {
  readonly nodes: Nodes
  /** What `define` and `block` declare, by name. */
  readonly templates: ReadonlyMap<string, Nodes>
}

/** Parses a Go template (text/template). Common errors have Go's wording. */
export function parse(source: string, knows: (name: string) => boolean, name = ""): Result.Result<Parsed, string> {
  const pieces = lex(source, name)
  if (Result.isFailure(pieces)) return Result.fail(pieces.failure)
  const parser = new Parser(pieces.success, knows)
  try {
    return Result.succeed({ nodes: parser.nodes([]), templates: parser.templates })
  } catch (error) {
    if (error instanceof Syntax) return Result.fail(syntaxError(source, name, parser.left, error.message))
    throw error
  }
}

/** Carries a syntax error out of the recursive descent, and no further. */
class Syntax extends Error {}

/** What an action may refer to. */
interface Scope {
  /** The declared variables, innermost last. */
  readonly variables: Array<string>
  /** How many `range` blocks are around the action. */
  loops: number
}

class Parser {
  readonly templates = new Map<string, Nodes>()
  /** The position of the action that is being read (see Token). */
  left = 0
  /** The word that ended the last list of nodes, and what followed it. */
  #end: { readonly word: string; readonly rest: ReadonlyArray<Token> } | undefined
  #position = 0
  #depth = 0
  #scope: Scope = { variables: ["$"], loops: 0 }
  readonly #pieces: ReadonlyArray<Piece>
  readonly #knows: (name: string) => boolean

  constructor(pieces: ReadonlyArray<Piece>, knows: (name: string) => boolean) {
    this.#pieces = pieces
    this.#knows = knows
  }

  /** Nodes up to one of the words in `until`, or to the end of the template when there are none. */
  nodes(until: ReadonlyArray<string>): Nodes {
    const nodes: Node[] = []
    for (;;) {
      const piece = this.#pieces[this.#position++]
      if (piece === undefined) {
        this.left = 0
        if (until.length > 0) throw new Syntax("unexpected EOF")
        return nodes
      }
      if ("text" in piece) {
        nodes.push({ kind: "text", text: piece.text })
        continue
      }
      const [first, ...rest] = piece.action
      this.left = first?.left ?? this.left
      const word = first?.kind === "word" ? first.text : ""
      if (word === "end" || word === "else") {
        if (!until.includes(word)) throw new Syntax(`unexpected {{${word}}}`)
        if (word === "end" && rest.length > 0) throw new Syntax("unexpected token in end")
        this.#end = { word, rest }
        return nodes
      }
      if (word === "if" || word === "with" || word === "range") nodes.push(this.#block(word, rest))
      else if (word === "break" || word === "continue") nodes.push(this.#jump(word, rest))
      else if (word === "template" || word === "block" || word === "define") nodes.push(...this.#named(word, rest))
      else nodes.push({ kind: "print", pipeline: this.#pipeline(piece.action) })
    }
  }

  #block(kind: "if" | "with" | "range", tokens: ReadonlyArray<Token>): Node {
    if (tokens.length === 0) throw new Syntax(`missing value for ${kind}`)
    const scope = this.#scope
    const declared = scope.variables.length
    const loops = kind === "range" ? 1 : 0
    this.#enter()
    const pipeline = this.#pipeline(tokens)
    scope.loops += loops
    const then = this.nodes(["else", "end"])
    scope.loops -= loops
    const otherwise = this.#end?.word === "else" ? this.#otherwise(this.#end.rest) : []
    scope.variables.length = declared
    this.#depth--
    return { kind, pipeline, then, otherwise }
  }

  #otherwise([next, ...rest]: ReadonlyArray<Token>): Nodes {
    if (next === undefined) return this.nodes(["end"])
    if (next.kind === "word" && (next.text === "if" || next.text === "with")) return [this.#block(next.text, rest)]
    throw new Syntax("unexpected token in else")
  }

  #jump(kind: "break" | "continue", rest: ReadonlyArray<Token>): Node {
    if (rest.length > 0) throw new Syntax(`unexpected token in {{${kind}}}`)
    if (this.#scope.loops === 0) throw new Syntax(`{{${kind}}} outside {{range}}`)
    return { kind }
  }

  /** `define` declares a template, `template` calls one, and `block` does both. */
  #named(word: "template" | "block" | "define", [first, ...rest]: ReadonlyArray<Token>): Nodes {
    if (first?.kind !== "string") throw new Syntax(`unexpected token in ${word} clause`)
    if (word === "define" && (this.#depth > 0 || rest.length > 0)) throw new Syntax("unexpected <define> in command")
    const name = first.text
    const pipeline = rest.length > 0 ? this.#pipeline(rest) : undefined
    if (word !== "template") {
      if (this.templates.has(name))
        throw new Syntax(`template: multiple definition of template ${JSON.stringify(name)}`)
      const outer = this.#scope
      this.#scope = { variables: ["$"], loops: 0 }
      this.#enter()
      this.templates.set(name, this.nodes(["end"]))
      this.#depth--
      this.#scope = outer
    }
    return word === "define" ? [] : [{ kind: "template", name, pipeline }]
  }

  #enter(): void {
    if (++this.#depth > templateLimits.depth)
      throw new Syntax(`blocks are nested more than ${templateLimits.depth} deep`)
  }

  #pipeline(tokens: ReadonlyArray<Token>): Pipeline {
    if (tokens.length === 0) throw new Syntax("missing value for command")
    return new ExpressionReader(tokens, this.#knows, this.#scope.variables).pipeline(false)
  }
}

class ExpressionReader {
  #at = 0
  #depth = 0
  readonly #tokens: ReadonlyArray<Token>
  readonly #knows: (name: string) => boolean
  /** The variables in scope. Declarations are added to it. */
  readonly #declared: Array<string>

  constructor(tokens: ReadonlyArray<Token>, knows: (name: string) => boolean, declared: Array<string>) {
    this.#tokens = tokens
    this.#knows = knows
    this.#declared = declared
  }

  pipeline(inner: boolean): Pipeline {
    if (++this.#depth > templateLimits.depth) throw new Syntax("max expression depth exceeded")
    const { variables, declares } = this.#variables()
    if (variables.length > 2) throw new Syntax("too many declarations in command")
    this.#declared.push(...variables)
    if (this.#declared.length > templateLimits.variables) throw new Syntax("too many variables")
    const calls = [this.#call()]
    while (this.#take("|")) calls.push(this.#call())
    if (inner ? !this.#take(")") : this.#at < this.#tokens.length)
      throw new Syntax(inner ? "unclosed left paren" : "unexpected token in command")
    this.#depth--
    return { variables, declares, calls }
  }

  #variables(): { readonly variables: ReadonlyArray<string>; readonly declares: boolean } {
    const names: string[] = []
    let at = this.#at
    for (;;) {
      const token = this.#tokens[at]
      const after = this.#tokens[at + 1]
      if (token?.kind !== "variable" || after?.kind !== "punctuation") return { variables: [], declares: false }
      names.push(token.text)
      at += 2
      if (after.text === ",") continue
      if (after.text !== ":=" && after.text !== "=") return { variables: [], declares: false }
      this.#at = at
      return { variables: names, declares: after.text === ":=" }
    }
  }

  #call(): Call {
    const head = this.#expression()
    if (head === undefined) throw new Syntax("missing value for command")
    const args: Expression[] = []
    for (let next = this.#expression(); next !== undefined; next = this.#expression()) args.push(next)
    if (args.length > templateLimits.args) throw new Syntax("too many arguments")
    return { head, args }
  }

  #expression(): Expression | undefined {
    const token = this.#tokens[this.#at]
    if (token === undefined) return undefined
    if (token.kind === "punctuation") return this.#punctuation(token.text, token.left)
    this.#at++
    const left = token.left
    if (token.kind === "field") return { kind: "dot", path: [token.text, ...this.#path()], left }
    if (token.kind === "variable" && !this.#declared.includes(token.text))
      throw new Syntax(`undefined variable ${JSON.stringify(token.text)}`)
    if (token.kind === "variable") return { kind: "variable", name: token.text, path: this.#path(), left }
    if (token.kind === "string") return { kind: "literal", value: token.text, path: this.#path(), left }
    if (token.kind === "number") return { kind: "literal", value: token.value, path: [], left }
    return this.#word(token.text, left)
  }

  #punctuation(text: string, left: number): Expression | undefined {
    if (text === ".") {
      this.#at++
      return { kind: "dot", path: [], left }
    }
    if (text !== "(") return undefined
    this.#at++
    const pipeline = this.pipeline(true)
    return { kind: "group", pipeline, path: this.#path(), left }
  }

  #word(name: string, left: number): Expression {
    if (name === "true" || name === "false") return { kind: "literal", value: name === "true", path: [], left }
    if (name === "nil") return { kind: "literal", value: undefined, path: [], left }
    if (!this.#knows(name)) throw new Syntax(`function ${JSON.stringify(name)} not defined`)
    return { kind: "function", name, path: this.#path(), left }
  }

  /** The fields that follow directly: `.B.C` of `.A.B.C`. */
  #path(): ReadonlyArray<string> {
    const path: string[] = []
    for (;;) {
      const token = this.#tokens[this.#at]
      if (token?.kind !== "field" || !token.attached) return path
      path.push(token.text)
      this.#at++
    }
  }

  #take(text: string): boolean {
    const token = this.#tokens[this.#at]
    if (token?.kind !== "punctuation" || token.text !== text) return false
    this.#at++
    return true
  }
}
