/*
 * Names, titles and errors come from other people, so they are escaped before a person reads them. A control character
 * can move the cursor or hide a line, and a change of writing direction can show text in a false order.
 */

/**
 * Matches control characters, line and paragraph separators, and marks that change the writing direction. Joiners stay:
 * languages need them.
 */
const hidden = /[\p{Cc}\p{Zl}\p{Zp}\u061c\u200e\u200f\u202a-\u202e\u2066-\u2069\ufeff]/gu

/** A control character as its JSON escape. */
const visible = (character: string): string =>
  ({ "\n": "\\n", "\t": "\\t", "\r": "\\r" })[character] ??
  `\\u${(character.codePointAt(0) ?? 0).toString(16).padStart(4, "0")}`

/** Escapes a text for one line: invisible characters are written as in "\u001b". */
export const shownLine = (text: string): string => text.replace(hidden, visible)

/** Escapes a text of several lines. Tabs and newlines stay, and Windows line ends become plain ones. */
export const shownText = (text: string): string =>
  text.replace(hidden, (character, at: number) => {
    if (character === "\n" || character === "\t") return character
    return character === "\r" && text[at + 1] === "\n" ? "" : visible(character)
  })

/** The beginning of a text, with an ellipsis if it is longer than `length`. No surrogate pair is cut. */
export const shortened = (text: string, length: number): string =>
  text.length <= length ? text : `${text.slice(0, length - 1).replace(/[\ud800-\udbff]$/, "")}…`
