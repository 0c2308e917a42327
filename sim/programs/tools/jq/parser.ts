import {
  attempt,
  binary,
  bound,
  branch,
  collect,
  combined,
  constant,
  define,
  each,
  type Filter,
  identity,
  index,
  iterate,
  pipe,
  reduce,
  slice,
} from "./filters.ts"
import { asText, JqError, type Json } from "./values.ts"

/** By rising precedence. */
const levels: ReadonlyArray<RegExp> = [
  /\|(?!=)/y,
  /,/y,
  /\/\/(?!=)/y,
  /([-+*/%|]|\/\/)?=(?!=)/y,
  /or\b/y,
  /and\b/y,
  /[=!]=|[<>]=?/y,
  /[-+](?!=)/y,
  /(\*|%|\/(?!\/))(?!=)/y,
]

const call =
  (name: string, args: ReadonlyArray<Filter> = []): Filter =>
  (input, scope) => {
    const callable = scope.names.get(name)
    if (callable === undefined)
      throw new SyntaxError(`${name} is not defined${name.startsWith("$") ? "" : ", or not simulated"}`)
    scope.spend()
    return callable(input, args, scope)
  }

/** Compiles a program of jq, by recursive descent. Errors: SyntaxError. */
export class Parser {
  readonly #source: string
  #at = 0

  constructor(source: string) {
    this.#source = source
  }

  program(): Filter {
    if (this.#take(/$/y) !== undefined) return identity
    const filter = this.#expression()
    this.#expect(/$/y)
    return filter
  }

  #match(pattern: RegExp): string | undefined {
    pattern.lastIndex = this.#at
    const [found] = pattern.exec(this.#source) ?? []
    this.#at += found?.length ?? 0
    return found
  }

  #take(pattern: RegExp): string | undefined {
    this.#match(/(\s|#.*)*/y)
    return this.#match(pattern)
  }

  #expect(pattern: RegExp): string {
    const found = this.#take(pattern)
    if (found !== undefined) return found
    throw new SyntaxError(`syntax error, unexpected ${this.#source.slice(this.#at, this.#at + 12) || "end of file"}`)
  }

  #until(end: RegExp): Filter {
    const filter = this.#expression()
    this.#expect(end)
    return filter
  }

  #expression(level = 0): Filter {
    const operator = levels[level]
    if (operator === undefined) return this.#binding()
    let left = this.#expression(level + 1)
    for (let symbol = this.#take(operator); symbol; symbol = this.#take(operator))
      left = binary(symbol, left, this.#expression(level + 1))
    return left
  }

  #binding(): Filter {
    if (this.#take(/-/y)) return binary("-", constant(0), this.#postfix())
    const source = this.#postfix()
    if (!this.#take(/as\b/y)) return source
    const [name, , body] = [this.#expect(/\$\w+/y), this.#expect(/\|/y), this.#expression()]
    return each(source, (value, input, scope) => body(input, bound(scope, name, constant(value))))
  }

  #postfix(): Filter {
    for (let target = this.#primary(); ; ) {
      const field = this.#take(/\.[a-zA-Z_]\w*/y)
      if (field) target = index(target, constant(field.slice(1)))
      else if (this.#take(/\."/y)) target = index(target, this.#text())
      else if (this.#take(/\?/y)) target = attempt(target)
      else if (this.#take(/\.?\[/y)) target = this.#subscript(target)
      else return target
    }
  }

  #subscript(target: Filter): Filter {
    if (this.#take(/]/y)) return pipe(target, iterate)
    if (this.#take(/:/y)) return slice(target, constant(0), this.#until(/]/y))
    const key = this.#expression()
    if (this.#expect(/[:\]]/y) === "]") return index(target, key)
    return slice(target, key, this.#take(/]/y) ? constant(null) : this.#until(/]/y))
  }

  #primary(): Filter {
    if (this.#take(/(?=\.[a-zA-Z_"])/y) !== undefined) return identity
    const token = this.#expect(/\d+(\.\d+)?(e[-+]?\d+)?|[$@]?\w+|\.\.?|["([{]/y)
    if (/^(\d|(true|false|null)$)/.test(token)) return constant(/^\d/.test(token) ? Number(token) : JSON.parse(token))
    switch (token) {
      case ".":
        return identity
      case "..":
        return call("recurse/0")
      case '"':
        return this.#text()
      case "(":
        return this.#until(/\)/y)
      case "[":
        return this.#take(/]/y) ? constant([]) : collect(this.#until(/]/y))
      case "{":
        return this.#object()
      case "if":
        return this.#conditional()
      case "try":
        return attempt(this.#postfix(), this.#take(/catch\b/y) ? this.#postfix() : undefined)
      case "reduce": {
        const [source, , name] = [this.#postfix(), this.#expect(/as\b/y), this.#expect(/\$\w+/y), this.#expect(/\(/y)]
        return reduce(source, name, this.#until(/;/y), this.#until(/\)/y))
      }
      case "def": {
        const [name = "", ...parameters] = this.#expect(/\w+\s*(\([^)]*\))?\s*:/y).match(/[$\w]+/g) ?? []
        return define(name, parameters, this.#until(/;/y), this.#expression())
      }
    }
    if (token.startsWith("$")) return call(token)
    if (token.startsWith("@") && this.#take(/"/y)) return this.#text(call(`${token}/0`))
    const args: Array<Filter> = []
    for (let separator = this.#match(/\(/y); separator && separator !== ")"; separator = this.#expect(/[;)]/y))
      args.push(this.#expression())
    return call(`${token}/${args.length}`, args)
  }

  #conditional(): Filter {
    const [condition, yes, word] = [this.#until(/then\b/y), this.#expression(), this.#expect(/(elif|else|end)\b/y)]
    return branch(
      condition,
      yes,
      word === "end" ? identity : word === "elif" ? this.#conditional() : this.#until(/end\b/y),
    )
  }

  /** After its first quote. `quoting`: what is done to the values in it. */
  #text(quoting: Filter = identity): Filter {
    const parts: Array<Filter> = []
    for (;;) {
      parts.push(
        constant(
          JSON.parse(
            `"${this.#match(/([^"\\]|\\[^(])*/y)
              ?.replaceAll("\n", "\\n")
              .replaceAll("\t", "\\t")}"`,
          ),
        ),
      )
      if (this.#expect(/"|\\\(/y) === '"') return combined(parts, (values) => values.map(asText).join(""))
      parts.push(pipe(this.#until(/\)/y), quoting))
    }
  }

  #object(): Filter {
    const parts: Array<Filter> = []
    while (!this.#take(/}/y)) {
      const start = this.#expect(/\$?\w+|["(]/y)
      const key = start === '"' ? this.#text() : start === "(" ? this.#until(/\)/y) : constant(start.replace("$", ""))
      let value = this.#take(/:/y) ? this.#expression(2) : start.startsWith("$") ? call(start) : index(identity, key)
      while (this.#take(/\|/y)) value = pipe(value, this.#expression(2))
      parts.push(key, value)
      this.#expect(/,|(?=})/y)
    }
    return combined(parts, (values) => {
      const map = new Map<string, Json>()
      for (let at = 0; at < values.length; at += 2) {
        const key = values[at]
        if (typeof key !== "string") throw new JqError("Object keys must be strings")
        map.set(key, values[at + 1] ?? null)
      }
      return map
    })
  }
}
