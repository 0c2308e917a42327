// TypeScript's `experimentalDecorators` and `emitDecoratorMetadata`: decorators move behind their class, as calls. The result is TypeScript still.
const { notSimulated } = require("internal/system")

/** A type is known by what its name is when the program runs, as no other file is read. */
const helpers = `
function __decorate(decorators, target, key, isField) {
  let result = key === undefined ? target : isField ? undefined : Object.getOwnPropertyDescriptor(target, key)
  for (const decorate of decorators.reverse()) result = (key === undefined ? decorate(result) : decorate(target, key, result)) || result
  if (key !== undefined && result) Object.defineProperty(target, key, result)
  return result
}
function __parameter(index, decorate) { return (target, key) => void decorate(target, key, index) }
function __metadata(key, value) { return Reflect.metadata ? Reflect.metadata(key, value) : () => {} }
function __typeOf(read) {
  let value
  try { value = read() } catch {}
  if (typeof value === "function") return value
  const kinds = Object.values(value ?? {}).map((member) => typeof member)
  return kinds.includes("number") ? Number : kinds.includes("string") ? String : Object
}
`

const modifiers =
  /^(static|public|private|protected|readonly|override|declare|abstract|async|get|set|\*|export|default)$/
const typeRules = [
  [/^(void|undefined|null|never)$/, "void 0"],
  [/^(string|["'`].*)$/s, "String"],
  [/^(number|-? ?\d\S*)$/, "Number"],
  [/^(boolean|true|false)$/, "Boolean"],
  [/^bigint$/, "BigInt"],
  [/^symbol$/, "Symbol"],
  [/^\(\) =>/, "Function"],
  [/\[\]$/, "Array"],
  [/^(any|unknown|object|this)$/, "Object"],
]

class Rewriter {
  #source
  #tokens
  #options
  /** The tokens' texts. Those within strings and templates are no brackets. */
  #words
  /** The first token of each decorator, by its last. */
  #decorators = new Map()

  constructor(source, tokens, options) {
    this.#source = source
    this.#tokens = tokens
    this.#options = options
    this.#words = tokens.map(({ start, end, isText }) => (isText ? "''" : source.slice(start, end)))
    for (let at = 0; at < tokens.length; at++) {
      if (this.#words[at] !== "@") continue
      const first = at
      for (at = this.#closing(at + 1); this.#words[at + 1] === "."; ) at += 2
      if (this.#words[at + 1] === "<") at = this.#closing(at + 1)
      if (this.#words[at + 1] === "(") at = this.#closing(at + 1)
      this.#decorators.set(at, first)
    }
  }

  rewrite() {
    const edits = [...this.#decorators].map(([last, first]) => {
      const [start, end] = [this.#tokens[first].start, this.#tokens[last].end]
      return [start, end, this.#source.slice(start, end).replace(/[^\n]/g, " ")]
    })
    for (const [at, { contextId }] of this.#tokens.entries())
      if (this.#words[at] === "class" && contextId !== null && this.#words[at + 1] !== ":")
        edits.push(...this.#class(at))
    let text = this.#source
    for (const [start, end, put] of edits.sort((a, b) => b[0] - a[0] || b[1] - a[1]))
      text = text.slice(0, start) + put + text.slice(end)
    return text + helpers
  }

  /** The last token of the brackets that open at a token, or that token. */
  #closing(first) {
    for (let at = first, depth = 0; at < this.#words.length; at++) {
      const [word, { isType }] = [this.#words[at], this.#tokens[at]]
      depth += /^([([{]|\$\{)$/.test(word) || (isType && word === "<") ? 1 : 0
      depth -= /^[)\]}]$/.test(word) || (isType && word === ">") ? 1 : 0
      if (depth <= 0) return at
    }
    return first
  }

  /** The indices from `first` on, with one for all that is in brackets, as long as `holds`. */
  #level(first, holds) {
    const found = []
    for (let at = first; at < this.#words.length && holds(at); at = this.#closing(at) + 1) found.push(at)
    return found
  }

  /** In one line, unless it has statements. */
  #expression(first, last) {
    const tokens = this.#tokens.slice(first, last + 1)
    const whole = this.#source.slice(tokens[0].start, tokens.at(-1).end)
    if (/=>\s*\{|\)\s*\{|`/.test(whole)) return whole
    return tokens.map(({ start, end }) => this.#source.slice(start, end)).join(" ")
  }

  /** The decorators and modifiers before a token. */
  #before(token) {
    const [decorators, words] = [[], []]
    for (let at = token - 1; ; at--) {
      const first = this.#decorators.get(at)
      if (first !== undefined) decorators.unshift(this.#expression(first + 1, at))
      else if (modifiers.test(this.#words[at])) words.push(this.#words[at])
      else return { decorators, words }
      at = first ?? at
    }
  }

  /** The value for the annotation that may begin at a token. */
  #type(first, otherwise = "Object") {
    const colon = first + Number(/^[?!]$/.test(this.#words[first]))
    if (this.#words[colon] !== ":") return otherwise
    const parts = this.#level(colon + 1, (at) => this.#tokens[at].isType && !/^[;,)]$/.test(this.#words[at]))
    const pairs = { "(": "()", "[": "[]", "{": "{}", "<": "" }
    const members = parts
      .map((at) => (Object.hasOwn(pairs, this.#words[at]) ? pairs[this.#words[at]] : this.#words[at]))
      .join(" ")
      .split("|")
      .map((member) => member.trim())
      .filter(Boolean)
    const { strict, strictNullChecks = strict } = this.#options
    const kept = strictNullChecks ? members : members.filter((member) => !/^(null|undefined)$/.test(member))
    const values = new Set(
      kept.map(
        (member) =>
          typeRules.find(([pattern]) => pattern.test(member))?.[1] ??
          (/^[\w$]+( \. [\w$]+)*$/.test(member) ? `__typeOf(() => ${member})` : "Object"),
      ),
    )
    return values.size === 1 ? [...values][0] : "Object"
  }

  /** The decorators of the parameters in the parentheses at a token, and their types. */
  #parameters(open) {
    const [close, decorators, types] = [this.#closing(open), [], []]
    const own = this.#level(open + 1, (at) => at < close)
    const starts = own.filter((at) => at === open + 1 || (this.#words[at - 1] === "," && !this.#tokens[at - 1].isType))
    const ends = new Map([...this.#decorators].map(([last, first]) => [first, last]))
    for (const [index, start] of starts.entries()) {
      let at = start
      for (; ends.has(at); at = ends.get(at) + 1)
        decorators.push(`__parameter(${index}, ${this.#expression(at + 1, ends.get(at))})`)
      while (modifiers.test(this.#words[at]) && !/^[:,)?=]$/.test(this.#words[at + 1])) at++
      types.push(this.#type(this.#closing(at) + 1))
    }
    return { decorators, types: `[${types.join(", ")}]`, first: types[0], close }
  }

  #list(decorators, types) {
    const metadata = Object.entries(this.#options.emitDecoratorMetadata ? types : {})
    return `[${[...decorators, ...metadata.map(([key, value]) => `__metadata("design:${key}", ${value})`)].join(", ")}]`
  }

  /** The call for a member whose name begins at a token; "" without decorators. */
  #member(owner, key) {
    const { decorators, words } = this.#before(key)
    const last = this.#closing(key)
    const open = this.#words[last + 1] === "<" ? this.#closing(last + 1) + 1 : last + 1
    const parameters = this.#words[open] === "(" ? this.#parameters(open) : undefined
    const all = [...decorators, ...(parameters?.decorators ?? [])]
    if (all.length === 0) return ""
    const returned = parameters && this.#type(parameters.close + 1, words.includes("async") ? "Promise" : "void 0")
    let types = { type: "Function", paramtypes: parameters?.types, returntype: returned }
    if (parameters === undefined) types = { type: this.#type(last + 1) }
    else if (words.includes("get") || words.includes("set"))
      types = { type: parameters.first ?? this.#type(parameters.close + 1), paramtypes: parameters.types }
    const name = /^[\w$]/.test(this.#words[key]) ? `"${this.#words[key]}"` : `${this.#expression(key, last)}`
    const target = words.includes("static") ? owner : `${owner}.prototype`
    return `__decorate(${this.#list(all, types)}, ${target}, ${name.replace(/^\[(.*)\]$/s, "$1")}, ${!parameters});`
  }

  /** The edit, if any, for the class whose keyword is at a token. The parser gives its braces and its members' names one ID. */
  #class(keyword) {
    const [{ contextId }, name] = [this.#tokens[keyword], this.#words[keyword + 1]]
    const isOwn = (at) => this.#tokens[at].contextId === contextId
    const open = this.#words.findIndex((word, at) => at > keyword && word === "{" && isOwn(at))
    if (open < 0) return []
    const close = this.#closing(open)
    const isModifier = (at) => modifiers.test(this.#words[at]) && !/^[(<:=;?!]$/.test(this.#words[at + 1])
    const keys = this.#level(open + 1, (at) => at < close).filter((at) => isOwn(at) && !isModifier(at))
    const maker = keys.findLast((at) => this.#words[at] === "constructor")
    const parameters = maker && this.#parameters(maker + 1)
    const own = [...this.#before(keyword).decorators, ...(parameters?.decorators ?? [])]
    const isStatic = (at) => Number(this.#before(at).words.includes("static"))
    const members = keys.filter((at) => at !== maker).sort((a, b) => isStatic(a) - isStatic(b))
    let calls = members.map((at) => this.#member(name, at)).join("")
    if (own.length > 0)
      calls += `${name} = __decorate(${this.#list(own, maker ? { paramtypes: parameters.types } : {})}, ${name});`
    if (calls !== "" && /^(\{|<|extends|implements)$/.test(name)) throw notSimulated("a decorated class without a name")
    return calls === "" ? [] : [[this.#tokens[close].end, this.#tokens[close].end, ` ;${calls}`]]
  }
}

/** `options`: the compiler's. */
module.exports = (source, file, options) => {
  const tokens = require("internal/sucrase").tokensOf(source, file.endsWith("x"))
  if (!tokens.some(({ start, end, isText }) => !isText && source.slice(start, end) === "@")) return source
  if (!options.experimentalDecorators)
    throw notSimulated(`TypeScript with decorators but without experimentalDecorators (${file})`)
  return new Rewriter(source, tokens, options).rewrite()
}
