import { encodeBytes } from "../string-bytes.ts"

/* The escaping functions of text/template. */

const hex = (code: number, width: number): string => code.toString(16).toUpperCase().padStart(width, "0")

const htmlEntities: Readonly<Record<string, string>> = {
  '"': "&#34;",
  "'": "&#39;",
  "&": "&amp;",
  "<": "&lt;",
  ">": "&gt;",
}

export const escapeHtml = (text: string): string =>
  text.replace(/["'&<>]/g, (char) => htmlEntities[char] ?? char).replaceAll("\0", "\ufffd")

export const escapeJs = (text: string): string =>
  text.replace(/[\\'"<>&=]|[^\p{L}\p{M}\p{N}\p{P}\p{S} \x7f]/gu, (char) =>
    `\\'"`.includes(char) ? `\\${char}` : `\\u${hex(char.codePointAt(0) ?? 0, 4)}`,
  )

export const escapeQuery = (text: string): string =>
  encodeBytes(text)
    .toString("latin1")
    .replace(/[^A-Za-z0-9_.~-]/g, (byte) => (byte === " " ? "+" : `%${hex(byte.charCodeAt(0), 2)}`))
