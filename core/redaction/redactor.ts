import { bytesOf, textOf } from "../files/bytes.ts"
import { masked, type Span } from "./mask.ts"
import { readingsOf } from "./readings.ts"
import { secretLength_min, unnamedLength_min } from "./values.ts"

/**
 * The longest value that is searched for as a whole. A longer one is searched for in pieces of half this length, which
 * bounds a comparison and finds a value that was cut off.
 */
const whole_bytes_max = 64

/**
 * The longest value whose own escapes are decoded: enough for a private key on one line. Anything longer is a file,
 * whose values are passed one by one.
 */
const escaped_bytes_max = 8_192

/** Matches base64 in either alphabet. A long line may continue on the next, as the `base64` command writes it. */
const base64 = /[\w+/-]{6,}(?:(?<=[\w+/-]{60})\r?\n[\w+/-]+)*={0,2}/g

/** Hides known values in a text. The time is linear in the size of the values plus that of the text. */
export class Redactor {
  readonly #values = new Set<string>()
  /** The lengths of the values, by their first `secretLength_min` bytes. */
  readonly #lengths = new Map<string, Set<number>>()

  /** Values are texts, or the bytes of a file that may not be text. */
  constructor(values: Iterable<string | Buffer>) {
    for (const bytes of [...new Set(values)].flatMap(encodingsOf)) {
      // A value may itself be escaped, as a password in a URL is, and a program prints what it has decoded.
      const readings = bytes.length <= escaped_bytes_max ? readingsOf(bytes) : [{ bytes }]
      for (const reading of readings) this.#add(reading.bytes)
    }
  }

  /**
   * Replaces each value with `***`, also where it is escaped or in base64. A short value inside a longer word or number
   * stays.
   */
  redact(text: string): string {
    if (this.#values.size === 0) return text
    const original = bytesOf(text)
    const spans = readingsOf(original).flatMap(({ bytes, origin }) =>
      [...this.#find(bytes), ...this.#findInBase64(bytes)].map(({ start, end }) => ({
        start: origin(start),
        end: origin(end),
      })),
    )
    return textOf(masked(original, spans))
  }

  #add(bytes: string): void {
    if (bytes.length < secretLength_min) return
    for (const value of piecesOf(withSpaces(bytes))) {
      const head = value.slice(0, secretLength_min)
      this.#values.add(value)
      this.#lengths.set(head, (this.#lengths.get(head) ?? new Set<number>()).add(value.length))
    }
  }

  *#find(bytes: string): Generator<Span> {
    const text = withSpaces(bytes)
    for (let start = 0; start + secretLength_min <= text.length; start++) {
      const lengths = this.#lengths.get(text.slice(start, start + secretLength_min))
      if (lengths === undefined) continue
      for (const length of lengths) {
        const span = { start, end: start + length }
        if (this.#values.has(text.slice(start, span.end)) && !isWithinWord(text, span)) yield span
      }
    }
  }

  /**
   * Finds base64 that contains a value. The whole encoded text is hidden, because in a Basic header a password does not
   * begin or end at a character boundary.
   */
  *#findInBase64(bytes: string): Generator<Span> {
    for (const { index, 0: encoded } of bytes.matchAll(base64)) {
      // Try each alignment, because other base64 characters may stand before the encoded text, as in a path.
      const decodings = [0, 1, 2, 3].map((skip) => Buffer.from(encoded.slice(skip), "base64").toString("latin1"))
      if (decodings.some((decoded) => !this.#find(decoded).next().done))
        yield { start: index, end: index + encoded.length }
    }
  }
}

/** A value's bytes in UTF-8 and in Latin-1, in which `btoa` and Python's requests encode a Basic header. */
function encodingsOf(value: string | Buffer): ReadonlyArray<string> {
  if (typeof value !== "string") return [value.toString("latin1")]
  const utf8 = bytesOf(value)
  return utf8 === value || /[\u0100-\uffff]/.test(value) ? [utf8] : [utf8, value]
}

/** Replaces `+` with a space. A URL's query writes a space that way, so the two count as the same. */
const withSpaces = (bytes: string): string => bytes.replaceAll("+", " ")

function piecesOf(bytes: string): ReadonlyArray<string> {
  if (bytes.length <= whole_bytes_max) return [bytes]
  const size = whole_bytes_max / 2
  return Array.from({ length: Math.ceil(bytes.length / size) }, (_, at) => {
    const end = Math.min((at + 1) * size, bytes.length)
    return bytes.slice(end - size, end)
  })
}

/**
 * Whether a short match is only part of a longer word or number. Hiding the password `pass` in "password" would spoil
 * the line, and give the password away. `-ppass` is an option with its value, so it does not count.
 */
function isWithinWord(text: string, { start, end }: Span): boolean {
  if (end - start >= unnamedLength_min) return false
  const [before, value, after] = [text.slice(Math.max(0, start - 2), start), text.slice(start, end), text.charAt(end)]
  if (/^\d+$/.test(value)) return /\d$/.test(before) || /\d/.test(after)
  return /^[a-z]+$/i.test(value) && (/(?<!-)[a-z]$/i.test(before) || /[a-z]/i.test(after))
}
