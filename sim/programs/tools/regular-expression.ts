import { charactersOf } from "../shell/pattern.ts"
import { NotSimulated } from "./refusal.ts"

/** A POSIX basic expression, as `grep` and `sed` take it, as JavaScript's. */
export const basicExpression = (source: string): string => translated(source, false)

/** The same for an extended one (`grep -E`, `sed -E`, `awk`). */
export const extendedExpression = (source: string): string => translated(source, true)

/** In basic expressions these mean something with a backslash only. */
const special = "+?(){}|"

function translated(source: string, extended: boolean): string {
  let result = ""
  for (let at = 0; at < source.length; at++) {
    const char = source.charAt(at)
    const isFirst = result === "" || /(^|[^\\])[(|]$/.test(result) || result === "^"
    if (char === "[") {
      const set = /^\[(\^?)(\]?(?:\[[:.=]\w+[:.=]\]|[^\]])*)\]/s.exec(source.slice(at))
      if (set) {
        // A backslash is a character like any other in a set.
        result += `[${set[1]}${charactersOf((set[2] ?? "").replaceAll("\\", "\\\\").replace(/^\]/, "\\]"))}]`
        at += set[0].length - 1
      } else result += "\\["
    } else if (char === "\\" && at + 1 < source.length) {
      const next = source.charAt(++at)
      if (special.includes(next)) result += extended ? `\\${next}` : next
      else if (next === "<" || next === ">") result += "\\b"
      else if (/^([wWsSbB1-9ntrfv]|x[\da-fA-F]{2})/.test(source.slice(at))) result += `\\${next}`
      else if (/^([`x]|[do]\d{3})/.test(source.slice(at))) throw new NotSimulated(`\\${next} in an expression`)
      else result += /[\\^$.*[\]/]/.test(next) ? `\\${next}` : next
    } else if (!extended && special.includes(char)) result += `\\${char}`
    else if (char === "*" && isFirst) result += "\\*"
    else if (!extended && char === "^" && !isFirst) result += "\\^"
    else if (!extended && char === "$" && at + 1 < source.length && !/^\\[)|]/.test(source.slice(at + 1)))
      result += "\\$"
    else if (extended && char === "{" && !/^\{\d*,?\d*\}/.test(source.slice(at))) result += "\\{"
    else if (char === "]" || (char === "}" && !extended)) result += `\\${char}`
    // JavaScript's dot does not take a carriage return.
    else result += char === "." ? "[^]" : char
  }
  return result
}
