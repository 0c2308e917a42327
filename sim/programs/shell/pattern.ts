/** The characters that mean something in a pattern, unless a backslash stands before them. */
export const quotePattern = (text: string): string => text.replace(/[\\*?[\]!()|+@-]/g, "\\$&")

export const hasMagic = (pattern: string): boolean => /(^|[^\\])(\\\\)*[*?[]|[@!+*?]\(/.test(pattern)

const compiled = new Map<string, RegExp>()
const compiled_max = 500

/** A shell's pattern (`*.conf`, `[!a-z]?`, `@(a|b)`) as an expression for the whole text. */
export function patternExpression(pattern: string): RegExp {
  const found = compiled.get(pattern)
  if (found) return found
  const made = safeExpression(`^(?:${patternSource(pattern)})$`)
  if (compiled.size >= compiled_max) compiled.clear()
  compiled.set(pattern, made)
  return made
}

function safeExpression(source: string): RegExp {
  try {
    return new RegExp(source, "s")
  } catch {
    return /(?!)/
  }
}

/** The same as a part of an expression. `lazy`: as little as possible. */
export function patternSource(pattern: string, lazy = false): string {
  let source = ""
  const closing: Array<string> = []
  for (let at = 0; at < pattern.length; at++) {
    const char = pattern.charAt(at)
    const next = pattern.charAt(at + 1)
    if (char === "\\" && at + 1 < pattern.length) {
      source += escaped(next)
      at++
    } else if ("@!+*?".includes(char) && next === "(") {
      source += char === "!" ? "(?:(?!(?:" : "(?:"
      closing.push(char === "!" ? ")$).*)" : char === "@" ? ")" : `)${char}`)
      at++
    } else if (char === "*") source += lazy ? "[^]*?" : "[^]*"
    else if (char === "?") source += "[^]"
    else if (char === ")" && closing.length > 0) source += closing.pop()
    else if (char === "|" && closing.length > 0) source += "|"
    else if (char === "[") {
      const set = /^\[([!^]?)(\]?(?:\[:\w+:\]|\\.|[^\]\\])*)\]/s.exec(pattern.slice(at))
      if (set === null) source += "\\["
      else {
        source += `[${set[1] ? "^" : ""}${charactersOf(set[2] ?? "")}]`
        at += set[0].length - 1
      }
    } else source += escaped(char)
  }
  return source + closing.reverse().join("")
}

const classes: ReadonlyMap<string, string> = new Map([
  ["alnum", "a-zA-Z0-9"],
  ["alpha", "a-zA-Z"],
  ["blank", " \\t"],
  ["cntrl", "\\x00-\\x1f\\x7f"],
  ["digit", "0-9"],
  ["graph", "\\x21-\\x7e"],
  ["lower", "a-z"],
  ["print", "\\x20-\\x7e"],
  ["punct", "!-\\/:-@\\[-`{-~"],
  ["space", "\\s"],
  ["upper", "A-Z"],
  ["xdigit", "0-9a-fA-F"],
])

/** What stands in the brackets of a set, with POSIX's classes. */
export const charactersOf = (set: string): string =>
  set.replace(/\[:(\w+):\]|\\(.)|[\\\][^]/gs, (all, name: string | undefined, quoted: string | undefined) =>
    name === undefined ? `\\${quoted ?? all}` : (classes.get(name) ?? ""),
  )

const escaped = (char: string): string => char.replace(/[\\^$.*+?()[\]{}|/]/, "\\$&")
