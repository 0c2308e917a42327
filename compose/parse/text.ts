import * as Result from "effect/Result"
import type { Position } from "../errors.ts"

/** The first invalid byte sequence, with the text of its line. */
export interface EncodingError {
  readonly message: string
  readonly at: Position
  readonly line: string
}

const utf8 = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true })

/** The length of the UTF-8 sequence that begins with this byte; 0 if none does. */
const widthOf = (byte: number): number => {
  if (byte < 0x80) return 1
  if (byte >= 0xc2 && byte < 0xe0) return 2
  if (byte >= 0xe0 && byte < 0xf0) return 3
  return byte >= 0xf0 && byte < 0xf5 ? 4 : 0
}

/** The first place that is not UTF-8, and why, in the words of Docker's YAML library. */
const firstFault = (bytes: Uint8Array): { readonly offset: number; readonly message: string } => {
  for (let i = 0; i < bytes.length; ) {
    const width = widthOf(bytes[i] ?? 0)
    if (width === 0) return { offset: i, message: "yaml: invalid leading UTF-8 octet" }
    if (i + width > bytes.length) return { offset: i, message: "yaml: incomplete UTF-8 octet sequence" }
    for (let k = 1; k < width; k++) {
      if (((bytes[i + k] ?? 0) & 0xc0) !== 0x80) return { offset: i, message: "yaml: invalid trailing UTF-8 octet" }
    }
    i += width
  }
  return { offset: 0, message: "yaml: invalid Unicode character" }
}

/** Decodes UTF-8, or UTF-16 with a byte order mark. */
export const decodeText = (bytes: Uint8Array): Result.Result<string, EncodingError> => {
  if (bytes[0] === 0xff && bytes[1] === 0xfe) return Result.succeed(new TextDecoder("utf-16le").decode(bytes))
  if (bytes[0] === 0xfe && bytes[1] === 0xff) return Result.succeed(new TextDecoder("utf-16be").decode(bytes))
  try {
    return Result.succeed(utf8.decode(bytes))
  } catch {
    const { offset, message } = firstFault(bytes)
    const before = new TextDecoder().decode(bytes.subarray(0, offset)).split(/\r\n|\n|\r/)
    const own = before.at(-1) ?? ""
    const after = new TextDecoder().decode(bytes.subarray(offset, offset + 200)).split(/\r\n|\n|\r/)[0] ?? ""
    return Result.fail({ message, at: { line: before.length, column: own.length + 1 }, line: own + after })
  }
}

/** Decodes a file of variables or labels. As under compose, each byte that is not UTF-8 becomes one U+FFFD. */
export function decodeEnvFile(bytes: Uint8Array): string {
  return Result.getOrElse(decodeText(bytes), () => withReplacements(bytes)).replace(/^\ufeff/, "")
}

/**
 * Decodes UTF-8 with one U+FFFD for each invalid byte. TextDecoder replaces some pairs of bytes with one character,
 * which would give a different password than compose.
 */
function withReplacements(bytes: Uint8Array): string {
  const lenient = new TextDecoder("utf-8", { ignoreBOM: true })
  let text = ""
  for (let at = 0; at < bytes.length; ) {
    const sequence = bytes.subarray(at, at + (widthOf(bytes[at] ?? 0) || 1))
    const character = lenient.decode(sequence)
    const isValid = !character.includes("\ufffd") || sequence.join() === encodedReplacement
    text += isValid ? character : "\ufffd"
    at += isValid ? sequence.length : 1
  }
  return text
}

const encodedReplacement = [0xef, 0xbf, 0xbd].join()
