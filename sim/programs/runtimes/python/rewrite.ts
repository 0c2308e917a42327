/*
 * Rewrites Python, line for line, into what MicroPython can run the same way. The functions that it calls are in `lib/_language.py`.
 *
 * - Dictionaries forget their order, and displays have no `*` and `**`: `{a: b, **c}` becomes `__dict_of__([(a, b,), (c,)])`.
 * - Only lists can be sliced with a step.
 * - A class forgets the order of its members, and its annotations: their names become its last base.
 */
const tokens =
  /#.*|"""(?:\\[\s\S]|[^\\])*?"""|'''(?:\\[\s\S]|[^\\])*?'''|"(?:\\[\s\S]|[^\\"\n])*"|'(?:\\[\s\S]|[^\\'\n])*'|\w+|\*\*|:=|\s+|[\s\S]/g

const isBlank = (token: string): boolean => /^(\s|#)/.test(token)

/** What stands between braces, with all that is in other brackets joined into one token. */
function display(inner: ReadonlyArray<string>): string {
  const first = inner.find((token) => !isBlank(token))
  const [colon, lambda] = [inner.indexOf(":"), inner.indexOf("lambda")]
  if (first !== undefined && first !== "**" && (colon < 0 || (lambda >= 0 && lambda < colon)))
    return `{${inner.join("")}}`
  let text = ""
  let [isInItem, isInClause, lambdas] = [false, false, 0]
  for (const token of inner) {
    if (isInClause || isBlank(token)) text += token
    else if (lambdas === 0 && (token === "," || token === "for")) {
      text += `,) ${token}`
      isInItem = false
      isInClause = token === "for"
    } else {
      text += isInItem ? (token === ":" && lambdas === 0 ? "," : token) : `(${token === "**" ? "" : token}`
      isInItem = true
      if (token === "lambda") lambdas++
      else if (token === ":" && lambdas > 0) lambdas--
    }
  }
  return `(__dict_of__([${text}${isInItem ? ",)" : ""}]))`
}

/** `[a, *b]` and `(a, *b)`. Undefined: it has no star. */
function starred(bracket: string, inner: ReadonlyArray<string>): string | undefined {
  const words = inner.filter((token) => !isBlank(token))
  if (words.includes("for") || !words.some((word, at) => word === "*" && (words[at - 1] ?? ",") === ","))
    return undefined
  return words.includes("lambda") ? undefined : `${bracket === "[" ? "list" : "tuple"}(__all_of__(${inner.join("")}))`
}

const keyword = /^(and|or|not|in|is|if|else|elif|for|while|return|yield|await|assert|with|lambda|raise|from|del|case)$/
const isOperand = (token = ""): boolean => /[\w)\]}"']$/.test(token) && !isBlank(token) && !keyword.test(token)

/** Takes `a.b(c)[d]` from the end of the tokens. */
function takeOperand(before: Array<string>): string {
  let text = ""
  if (before.at(-1) === " ") before.pop()
  while (isOperand(before.at(-1)) || before.at(-1) === ".") text = before.pop() + text
  return text
}

/** What stands for brackets and all in them. It may take what is `before` them. `after`: the source from their end on. */
function bracketed(
  before: Array<string>,
  bracket: string,
  inner: ReadonlyArray<string>,
  after: string,
): string | undefined {
  if (bracket === "{") return display(inner)
  const isTarget = /^\s*(=[^=]|in\b)/.test(after) || before.at(-2) === "del"
  const isCall = isOperand(before.at(-1)) || (before.at(-1) === " " && isOperand(before.at(-2)))
  if (!isCall) return isTarget ? undefined : starred(bracket, inner)
  if (bracket === "(" && before.slice(-3).join("") === "dict.fromkeys") before.splice(-3, 3, "__dict_from_keys__")
  if (bracket === "(" && before.at(-1) === "dict" && before.at(-2) !== "." && before.at(-3) !== "def") {
    before.pop()
    const isSingle = !inner.some((token) => /^(,|=|\*+|for)$/.test(token)) && !inner.every(isBlank)
    return `__dict_of__([(__ordered__(${isSingle ? `__pairs__(${inner.join("")})` : inner.join("")}),)])`
  }
  const hasStep = inner.filter((token) => token === ":").length === 2 && !inner.includes(",")
  return bracket === "[" && hasStep && !isTarget
    ? `__sliced__(${takeOperand(before)}, __slice__[${inner.join("")}])`
    : undefined
}

/** Texts of several lines come first, so that what is in them is taken for no class. */
const classes =
  /#.*|"""[\s\S]*?"""|'''[\s\S]*?'''|"(?:\\.|[^\\"\n])*"|'(?:\\.|[^\\'\n])*'|^((?:[ \t]*@(?:[\w.]+\(\n[^()]*\))?.*\n)*)([ \t]*)class (\w+)(?:\((.*)\))?:(?=.*\n((?:(?:\2[ \t].*|[ \t]*(?:#.*)?)\n)*.*))/gm

const withMembers = (source: string): string =>
  source.replace(classes, (whole, decorators: string, indent: string, name?: string, bases = "", body = "") => {
    const isEnum = /Enum\b/.test(bases)
    if (!name || (!isEnum && !/@(dataclasses\.)?dataclass\b/.test(decorators) && !/\bNamedTuple\b/.test(bases)))
      return whole
    const plain: string = body.replace(/("""|''').*?\1/gs, "pass")
    const own = /^[ \t]+(?=[^\s#])/m.exec(plain)?.[0]
    const members = plain.matchAll(
      new RegExp(`^${own}(?!(?:else|try|except|finally)\\b)(\\w+) *${isEnum ? "=" : ":(?!.*ClassVar)"}`, "gm"),
    )
    return `${decorators}${indent}class ${name}(${bases.trim() ? `${bases}, ` : ""}"${[...members].map(([, one]) => one).join(" ")}"):`
  })

/** In a field of an f-string, only a slice with a step is rewritten. */
const withSlices = (text: string): string =>
  text.replace(
    /(?<!\{)\{([^{}]*\[[^[\]{}:]*:[^[\]{}:]*:[^[\]{}:]*\][^{}]*)\}/g,
    (_, field) => `{${rewritePython(field)}}`,
  )

/** Bytes as latin1. */
export function rewritePython(given: string): string {
  const source = withMembers(given.replace(/^\xef\xbb\xbf/, "").replaceAll("\r\n", "\n"))
  const open: Array<Array<string>> = [[]]
  for (const { 0: token, index } of source.matchAll(tokens)) {
    if ("([{".includes(token)) open.push([token])
    else if (")]}".includes(token) && open.length > 1) {
      const [bracket = "", ...inner] = open.pop() ?? []
      const before = open.at(-1) ?? []
      const isPair = ["()", "[]", "{}"].includes(bracket + token)
      const after = source.slice(index + 1, index + 9)
      before.push((isPair && bracketed(before, bracket, inner, after)) || bracket + inner.join("") + token)
    } else open.at(-1)?.push(/^["']/.test(token) && open.at(-1)?.at(-1) === "f" ? withSlices(token) : token)
  }
  return open.flat().join("")
}
