import { shownLine } from "./shown-text.ts"

/**
 * Quotes a text as one word that any POSIX shell reads as exactly this text, for commands that people copy. Characters
 * that a terminal would not show are written with `printf`.
 */
export function shellWord(text: string): string {
  if (/^[\w@%+:,./-][\w@%+=:,./-]*$/.test(text)) return text
  // Command substitution drops trailing newlines, so those are quoted separately.
  const [, inner = "", end = ""] = /^(.*?)(\n*)$/s.exec(text) ?? []
  if (shownLine(inner) === inner) return quoted(text)
  const format = [...inner].map((character) => {
    if (shownLine(character) !== character)
      return [...new TextEncoder().encode(character)].map((byte) => `\\${byte.toString(8).padStart(3, "0")}`).join("")
    return character === "%" ? "%%" : character === "\\" ? "\\\\" : character
  })
  // Escape a leading dash, which printf would take for an option.
  return `"$(printf ${quoted(format.join("").replace(/^-/, "\\055"))})"${end === "" ? "" : quoted(end)}`
}

/** Quotes each text as one word, and joins them with spaces. */
export const shellWords = (texts: ReadonlyArray<string>): string => texts.map(shellWord).join(" ")

/** A command line of `drydock`. It has "--" before its operands if one of them looks like a flag. */
export function commandLine(words: ReadonlyArray<string>, ...operands: ReadonlyArray<string>): string {
  const end = operands.some((operand) => operand.startsWith("-")) ? ["--"] : []
  return shellWords(["drydock", ...words, ...end, ...operands])
}

/** A shell word in quotes, even if it needs none. */
export function quotedShellWord(text: string): string {
  const word = shellWord(text)
  return word === text ? quoted(text) : word
}

const quoted = (text: string): string => `'${text.replaceAll("'", "'\\''")}'`
