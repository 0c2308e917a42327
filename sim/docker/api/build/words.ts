export type Variables = ReadonlyMap<string, string>

/** Splits text where there are blanks outside of quotes; the quotes stay. */
export function splitWords(text: string): ReadonlyArray<string> {
  const words: Array<string> = []
  let word = ""
  let quote = ""
  for (let at = 0; at < text.length; at++) {
    const char = text.charAt(at)
    if (char === "\\" && quote !== "'" && at + 1 < text.length) word += char + text.charAt(++at)
    else if (quote === "" && /\s/.test(char)) {
      if (word !== "") words.push(word)
      word = ""
    } else {
      if (char === quote) quote = ""
      else if (quote === "" && /["']/.test(char)) quote = char
      word += char
    }
  }
  return word === "" ? words : [...words, word]
}

/** Matches `$name`, `${name}`, `${name:-word}`, `${name:+word}`, `${name:?word}` and their forms without a colon. */
const variable = /^\$(?:([a-zA-Z_]\w*)|\{([a-zA-Z_]\w*)(?:(:?[-+?])((?:[^{}]|\$\{[^}]*\})*))?\})/

/** Replaces the variables in a word, and removes its quotes. `quotes` keeps them, as for a part of a longer text. */
export function expand(word: string, variables: Variables, quotes = false): string {
  let result = ""
  let quote = ""
  for (let at = 0; at < word.length; at++) {
    const char = word.charAt(at)
    if (char === "\\" && quote !== "'" && at + 1 < word.length) {
      const next = word.charAt(++at)
      // In double quotes, a backslash stands for itself unless a quote, a dollar sign or a backslash follows.
      result += quotes || (quote === '"' && !/["$\\]/.test(next)) ? `\\${next}` : next
    } else if (char === quote || (quote === "" && /["']/.test(char))) {
      quote = char === quote ? "" : char
      if (quotes) result += char
    } else if (char === "$" && quote !== "'") {
      const [whole = "", plain, name = plain ?? "", operator = "", other = ""] = variable.exec(word.slice(at)) ?? []
      result += whole === "" ? char : substitute(variables, name, operator, other)
      at += Math.max(0, whole.length - 1)
    } else result += char
  }
  return result
}

function substitute(variables: Variables, name: string, operator: string, other: string): string {
  const value = variables.get(name)
  const isSet = operator.startsWith(":") ? !!value : value !== undefined
  if (operator.endsWith("+")) return isSet ? expand(other, variables) : ""
  return operator.endsWith("-") && !isSet ? expand(other, variables) : (value ?? "")
}
