// Recognises generated keys by their looks. What people write consists of words, and a key changes between digits, small
// letters and capitals every few characters.

const length_min = 12

const base64Length_min = 16

/** The length from which weaker signs of randomness are enough. */
const longLength_min = 20

/**
 * The highest average length of a key's pieces, which are runs of digits or of letters. Words in camel case are longer.
 */
const pieceLength_max = 3

const uuid = /[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}/i

const piecesOf = (text: string): ReadonlyArray<string> => text.match(/[A-Z]?[a-z]+|[A-Z]+|\d+/g) ?? []

function hasShortPieces(text: string): boolean {
  const pieces = piecesOf(text)
  return pieces.join("").length <= pieces.length * pieceLength_max
}

function isRandomWord(word: string): boolean {
  if (word.length < length_min) return false
  if (hasShortPieces(word) || /^[\da-f]{16,}$/i.test(word)) return true
  const hasScatteredDigits = (word.match(/\d+/g) ?? []).length > 1
  return word.length >= longLength_min && (hasScatteredDigits || /[^aeiouy]{6}/i.test(word))
}

/**
 * Whether a text looks like random base64. It is judged whole, because its punctuation may cut it into words that are
 * each too short.
 */
const isBase64 = (text: string): boolean =>
  text.length >= base64Length_min && /[a-z][A-Z]/.test(text) && hasShortPieces(text)

/** Whether a text looks like the output of a password generator. A URL never does: only its random parts are hidden. */
const hasRandomSymbols = (text: string): boolean =>
  /^\S{16,}$/.test(text) &&
  !text.includes("://") &&
  [/[a-z]/, /[A-Z]/, /[!#$&*@^]/].every((kind) => kind.test(text)) &&
  hasShortPieces(text)

/** The long random parts of a value, such as the key in the URL of a webhook. */
export function* randomPartsOf(value: string): Generator<string> {
  if ((/^[\w+/]+=*$/.test(value) && isBase64(value)) || hasRandomSymbols(value)) yield value
  for (const [part] of value.matchAll(/[\w+-]+/g)) {
    const words = part.split(/[_+-]/).filter(isRandomWord)
    if (words.length > 0 || isBase64(part) || uuid.test(part)) yield part
    yield* words
  }
}
