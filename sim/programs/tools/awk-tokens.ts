import { AwkError } from "./awk-syntax.ts"

/** A word of an awk program. */
export interface Token {
  readonly kind: "number" | "string" | "regex" | "name" | "call" | "operator" | "end"
  readonly text: string
}

/** Names that are no variables. */
export const keywords: ReadonlySet<string> = new Set(
  "BEGIN END function if else while for do break continue next exit return delete in print printf getline".split(" "),
)
const operator = /\*\*=?|\+\+|--|&&|\|\||[-+*/%^=!<>]=|>>|[-+*/%^=!<>~?:,;{}()[\]$|\n]/y

/** Takes an awk program apart. Errors: AwkError. */
export function tokensOf(text: string): ReadonlyArray<Token> {
  const tokens: Array<Token> = []
  const add = (kind: Token["kind"], text: string): void => void tokens.push({ kind, text })
  for (let at = 0; at < text.length; ) {
    const take = (pattern: RegExp): string | undefined => {
      pattern.lastIndex = at
      const found = pattern.exec(text)?.[0]
      at += found?.length ?? 0
      return found
    }
    if (take(/[ \t\r]+|\\\n|#[^\n]*/y) !== undefined) continue
    const number = take(/0x[0-9a-fA-F]+|(?:\d+\.?\d*|\.\d+)(?:[eE][-+]?\d+)?/y)
    if (number !== undefined) {
      add("number", number)
      continue
    }
    const string = take(/"(?:[^"\\]|\\[\s\S])*"/y)
    if (string !== undefined) {
      add("string", unquoted(string.slice(1, -1)))
      continue
    }
    const name = take(/[A-Za-z_]\w*/y)
    if (name !== undefined) {
      add(text.charAt(at) === "(" && !keywords.has(name) ? "call" : "name", name)
      continue
    }
    const last = tokens.at(-1)
    const endsValue =
      last &&
      (/^(number|string|regex)$/.test(last.kind) ||
        (last.kind === "name" && !keywords.has(last.text)) ||
        /^[)\]$]$/.test(last.text))
    const regex = endsValue ? undefined : take(/\/(?:[^/\\\n[]|\\.|\[(?:[^\]\\]|\\.)*\])+\//y)
    if (regex !== undefined) {
      add("regex", regex.slice(1, -1).replaceAll("\\/", "/"))
      continue
    }
    const found = take(operator)
    if (found === undefined) throw new AwkError(`unexpected token '${text.charAt(at)}'`)
    add("operator", found)
  }
  add("end", "")
  return tokens
}

const unquoted = (text: string): string =>
  text.replace(
    /\\([\s\S])/g,
    (all, char: string) => ({ n: "\n", t: "\t", r: "\r", '"': '"', "\\": "\\", "/": "/" })[char] ?? all,
  )
