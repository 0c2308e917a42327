/** One use of `$` in a template of the Compose Specification. `start` is inclusive, and `end` exclusive. */
export type Expression = { readonly start: number; readonly end: number } & (
  | { readonly kind: "dollar" }
  /**
   * A variable. `text` is the name in `$A`, or what is between the braces of `${A:-b}`. If it has an operator, `reach`
   * is the index after the last closing brace of its line.
   */
  | { readonly kind: "variable"; readonly text: string; readonly reach?: number }
  /**
   * An invalid expression. `template` is what docker's error quotes. `text` is what follows the opening brace, if there
   * are closing braces but none matches.
   */
  | { readonly kind: "invalid"; readonly template: string; readonly text: string }
)

/** The deepest nesting of expressions. No real template has more, and each level reads the inner ones again. */
export const depth_max = 64

const name = "[_a-zA-Z\\u017f\\u212a][_a-zA-Z0-9\\u017f\\u212a]*"
/**
 * The start of an expression. Its groups are an escaped dollar sign, a bare name, and what follows a name in braces.
 */
const opening = `\\$(?:(\\$)|(${name})|\\{(?:${name}(\\}|:?[-+?]))?)`

/**
 * Finds the top-level expressions of a template, in linear time. As in docker, one with an operator has to end on the
 * line on which it starts.
 */
export function* expressionsIn(template: string): Generator<Expression> {
  const pattern = new RegExp(opening, "g")
  let lineEnd = -1
  /** The index after the last closing brace of the line. */
  let limit = 0
  /**
   * The index after the last expression with an operator. Docker reads the text from there up to `limit` as a new
   * template.
   */
  let rest = template.length
  for (let found = pattern.exec(template); found !== null; found = pattern.exec(template)) {
    const { index: start, 1: escaped, 2: bare, 3: after } = found
    const quoted = rest <= start && start < limit ? template.slice(rest, limit) : template
    const span = { start, end: pattern.lastIndex }
    if (start > lineEnd) {
      const next = template.indexOf("\n", start)
      lineEnd = next < 0 ? template.length : next
      limit = start + template.slice(start, lineEnd).lastIndexOf("}") + 1
      rest = template.length
    }
    if (escaped !== undefined) yield { ...span, kind: "dollar" }
    else if (bare !== undefined) yield { ...span, kind: "variable", text: bare }
    else if (after === "}") yield { ...span, kind: "variable", text: template.slice(start + 2, span.end - 1) }
    else if (after === undefined || limit <= span.end) yield { ...span, kind: "invalid", template: quoted, text: "" }
    else {
      const close = closingBrace(template, start, limit)
      const end = close === undefined ? limit : close + 1
      const text = template.slice(start + 2, end - 1)
      pattern.lastIndex = end
      rest = end
      yield close === undefined
        ? { start, end, kind: "invalid", template: quoted, text }
        : { start, end, kind: "variable", text, reach: limit }
    }
  }
}

/** The index of the matching closing brace. Like Docker, this skips the character after an opening brace. */
function closingBrace(text: string, from: number, limit: number): number | undefined {
  let open = 0
  for (let i = from; i < limit; i++) {
    if (text[i] === "}" && --open === 0) return i
    if (text[i] === "{") {
      open++
      i++
    }
  }
  return undefined
}
