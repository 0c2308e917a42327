import { shownLine } from "./shown-text.ts"

/**
 * A word for a command that people copy into a shell: any POSIX shell takes it for exactly this text. What a terminal would not show as text is
 * written for `printf`.
 */
export function shellWord(text: string): string {
  if (/^[\w@%+:,./-][\w@%+=:,./-]*$/.test(text)) return text
  // A command's output loses the newlines at its end, and a quoted newline is one.
  const [, inner = "", end = ""] = /^(.*?)(\n*)$/s.exec(text) ?? []
  if (shownLine(inner) === inner) return quoted(text)
  const format = [...inner].map((character) => {
    if (shownLine(character) !== character)
      return [...new TextEncoder().encode(character)].map((byte) => `\\${byte.toString(8).padStart(3, "0")}`).join("")
    return character === "%" ? "%%" : character === "\\" ? "\\\\" : character
  })
  // No option of printf.
  return `"$(printf ${quoted(format.join("").replace(/^-/, "\\055"))})"${end === "" ? "" : quoted(end)}`
}

/** A shell word in quotes, even if it needs none. */
export function quotedShellWord(text: string): string {
  const word = shellWord(text)
  return word === text ? quoted(text) : word
}

const quoted = (text: string): string => `'${text.replaceAll("'", "'\\''")}'`
